/** The shared state of the two parts of `restore --missing`: the copy of keys, and that of tables. */

import type { ClusterLink } from '../cluster-link.ts'
import type { ConcurrencyLimiter } from './concurrency-limiter.ts'
import type { RestoreCounts } from './counts.ts'
import type { MissingUsers } from './missing-users.ts'
import type { OfflineKeys, OfflineNode } from './offline-node.ts'
import type { RedisLink } from './redis-link.ts'
import type { SqlLink } from './sql-link.ts'

/** The source, the destination and the progress reporting of a key restore. */
export interface KeyTask {
  readonly node: OfflineKeys
  /** Present if the connections are to a Redis Cluster port. It selects the keys of that shard. */
  readonly isInShard?: (key: Buffer) => boolean
  readonly redis: RedisLink
  /** A connection reserved for large collections. */
  readonly redisForLarge: RedisLink
  readonly http: ClusterLink
  readonly pace: ConcurrencyLimiter
  readonly counts: RestoreCounts
  /** Null matches all keys. */
  readonly pattern: Buffer | null
  readonly isDryRun: boolean
  /** Cluster's clock minus this machine's. */
  readonly aheadMs: number
  readonly onProgress: () => void
}

export type KeyOutcome = 'brought' | 'present' | 'expired' | { readonly reason: string }

export interface TableTask {
  readonly node: OfflineNode
  readonly users: Pick<MissingUsers, 'userOf' | 'noteSkipped'>
  readonly sql: SqlLink
  readonly counts: RestoreCounts
  /** Descriptions of the objects that were recreated. */
  readonly made: string[]
  /** Further notes for the operator. */
  readonly notes: string[]
  readonly isDryRun: boolean
  readonly onProgress: () => void
}
