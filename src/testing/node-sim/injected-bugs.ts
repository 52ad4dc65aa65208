/**
 * Injected bugs of whole nodes, which prove that the simulation would find them. They patch prototypes from outside;
 * the product has no switch for any of them. The bugs of the Raft core are in testing/core-sim/injected-bugs.ts.
 */

import { CommandContext } from '../../engine/context.ts'
import { KvEngine } from '../../engine/engine.ts'
import { IdempotencyTable } from '../../engine/kv/idempotency.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { NodeSession } from '../../engine/sessions/session.ts'
import { Rows } from '../../engine/state/rows.ts'
import { StoredRows } from '../../engine/state/stored-rows.ts'
import { WritePlanTables } from '../../engine/write-plans/targets.ts'
import { crc32 } from '../../lib/crc32.ts'
import { errors } from '../../protocol/errors.ts'
import { NULL_REPLY } from '../../protocol/reply.ts'
import { WriteForwarder } from '../../replica/clients/write-forwarder.ts'
import { Dispatcher } from '../../replica/dispatcher.ts'
import { LeaderState } from '../../replica/leader/leader-state.ts'
import { CarriedTime } from '../../replica/time/carried-time.ts'
import { LogTime } from '../../replica/time/log-time.ts'
import { WatchHistory } from '../../services/watches/watch-history.ts'
import type { SearchSnapshot } from '../../sql/write-format/write-plan.ts'
import { Memtable } from '../../storage/lsm/memtable.ts'
import {
  COMMIT_MARK,
  COMMIT_SIZE,
  decodeSegmentHeader,
  readCommit,
  SEGMENT_HEADER_SIZE,
  writeCommit,
} from '../../storage/wal/format.ts'
import { GroupLog } from '../../storage/wal/group-log.ts'
import { nextBatch } from '../../storage/wal/scan.ts'
import { migrationBugs } from '../migration-sim/injected-bugs.ts'
import { intercept, patch, patchGetter, undoAll } from '../patch.ts'
import { SimClock } from '../sim/clock.ts'
import { SimDisk } from '../sim/disk.ts'
import { SimDiskFile } from '../sim/disk-file.ts'
import type { SimFile } from '../sim/file.ts'
import { SimMount } from '../sim/mount.ts'
import { backupBugs } from './injected-backup-bugs.ts'
import { blockingBugs } from './injected-blocking-bugs.ts'
import { collectionBugs } from './injected-collection-bugs.ts'
import { layerBugs } from './injected-layer-bugs.ts'
import { liveBugs } from './injected-live-bugs.ts'
import { lockBugs } from './injected-lock-bugs.ts'
import { replicationBugs } from './injected-replication-bugs.ts'
import { shardBugs } from './injected-shard-bugs.ts'
import { triggerBugs } from './injected-trigger-bugs.ts'
import { userBugs } from './injected-user-bugs.ts'

/** Changes what a write plan believes about the time of its search for rows. */
function patchFound(change: Partial<SearchSnapshot>): () => void {
  return intercept(WritePlanTables.prototype, 'find', ({ original }, target, inputs, frame) => {
    const found = inputs.found === null ? null : { ...inputs.found, ...change }
    return original(target, { ...inputs, found }, frame)
  })
}

const BUGS = {
  /** Rows that a search found are used even if they have changed since. */
  changedRowsTaken: () => patchFound({ seq: Number.MAX_SAFE_INTEGER - 1 }),
  /** Changes to a table since the search are not validated. */
  changesNotValidated: () => patchFound({ changes: Number.MAX_SAFE_INTEGER }),
  /** R7: the cluster version is raised without checking what the members support. */
  levelNotAsked: () =>
    intercept(LeaderState.prototype, 'proposeLevel', ({ original }) => original(ENGINE_LEVEL)),
  /** Log writes count as durable before they are synced. */
  acknowledgedBeforeSync: () =>
    intercept(SimDiskFile.prototype, 'writeSync', ({ self }, offset, chunks, done) =>
      self.write(offset, chunks, done),
    ),
  /** R6: a failed log sync is treated as a success. */
  syncErrorIgnored: () =>
    intercept(SimDiskFile.prototype, 'writeSync', ({ original }, offset, chunks, done) =>
      original(offset, chunks, () => done(null, undefined)),
    ),
  /** Directories are not synced, so after a power loss a file may be missing or an old one may be back. */
  foldersNotSynced: () =>
    intercept(SimMount.prototype, 'syncFolder', ({ self }, folder, done) =>
      self.list(folder, (error, _) => done(error, undefined)),
    ),
  /** R13: the dedupe table is not restored by a restart or a snapshot. */
  dedupeTableNotKept: () =>
    patch(NodeSession, 'load', (load) => (reader, rows) => {
      const { id, peerId, bootId } = load(reader, rows)
      return new NodeSession(id, peerId, bootId, rows)
    }),
  /** R13: a command that arrives twice is executed twice. */
  duplicatesExecuted: () => patch(NodeSession.prototype, 'replyOf', () => () => null),
  /** R12: the expire command deletes a key without checking that it is expired and unchanged. */
  expiresUnconditionally: () =>
    intercept(CommandContext.prototype, 'expire', ({ self }, due) => {
      const database = self.databases.logicalOf(due.physicalDatabase)
      if (database < 0) return false
      self.database = database
      return self.remove(due.key)
    }),
  /** R12: a new leader starts its log time without regard to the last timestamp. */
  lastStampIgnored: () => {
    const beginning = new WeakSet<LogTime>()
    let isBlind = false
    const blindly = (time: LogTime, run: () => void): void => {
      isBlind = beginning.has(time)
      run()
      isBlind = false
    }
    return undoAll(
      patchGetter(KvEngine.prototype, 'stampMs', (_self, original) => (isBlind ? 0 : original())),
      intercept(LogTime.prototype, 'lead', ({ self, original }, began) => {
        beginning.add(self)
        blindly(self, () =>
          original(() => {
            beginning.delete(self)
            isBlind = false
            began()
          }),
        )
      }),
      intercept(LogTime.prototype, 'tick', ({ self, original }) => blindly(self, () => original())),
      intercept(LogTime.prototype, 'receive', ({ self, original }, from, frame) =>
        blindly(self, () => original(from, frame)),
      ),
    )
  },
  /** R12: members forget the time that the leader sent them. */
  timeNotCarried: () => patch(CarriedTime.prototype, 'update', () => () => {}),
  /** R12: time during which the machine was suspended does not count. */
  sleepNotCounted: () => intercept(SimClock.prototype, 'uptimeMs', ({ self }) => self.monotonicMs()),
  /** R3: reads are served from local state, without a ReadIndex round. */
  readWithoutRound: () =>
    intercept(Dispatcher.prototype, 'execute', ({ original }, command, options, done) =>
      original(command, { ...options, consistency: 'stale' }, done),
    ),
  /** R3: a write overtakes the reads ahead of it on its connection. */
  readsOvertaken: () => patch(WriteForwarder.prototype, 'readsBefore', () => () => null),
  /** R10: a snapshot is installed without its record in the log. */
  installRecordLost: () =>
    intercept(GroupLog.prototype, 'install', (_call, _record, _hardState, done) => done()),
  /** R5: a torn tail is accepted as data: after a power loss its checksum matches whatever is there. */
  tornTailTaken: () =>
    intercept(SimDisk.prototype, 'crash', ({ self, original }, keep) => {
      original(keep)
      for (const file of self.folders.files()) makeTornTailWhole(file)
    }),
  /** R13: idempotency keys are forgotten whenever a state is loaded. */
  idempotencyKeysNotKept: () => {
    let isForgetful = false
    return undoAll(
      intercept(IdempotencyTable.prototype, 'load', ({ original }, reader) => {
        isForgetful = true
        original(reader)
      }),
      intercept(IdempotencyTable.prototype, 'recall', ({ original }, context, request) =>
        isForgetful ? ({ kind: 'fresh' } as const) : original(context, request),
      ),
    )
  },
  /** A watch that resumes inside a revision skips the rest of it. */
  watchSkipsRest: () =>
    intercept(WatchHistory.prototype, 'seek', ({ original }, revision) => original(revision + 1, -1)),
  /** Overwritten records of a pinned memtable are forgotten. */
  pinsForgetOverwritten: () =>
    intercept(Memtable.prototype, 'findAt', ({ self }, key, hash) => self.find(key, hash)),
  /** The script cache of EVALSHA is kept in each process instead of the replicated state. */
  scriptsNotInState: () => {
    const kept = new WeakMap<Rows, Map<string, Buffer | null>>()
    const rowsOf = (all: Rows): Map<string, Buffer | null> => {
      const rows = kept.get(all) ?? new Map<string, Buffer | null>()
      kept.set(all, rows)
      return rows
    }
    const isScript = (key: string): boolean => key.startsWith('\0\0\0\0\x04')
    return undoAll(
      intercept(Rows.prototype, 'get', ({ self, original }, key) =>
        isScript(key) ? (rowsOf(self).get(key) ?? null) : original(key),
      ),
      intercept(Rows.prototype, 'put', ({ self, original }, key, value) => {
        if (!isScript(key)) return original(key, value)
        rowsOf(self).set(key, value)
        return false
      }),
    )
  },
  /** R2: a script treats a record that is not in memory as absent. */
  scriptsIgnoreMisses: () => {
    let reads: StoredRows | null = null
    return undoAll(
      intercept(StoredRows.prototype, 'begin', ({ self, original }) => {
        reads = self
        original()
      }),
      intercept(CommandContext.prototype, 'runInner', ({ self, original }, command) => {
        const isScript = self.spec.group === 'scripting'
        try {
          return original(command)
        } catch (error) {
          if (!isScript || reads === null) throw error
          reads.miss = null
          return NULL_REPLY
        }
      }),
    )
  },
  ...collectionBugs,
  ...liveBugs,
  ...userBugs,
  ...backupBugs,
  ...blockingBugs,
  ...lockBugs,
  ...layerBugs,
  ...shardBugs,
  ...triggerBugs,
  ...replicationBugs,
  ...migrationBugs,
  /** R15, R16: a forwarded write with an unknown outcome is reported as not applied. */
  unknownCalledNone: () => {
    const table = errors as unknown as Record<'UNKNOWN_OUTCOME', { effect: string }>
    const { effect } = table.UNKNOWN_OUTCOME
    table.UNKNOWN_OUTCOME.effect = 'none'
    return () => {
      table.UNKNOWN_OUTCOME.effect = effect
    }
  },
} satisfies Record<string, () => () => void>

/** Gives the last, torn batch of a log segment the commit frame that its present bytes would have. */
function makeTornTailWhole(file: SimFile): void {
  const bytes = file.read(0, file.size)
  const header = decodeSegmentHeader(bytes)
  if (header === null) return
  let end = SEGMENT_HEADER_SIZE
  for (let commit = nextBatch(bytes, end, header); commit !== null; commit = nextBatch(bytes, end, header)) {
    end = commit.offset + COMMIT_SIZE
  }
  for (let mark = bytes.indexOf(COMMIT_MARK, end); mark >= 0; mark = bytes.indexOf(COMMIT_MARK, mark + 1)) {
    const torn = readCommit(bytes, mark - 8, header)
    if (torn === null || torn.offset - torn.batchBytes !== end) continue
    const batchCrc = crc32(bytes.subarray(end, torn.offset), header.salt)
    writeCommit(bytes, torn.offset, { ...torn, batchCrc }, header.salt)
    file.write(torn.offset, bytes.subarray(torn.offset, torn.offset + COMMIT_SIZE))
    file.sync()
    return
  }
}

export type NodeBug = keyof typeof BUGS

/** Injects the bug into the whole process. Returns a function that removes it. */
export function injectNodeBug(name: NodeBug): () => void {
  return BUGS[name]()
}
