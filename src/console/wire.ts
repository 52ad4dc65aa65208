/** Response types of the routes under /console (frontends/console/). Both sides compile against them. */
import type { BackupStatus } from '../protocol/backup-status.ts'
import type { PlacementReport } from '../protocol/placement-status.ts'

/** The origin at which a browser reaches a member. */
export interface MemberOrigin {
  readonly name: string
  readonly origin: string
}

/** Data embedded in the page itself. */
export interface BootData {
  /** The member that served the page. */
  readonly node: string
  /** All members that the page's CSP lets it reach. */
  readonly members: readonly MemberOrigin[]
  /** The state handed over by the page at another member. */
  readonly carried: string | null
}

export interface ConsoleSession {
  readonly user: string
  readonly role: string
  /** Without a password there is no login, and everybody is root. */
  readonly hasPassword: boolean
  readonly clusterId: string
  readonly lookTicket: string
  /** '' if the node does not recognize the page's address as its own; a handover then leads to the login. */
  readonly handoverTicket: string
  readonly urls: ConnectionUrls
}

/** How the account's clients reach the node. The URLs contain no password. */
export interface ConnectionUrls {
  /** null if the port is off. */
  readonly postgres: string | null
  readonly redis: string
  readonly http: string
}

export interface PollResponse {
  readonly node: string
  readonly clusterId: string
  readonly isReady: boolean
  /** The members that a page could reach if this node served it now. The previous release omits it. */
  readonly members?: readonly MemberOrigin[]
  /** null for an account that may not run INFO. */
  readonly figures: ConsoleMetrics | null
  /** null for an account that may run neither INFO nor KVORUM BACKUP. The previous release omits it. */
  readonly backups?: BackupStatus | null
}

/** A member as seen by another member. */
export interface ConsolePeerMetrics {
  readonly name: string
  readonly isVoter: boolean
  readonly isUp: boolean
  /** The number of log entries that it lacks; only the leader knows this, and only while the member is up. */
  readonly lag: number | null
  readonly rttMs: number | null
  readonly redisAddress: string
  readonly httpAddress: string
}

/** A member's replica of a Raft group. */
export interface ConsoleGroupMetrics {
  readonly name: string
  /** '' while the member knows no leader with a quorum. */
  readonly leader: string
  readonly term: number
  /** The number of committed entries that the replica has not applied. */
  readonly lag: number
  readonly storeBytes: number
  readonly logBytes: number
  readonly cache: ConsoleCacheMetrics
}

/** As in api/cache-status.ts. */
export interface ConsoleCacheMetrics {
  readonly limitBytes: number
  readonly policy: string
  readonly usedBytes: number
  readonly isCounting: boolean
  readonly isFull: boolean
  readonly hits: number
  readonly misses: number
  readonly evictedKeys: number
}

export type Timed = 'read' | 'write' | 'sql' | 'sync'

export interface ConsoleMetrics {
  /** Changes at each restart, when the counters start from zero. */
  readonly bootId: string
  readonly version: string
  readonly uptimeMs: number
  readonly role: string
  readonly term: number
  /** '' while no leader is known. */
  readonly leader: string
  readonly quorum: boolean
  readonly appliedIndex: number
  readonly space: 'ok' | 'low' | 'full'
  /** Why the node is not ready, and its warnings. */
  readonly reasons: readonly string[]
  readonly keyspace: readonly { readonly database: number; readonly keys: number }[]
  /** The number of keys in each shard that the node serves as Redis Cluster. */
  readonly shardKeys: readonly number[]
  readonly peers: readonly ConsolePeerMetrics[]
  /** The meta group and then the node's shards. */
  readonly groups: readonly ConsoleGroupMetrics[]
  /** null without shards. */
  readonly placement: PlacementReport | null
  readonly freeBytes: number | null
  readonly tableBytes: number
  readonly logBytes: number
  readonly memoryBytes: number
  readonly clients: number
  /** Counts since the node started, by the buckets of lib/histogram.ts. */
  readonly durations: Readonly<Record<Timed, readonly number[]>>
  readonly slots: readonly ConsoleSlotMetrics[]
  /** Only a page of the previous release reads it, which polls this node during a rolling upgrade. */
  readonly backups: object
}

export interface ListedBackup {
  readonly id: string
  readonly madeMs: number
  readonly bytes: number
  readonly clusterId: string
  readonly node: string
  readonly revision: number
  readonly keys: number
  readonly rows: number
}

/** The reply of KVORUM BACKUP LIST, newest backup first. */
export interface BackupListReply {
  readonly place: string
  readonly everyMs: number
  readonly keep: number
  readonly log: boolean
  readonly backups: readonly ListedBackup[]
  readonly unreadable: readonly string[]
}

/** As SlotMetrics in api/execute.ts. */
export interface ConsoleSlotMetrics {
  readonly name: string
  readonly database: string
  readonly lagBytes: number | null
  readonly isActive: boolean
}
