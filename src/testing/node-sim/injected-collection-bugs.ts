/** Injected bugs of collections (see injected-bugs.ts). */
import { Collection } from '../../engine/keyspace/collections/collection.ts'
import { CollectionRows } from '../../engine/keyspace/collections/collection-rows.ts'
import { CountedBTree } from '../../engine/keyspace/collections/counted-btree.ts'
import { REMOVALS, RowKind } from '../../engine/keyspace/collections/row-keys.ts'
import { RecordType } from '../../engine/keyspace/records.ts'
import { ScriptSeeds } from '../../engine/scripts/seeds.ts'
import { Rows } from '../../engine/state/rows.ts'
import { patch } from '../patch.ts'

export const collectionBugs = {
  /** C8: a member too few is counted when a bucket is added. */
  countOffAfterSplit: () => {
    const grown = new WeakSet<CollectionRows>()
    const undoPut = patch(
      CollectionRows.prototype,
      'put',
      (put) =>
        function (this: CollectionRows, kind, number, value, existed) {
          if (kind === RowKind.bucket && number > 1 && !existed && value !== null) grown.add(this)
          put.call(this, kind, number, value, existed)
        },
    )
    const undoSave = patch(
      Collection.prototype,
      'save',
      (save) =>
        function (this: Collection) {
          if (this.type === RecordType.hash || this.type === RecordType.set) this.names.flush()
          if (grown.has(this.rows) && this.head.members > 1) this.head.members--
          return save.call(this)
        },
    )
    return () => {
      undoSave()
      undoPut()
    }
  },
  /** C8: once a leaf has split, the rank of what is in the tree is off by one. */
  rankOffAfterSplit: () =>
    patch(
      CountedBTree.prototype,
      'countBelow',
      (countBelow) =>
        function (this: CountedBTree, key) {
          return countBelow.call(this, key) + (this.leavesWithin(0, this.length).length > 1 ? 1 : 0)
        },
    ),
  /** R2, C7: random draws made before a miss are not rolled back, so they depend on what is cached. */
  drawsDifferAfterMiss: () => {
    const missed = new WeakMap<ScriptSeeds, { sequence: number; runs: number }>()
    const undoBegin = patch(
      ScriptSeeds.prototype,
      'beginWrite',
      (beginWrite) =>
        function (this: ScriptSeeds, session, sequence, stampMs) {
          const { sequence: last, runs } = missed.get(this) ?? { sequence: -1, runs: 0 }
          missed.set(this, { sequence, runs: last === sequence ? runs + 1 : runs })
          beginWrite.call(this, session, sequence, stampMs)
        },
    )
    const undoDraw = patch(
      ScriptSeeds.prototype,
      'draw',
      (draw) =>
        function (this: ScriptSeeds, hash) {
          return (draw.call(this, hash) + (missed.get(this)?.runs ?? 0) * 0x9e3779b9) % 2 ** 32
        },
    )
    return () => {
      undoDraw()
      undoBegin()
    }
  },
  /** C10: the rows of an overwritten or deleted key are not queued for removal. */
  rowsLeftBehind: () =>
    patch(
      Rows.prototype,
      'put',
      (put) =>
        function (this: Rows, key, value) {
          const isNote = key >= REMOVALS.from && key < REMOVALS.to
          return isNote && value !== null ? false : put.call(this, key, value)
        },
    ),
} satisfies Record<string, () => () => void>
