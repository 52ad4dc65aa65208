/** Partition columns (F23): a partition has the columns of its parent by name, but possibly with other ids. */

import { liveColumns, SEQ_COLUMN, type TableDefinition } from '../schema/definition.ts'
import type { Tuple, Value } from '../types/value.ts'
import { TABLE_OID_COLUMN } from './table-columns.ts'

/** Gives the id in a partition for that of a column in its parent. */
export type ColumnMapping = (id: number) => number

export function columnMapping(parent: TableDefinition, partition: TableDefinition): ColumnMapping {
  const byName = new Map(liveColumns(partition).map(({ id, name }) => [name, id]))
  const ids: number[] = []
  for (const { id, name } of liveColumns(parent)) ids[id] = byName.get(name) ?? 0
  // System columns have the same ids in all tables.
  return (id) => (id >= SEQ_COLUMN ? id : (ids[id] ?? 0))
}

/** A row of a partition, read by the column ids of the parent. */
export class PartitionRow implements Tuple {
  readonly partition: TableDefinition
  readonly row: Tuple
  readonly #idOf: ColumnMapping

  constructor(partition: TableDefinition, idOf: ColumnMapping, row: Tuple) {
    this.partition = partition
    this.row = row
    this.#idOf = idOf
  }

  at(column: number): Value {
    return column === TABLE_OID_COLUMN.column ? (this.partition.oid ?? 0) : this.row.at(this.#idOf(column))
  }
}

/** What a scan of `table` reads of the locked rows of its relation, which may be those of a partitioned table. */
export function* rowsOfTable(rows: Iterable<Tuple>, { id }: TableDefinition): Generator<Tuple> {
  for (const row of rows) {
    if (!(row instanceof PartitionRow)) yield row
    else if (row.partition.id === id) yield row.row
  }
}
