/** QueryHost: what statement execution needs from its node and from one group. */

import type { Accounts } from '../api/accounts.ts'
import type { Backends } from '../api/backends.ts'
import type { NodeStatus } from '../api/execute.ts'
import type { Group } from '../api/group.ts'
import type { LiveQueryStatus } from '../api/live.ts'
import type { Clock } from '../lib/clock.ts'
import type { Scheduler } from '../lib/scheduler.ts'
import type { ParquetExport } from '../parquet/parquet-export.ts'
import type { TopicHost } from '../topics/consumption.ts'
import type { HolderRegistry } from './locks/holder-registry.ts'
import type { SqlMemoryPool } from './runtime/query-memory.ts'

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
  readonly transactionMemory: SqlMemoryPool
  readonly backends: Backends
  readonly status: () => NodeStatus
  /** Logs an unexpected error. The statement fails with INTERNAL. */
  readonly onBug: (error: Error) => void
  /** Null until the node has bootstrapped. */
  readonly files: () => ParquetExport | null
  /** The directory below which BACKUP DATABASE may write; null if there is none. */
  readonly backupRoot: () => string | null
  /** The live queries on this node. */
  readonly live: () => readonly LiveQueryStatus[]
  /** The database checks that are running on this node. */
  readonly checks: Set<CheckProgress>
}

/** The hosts of a node. They differ only in their group, its lock holders and its Parquet export. */
export class GroupHosts {
  readonly meta: QueryHost
  readonly #all: QueryHost[]

  constructor(meta: Omit<QueryHost, 'hosts'>) {
    this.meta = { ...meta, hosts: this }
    this.#all = [this.meta]
  }

  /** Indexed by group. */
  get all(): readonly QueryHost[] {
    return this.#all
  }

  get hasShards(): boolean {
    return this.#all.length > 1
  }

  addShard(own: Pick<QueryHost, 'group' | 'holders' | 'files'>): QueryHost {
    const host = { ...this.meta, ...own }
    this.#all.push(host)
    return host
  }
}

export interface CheckProgress {
  /** The table or view that is being checked. */
  readonly object: string
  readonly checkedRows: number
  /** As of the start. */
  readonly totalRows: number
  readonly problems: number
}
