/**
 * Interface of the write-ahead log, one per node for all Raft groups (R5, R6, R9). It uses group commit: appends are
 * batched while a write is in flight, and one write plus one fdatasync makes the whole batch durable.
 */
import type { Clock } from '../../lib/clock.ts'
import type { Histogram } from '../../lib/histogram.ts'
import type { Random } from '../../lib/random.ts'
import type { Entry } from '../../protocol/entry.ts'
import type { HardState, Index, RaftLogReader, SnapshotMeta, Term } from '../../raft/types.ts'
import type { OnDamage } from '../damage.ts'
import type { Callback, Disk } from '../disk.ts'
import type { Jobs } from '../jobs.ts'

/** R10 step 2: written before a snapshot replaces the store. If recovery finds it, it completes the install. */
export interface InstallRecord {
  readonly index: Index
  readonly term: Term
  /** The manifest to install, verbatim. It lists the files and holds the applied index and metadata. */
  readonly manifest: Buffer
}

/** M25: the newest replica of a shard that this node has had. */
export interface ReplicaRecord {
  readonly generation: number
  readonly isDeleted: boolean
}

export interface LogGroup extends RaftLogReader {
  /**
   * Entries [low, high) read back from disk when they are not in memory; at least one, at most maxBytes. Deferred
   * entries are synced first, because the caller may copy them to a backup.
   */
  read(low: Index, high: Index, maxBytes: number, done: Callback<readonly Entry[]>): void
  /**
   * Adds the entries (which replace everything from entries[0].index on) and the hard state, unless null, to the
   * pending batch. They are visible in entries() and term() immediately. `done` runs when they are durable, in call
   * order. It gets no error, because a failed sync ends the process through onFatal (R6).
   */
  append(entries: readonly Entry[], hardState: HardState | null, done: () => void): void
  /**
   * R23: like append(), but the entries start no write and leave with the next one. Returns false, and adds nothing,
   * if they cannot wait.
   */
  appendDeferred(entries: readonly Entry[]): boolean
  /** Entries up to `index` are not needed any more (the caller applied R9); frees segments when it can. */
  compact(index: Index): void
  /**
   * R10 step 2: writes the install record, which is durable when `done` runs but visible immediately. Unless the log
   * holds (index, term), its entries are discarded and it restarts at index + 1.
   */
  install(record: InstallRecord, hardState: HardState, done: () => void): void
  /** R10 after step 3: the record is obsolete once the manifest is durable. */
  installed(index: Index): void
  /** Supplies RaftLogReader.snapshot(); without a provider there is none. */
  setSnapshotProvider(provider: () => SnapshotMeta | null): void
  /**
   * The handler is called asynchronously when entries for which entries() returned 'pending' can be requested again.
   */
  onFetched(handler: () => void): void
}

/** What recovery found for one group. */
export interface RecoveredGroup {
  readonly hardState: HardState
  /** The newest install record that is not yet marked installed, or null. */
  readonly install: InstallRecord | null
}

/** What recovery found for one group, before it changed anything. */
export interface FoundGroup extends RecoveredGroup {
  /** Null for the meta group, and for a shard that this node has never had. */
  readonly replica: ReplicaRecord | null
  /** False if nothing was ever written to this log, or if all of it was lost. */
  readonly hasBegun: boolean
  readonly firstIndex: Index
  readonly lastIndex: Index
  readonly lastTerm: Term
}

export interface LogStatus {
  /** Milliseconds since the sync in flight began; 0 when none is. */
  readonly syncAgeMs: number
  readonly syncBytes: number
  /** Bytes that are batched and not yet being written. */
  readonly pendingBytes: number
  /** Bytes of log between first and last index over all groups. */
  readonly logBytes: number
  readonly segments: number
  readonly syncs: number
  readonly bytesWritten: number
  /** Segments ready to be written to, in bytes (the reserve of R6 counts). */
  readonly preparedBytes: number
  /** True while segment preallocation fails for lack of space. A timer retries it (R6). */
  readonly spaceShort: boolean
  /** Bytes of entries held in memory, over all groups. */
  readonly cacheBytes: number
  /** Completed relocations (M3). */
  readonly relocations: number
}

export interface Log {
  group(id: number): LogGroup
  recovered(id: number): RecoveredGroup
  /** The shards that this node has or has had, by group. */
  replicas(): ReadonlyMap<number, ReplicaRecord>
  /** M25: creates or deletes a replica, which resets the group's log and hard state. Durable when `done` runs. */
  setReplica(group: number, replica: ReplicaRecord, done: () => void): void
  /** The meta group and the live replicas of shards. */
  readonly groupCount: number
  /** M3: the segments are mostly obsolete, and the oldest cannot be retired because of this group's entries. */
  blocksRetirement(group: number): boolean
  /**
   * M3: writes the group's retained entries again at the end of the log. If that is interrupted, the caller asks again
   * later. `onRefused` runs if they are damaged, or too large for the limit or the free disk space.
   */
  relocate(group: number, onRefused?: () => void): void
  /** True while a write is in flight or a batch is waiting for a segment. */
  readonly busy: boolean
  /** Called at the end of an event-loop iteration. Writes the pending batch now, or after the write in flight. */
  flush(): void
  /** R23: calls `done` when the entries deferred so far are durable, which is at once if there are none. */
  syncDeferred(done: () => void): void
  status(): LogStatus
  /** Seconds per write and sync of a batch. */
  readonly syncDurations: Histogram
  /** Bytes of `group`'s log from `index` on (for R9's bounds). */
  bytesSince(group: number, index: Index): number
  /** The cluster version recorded in this log (R7); 1 for a new log. */
  readonly engineLevel: number
  /** R7: records a cluster version that a committed entry raised. Binaries that lack it refuse to open this log. */
  raiseEngineLevel(level: number): void
  /** Completes what is in flight and closes the files. */
  close(done: () => void): void
}

export interface WalOptions {
  readonly folder: string
  readonly disk: Disk
  readonly jobs: Jobs
  readonly clock: Clock
  readonly random: Random
  /** Called when a log write or sync failed: the process must end (R6). */
  readonly onFatal: (error: Error) => void
  /** Called for entries that cannot be read back. They are not served, but everything else is. */
  readonly onDamage: OnDamage
  /** Test overrides; default: protocol/limits.ts. */
  readonly segmentBytes?: number
  readonly entryCacheBytes?: number
  readonly batchBytes?: number
  /** The highest cluster version that this binary supports; a log above it is refused (R7). Default: no limit. */
  readonly engineLevelMax?: number
  /**
   * Checks the groups against the node's other state. An error fails startup with the files unchanged, so the operator
   * can put missing files back.
   */
  readonly validate?: (found: (group: number) => FoundGroup) => Error | null
}
