/** The types of the Executor's requests and of the node's status. They are frozen, like executor.ts. */

import type { Account } from '../engine/accounts/account.ts'
import { AclRules } from '../engine/accounts/acl/rules.ts'
import type { Effects } from '../engine/effects/effects.ts'
import type { PlacementSettings } from '../engine/shards/placement.ts'
import type { Histogram } from '../lib/histogram.ts'
import type { BackupStatus } from '../protocol/backup-status.ts'
import type { ErrorCode } from '../protocol/errors.ts'
import type { Member, PeerId } from '../protocol/members.ts'
import type { ConfState, Role } from '../raft/types.ts'
import type { BackupSource } from '../storage/backup/types.ts'
import type { Callback } from '../storage/disk.ts'
import type { BackupMetrics } from './backup-metrics.ts'
import type { CacheStatus } from './cache-status.ts'
import type { MachineMetrics } from './machine-metrics.ts'

/**
 * linearizable: as if there were one copy. leader: the leader's state, unconfirmed. stale: this node's applied state.
 */
export type Consistency = 'linearizable' | 'leader' | 'stale'

/** D30: what the verified token of an OIDC provider gives a session, in addition to its account. */
export interface ProviderToken {
  /** A JSON object, as the provider has signed it. */
  readonly claims: string
  /** The names of the roles whose grants and policies apply to the session. */
  readonly roles: readonly string[]
  readonly expiresAtMs: number
}

/** An account as this node has applied it. All its users share one object for as long as it is held. */
export interface LiveAccount {
  readonly name: string
  /** Null if it was dropped or this node's state was replaced: the client must authenticate again. */
  readonly now: Account | null
  /** `now` is null only because this node has stopped tracking the account, which may well exist. */
  readonly isForgotten?: boolean
  /** Set by throughVerifier(). */
  readonly verifier?: number | undefined
  /** Set by throughVerifier(): the login may outlast its password. */
  readonly isConnection?: boolean
  /** An earlier revision than that of `now`, if only passwords have changed since. */
  readonly privilegesRevision?: number | undefined
  /** How often this node has seen the account being disabled. */
  readonly timesDisabled?: number
  /** Set by throughToken(). */
  readonly token?: ProviderToken | undefined
  /** `changed` is called asynchronously, once for several changes. The returned function releases the hold. */
  hold(changed: () => void): () => void
}

/** The authenticated user of a request. */
export interface Principal {
  /** The Redis user name: root is 'default'. */
  readonly name: string
  /** Null for root. The field is required, so that nobody becomes root by omission. */
  readonly account: LiveAccount | null
}

export const ROOT: Principal = { name: 'default', account: null }

/** The ACL rules for a principal and the commands it calls; null for root. A disabled or dropped user has none. */
export function rulesOf({ account }: Principal): AclRules | null {
  if (account === null) return null
  return AclRules.of(account.now?.isOn === true ? account.now.acl : '')
}

/**
 * One client connection (or one HTTP request) as the cluster sees it: commands of one session take effect in the
 * order of their execute() calls, pipelined or not.
 */
export interface Session {
  readonly id: number
  /** M17: the shard that has the session's Redis keys. Absent for the databases of the meta group. */
  readonly shard?: number | undefined
  /** Set by the frontend when the client disconnects: held commands that were not forwarded are dropped (R15). */
  closed: boolean
  /** D12: set by the frontend for CLIENT NO-TOUCH. Its commands do not count as accesses to keys. */
  noTouch?: boolean
  /** Owned by the cluster: log index of this session's newest applied write, 0 when none (for WAIT). */
  lastWrite: number
}

export interface ExecuteOptions {
  readonly session: Session
  readonly consistency: Consistency
  /** Monotonic time at which the caller gives up; the hold limit (R15) applies as well. */
  readonly deadlineMs: number
  readonly principal: Principal
  /** Stale reads wait, until the deadline, for a state of at least this revision; else BEHIND. */
  readonly minRevision?: number
  /** A record for the audit log (engine/accounts/audit.ts), written when the command has changed something. */
  readonly note?: Buffer
  /** Once the write has left this node, wait for its outcome without a deadline, even if the client is gone. */
  readonly awaitsOutcome?: boolean
  /** M26: if this node lacks the session's shard, another runs the command. Redis clients are redirected instead. */
  readonly mayForward?: boolean
}

export interface ExecuteResult {
  /** RESP3 bytes in the form of protocol/reply.ts; an error reply when `error` is set or the command itself failed. */
  readonly reply: Buffer
  /** Set when the cluster, not the command, refused or lost it. */
  readonly error: ErrorCode | null
}

/** Called exactly once: asynchronously, or within execute() if the result is available at once. */
export type ExecuteDone = (result: ExecuteResult) => void

export interface PeerStatus {
  readonly member: Member
  readonly voter: boolean
  readonly learner: boolean
  /** It is connected, and a frame came from it within the last second. */
  readonly reachable: boolean
  /** Highest index known to be on its disk; known on the leader only, else 0. */
  readonly matchIndex: number
  /** Milliseconds since its last frame; Infinity when never. */
  readonly lastHeardMs: number
  /** Where clients can connect to it, 'host:port', or '' when not known. */
  readonly redisAddress: string
  readonly httpAddress: string
  /** Absent if its Sentinel port is off or not known. */
  readonly sentinelAddress?: string
  /** That of the first shard. Absent if its Redis Cluster ports are off or not known. */
  readonly redisClusterAddress?: string
}

/** M6: one Raft group, as this node's replica knows it. */
export interface GroupStatus extends Pick<NodeStatus, 'keyspace' | 'libraryTotals' | 'cache'> {
  /** 0 for the meta group, and otherwise the number of the shard. */
  readonly id: number
  readonly role: Role | 'learner'
  readonly term: number
  /** Name of the leader, or '' while none is known. */
  readonly leader: string
  /** The node that should lead the shard (M5); '' in the meta group. */
  readonly preferredLeader: string
  readonly voters: readonly string[]
  readonly learners: readonly string[]
  /** A majority of the voters' nodes was reachable within the last second. */
  readonly quorum: boolean
  readonly firstIndex: number
  readonly lastIndex: number
  readonly commitIndex: number
  readonly appliedIndex: number
  /** The entries that are known to be committed and are not applied here, and how long the oldest has waited. */
  readonly lagEntries: number
  readonly lagMs: number
  readonly catalogVersion: number
  /** The size of the replica's SSTables and memtables, and of its part of the log. */
  readonly storeBytes: number
  readonly logBytes: number
  /** The replica is a member, has its write session, and is at most a few seconds behind. */
  readonly isCaughtUp: boolean
}

export interface NodeStatus {
  readonly name: string
  readonly peerId: number
  readonly clusterId: string
  readonly bootId: string
  readonly version: string
  /** Collects host metrics when called; null if they are unavailable, as in simulations. */
  readonly machine: (() => MachineMetrics) | null
  readonly role: Role | 'learner' | 'forming'
  readonly term: number
  /** Name of the leader, or '' while none is known. */
  readonly leader: string
  readonly leaderRedisAddress: string
  readonly leaderHttpAddress: string
  readonly redisAddress: string
  readonly httpAddress: string
  readonly commitIndex: number
  readonly appliedIndex: number
  readonly lastIndex: number
  readonly firstIndex: number
  readonly revision: number
  /** R7: the cluster version, as far as this node has applied the log; 0 before bootstrap. */
  readonly engineLevel: number
  readonly confState: ConfState
  /** This node first. */
  readonly peers: readonly PeerStatus[]
  /** A majority of voters (this node included) was reachable within the last second. */
  readonly quorum: boolean
  /** There is no quorum and none is expected (as it is after a start): requests that need one fail at once. */
  readonly quorumLost: boolean
  readonly keyspace: readonly { database: number; keys: number; expires: number }[]
  readonly cache: CacheStatus
  /** The numbers of function libraries and of their functions. */
  readonly libraryTotals: { readonly libraries: number; readonly functions: number }
  /** 'ok', or why writes that grow data are refused. */
  readonly space: 'ok' | 'low' | 'full'
  /** Ready to serve its default consistency; else why not, for /readyz and logs. */
  readonly ready: boolean
  readonly reasons: readonly string[]
  /** The readiness checks. `reasons` lists their failures, including warnings. */
  readonly checks: readonly HealthCheck[]
  readonly counters: Readonly<Record<string, number>>
  /** The meta group, which the fields above describe, and then this node's shards. Empty before bootstrap. */
  readonly groups: readonly GroupStatus[]
  /** The number of shards in the cluster. The status of a single group omits it, so use groupCount(). */
  readonly shardCount?: number
}

/** This node's position in the log, cheap enough to compute for the headers of every reply. */
export interface NodePosition {
  /** The revision of the applied state. */
  readonly revision: number
  readonly engineLevel: number
  readonly appliedIndex: number
  readonly term: number
  /** How long ago this node led, in milliseconds: 0 while it leads, Infinity when it never did. */
  readonly sinceLedMs: number
  /** It has applied all writes that were acknowledged before this process started. */
  readonly hasCaughtUp: boolean
  /** Name of this node, and of the leader ('' while none is known). */
  readonly node: string
  readonly leader: string
}

/** One condition of readiness. */
export interface HealthCheck {
  /** One word, part of the HTTP interface. */
  readonly name: string
  /** Why the check fails, or null. */
  readonly failure: string | null
  /** Reported without affecting readiness: clients are better off with this node than without it. */
  readonly isWarning?: boolean
}

/** The metrics that are not part of the status. Histograms are live objects: read them and do not keep them. */
export interface NodeMetrics extends GroupMetrics {
  /** Seconds per write and sync of the log. */
  readonly logSync: Histogram
  readonly peers: readonly PeerMetrics[]
  readonly watches: WatchMetrics
  readonly spills: SpillMetrics
  readonly slots: readonly SlotMetrics[]
  /** Scheduled backups. */
  readonly backups: BackupMetrics
  /** It has the causes of failures, which not every account may see. */
  readonly backupStatus: BackupStatus
}

/** D5: a replication slot, as this node has applied it. */
export interface SlotMetrics {
  readonly name: string
  readonly database: string
  /** The log that its client has not confirmed; null if the slot is lost. */
  readonly lagBytes: number | null
  readonly isActive: boolean
}

/** The temporary files of queries. `files` and `writtenBytes` count since this process started. */
export interface SpillMetrics {
  readonly files: number
  readonly writtenBytes: number
  readonly heldBytes: number
}

export interface GroupMetrics {
  /** The latency of log entries in seconds, by stage: queued, synced, committed, applied, replied. */
  readonly stages: Readonly<Record<string, Histogram>>
  /** This node's wall clock minus what the cluster's show, in ms (R12); 0 while that is not known. */
  readonly clockSkewMs: number
  /** The length of a recent outage that was too long to count towards TTLs (R12); else 0. */
  readonly uncountedOutageMs: number
  readonly jobs: readonly JobMetrics[]
}

/** The counters of one leader job since this process started. */
export interface JobMetrics {
  readonly name: string
  readonly rowsRead: number
  readonly commands: number
  /** Reads that failed, and commands that the cluster refused or lost. */
  readonly failures: number
}

/** The watches of this node, and the ring buffer of recent changes that they read. */
export interface WatchMetrics {
  readonly open: number
  readonly historyBytes: number
  /** The oldest revision whose changes are kept. */
  readonly oldestRevision: number
}

/** Traffic with one other member since this process started. */
export interface PeerMetrics {
  readonly name: string
  /** Smoothed round trip; NaN before the first. */
  readonly rttMs: number
  readonly connections: number
  readonly framesDropped: number
  /** As it last advertised it, also if it is down now. The host may be a wildcard. */
  readonly httpAddress: string
  readonly bytesIn: number
  readonly bytesOut: number
}

/**
 * An administrative request, which the receiving node proxies to the leader. `done` gets null or an error message. A
 * join with `waitMs` reports its progress after that time; repeat the request to keep waiting.
 */
export type AdminRequest =
  | {
      readonly kind: 'addNode'
      readonly name: string
      readonly peerAddress: string
      readonly waitMs?: number
    }
  /** M5: with `force`, it does not wait until the shards have removed the node. */
  | {
      readonly kind: 'removeNode'
      readonly name: string
      readonly force?: boolean
      readonly allowsQuorumLoss?: boolean
    }
  /** The wiped or new node `name` takes over from the member of that name (another incarnation) or from `old`. */
  | {
      readonly kind: 'replaceNode'
      readonly old: string
      readonly name: string
      readonly peerAddress: string
      readonly waitMs?: number
    }
  | { readonly kind: 'transferLeader'; readonly to: string | null }
  /** M5: gives a shard's leadership to its preferred replica now. The meta group has none, and does nothing. */
  | { readonly kind: 'rebalance' }
  /** M24: changes the given settings of the balancer. */
  | { readonly kind: 'setPlacement'; readonly settings: Partial<PlacementSettings> }
  /** Sent by a node that has reached the member at this address instead of the configured one. */
  | {
      readonly kind: 'moveNode'
      readonly name: string
      readonly peerId: PeerId
      readonly peerAddress: string
    }

/** A request that makes a node join. */
export type JoinRequest = Extract<AdminRequest, { kind: 'addNode' | 'replaceNode' }>

export function isJoin(request: AdminRequest): request is JoinRequest {
  return request.kind === 'addNode' || request.kind === 'replaceNode'
}

/** Called while entries are applied. It must only take notes, never throw, and copy whatever it keeps. */
export interface EffectsListener {
  /** A command was applied and had effects. `author` is the local session that submitted it, or null. */
  effects(effects: Effects, author: Session | null): void
  /** The whole state was replaced. The effects between the old and the new state were never reported. */
  reset(): void
  /** MONITOR: a local client's script has called a command. Tracked only if a listener has this method. */
  scriptCalled?(database: number, words: readonly Buffer[]): void
}

/** RANDOMKEY chooses among about `rows` rows, starting at `key`. */
export interface RandomKeyRange {
  readonly key: Buffer
  readonly rows: number
}

/** The source of backups for frontends and for the schedule. */
export interface BackupApi {
  /**
   * Opens the state that a linearizable read would see, or a newer one. Errors have an ErrorCode as their code. This
   * may take as long as flushing the memtable.
   */
  open(options: ExecuteOptions, done: Callback<BackupSource>): void
}
