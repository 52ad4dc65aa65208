/** QueryHost: what statement execution needs from its node, and the types of a call and its outcome. */

import type { Accounts } from '../api/accounts.ts'
import type { Actor } from '../api/actor.ts'
import type { Backends } from '../api/backends.ts'
import type { ExecuteOptions, NodeStatus } from '../api/execute.ts'
import type { Group } from '../api/group.ts'
import type { LiveQueryStatus } from '../api/live.ts'
import {
  clusterError,
  type ParameterValue,
  type SqlRequest,
  type StatementError,
  type StatementResult,
} from '../api/sql.ts'
import type { TablesView } from '../engine/tables/tables.ts'
import type { Clock } from '../lib/clock.ts'
import type { Scheduler } from '../lib/scheduler.ts'
import type { ParquetExport } from '../parquet/parquet-export.ts'
import type { ErrorCode } from '../protocol/errors.ts'
import type { KvIdempotency } from '../protocol/kv.ts'
import type { SqlEnvironment } from '../sql/environment.ts'
import type { SqlFailure } from '../sql/errors/failure.ts'
import type { ParsedStatement } from '../sql/parser/syntax.ts'
import type { Definitions } from '../sql/schema/definition.ts'
import type { TopicHost } from '../topics/consumption.ts'
import type { HolderRegistry } from './locks/holder-registry.ts'
import type { SqlMemoryPool } from './reads/query-memory.ts'
import type { RunControl } from './run-control.ts'
import type { ResultType } from './session/result-type.ts'
import type { SessionState } from './session/session-state.ts'
import type { Transaction } from './transactions/transaction.ts'

export interface QueryHost extends TopicHost {
  readonly group: Group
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

export interface CheckProgress {
  /** The table or view that is being checked. */
  readonly object: string
  readonly checkedRows: number
  /** As of the start. */
  readonly totalRows: number
  readonly problems: number
}

/** A statement being executed, with the schema that it was planned against. */
export interface StatementCall {
  readonly parsed: ParsedStatement
  readonly parameters: readonly ParameterValue[]
  readonly definitions: Definitions
  /** The newest schema and row counts that the statement may see, with the changes of its transaction. */
  readonly tables: TablesView
  /** Null if the statement is a transaction by itself and has no write set. */
  readonly transaction: Transaction | null
  /** Its session ends with its HTTP request. */
  readonly isRequest: boolean
  readonly environment: SqlEnvironment
  /** Resolves unqualified names. */
  readonly namespace: string
  readonly actor: Actor
  readonly session: SessionState
  readonly control: RunControl
  /** For a prepared statement that returns rows. */
  readonly resultType: ResultType | undefined
  readonly options: ExecuteOptions
  /** Root has no password, so unauthenticated clients are root. */
  readonly isRootOpen: boolean
  /** The request came over TLS. */
  readonly isSecure: boolean
  /** The stored answer of this statement or its transaction; null without an idempotency key. */
  readonly record: WriteRecord | null
  /** Reports time that this node spent on the statement after the call returned. */
  readonly worked: (ms: number) => void
  readonly rows: SqlRequest['rows']
}

/** What a write or a schema change needs of its StepRecord. */
export interface WriteRecord {
  readonly idempotency: KvIdempotency
  /** To be set once the write has looked its key up at apply. */
  isChecked: boolean
  /** The answer is that of an earlier request. */
  isReplay: boolean
  /** The outcome of the earlier request that stored `reply`. */
  replay(reply: Buffer): StepOutcome
  readonly isStoredBySchemaChange: boolean
  /** Like replay(), but waits for a pending schema change. */
  follow(reply: Buffer, done: (outcome: StepOutcome) => void): void
}

/** 'again' means that the schema changed after planning, and the statement had no effect. */
export type StatementOutcome =
  | { readonly kind: 'result'; readonly result: StatementResult }
  | FailedOutcome
  | { readonly kind: 'again' }

export interface FailedOutcome {
  readonly kind: 'error'
  readonly error: StatementError
}

export function failed(failure: SqlFailure): FailedOutcome {
  return { kind: 'error', error: { kind: 'sql', failure } }
}

export function refusedWith(code: ErrorCode, detail = ''): FailedOutcome {
  return { kind: 'error', error: clusterError(code, detail) }
}

/** Throws SqlFailure synchronously if the statement cannot be planned. Nothing has started in that case. */
export type RunStatement = (call: StatementCall, done: (outcome: StatementOutcome) => void) => void

/**
 * Runs the statements of a transaction as one step. `isKept` is true if it ends with COMMIT. There is one result for
 * each statement, plus one for BEGIN and one for the COMMIT or ROLLBACK.
 */
export type RunTransaction = (
  calls: readonly StatementCall[],
  isKept: boolean,
  done: (outcome: TransactionOutcome) => void,
) => void

/** The outcome of a statement or of a whole transaction. */
export type StepOutcome =
  | { readonly kind: 'results'; readonly results: readonly StatementResult[] }
  /** `statement` is the index of the one that failed. */
  | { readonly kind: 'error'; readonly error: StatementError; readonly statement?: number }

export type TransactionOutcome = StepOutcome | { readonly kind: 'again' }
