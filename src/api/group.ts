/**
 * Group: one Raft group as the layers above the replica see it. Services, queries and backups are given the group that
 * they work on and know nothing else about it, so none of them depends on how many groups a node has.
 *
 * A group exists from the start of the process. Until the cluster is bootstrapped its state is empty and commands wait.
 */

import type { LayersView } from '../engine/layers/layers.ts'
import type { LocksView } from '../engine/locks/lock-view.ts'
import type { ReplicationView } from '../engine/replication/replication-log.ts'
import type { Row } from '../engine/state/store.ts'
import type { TablesView } from '../engine/tables/tables.ts'
import type { Engine } from '../engine/types.ts'
import type { ReturnedRows } from '../engine/write-plans/returned-rows.ts'
import type { ByteString } from '../lib/bytes.ts'
import { MINIMUM_LEVEL } from '../protocol/cluster-versions.ts'
import type { Command } from '../protocol/commands.ts'
import type { Entry } from '../protocol/entry.ts'
import type { ErrorCode } from '../protocol/errors.ts'
import type { Member, PeerId } from '../protocol/members.ts'
import type { Callback } from '../storage/disk.ts'
import type { PinnedState, SizeSample, Store, StoreSnapshot } from '../storage/lsm/types.ts'
import type {
  AdminRequest,
  Consistency,
  EffectsListener,
  ExecuteDone,
  ExecuteOptions,
  Session,
} from './execute.ts'

export interface Group {
  readonly id: number
  readonly state: AppliedState
  readonly cluster: ClusterView
  /** The id of this process's node session (R13), which its lock holders belong to; 0 while it has none. */
  readonly nodeSession: number
  /** The rows that write plans of this node's clients have returned. */
  readonly returnedRows: ReturnedRows

  /** Log time as this node knows it, in ms (R12). */
  logTimeMs(): number
  /** The leader's log clock; null unless this node leads and has applied the first entry of its term. */
  leaderTimeMs(): number | null

  /** Executes a client's command: a write goes through the log, a read is as consistent as `options` say. */
  execute(command: Command, options: ExecuteOptions, done: ExecuteDone): void
  /** Executes a write of the node itself, which belongs to no session. `awaitsOutcome` is as in ExecuteOptions. */
  submit(command: OwnCommand, done: ExecuteDone, awaitsOutcome?: boolean): void
  /** Options for a read of the node itself: as root, in a session of its own, with the default deadline. */
  ownReadOptions(consistency: Consistency): ExecuteOptions
  hasPendingWrite(session: Session): boolean

  /** For work that blocks the event loop, so that the followers do not elect another leader meanwhile. */
  readonly sendHeartbeats: () => void

  /** Waits until `state` is as recent as a read with these options requires; a linearizable one uses ReadIndex (R3). */
  readBarrier(options: ExecuteOptions, done: (error: ErrorCode | null) => void): void
  /** R23: waits until the lock commands applied so far are durable, with their sequence values and transaction ids. */
  syncLocks(done: () => void): void
  /**
   * Opens a read snapshot: pins the stored state after a read barrier. During `done`, `state` is at the same entry as
   * the snapshot, which the caller must release. Snapshots retain memtables, and are evicted when they retain too much.
   */
  snapshot(options: SnapshotOptions, done: (snapshot: PinnedState | ErrorCode) => void): void
  /**
   * D6: for a listener of effects. Pins the state at the end of the entry that is being applied, for as long as memory
   * allows. `done` is called as in snapshot(), or with null if this node never has that state.
   */
  pinAfterEntry(done: (snapshot: PinnedState | null) => void): void
  /**
   * Reads up to `limit` rows of the applied state, with no barrier. Values may be cut to `valueBytes`. It fails with
   * MERGING if a layer has yet to merge records of the range (L7).
   */
  readRange(range: RowBounds, limit: number, done: Callback<Row[]>, valueBytes?: number): void
  /** A storage key about `fraction` of the way through the range's rows, found without I/O; null if it has none. */
  seek(range: RowBounds, fraction: number): ByteString | null
  /** The disk space of the range on this node, as Store.sizeOf() estimates it. */
  sizeOf(range: RowBounds, onSample?: SizeSample): number
  /** Writes everything applied so far to SSTables and retains them; null if the disk does not take them in time. */
  checkpoint(done: (checkpoint: Checkpoint | null) => void): void
  /** Keeps the entries after those applied so far, as long as the node's log is within `limits.backupLogBytes`. */
  retainLog(): RetainedLog
  /**
   * Discards this node's log up to `index`, as far as a checkpoint covers it and no Raft snapshot transfer or log
   * archive needs it (R9). Returns the index of the last entry that is gone.
   */
  discardLog(index: number): number
  /** Changes the members or the leader. `done` gets null or an error message. */
  admin(request: AdminRequest, done: (error: string | null) => void): void

  /** Reports the effects of every applied command, in log order. The returned function removes the listener. */
  listen(listener: EffectsListener): () => void
  /** Sets the ids of the tables whose changed rows the effects include. */
  wantRows(tables: ReadonlySet<number>): void
  addLeaderJob(job: LeaderJob): void
}

export interface SnapshotOptions extends ExecuteOptions {
  /**
   * For a running query: no other snapshot may cause this one to be evicted. It waits until there is memory for it, and
   * fails with OVERLOADED at the deadline. Others never wait, because an idle cursor can hold memory for a minute.
   */
  readonly isProtected?: boolean
  /** M15: the query's first snapshot has found room for both. Waiting again while it holds that could deadlock. */
  readonly hasRoom?: boolean
  /** Is asked to release another snapshot while there is no room. Returns false if it cannot. */
  readonly makeRoom?: () => boolean
  /** A read to use as the barrier, for data that expires by rules of its own. */
  readonly barrier?: Command | undefined
}

/** The part of the replicated state that is kept in memory, as far as this node has applied the log. */
export interface AppliedState
  extends Pick<
    Engine,
    | 'revision'
    | 'engineLevel'
    | 'stampMs'
    | 'wallTime'
    | 'setting'
    | 'physicalDatabase'
    | 'keyspace'
    | 'sharding'
    | 'growthRefused'
    | 'usage'
    | 'lastWriteCost'
    | 'recency'
  > {
  readonly tables: TablesView
  readonly locks: LocksView
  readonly layers: LayersView
  readonly replication: ReplicationView
}

/**
 * R7: the state may be that of an old release, and no barrier passes yet, not even a stale one. Code that plans
 * against the state before sending a command must pass a barrier first.
 */
export function isBelowMinimum({ state }: Pick<Group, 'state'>): boolean {
  return state.engineLevel < MINIMUM_LEVEL
}

/** The group's members and progress as this node knows them now. */
export interface ClusterView {
  readonly members: readonly Member[]
  readonly voters: readonly PeerId[]
  /** 0 while no leader is known. */
  readonly leader: PeerId
  readonly appliedIndex: number
  /** This node has applied its own removal from the group. */
  readonly isRemoved?: boolean
}

/** An internal command that the node itself proposes. */
export interface OwnCommand {
  readonly code: number
  readonly args: readonly Buffer[]
}

/** The storage keys from `from` up to, but not including, `to`. */
export interface RowBounds {
  readonly from: ByteString
  readonly to: ByteString
}

/** A durable manifest and its SSTables, which stay on disk until `snapshot` is released. */
export interface Checkpoint {
  readonly snapshot: StoreSnapshot
  /** The result of Engine.save() at the manifest's entry. */
  readonly engineState: Buffer
  /** The checksum of that entry; null if the log no longer has it. */
  readonly lastChecksum: number | null
  readonly read: Store['readFile']
}

export interface RetainedLog {
  /** During a command, the index of its entry. Null while a Raft snapshot replaces the state. */
  currentIndex(): number | null
  /** Reads at least one of the committed entries [low, high). Fails with COMPACTED if they are gone. */
  read(low: number, high: number, maxBytes: number, done: Callback<readonly Entry[]>): void
  /** Idempotent. */
  release(): void
}

/**
 * A background job that runs only on the leader: it reads the applied state and proposes commands. The state can change
 * before a command applies, and the previous leader may have proposed the same one, so each command must check again at
 * apply time that its work is still due.
 */
export interface LeaderJob {
  /** The value of the `name` label in metrics. */
  readonly name: string
  /** The pause between the end of a pass and the start of the next. */
  readonly intervalMs: number
  /**
   * One pass. It is abandoned wherever it waits if a read or a command fails or the node stops leading. Progress that
   * must survive this has to be kept outside the generator.
   */
  run(pass: JobPass): JobSteps
  /** Called when the node stops leading. */
  stop?(): void
}

/** A generator that waits only by `yield*` on the methods of JobPass. */
export type JobSteps<Result = void> = Generator<(resume: (value: unknown) => void) => void, Result, unknown>

/** What a leader job can do during a pass. */
export interface JobPass {
  /** The leader's log clock, in ms (R12). */
  nowMs(): number
  /** Like Group.readRange(). */
  read(range: RowBounds, limit: number, valueBytes?: number): JobSteps<Row[]>
  /** Reads several ranges at the same time, each up to `limit` rows. */
  readEach(ranges: readonly RowBounds[], limit: number, valueBytes?: number): JobSteps<Row[][]>
  /** Waits for other work, which must call `done` exactly once. */
  wait<Value>(begin: (done: (value: Value) => void) => void): JobSteps<Value>
  /** Proposes a command and waits for its reply. */
  submit(command: OwnCommand): JobSteps<Buffer>
  /**
   * Proposes a command without waiting. Without `onReply`, an error reply fails the pass. The next pass starts only
   * when all commands have been answered.
   */
  propose(command: OwnCommand, onReply?: (reply: Buffer) => void): void
  /**
   * Waits for the first later tick at which `ms` have passed and at most `maxPending` commands (default: none) are
   * unanswered. A job paces itself with sleep(0) between batches, which leaves time for clients.
   */
  sleep(ms: number, maxPending?: number): JobSteps
}
