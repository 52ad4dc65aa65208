/** The read-only view of the lock table (P13), from which gateway nodes learn what their commands did (P18). */

import type { ByteString } from '../../lib/bytes.ts'
import type { BusyPeriod } from './busy-period.ts'
import type { LockRequest } from './lock-request.ts'

/** Indexes into these lists are stored, so their order must never change. */
export const LOCK_SCOPES = ['transaction', 'session'] as const
export type LockScope = (typeof LOCK_SCOPES)[number]

/** `holder`, `account` and `cluster` are the limits of P13. `search` is the limit of one deadlock search. */
export const LOCK_LIMITS = ['holder', 'account', 'cluster', 'search'] as const
export type LockLimit = (typeof LOCK_LIMITS)[number]

export const LOCK_STATUSES = ['done', 'queued', 'busy', 'deadlock', ...LOCK_LIMITS] as const
export type LockStatus = (typeof LOCK_STATUSES)[number]

/** L6: the session of the holders that stand for committed layers. It has no lease, and only a merge ends them. */
export const LAYERS_SESSION = 2 ** 52

export interface HolderId {
  /** The node session (R13) of the gateway node. */
  readonly session: number
  /** Never reused within the node session. */
  readonly number: number
}

/** The client that a holder stands for. */
export interface HolderClient {
  readonly processId: number
  readonly account: string
  /** The account has the role `user`, so its holders share a smaller limit. */
  readonly isLimited: boolean
}

/** The result of a holder's last command. The requests before `index` were granted, unless they were skipped. */
export interface LockResult {
  readonly command: number
  /** `queued` stays when the request is granted later; the holder's `waiting` then becomes null. */
  readonly status: LockStatus
  /** The request at which the command stopped. For `done`, the number of requests that it examined. */
  readonly index: number
  /** For `deadlock`: the process ids of the first holders in the cycle, each blocked by the next, from this one on. */
  readonly cycle: readonly number[]
}

/** A grant or a waiting request. */
export interface LockClaim extends LockRequest {
  readonly scope: LockScope
  /** The number of the command that first requested it. */
  readonly command: number
}

/** O16: what memory has of a transaction's stored locks. */
export interface StoredLockSet {
  /** That of their storage keys. */
  readonly prefix: ByteString
  /** No lock has a command number outside these. */
  readonly firstCommand: number
  readonly lastCommand: number
  /** The ranges of command numbers, with both ends, whose locks a rollback has released. */
  readonly voided: readonly (readonly [from: number, to: number])[]
  /** The lowest and highest name in each part of a table. A name outside them needs no read. */
  readonly spans: Map<number, { low: ByteString; high: ByteString }>
}

/** A holder as it is now. Applying a command changes it in place. */
export interface HolderRecord extends HolderId {
  /** Its gateway node. */
  readonly peerId: number
  readonly client: HolderClient
  readonly result: LockResult
  /** D21: the id of its transaction; 0 while that has none. */
  readonly transactionId: number
  /** In the order in which they were granted. */
  readonly grants: readonly LockClaim[]
  readonly stored: StoredLockSet | null
  readonly waiting: LockClaim | null
  /** What it counts toward the limits. */
  readonly bytes: number
  /** The log time at which `waiting` was queued. */
  readonly waitingSinceMs: number
}

/** The holders of one node session, which share a lease. */
export interface HolderLease {
  readonly session: number
  /** Log time. */
  readonly renewedMs: number
}

export interface LockStats {
  readonly holders: number
  readonly grants: number
  readonly waiters: number
  /** As the limits count them. */
  readonly bytes: number
  /** Counted by this replica since its process started. */
  readonly deadlocks: number
}

export interface LocksView {
  readonly stats: LockStats
  /** L3: whether the cluster version has the locks of owners. */
  readonly hasOwnerLocks: boolean
  /** O16: whether any holder has stored locks, which holds() and conflicts() do not see. */
  readonly hasStoredLocks: boolean
  /** How often this replica has granted the exclusive lock of a schema object. It is not replicated. */
  readonly exclusiveObjectGrants: number
  /** D21: the ids of the holders' transactions, in no particular order. */
  readonly transactionIds: ReadonlySet<number>
  readonly busy: Pick<BusyPeriod, 'extensionMs'>
  /** O16: whether the holder, or a new one, can store row locks at present. */
  mayStore(holder: HolderRecord | null): boolean
  holder(session: number, number: number): HolderRecord | null
  /** The holders of one node session, or all of them, sorted by id. */
  holders(session?: number): readonly HolderRecord[]
  leases(): readonly HolderLease[]
  /** Null if the node session has no holders. */
  lease(session: number): HolderLease | null
  hasExpired(lease: HolderLease, nowMs: number): boolean
  /** Whether the holder has a grant that makes `request` unnecessary in `scope`, by default the transaction. */
  holds(holder: HolderId, request: LockRequest, scope?: LockScope): boolean
  /** Whether a grant conflicts with `request`. Those of `holder` do not count. */
  conflicts(request: LockRequest, holder?: HolderId | null): boolean
  /** The holders whose grants or earlier requests keep this one waiting. */
  blockers(holder: HolderId): readonly HolderRecord[]
}
