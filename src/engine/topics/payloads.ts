/** Message payloads and keys. Their text is replicated state: it can change only with a new cluster version. */

import type { CostMeter } from '../../protocol/cost-meter.ts'
import { columnOf } from '../../sql/rows/layout.ts'
import type { ColumnDefinition, TableDefinition } from '../../sql/schema/definition.ts'
import type { PayloadMode } from '../../sql/schema/objects.ts'
import { jsonCell } from '../../sql/types/kalam-json.ts'
import { extentOf, isList, type Tuple, type Value } from '../../sql/types/value.ts'
import type { TableShape } from '../write-plans/table-shape.ts'

/** Meter charges: for a column, for an element of an array or vector, and for a byte of JSON. */
const [CELL_COST, ELEMENT_COST, BYTE_COST] = [1_500, 3_000, 10]
/** The memory of a cell's JSON for each byte of its value: an escape has six characters, of up to two bytes. */
const CELL_BYTES = 12
const SEQ_MEMBER = '"_seq":"'

export interface PayloadRow {
  /** For a deletion, the last version. */
  readonly row: Tuple
  /** If present, columns that have the same value in it are left out, except for the primary key. */
  readonly old: Tuple | null
  readonly seq: number
  readonly isDeleted: boolean
}

/** A JSON object whose values are encoded like the cells of a query result. */
export function payloadOf(
  { table, columns }: TableShape,
  mode: PayloadMode,
  { row, old, seq, isDeleted }: PayloadRow,
  meter: CostMeter,
): Buffer {
  const held = meter.heldBytes
  const members: string[] = []
  for (const column of mode === 'key' ? keyColumns(table) : columns) {
    const cell = cellOf(table, column, row, meter)
    const isLeftOut =
      old !== null && !table.primaryKey.includes(column.id) && cell === cellOf(table, column, old, meter)
    if (!isLeftOut) members.push(`${JSON.stringify(column.name)}:${cell}`)
  }
  const name = JSON.stringify(`${table.namespace}:${table.name}`)
  members.push(`${SEQ_MEMBER}${seq}","_deleted":${isDeleted},"_table":${name}`)
  const payload = Buffer.from(`{${members.join(',')}}`)
  meter.release(meter.heldBytes - held)
  meter.hold(payload.length)
  meter.charge(BYTE_COST * payload.length)
  return payload
}

/** Replaces the `_seq` of a payload. Only the table's name follows it, in which quotes are escaped. */
export function withSeq(payload: Buffer, replace: (seq: number) => number): Buffer {
  const start = payload.lastIndexOf(SEQ_MEMBER) + SEQ_MEMBER.length
  const end = payload.indexOf('"', start)
  const seq = replace(Number(payload.toString('latin1', start, end)))
  return Buffer.concat([payload.subarray(0, start), Buffer.from(`${seq}`), payload.subarray(end)])
}

/** The value of a primary key of one column, or a JSON object with the columns of a longer one, sorted by name. */
export function messageKeyOf({ table }: TableShape, row: Tuple, meter: CostMeter): string | null {
  const columns = keyColumns(table).sort((a, b) => (a.name < b.name ? -1 : 1))
  const cells = columns.map((column) => cellOf(table, column, row, meter))
  const [first] = cells
  if (first === undefined) return null
  if (cells.length === 1) return first.startsWith('"') ? (JSON.parse(first) as string) : first
  return `{${columns.map(({ name }, at) => `${JSON.stringify(name)}:${cells[at]}`).join(',')}}`
}

function keyColumns(table: TableDefinition): ColumnDefinition[] {
  return table.primaryKey.map((id) => columnOf(table, id))
}

function cellOf(
  table: TableDefinition,
  { id, type }: ColumnDefinition,
  row: Tuple,
  meter: CostMeter,
): string {
  const value = row.at(id)
  const expected = CELL_BYTES * extentOf(value)
  meter.charge(CELL_COST + ELEMENT_COST * elementsOf(value))
  meter.hold(expected)
  const cell = jsonCell(value, type, table.dialect, 'value')
  meter.release(expected)
  meter.hold(2 * cell.length)
  meter.charge(BYTE_COST * cell.length)
  return cell
}

/** The elements of an array or a vector, including those of the vectors in an array. */
function elementsOf(value: Value): number {
  if (value instanceof Float32Array) return value.length
  return isList(value) ? value.reduce((sum: number, item) => sum + 1 + elementsOf(item), 0) : 0
}
