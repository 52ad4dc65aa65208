/** QueryHost: what statement execution needs from its node and from one group. */

import type { Accounts } from '../api/accounts.ts'
import { actorOf } from '../api/actor.ts'
import type { Backends } from '../api/backends.ts'
import { StatementFailure } from '../api/command-error.ts'
import type { ExecuteOptions, NodeStatus, Principal } from '../api/execute.ts'
import type { Group } from '../api/group.ts'
import type { LiveQueryStatus } from '../api/live.ts'
import type { MemoryCeiling } from '../api/memory-ceiling.ts'
import type { ShardMap } from '../api/shard-map.ts'
import type { ShardTunnels } from '../api/shard-tunnels.ts'
import type { StatementError } from '../api/sql.ts'
import type { TablesView } from '../engine/tables/tables.ts'
import { must } from '../lib/assert.ts'
import type { Clock } from '../lib/clock.ts'
import type { Scheduler } from '../lib/scheduler.ts'
import type { SerialQueue } from '../lib/serial-queue.ts'
import type { ParquetExport } from '../parquet/parquet-export.ts'
import { groupOfOwner, META_GROUP } from '../protocol/shards.ts'
import type { EstimateSource } from '../sql/planner/statistics.ts'
import { isOwned, type TableDefinition } from '../sql/schema/definition.ts'
import type { TopicHost } from '../topics/consumption.ts'
import type { HolderRegistry } from './locks/holder-registry.ts'
import type { NodeCrypto } from './runtime/node-crypto.ts'
import { absentShard } from './runtime/outcome.ts'
import type { SqlMemoryPool } from './runtime/query-memory.ts'
import type { TemporaryFiles } from './runtime/temporary-files.ts'
import { StatisticsCache } from './statistics/statistics-cache.ts'

export interface QueryHost extends TopicHost {
  readonly group: Group
  /** Those of all groups, including this one. */
  readonly hosts: GroupHosts
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly accounts: Accounts
  readonly holders: HolderRegistry
  /** The node's budget for clients, which the memory pools of SQL follow. */
  readonly clientBytes: number
  /** Absent without --memory. */
  readonly memoryCeiling?: MemoryCeiling | undefined
  readonly transactionMemory: SqlMemoryPool
  readonly temporaryFiles: TemporaryFiles
  readonly backends: Backends
  readonly shardMap: ShardMap
  readonly tunnels: ShardTunnels
  readonly crypto: NodeCrypto
  /** The queries that wait to gather pg_stat_statements. */
  readonly statementListings: SerialQueue
  readonly status: () => NodeStatus
  /** Logs an unexpected error. The statement fails with INTERNAL. */
  readonly onBug: (error: Error) => void
  /** Null until the node has bootstrapped. */
  readonly files: () => ParquetExport | null
  /** The directory below which BACKUP DATABASE may write; null if there is none. */
  readonly backupRoot: () => string | null
  /** D5: max_slot_wal_keep_size in bytes, or -1 for no limit. That of the leader counts. */
  readonly slotKeepBytes: number
  /** The live queries on this node. */
  readonly live: () => readonly LiveQueryStatus[]
  /** The database checks that are running on this node. */
  readonly checks: Set<CheckProgress>
}

/** The schema, the sequences and the row counts. Whatever counts in `_seq` must come from the state of one group. */
export type CatalogView = Pick<TablesView, 'definitions' | 'rowsOf' | 'sequences' | 'maintenance'>

/** The meta group's catalog, with the rows of local groups. The count of a sharded table is only an estimate. */
class ClusterTables implements CatalogView {
  readonly #meta: Group
  readonly #all: readonly QueryHost[]

  constructor(meta: Group, all: readonly QueryHost[]) {
    this.#meta = meta
    this.#all = all
  }

  get definitions(): CatalogView['definitions'] {
    return this.#meta.state.tables.definitions
  }

  get sequences(): CatalogView['sequences'] {
    return this.#meta.state.tables.sequences
  }

  get maintenance(): CatalogView['maintenance'] {
    return this.#meta.state.tables.maintenance
  }

  rowsOf(id: number): number {
    let rows = this.#meta.state.tables.rowsOf(id)
    if (rows === 0) for (const { group } of this.#all) rows += group.state.tables.rowsOf(id)
    return rows
  }
}

/** The hosts of a node. They differ only in their group, its lock holders and its Parquet export. */
export class GroupHosts {
  readonly meta: QueryHost
  /** What statements are planned against, whatever their home. */
  readonly tables: CatalogView
  readonly statistics: StatisticsCache
  readonly estimates: EstimateSource
  /** D19: the query service sets it. */
  requestCompanion: NonNullable<EstimateSource['requestCompanion']> = () => {}
  /** What a new session takes from its node. */
  readonly sessionDefaults: { readonly logFromMs: number; readonly slotKeepBytes: number }
  /** When this node started, by its wall clock. */
  readonly startedMs: number
  /** The last clock_timestamp() that this node has issued, or 0 if the clock has long passed it. */
  lastTick = 0
  readonly #all: QueryHost[]
  /** A statement asks for the shard of its owner several times. */
  #last: { readonly owner: string; readonly id: number } | null = null
  #lastRemoved: number | null = null

  constructor(meta: Omit<QueryHost, 'hosts'>) {
    this.meta = { ...meta, hosts: this }
    this.startedMs = Math.floor(meta.clock.wallMs())
    this.sessionDefaults = {
      get logFromMs(): number {
        return meta.backends.statements.logFromMs
      },
      slotKeepBytes: meta.slotKeepBytes,
    }
    this.#all = [this.meta]
    this.tables = new ClusterTables(meta.group, this.#all)
    this.statistics = new StatisticsCache(meta)
    this.estimates = {
      rowsOf: (table) => this.tables.rowsOf(table),
      statisticsOf: (table, isNeeded) => this.statistics.of(table, isNeeded),
      requestCompanion: (table, index) => this.requestCompanion(table, index),
      nowMicros: () => 1000 * meta.group.state.wallTime.toWall(Math.floor(meta.group.logTimeMs())),
    }
  }

  get(id: number): QueryHost | undefined {
    return this.#all.find(({ group }) => group.id === id)
  }

  /** Those of this node's replicas, in the order of their groups. */
  get all(): readonly QueryHost[] {
    return this.#all
  }

  get hasShards(): boolean {
    return this.meta.group.state.sharding.count > 0
  }

  /** Like get(), but without a replica that is still being copied. */
  serving(id: number): QueryHost | undefined {
    return id !== META_GROUP && this.meta.shardMap.localState(id) === 'absent' ? undefined : this.get(id)
  }

  /** Throws StatementFailure unless this node serves the group. */
  require(id: number): QueryHost {
    const host = this.serving(id)
    if (host === undefined) throw new StatementFailure(absentShard(id))
    return host
  }

  /** Whether some shard is served only by other nodes, or soon will be. */
  get lacksShard(): boolean {
    const { group, shardMap } = this.meta
    for (let id = 1; id <= group.state.sharding.count; id++)
      if (shardMap.localState(id) !== 'serving') return true
    return false
  }

  /** The group of the owner's rows in USER and STREAM tables. */
  idOfOwner(owner: string): number {
    const { count } = this.meta.group.state.sharding
    if (count === 0) return META_GROUP
    if (this.#last?.owner !== owner) this.#last = { owner, id: groupOfOwner(owner, count) }
    return this.#last.id
  }

  /** The group of the rows that `owner` sees in a table. */
  idOfTable(table: Pick<TableDefinition, 'kind'>, owner: string): number {
    return isOwned(table) ? this.idOfOwner(owner) : META_GROUP
  }

  /** Throws like require(). */
  ofOwner(owner: string): QueryHost {
    return this.require(this.idOfOwner(owner))
  }

  /**
   * A replica that is being deleted refuses its work as if the node were stopping. `done` gets the real reason, which
   * is known only after the current event.
   */
  explain(error: StatementError, done: (error: StatementError) => void): void {
    const isStop =
      error.kind === 'cluster' && !error.detail && ['SHUTTING_DOWN', 'NOT_READY'].includes(error.code)
    if (!isStop || !this.hasShards || this.meta.holders.isLeaving) return done(error)
    this.meta.clock.defer(() => {
      const id = this.#lastRemoved
      done(id === null || this.serving(id) ? error : { ...error, ...absentShard(id) })
    })
  }

  /**
   * The meta group's log time for a transaction, whose home is not known yet. Its NOW() must not precede that of the
   * account's earlier writes, although the clock of its shard may be ahead.
   */
  transactionTimeMs(principal: Principal): number {
    const { group } = this.meta
    const nowMs = group.logTimeMs()
    if (!this.hasShards) return nowMs
    const shard = this.serving(this.idOfOwner(actorOf(principal)?.owner ?? ''))?.group
    if (shard === undefined) return nowMs
    const aheadMs = shard.state.wallTime.toWall(shard.logTimeMs()) - group.state.wallTime.toWall(nowMs)
    return nowMs + Math.max(0, aheadMs)
  }

  addShard(own: Pick<QueryHost, 'group' | 'holders' | 'files'>): QueryHost {
    const host = { ...this.meta, ...own }
    this.#all.push(host)
    this.#all.sort((a, b) => a.group.id - b.group.id)
    return host
  }

  removeShard(id: number): QueryHost {
    const host = must(this.get(id), 'host of a shard')
    this.#all.splice(this.#all.indexOf(host), 1)
    this.#lastRemoved = id
    return host
  }
}

/** M16: a minimum revision is one of the meta group, so only a linearizable read of a shard is certain to meet it. */
export function linearizableInShard(options: ExecuteOptions): ExecuteOptions {
  return { ...options, consistency: 'linearizable', minRevision: 0 }
}

export interface CheckProgress {
  /** The table or view that is being checked. */
  object: string
  checkedRows: () => number
  /** As of the start. */
  readonly totalRows: number
  problems: number
}

interface InTransaction {
  readonly transaction?: { readonly snapshot: { readonly isSerializable: boolean } | null } | null
}

export function isSerializable({ transaction }: InTransaction): boolean {
  return transaction?.snapshot?.isSerializable === true
}

export function estimatesFor({ hosts: { estimates } }: QueryHost, call: InTransaction): EstimateSource {
  return isSerializable(call) ? { ...estimates, isSerializable: true } : estimates
}
