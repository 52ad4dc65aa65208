/** Injected bugs of collections (see injected-bugs.ts). */
import { Collection } from '../../engine/keyspace/collections/collection.ts'
import { CollectionRows } from '../../engine/keyspace/collections/collection-rows.ts'
import { CountedBTree } from '../../engine/keyspace/collections/counted-btree.ts'
import { REMOVALS, RowKind } from '../../engine/keyspace/collections/row-keys.ts'
import { RecordType } from '../../engine/keyspace/records.ts'
import { ScriptSeeds } from '../../engine/scripts/seeds.ts'
import { Rows } from '../../engine/state/rows.ts'
import { intercept, undoAll } from '../patch.ts'

export const collectionBugs = {
  /** C8: a member too few is counted when a bucket is added. */
  countOffAfterSplit: () => {
    const grown = new WeakSet<CollectionRows>()
    return undoAll(
      intercept(CollectionRows.prototype, 'put', ({ self, original }, kind, number, value, existed) => {
        if (kind === RowKind.bucket && number > 1 && !existed && value !== null) grown.add(self)
        original(kind, number, value, existed)
      }),
      intercept(Collection.prototype, 'save', ({ self, original }) => {
        if (self.type === RecordType.hash || self.type === RecordType.set) self.names.flush()
        if (grown.has(self.rows) && self.head.members > 1) self.head.members--
        return original()
      }),
    )
  },
  /** C8: once a leaf has split, the rank of what is in the tree is off by one. */
  rankOffAfterSplit: () =>
    intercept(
      CountedBTree.prototype,
      'countBelow',
      ({ self, original }, key) => original(key) + (self.leavesWithin(0, self.length).length > 1 ? 1 : 0),
    ),
  /** R2, C7: random draws made before a miss are not rolled back, so they depend on what is cached. */
  drawsDifferAfterMiss: () => {
    const missed = new WeakMap<ScriptSeeds, { sequence: number; runs: number }>()
    return undoAll(
      intercept(ScriptSeeds.prototype, 'beginWrite', ({ self, original }, session, sequence, stampMs) => {
        const { sequence: last, runs } = missed.get(self) ?? { sequence: -1, runs: 0 }
        missed.set(self, { sequence, runs: last === sequence ? runs + 1 : runs })
        original(session, sequence, stampMs)
      }),
      intercept(
        ScriptSeeds.prototype,
        'draw',
        ({ self, original }, hash) => (original(hash) + (missed.get(self)?.runs ?? 0) * 0x9e3779b9) % 2 ** 32,
      ),
    )
  },
  /** C10: the rows of an overwritten or deleted key are not queued for removal. */
  rowsLeftBehind: () =>
    intercept(Rows.prototype, 'put', ({ original }, key, value) => {
      const isNote = key >= REMOVALS.from && key < REMOVALS.to
      return isNote && value !== null ? false : original(key, value)
    }),
} satisfies Record<string, () => () => void>
