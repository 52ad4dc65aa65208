/**
 * SharedSnapshot (F5): the rows, the schema and the write set that a statement shares with its stable and immutable
 * routines. Their tables are not known beforehand, so a group is pinned when the first of them reads it.
 */

import type { Group } from '../../api/group.ts'
import type { WriteSet } from '../../engine/write-plans/write-set.ts'
import type { IdSnapshot } from '../../sql/expression/lock-access.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { CatalogView, QueryHost } from '../host.ts'
import { cached } from '../runtime/cached.ts'
import type { QuerySnapshots } from './group-snapshots.ts'
import { idSnapshotOf } from './id-snapshot.ts'

/** By table id. Statements share this map, because building one costs much more than filling an array. */
const positionsOf = cached(({ tables }: Definitions) => new Map(tables.map(({ id }, at) => [id, at])))

export class SharedSnapshot {
  /** Null until the first read. */
  tables: CatalogView | null = null
  ids: IdSnapshot | null = null
  readonly writeSet: WriteSet | undefined
  isReleased = false
  readonly pins = new Map<Group, QuerySnapshots>()

  constructor(writeSet: WriteSet | undefined) {
    this.writeSet = writeSet
  }

  /** Keeps what the first reader sees. Its row counts include `current`, which may be a later write set. */
  fix(host: QueryHost, tables: CatalogView, current: WriteSet | undefined): void {
    if (this.tables !== null) return
    this.ids = idSnapshotOf(host)
    const { definitions, sequences, maintenance } = tables
    const positions = positionsOf(definitions)
    const counts = definitions.tables.map(({ id }) => tables.rowsOf(id))
    const rowsOf = (id: number): number => {
      const count = counts[positions.get(id) ?? counts.length]
      return count === undefined
        ? 0
        : count - (current?.addedRows(id) ?? 0) + (this.writeSet?.addedRows(id) ?? 0)
    }
    this.tables = { definitions, sequences, maintenance, rowsOf }
  }

  readonly release = (): void => {
    this.isReleased = true
    for (const pin of this.pins.values()) pin.release()
    this.pins.clear()
  }
}
