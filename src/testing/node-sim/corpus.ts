/**
 * Regression corpus: situations in which the node simulation once found a bug. Each has a stored seed, and a probe that
 * proves that the seed still gets there. Probes are patched in from outside, so the product has no marks for them.
 */
import { readFileSync } from 'node:fs'
import type { ErrorCode } from '../../protocol/errors.ts'
import { RaftCore } from '../../raft/core.ts'
import { ClientSide } from '../../replica/clients/client-side.ts'
import type { PendingRead, PendingWrite } from '../../replica/clients/pending.ts'
import { ReadRunner } from '../../replica/clients/read-runner.ts'
import { WriteForwarder } from '../../replica/clients/write-forwarder.ts'
import { SSTableBlock } from '../../storage/lsm/block.ts'
import { CorruptError } from '../../storage/lsm/errors.ts'
import { PART_SUFFIX } from '../../storage/lsm/file-names.ts'
import { LiveScan } from '../../storage/lsm/live-scan.ts'
import { SnapshotFileReceiver } from '../../storage/lsm/snapshot-receiver.ts'
import { intercept, undoAll } from '../patch.ts'
import { DiskFaults } from '../sim/disk-faults.ts'
import { DATA_DIRECTORY, Machine } from './machine.ts'
import { MANY_SNAPSHOTS, NO_FAULTS, type NodeSimParams, WITHOUT_WATCHERS } from './params.ts'
import { runNodeSeed } from './simulation.ts'

export interface CorpusEntry {
  /** The key in corpus-seeds.json. */
  readonly name: string
  /** The situation in which the bug showed. */
  readonly situation: string
  /** The workload and faults that make the situation likely. */
  readonly params: Partial<NodeSimParams>
  /** Calls `reached` in that situation, and adds any fault that `params` cannot. Returns a function that undoes it. */
  readonly probe: (reached: () => void) => () => void
}

export const CORPUS_SEEDS_FILE = new URL('./corpus-seeds.json', import.meta.url)

const KiB = 1024
const SLOW_READ_MS = 10
const CLUSTER: Partial<NodeSimParams> = {
  ...NO_FAULTS,
  usesLayers: false,
  nodes: 3,
  faultyMs: 2_000,
  clients: 4,
  thinkMs: 20,
}
/** Most reads need the disk. */
const UNCACHED: Partial<NodeSimParams> = { memtableBytes: 8 * KiB, cacheBytes: 0, valueBytes: 2_000 }

export const CORPUS: readonly CorpusEntry[] = [
  {
    name: 'readRefusedDuringFetch',
    situation: 'R3: a read is refused while the applier waits for its fetch',
    params: { ...CLUSTER, ...UNCACHED, pipeline: 12 },
    probe: (reached) =>
      undoAll(
        intercept(DiskFaults.prototype, 'latencyMs', ({ original }, operation, bytes) =>
          operation === 'read' ? SLOW_READ_MS : original(operation, bytes),
        ),
        intercept(ReadRunner.prototype, 'serveNow', ({ original }, read, answered) => {
          if (original(read, answered)) return true
          expire(read)
          onRefusal(read, (error) => error === 'NO_LEADER' && reached())
          return false
        }),
      ),
  },
  {
    name: 'writeRefusedBeforeEarlierOne',
    situation: 'R3: a read follows a refused write, and an earlier write of its connection is unresolved',
    params: { ...CLUSTER, pipeline: 12, latencyMs: 5, syncMs: 4 },
    probe: (reached) =>
      intercept(WriteForwarder.prototype, 'submit', ({ original }, write) => {
        if (write.previous !== null && write.readsBefore !== null) expire(write)
        const isFollowed = (): boolean => write.session?.reads.some((read) => read.after === write) === true
        onRefusal(write, () => write.previous !== null && isFollowed() && reached())
        original(write)
      }),
  },
  {
    name: 'seeksNeedTwoBlocks',
    situation: 'a range read seeks past the end of a block in two runs, and the next blocks are not cached',
    params: { ...CLUSTER, ...UNCACHED },
    probe(reached) {
      let pastEnd = 0
      return undoAll(
        intercept(SSTableBlock.prototype, 'seek', ({ self, original }, key) => {
          const position = original(key)
          if (position === self.count) pastEnd++
          return position
        }),
        intercept(LiveScan.prototype, 'step', ({ original }, budget) => {
          pastEnd = 0
          const step = original(budget)
          if (step.kind === 'missing' && pastEnd >= 2) reached()
          return step
        }),
      )
    },
  },
  {
    name: 'readOvertakenBySnapshot',
    situation: 'R3, R14: a snapshot contains a write that follows a waiting read on its connection',
    params: { ...CLUSTER, ...MANY_SNAPSHOTS, pipeline: 4 },
    probe: (reached) =>
      intercept(ClientSide.prototype, 'resolveFromDedupeTable', ({ self, original }, index, nowMs) => {
        const { forwarder } = self
        for (let sequence = forwarder.floor; sequence < forwarder.nextSequence; sequence++)
          for (const read of forwarder.readsBefore(sequence) ?? [])
            onRefusal(read, (error) => error === 'NOT_READY' && reached())
        original(index, nowMs)
      }),
  },
  {
    name: 'joinerRestartsWithoutManifest',
    situation: 'R8: a node that has joined starts again before its first manifest',
    params: { ...CLUSTER, membershipMs: 300, killMs: 300, valueBytes: 16, memtableBytes: 256 * KiB },
    probe: (reached) =>
      intercept(Machine.prototype, 'start', ({ self, original }) => {
        const has = (name: string): boolean =>
          self.sim.disk.folders.paths().includes(`${DATA_DIRECTORY}/${name}`)
        const isStarting = !self.sim.running && !self.removed
        const isJoiner = !['n1', 'n2', 'n3'].includes(self.name)
        if (isStarting && isJoiner && has('formation') && !has('store/manifest')) reached()
        original()
      }),
  },
  {
    name: 'voteDuringInstall',
    situation: 'Raft 5.4.1, 7: a node is asked for its vote while it installs a snapshot',
    params: {
      ...CLUSTER,
      ...MANY_SNAPSHOTS,
      faultyMs: 4_000,
      latencyMs: 5,
      syncMs: 4,
      slowSync: 0.1,
      transferMs: 60,
    },
    probe: (reached) =>
      intercept(RaftCore.prototype, 'step', ({ self, original }, message) => {
        original(message)
        if (message.kind !== 'requestVote') return
        // A node that ignores the request keeps its term.
        const { installing, term } = self.status()
        if (installing > 0 && term === message.term) reached()
      }),
  },
  {
    name: 'snapshotSyncFails',
    situation: 'R6, R10: the sync of a received snapshot file fails, and the received files are discarded',
    params: { ...CLUSTER, ...MANY_SNAPSHOTS },
    probe: (reached) =>
      undoAll(
        intercept(Machine.prototype, 'start', ({ self, original }) => {
          // Only its first transfer fails, so that the node can catch up.
          if (!self.diskFaults) self.sim.disk.failNext({ operation: 'sync', path: PART_SUFFIX })
          self.diskFaults = true
          original()
        }),
        intercept(SnapshotFileReceiver.prototype, 'receiveComplete', ({ self, original }, manifest, done) => {
          const files = self.count
          original(manifest, (error) => {
            if (error !== null && !(error instanceof CorruptError) && self.count < files) reached()
            done(error)
          })
        }),
      ),
  },
]

export function corpusSeeds(): Record<string, number> {
  return JSON.parse(readFileSync(CORPUS_SEEDS_FILE, 'utf8'))
}

/** Whether the seed reaches the entry's situation. Throws if it violates a guarantee. */
export function reachesSituation({ name, params, probe }: CorpusEntry, seed: number): boolean {
  let isReached = false
  const undo = probe(() => {
    isReached = true
  })
  try {
    const { violation } = runNodeSeed(seed, { params: { ...WITHOUT_WATCHERS, ...params } })
    if (violation !== null) throw new Error(`Seed ${seed} of ${name} fails: ${violation}`)
    return isReached
  } finally {
    undo()
  }
}

/** Returns the stored seed if it reaches the situation, or else the lowest one up to `last` that does, or null. */
export function findCorpusSeed(entry: CorpusEntry, stored: number | undefined, last: number): number | null {
  if (stored !== undefined && reachesSituation(entry, stored)) return stored
  for (let seed = 1; seed <= last; seed++) if (reachesSituation(entry, seed)) return seed
  return null
}

/** The client's timeout ends now, which the node notices at its next tick. */
function expire(request: PendingRead | PendingWrite): void {
  Object.assign(request, { deadlineMs: 0 })
}

/** Calls `refused` before a request that is still pending is answered with an error. */
function onRefusal(request: PendingRead | PendingWrite, refused: (error: ErrorCode) => unknown): void {
  const { done } = request
  if (done === null) return
  request.done = (result) => {
    if (result.error !== null) refused(result.error)
    done(result)
  }
}
