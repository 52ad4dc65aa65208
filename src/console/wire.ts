/** What the routes below /console answer (frontends/console/). Types alone: both sides are compiled against them. */

/** Where a browser finds a member. */
export interface MemberPlace {
  readonly name: string
  readonly origin: string
}

/** Stands in the page itself. */
export interface Boot {
  /** The member that served it. */
  readonly node: string
  /** All that its policy lets it reach. */
  readonly members: readonly MemberPlace[]
  /** What the page at another member has sent along. */
  readonly carried: string | null
}

export interface Session {
  readonly user: string
  readonly role: string
  /** Without one there is no login, and everybody is root. */
  readonly hasPassword: boolean
  readonly clusterId: string
  readonly lookTicket: string
  /** '' where the node does not know the page's address as its own: a move leads to the login then. */
  readonly handoverTicket: string
}

export interface Look {
  readonly node: string
  readonly clusterId: string
  readonly isReady: boolean
  /** Null for an account that may not give INFO. */
  readonly figures: Figures | null
}

/** A member as another one sees it. */
export interface PeerFigures {
  readonly name: string
  readonly isVoter: boolean
  readonly isUp: boolean
  /** Entries of the log that it lacks; only the leader knows. */
  readonly lag: number | null
  readonly rttMs: number | null
  readonly redisAddress: string
  readonly httpAddress: string
}

export type Timed = 'read' | 'write' | 'sql' | 'sync'

export interface Figures {
  /** Counts begin anew with another one. */
  readonly bootId: string
  readonly version: string
  readonly uptimeMs: number
  readonly role: string
  readonly term: number
  /** '' while none is known. */
  readonly leader: string
  readonly quorum: boolean
  readonly appliedIndex: number
  readonly space: 'ok' | 'low' | 'full'
  /** Why it is not ready, and what it warns of. */
  readonly reasons: readonly string[]
  readonly keyspace: readonly { readonly database: number; readonly keys: number }[]
  readonly peers: readonly PeerFigures[]
  readonly freeBytes: number | null
  readonly tableBytes: number
  readonly logBytes: number
  readonly memoryBytes: number
  readonly clients: number
  /** Counts since its start, by the buckets of lib/histogram.ts. */
  readonly durations: Readonly<Record<Timed, readonly number[]>>
  /** As api/backup-metrics.ts has them. */
  readonly backups: {
    readonly everyMs: number
    readonly isRunning: boolean
    readonly isFailing: boolean
    readonly damaged: number
    readonly logMs: number | null
  }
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

/** Of KVORUM BACKUP LIST; the newest first. */
export interface BackupListing {
  readonly place: string
  readonly everyMs: number
  readonly keep: number
  readonly log: boolean
  readonly backups: readonly ListedBackup[]
  readonly unreadable: readonly string[]
}
