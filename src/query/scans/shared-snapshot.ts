/**
 * SharedSnapshot (F5): the rows, the schema and the write set that a statement shares with its stable and immutable
 * routines. Their tables are not known beforehand, so a group is pinned when the first of them reads it.
 */

import type { Group } from '../../api/group.ts'
import type { WriteSet } from '../../engine/write-plans/write-set.ts'
import type { CatalogView } from '../host.ts'
import type { QuerySnapshots } from './group-snapshots.ts'

export class SharedSnapshot {
  /** Both are set by the first read. */
  tables: CatalogView | null = null
  writeSet: WriteSet | undefined
  isReleased = false
  readonly pins = new Map<Group, QuerySnapshots>()

  /** Keeps what the first reader sees. */
  fix(tables: CatalogView, writeSet: WriteSet | undefined): void {
    if (this.tables !== null) return
    const { definitions, sequences, parquet } = tables
    const counts = new Map<number, number>()
    for (const { id } of definitions.tables) counts.set(id, tables.rowsOf(id))
    this.tables = { definitions, sequences, parquet, rowsOf: (id) => counts.get(id) ?? 0 }
    this.writeSet = writeSet
  }

  readonly release = (): void => {
    this.isReleased = true
    for (const pin of this.pins.values()) pin.release()
    this.pins.clear()
  }
}
