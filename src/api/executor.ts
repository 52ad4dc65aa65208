/**
 * Executor: the internal API that every frontend calls. This interface is frozen, and frontends know nothing else about
 * the cluster.
 */

import type { SettingName } from '../engine/cluster/settings.ts'
import type { Scheduler } from '../lib/scheduler.ts'
import type { Command, CommandSpec, DecodedCommand } from '../protocol/commands.ts'
import type { Accounts } from './accounts.ts'
import type { Backends } from './backends.ts'
import type { BlockingApi } from './blocking.ts'
import type {
  AdminRequest,
  BackupApi,
  EffectsListener,
  ExecuteDone,
  ExecuteOptions,
  NodeMetrics,
  NodePosition,
  NodeStatus,
  Principal,
  RandomKeyRange,
  Session,
} from './execute.ts'
import type { FileService } from './files.ts'
import type { ListingDone, ListingOptions } from './listing.ts'
import type { LiveQueries } from './live.ts'
import type { ShardMap } from './shard-map.ts'
import type { ShardTunnels } from './shard-tunnels.ts'
import type { SqlExecutor } from './sql.ts'
import type { TopicApi } from './topics.ts'
import type { WatchCursor, WatchRequest } from './watch.ts'

export interface Executor {
  /** Reads and writes, in the group of the session; local commands never get here. */
  execute(command: Command, options: ExecuteOptions, done: ExecuteDone): void
  /** SQL. */
  readonly sql: SqlExecutor
  readonly fileStore: FileService
  readonly accounts: Accounts
  readonly live: LiveQueries
  readonly topics: TopicApi
  readonly backends: Backends
  /** Runs the long work of the whole node, including that of the frontends. */
  readonly scheduler: Scheduler
  /** 0 until the node belongs to a cluster. */
  readonly shardCount: number
  readonly shardMap: ShardMap
  readonly tunnels: ShardTunnels
  /** Calls `listener` once the node belongs to a cluster and has started its groups, which may be at once. */
  whenStarted(listener: () => void): void
  /** Tells the other nodes where clients reach this node's first Redis Cluster port. */
  setRedisClusterAddress(address: string): void
  openSession(shard?: number): Session
  closeSession(session: Session): void
  /** Reports a group's effects in log order, whenever this node has a replica. The returned function ends it. */
  listen(listener: EffectsListener, group?: number): () => void
  /** Sets the keyspace notification classes (protocol/notification-classes.ts) that effects include; none at first. */
  wantNotifications(classes: number): void
  /** The value that clients gave a replicated setting, as applied here; null when they never did. */
  setting(name: SettingName): string | null
  /** M9: waits until all shards have the catalog that this node has now. Without shards, `done` is called at once. */
  awaitShards(options: ExecuteOptions, done: (behind: string | null) => void): void
  status(): NodeStatus
  position(): NodePosition
  /** Calls `listener` when the known leader changes. It must only take note. The returned function ends it. */
  watchLeader(listener: () => void): () => void
  /** Opens a listing: pins a read snapshot of the state that a read with these options would see. */
  openListing(options: ListingOptions, done: ListingDone): void
  readonly backups: BackupApi
  readonly waiting: BlockingApi
  /** The rows that RANDOMKEY samples (engine/values/any/scan.ts), chosen by `fraction` in [0, 1). */
  randomKeyRange(database: number, fraction: number, shard?: number): RandomKeyRange
  /** Null at the limit on watchers. `onReady` is called asynchronously until the watch is closed. */
  watch(options: WatchRequest, onReady: () => void, principal?: Principal): WatchCursor | null
  /** The lowest `after` that a watch at this node can serve. */
  readonly oldestWatchRevision: number
  measurements(): NodeMetrics
  /** Every read and write command this node can execute, by lower-case name. */
  readonly commands: ReadonlyMap<string, CommandSpec>
  admin(request: AdminRequest, done: (error: string | null) => void): void
  /** Milliseconds that the engine worked on the command whose `done` runs; once, then 0. */
  takeExecutedMs(shard?: number): number
  /** The commands that the scripts of that command have run; null if that is not known. */
  takeScriptCommands(shard?: number): readonly DecodedCommand[] | null
  /** WAIT: how many other members hold everything this session wrote (every acknowledged write is on a majority). */
  replicasHolding(session: Session): number
  /** SHUTDOWN and SIGTERM: R17. `now` skips the transfer of leadership. */
  shutdown(now: boolean): void
}
