/** The SQL API for frontends: requests, results and errors. It is frozen, like executor.ts. */

import { type ErrorCode, errors } from '../protocol/errors.ts'
import type { KvIdempotency } from '../protocol/kv.ts'
import type { Dialect } from '../sql/environment.ts'
import type { SqlFailure } from '../sql/errors/failure.ts'
import type { ParameterInput } from '../sql/expression-binder/inputs.ts'
import type { ErrorReport } from '../sql/printer/error-report.ts'
import type { FileRef } from '../sql/types/file-ref.ts'
import type { SqlType } from '../sql/types/sql-type.ts'
import type { Value } from '../sql/types/value.ts'
import type { ExecuteOptions, Session } from './execute.ts'
import type { ConnectDone, SqlConnectionOptions } from './sql-connection.ts'

export interface ResultColumn {
  readonly name: string
  readonly type: SqlType
  /** The constraints of the column, if it is a table column that is selected unchanged. */
  readonly isKey: boolean
  readonly isRequired: boolean
  readonly isUnique: boolean
}

/** Receives the rows of one result as they are found, so that the node holds only what the frontend needs. */
export interface RowSink {
  /** The response has no room for more results. */
  readonly isOver?: boolean
  /** It passes its rows on at once, so their bytes are not charged to the query. */
  readonly isStreaming?: boolean
  /** Its rows go to another statement, not to a client, so the values of reg types stay OIDs. */
  readonly isInternal?: boolean
  /** L2: it has rows that its temporary file has yet to take, so a write should pause until `whenCaughtUp` calls. */
  readonly isBehind?: boolean
  whenCaughtUp?(ready: () => void): void
  /** `row` is reused for the next row. Returns the bytes that the row now takes, which are charged to the query. */
  add(row: readonly Value[]): number
  /** Its rows will not be sent, because their transaction starts again. */
  discard?(): void
}

/** A parameter as the frontend received it. Text converts to any type, like a quoted literal. */
export type ParameterValue = ParameterInput

export interface ParameterizedSql {
  readonly text: string
  readonly parameters: readonly ParameterValue[]
}

/** The client of an interactive transaction, which spans requests. */
export interface InteractiveClient {
  /** For a new transaction, the frontend chooses a random one. */
  readonly id: string
  readonly isNew: boolean
  /** The client's address and port. */
  readonly peer: string
  /** Whether the connection that the transaction is bound to has closed. */
  isGone(): boolean
  openSession(): Session
  closeSession(session: Session): void
  /** Removes the secrets from a statement that others may see. */
  redact(text: string): string
}

export interface SqlRequest extends ParameterizedSql {
  /**
   * Statements to run as one transaction, with one result each. `text` is then their equivalent from BEGIN to COMMIT,
   * which is used for accounting and logs but never run.
   */
  readonly batch?: readonly ParameterizedSql[] | undefined
  /** The statements belong to an interactive transaction. */
  readonly transaction?: InteractiveClient | undefined
  /** The staged files that FILE("part") refers to (Upload.files). The request must be one INSERT or UPDATE. */
  readonly files?: ReadonlyMap<string, FileRef> | undefined
  /** The default is `classic`. */
  readonly dialect?: Dialect | undefined
  /** The database of a request in `postgres`. The default is `kvorum`. */
  readonly database?: string | undefined
  /** The namespace of unqualified names. */
  readonly namespace: string
  /** The idempotency key under which each statement or transaction takes effect once, or null. */
  readonly idempotency: KvIdempotency | null
  /** F7: its rows come from a backup, and have already fired their triggers. Only administrators may ask for this. */
  readonly skipsInsertTriggers?: boolean
  /** F27: the stored settings that must not apply, in lower case. */
  readonly ignoredSettings?: readonly string[] | undefined
  /** The client's address without the port, if known. */
  readonly address?: string
  /** The same with the port, for pg_stat_activity. */
  readonly peer?: string
  /** Root has no password: a client without credentials is root. */
  readonly isRootOpen?: boolean
  /** It came over TLS. */
  readonly isSecure?: boolean
  /** Opens the sink of a statement that returns rows. */
  readonly rows: (columns: readonly ResultColumn[]) => RowSink
}

/** What one statement did. */
export type StatementResult =
  | {
      readonly kind: 'rows'
      readonly columns: readonly ResultColumn[]
      readonly sink: RowSink
      readonly count: number
    }
  /** `returned` is the result of RETURNING, or null. */
  | {
      readonly kind: 'changed'
      readonly verb: 'insert' | 'update' | 'delete' | 'merge'
      readonly count: number
      readonly returned: {
        readonly columns: readonly ResultColumn[]
        readonly sink: RowSink
        readonly count: number
      } | null
    }
  /** `notice` is for a PostgreSQL client, which does not get the message. */
  | { readonly kind: 'done'; readonly message: string; readonly count: number; readonly notice?: ErrorReport }

/** Why a request ended early: a SQL error, or the cluster refused or lost a statement. */
export type StatementError = (
  | { readonly kind: 'sql'; readonly failure: SqlFailure }
  | { readonly kind: 'cluster'; readonly code: ErrorCode; readonly detail: string }
) & {
  /** What became of the statement. The default is `none` for a SQL failure, and that of the code for the cluster's. */
  readonly effect?: RequestEffect
  /** Set if the error has ended a routine. It has the routine's line, and the SQLSTATE and fields of RAISE. */
  readonly report?: ErrorReport
  /** False if the exception handlers of enclosing routines must not catch it. */
  readonly isCatchable?: boolean
}

export function clusterError(code: ErrorCode, detail = ''): StatementError {
  return { kind: 'cluster', code, detail }
}

/** What a failed request left behind. `partial`: some changes are committed, and the rest took no effect. */
export type RequestEffect = 'none' | 'unknown' | 'applied' | 'partial'

export function effectOfError(error: StatementError): RequestEffect {
  return error.effect ?? (error.kind === 'sql' ? 'none' : errors[error.code].effect)
}

export interface SqlRunResult {
  /** The results of the executed statements, in order. */
  readonly results: readonly StatementResult[]
  /** The user that each statement ran as. */
  readonly users: readonly string[]
  /** Null when all were executed. */
  readonly error: StatementError | null
  /** What the request left behind. After a success it is `applied`, or `none` if nothing was changed. */
  readonly effect: RequestEffect
  /** The index of the statement that failed, counted from 0. It is -1 if a batch failed as a whole. */
  readonly failed: number
  /** The number of statements in `text`; 0 if the request could not be parsed. */
  readonly statements: number
  /** An earlier request with the same idempotency key had already executed some of it. */
  readonly isReplay: boolean
  /** This node's execution time in ms. Of all waits, it includes only those for locks. */
  readonly workMs: number
  /** For a request of an interactive transaction: its state afterward, or null if it is over. */
  readonly transaction?: { readonly id: string; readonly status: 'open' | 'failed' } | null | undefined
  /** M26: the revision of another node that has run some of it, which this node may not have reached yet. */
  readonly revision?: number | undefined
}

/** The answer to a request that has no results. */
export function failedRequest(error: StatementError, failed: number): SqlRunResult {
  return {
    results: [],
    users: [],
    error,
    effect: effectOfError(error),
    failed,
    statements: 0,
    isReplay: false,
    workMs: 0,
  }
}

export interface SqlExecutor {
  /** `done` is called once, asynchronously. The request ends early if the session is closed. */
  run(request: SqlRequest, options: ExecuteOptions, done: (answer: SqlRunResult) => void): void
  connect(options: SqlConnectionOptions, done: ConnectDone): void
  /** Whether a query may write through a routine. Its words decide, so this errs toward true. */
  mayCallVolatileRoutine(text: string): boolean
}
