/** Injected bugs of layers (see injected-bugs.ts). */

import { internalCommands } from '../../engine/commands/command-table.ts'
import { KvEngine } from '../../engine/engine.ts'
import { PROVISIONAL_SEQ } from '../../engine/layers/layer-format.ts'
import { Layers } from '../../engine/layers/layers.ts'
import { MergeCheck } from '../../engine/layers/merge-check.ts'
import { Rows } from '../../engine/state/rows.ts'
import { readRows } from '../../engine/tables/read-rows.ts'
import { Tables } from '../../engine/tables/tables.ts'
import { toByteString } from '../../lib/bytes.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import { LiveHub } from '../../query/live/live-hub.ts'
import { Savepoints } from '../../query/transaction/state/savepoints.ts'
import { RaftGroup } from '../../replica/raft-group.ts'
import { intercept, patch, patchGetter, undoAll } from '../patch.ts'
import { userBugs } from './injected-user-bugs.ts'
import { ALL_BLOCKS } from './layers/committed-puts.ts'

/** Above the keys of all blocks of a layer, if it follows the layer's prefix. */
const LAST_KEY = '\xff'.repeat(5)
const RESERVED_SEQS = 1_000

/** Runs `work` with a patch. */
function during<T>(undo: () => void, work: () => T): T {
  try {
    return work()
  } finally {
    undo()
  }
}

/** Runs `work` as if no layer were being merged. */
function unchecked<T>(work: () => T): T {
  return during(
    patch(Layers.prototype, 'overlapping', () => () => undefined),
    work,
  )
}

function uncheckedCommand(command: Pick<typeof readRows, 'execute'>): () => void {
  return intercept(command, 'execute', ({ original }, ...args) => unchecked(() => original(...args)))
}

export const layerBugs = {
  /** L7: writes and local runs do not wait for a merge. */
  writePassesMerge: () => patch(MergeCheck.prototype, 'check', () => () => {}),
  /** L7: a write is checked only for what it reads. */
  mergeOverwritesWrite: () => patch(MergeCheck.prototype, 'checkWritten', () => () => {}),
  /** L7: the entries of GIN indexes, which bypass the overlay, are not checked. */
  blindWritePassesMerge: () =>
    intercept(Rows.prototype, 'writtenKeys', ({ self }) => self.changedUnder('').map(({ key }) => key)),
  /** L7: the check looks for a change log entry under its final `_seq`. */
  seekWithFinalSeq: () =>
    intercept(MergeCheck.prototype, 'check', ({ original }, from, to) =>
      during(
        patchGetter(Layers.prototype, 'merging', (_self, merging) =>
          merging().map((layer) => ({ ...layer, firstSeq: PROVISIONAL_SEQ })),
        ),
        () => original(from, to),
      ),
    ),
  /** L7: a point read gets the stored row, although a layer has a newer one. */
  pointReadIgnoresLayer: () =>
    intercept(KvEngine.prototype, 'executeRead', ({ original }, ...read) =>
      read[0].spec.code === readRows.code ? unchecked(() => original(...read)) : original(...read),
    ),
  /** L7: the search for the children of a parent misses those that are not merged. */
  unmergedChildrenMissed: () =>
    intercept(MergeCheck.prototype, 'check', ({ original }, from, to) => {
      if (to === undefined) original(from)
    }),
  /** L7: a backfill reads a keyspace that is half merged. */
  jobReadsHalfMerged() {
    const read = new Set<string>()
    return undoAll(
      uncheckedCommand(internalCommands.backfillIndexes),
      intercept(RaftGroup.prototype, 'readRange', ({ original }, range, ...rest) => {
        read.add(range.from + range.to)
        original(range, ...rest)
      }),
      intercept(Layers.prototype, 'overlapping', ({ original }, from, to) =>
        read.has(from + to) ? undefined : original(from, to),
      ),
    )
  },
  /** L7: neither the gateway nor the commit notices that the owner was purged during the staging. */
  purgeDuringStagingMissed: () => undoAll(userBugs.warrantsNotCompared(), userBugs.accountsNotFollowed()),
  /** L8: a snapshot follows the merge, instead of keeping the layers of its entry. */
  snapshotUsesNewestLayers: () =>
    intercept(Layers.prototype, 'setMerging', ({ self, original }, merging) => {
      for (const old of self.merging) {
        const newest = merging.find(({ id }) => id === old.id)
        Object.assign(old, { cursor: newest?.cursor ?? ALL_BLOCKS.from + old.id + LAST_KEY })
      }
      original(merging)
    }),
  /** L8: snapshots do not translate `_seq`. */
  provisionalSeqShown: () =>
    intercept(RaftGroup.prototype, 'pin', ({ original }, isProtected) =>
      during(
        patchGetter(Layers.prototype, 'merging', (_self, merging) =>
          merging().map((layer) => ({ ...layer, firstSeq: PROVISIONAL_SEQ })),
        ),
        () => original(isProtected),
      ),
    ),
  /** L6: a layer gets its `_seq` values when the staging begins. */
  seqReservedAtStaging() {
    const reserved = new WeakMap<Tables, number>()
    return undoAll(
      intercept(internalCommands.stageLayer, 'execute', ({ original }, context, args) => {
        const { layers, tables, stampMs } = context
        if (layers.stagedBlocks(toByteString(args[0] as Buffer)) === 0) {
          reserved.delete(tables)
          reserved.set(tables, tables.takeSeq(stampMs, RESERVED_SEQS))
        }
        return original(context, args)
      }),
      intercept(Tables.prototype, 'takeSeq', ({ self, original }, stampMs, count) =>
        count === undefined ? original(stampMs) : (reserved.get(self) ?? original(stampMs, count)),
      ),
    )
  },
  /** L6: a layer still counts as staged after its commit, so it goes with the transaction's locks. */
  layerEndsWithHolder: () =>
    intercept(Layers.prototype, 'setStagedBlocks', ({ original }, id, blocks) => {
      if (blocks > 0) original(id, blocks)
    }),
  /** L9: a step of the merge frees blocks that it has not reached. */
  blocksFreedEarly: () =>
    intercept(Rows.prototype, 'dropRange', ({ original }, { from, to }) =>
      original({ from, to: from.startsWith(ALL_BLOCKS.from) ? from + LAST_KEY : to }),
    ),
  /** L10: the commit does not detach live queries. */
  liveStaysAttached: () =>
    intercept(LiveHub.prototype, 'effects', ({ original }, effects) =>
      original({ ...effects, rows: effects.rows.filter(({ before, after }) => before ?? after) }),
    ),
  /** L10: a live query reads the change log during the merge. */
  liveCatchesUpEarly: () => uncheckedCommand(internalCommands.changedSince),
  /** L1: the write set of a savepoint forgets what has spilled. */
  savepointLosesSpilledRun: () =>
    intercept(Savepoints.prototype, 'shrink', ({ original }, smaller) =>
      original((before) => {
        const after = smaller(before)
        return [...after.tableIds].reduce(
          (writeSet, id) => writeSet.withWrites(id, { ...writeSet.writesOf(id), spilled: null }),
          after,
        )
      }),
    ),
  /** L11: resharding distributes the rows without merging their layers first. */
  reshardingOmitsLayer: () =>
    patchGetter(KvEngine.prototype, 'layers', (_self, layers) =>
      new Error().stack?.includes('mergeLayers') ? new Layers() : layers(),
    ),
  /** L12: the steps of a merge count as growth. */
  mergeRefusedOnFullDisk: () =>
    intercept(internalCommands.mergeLayer, 'execute', ({ original }, context, args) =>
      context.growthRefused ? errorCodeReply('DISK_FULL') : original(context, args),
    ),
  /** L12: merged blocks keep their space until a compaction reaches them. */
  mergeExhaustsDisk: () =>
    intercept(Rows.prototype, 'dropRange', ({ original }, range) => {
      if (!range.from.startsWith(ALL_BLOCKS.from)) original(range)
    }),
} satisfies Record<string, () => () => void>
