/** The services that a node runs on top of one group. They know the group only through its interface. */

import type { Backends } from '../api/backends.ts'
import type { NodeStatus } from '../api/execute.ts'
import type { Group } from '../api/group.ts'
import { FileStore } from '../files/file-store.ts'
import type { Clock } from '../lib/clock.ts'
import type { Random } from '../lib/random.ts'
import type { Scheduler } from '../lib/scheduler.ts'
import { SerialQueue } from '../lib/serial-queue.ts'
import type { ParquetExport } from '../parquet/parquet-export.ts'
import { limits } from '../protocol/limits.ts'
import type { QueryHost } from '../query/host.ts'
import { LiveHub } from '../query/live/live-hub.ts'
import { HolderRegistry } from '../query/locks/holder-registry.ts'
import { QueryService } from '../query/query-service.ts'
import { transactionMemoryPool } from '../query/runtime/transaction-memory.ts'
import { AccountService } from '../services/accounts/account-service.ts'
import type { PasswordRules } from '../services/accounts/password-rules.ts'
import type { PasswordHasher } from '../services/accounts/passwords.ts'
import { BlockedClients } from '../services/blocking/blocked-clients.ts'
import { blockingHost } from '../services/blocking/host.ts'
import { leaderJobs } from '../services/jobs/leader-jobs.ts'
import { Listings } from '../services/listings.ts'
import { WatchHistory } from '../services/watches/watch-history.ts'
import { WatchHub } from '../services/watches/watch-hub.ts'
import { TopicService } from '../topics/topic-service.ts'

export interface GroupServicesOptions {
  readonly clock: Clock
  /** For the timeouts of blocked clients. Default: `clock`. */
  readonly blockingClock?: Clock
  readonly scheduler: Scheduler
  /** For salts, token keys and the ids of files. */
  readonly random: Random
  readonly passwordWork: PasswordHasher
  readonly watchHistoryBytes: number
  readonly clientBytes?: number | undefined
  readonly backends: Backends
  readonly status: () => NodeStatus
  /** The Parquet export; null until the cluster is bootstrapped. */
  readonly files: () => ParquetExport | null
  readonly backupRoot?: QueryHost['backupRoot']
  readonly passwordRules?: (() => PasswordRules) | undefined
  /** Reports an internal error of a SQL statement. */
  readonly onBug: (error: Error) => void
}

export class GroupServices {
  readonly watches: WatchHub
  readonly listings: Listings
  readonly accounts: AccountService
  readonly sql: QueryService
  readonly fileStore: FileStore
  readonly live: LiveHub
  readonly topics: TopicService
  readonly waiting: BlockedClients
  readonly holders: HolderRegistry

  constructor(group: Group, options: GroupServicesOptions) {
    const { clock, blockingClock = clock, scheduler, random, backends, status, files, onBug } = options
    const history = new WatchHistory(options.watchHistoryBytes)
    this.watches = new WatchHub({ scheduler, history, engine: group.state })
    this.listings = new Listings(group, scheduler)
    const { passwordWork: work, passwordRules, backupRoot = () => null } = options
    this.accounts = new AccountService({ group, clock, scheduler, random, work, passwordRules })
    const live = (): ReturnType<LiveHub['list']> => this.live.list()
    this.holders = new HolderRegistry(group, clock)
    const { accounts, holders } = this
    const host: QueryHost = {
      group,
      clock,
      scheduler,
      accounts,
      holders,
      clientBytes: options.clientBytes ?? limits.clientBytes,
      transactionMemory: transactionMemoryPool(options.clientBytes),
      checks: new Set(),
      topicLoads: new SerialQueue((run) => scheduler.enqueue(run)),
      backends,
      status,
      files,
      backupRoot,
      live,
      onBug,
    }
    this.sql = new QueryService(host)
    this.fileStore = new FileStore(host, random)
    this.live = new LiveHub(host, this.sql.reads)
    this.topics = new TopicService(host)
    this.waiting = new BlockedClients(blockingHost(group, blockingClock))
    for (const listener of [this.watches, this.accounts, this.live, this.waiting, holders])
      group.listen(listener)
    for (const job of leaderJobs(group.state)) group.addLeaderJob(job)
  }
}
