/** Backends: the cluster's SQL connections and requests, which any node can list, cancel and terminate (P24). */

import type { BackfillProgress } from './backfill-scan.ts'
import type { Principal } from './execute.ts'
import type { StatementEntry, StatementFilter, StatementStatistics } from './statement-statistics.ts'

export type BackendSignal = 'cancel' | 'terminate'

/** For pg_stat_progress_copy. */
export interface CopyProgress {
  readonly command: 'COPY FROM' | 'COPY TO'
  /** 0 for a query. */
  readonly tableOid: number
  readonly bytes: number
  readonly rows: number
}

/** For pg_stat_progress_write: a transaction that has changed rows, until its layer is merged. */
export interface WriteProgress {
  phase: 'changing rows' | 'staging' | 'merging'
  changedRows: number
  stagedRows: number
  stagedBlocks: number
  mergedBlocks: number
}

/** For pg_stat_progress_create_index. A build by keys has the phase 'building', and no counts. */
export interface IndexProgress extends Omit<BackfillProgress, 'phase'> {
  readonly command: string
  readonly tableOid: number
  readonly indexOid: number
  readonly phase: BackfillProgress['phase'] | 'building'
}

/** For pg_stat_replication. The last three positions are those that the client has reported, or 0. */
export interface SenderProgress {
  state: 'startup' | 'catchup' | 'streaming'
  sent: number
  written: number
  flushed: number
  applied: number
  /** The time in the client's last report. */
  replyMs: number | null
}

/** What a connection is doing, for pg_stat_activity. Times are those of its node's wall clock, in ms. */
export interface BackendActivity {
  readonly database: string
  readonly application: string
  /** The client's address and port. */
  readonly peer: string
  readonly state: 'active' | 'idle' | 'idle in transaction' | 'idle in transaction (aborted)'
  /** The running statement, or else the last one. */
  readonly query: string
  readonly connectedMs: number
  readonly transactionMs: number | null
  readonly queryMs: number | null
  readonly stateMs: number
  /** Present during a COPY. */
  readonly copy?: CopyProgress | undefined
  readonly write?: WriteProgress | undefined
  readonly index?: IndexProgress | undefined
  /** Present for a replication connection. */
  readonly stream?: SenderProgress | undefined
}

export interface ListedBackend extends BackendActivity {
  readonly processId: number
  readonly user: string
  /** The name of the node that it is connected to. */
  readonly node: string
}

export interface Backend {
  readonly principal: Principal
  /** Null until its session is open. `isBrief` asks a request for only the start of its text. */
  activity(isBrief?: boolean): BackendActivity | null
  signal(action: BackendSignal): void
}

/** PostgreSQL's BackendKeyData. Both numbers are random, apart from the bits of the id that name the node. */
export interface BackendKey {
  readonly processId: number
  readonly secret: number
}

export interface BackendListing {
  readonly backends: readonly ListedBackend[]
  readonly statements: readonly StatementEntry[]
}

export interface DatabaseSessions {
  readonly sessions: readonly ListedBackend[]
  /** False if a node that is connected has not answered in time. */
  readonly isComplete: boolean
}

export interface Backends {
  /** Those of this node. */
  readonly statements: StatementStatistics
  add(backend: Backend): BackendKey
  /** Like add(), but cheap enough for every request. Returns a process id without a secret for CancelRequest. */
  addRequest(backend: Backend): number
  remove(key: Pick<BackendKey, 'processId'>): void
  /** Handles a CancelRequest. `done` is called once it is delivered or given up, and reveals nothing about the key. */
  cancel(key: BackendKey, done: () => void): void
  /**
   * Signals a connection of the same user, or any connection for an administrator. `sent` includes a request that was
   * forwarded to another node, which then checks it.
   */
  signal(processId: number, action: BackendSignal, by: Principal): 'sent' | 'missing' | 'denied'
  /** Calls `done` once the signals that were sent to these connections are delivered or given up. */
  confirmSignals(processIds: Iterable<number>, done: () => void): void
  /** Lists the connections that `by` may signal, and their accounts' statements. A node has a second to answer. */
  list(by: Principal, withStatements: boolean, done: (listing: BackendListing) => void): void
  /**
   * Lists the connections and requests of all users in a database that is about to be dropped. Each node that answers
   * holds new connections to it back, until reopenDatabase() or for a few seconds.
   */
  closeDatabase(database: string, done: (found: DatabaseSessions) => void): void
  reopenDatabase(database: string): void
  /** `reopened`: it was closed a moment ago, so this node may not have applied its drop yet. */
  databaseState(database: string): 'open' | 'closed' | 'reopened'
  /** Discards statement statistics on all nodes that are connected. */
  resetStatements(filter: StatementFilter): void
}
