/**
 * SqlConnection: the SQL session of one PostgreSQL client, with its settings, prepared statements and transaction
 * status (P24). Every callback may be called synchronously, within the method that was given it.
 */

import type { OutputColumn } from '../sql/binder/bound-query.ts'
import type { ErrorReport } from '../sql/errors/error-report.ts'
import type { TypedValue } from '../sql/expression/inputs.ts'
import type { SqlType } from '../sql/types/sql-type.ts'
import type { Value } from '../sql/types/value.ts'
import type { Principal, Session } from './execute.ts'

export type DescribedColumn = Pick<OutputColumn, 'name' | 'type' | 'origin'>

export interface SqlConnectionOptions {
  /** The frontend opens and closes it. */
  readonly session: Session
  readonly principal: Principal
  readonly database: string
  /** The settings of the startup message, with those in its `options`. RESET returns to them. */
  readonly settings: ReadonlyMap<string, string>
  /** The client's address without the port. */
  readonly address: string
  readonly isRootOpen: boolean
  readonly isSecure: boolean
  /** For pg_backend_pid(). */
  readonly processId: number
  /** For pg_cancel_backend() and pg_terminate_backend(). Returns false if there is no such connection. May throw. */
  readonly signal: (processId: number, action: 'cancel' | 'terminate') => boolean
  /** Closes the connection with a FATAL error, also while it is idle. `reason` follows "terminating connection". */
  readonly terminate: (reason: string) => void
  /** The statement in progress has begun to wait for a lock, and may do so for as long as another client likes. */
  readonly onLockWait: () => void
}

export interface PreparedStatement {
  readonly text: string
  /** The text has no statement. It must not be executed. */
  readonly isEmpty: boolean
  readonly parameters: readonly SqlType[]
  /** Null if it returns no rows. */
  readonly columns: readonly DescribedColumn[] | null
  /**
   * It changes data or begins a transaction, so it cannot run before the rest of its transaction is known. The frontend
   * collects it and all later statements up to the next Sync or Flush. Other statements can run at once.
   */
  readonly isDeferred: boolean
}

export interface BoundPrepared {
  readonly statement: PreparedStatement
  /** One for each parameter, of its type. */
  readonly values: readonly TypedValue[]
}

/** Receives the results of a run in order. `index` counts its statements from 0. */
export interface RunOutput {
  /** While this is true, no method is called and the run is paused. Call StatementRun.resume() when it changes. */
  readonly isFull: boolean
  /** It is full because its portal has reached the row limit of an Execute, so no statement is in progress. */
  readonly isSuspended?: boolean
  /** Called once for a statement that returns rows, before the first of them. */
  begin(columns: readonly DescribedColumn[], index: number): void
  /** `row` is reused, and may be longer than the columns. Returns its size in bytes. May throw SqlFailure. */
  row(row: readonly Value[]): number
  /** `tag` is PostgreSQL's command tag, such as `INSERT 0 1`. A text without statements completes nothing. */
  complete(tag: string, index: number): void
  notice(report: ErrorReport): void
  /** The last call. A success may come while `isFull`. After a FATAL error the frontend must close the connection. */
  end(error: ErrorReport | null, workMs: number): void
}

export interface StatementRun {
  resume(): void
  /** Drops the remaining rows and the tag of the paused statement, as when its portal is closed, and continues. */
  skip(): void
}

/** One call may be in progress at a time, apart from runs that are paused. */
export interface SqlConnection {
  /** For ReadyForQuery. `failed` lasts from a refused BEGIN until ROLLBACK or COMMIT. */
  readonly status: 'idle' | 'failed'
  /** For reading and printing values. Any statement may change it. */
  readonly timeZone: string
  readonly applicationName: string
  /** The settings to send as ParameterStatus: all of them at first, then those that have changed. */
  takeChangedSettings(): readonly (readonly [name: string, value: string])[]

  /** Runs a Query message. It needs no sync(). */
  query(text: string, output: RunOutput): StatementRun
  /** An OID of 0 leaves the type to be inferred. The name '' replaces the unnamed statement. */
  prepare(
    name: string,
    text: string,
    oids: readonly number[],
    done: (error: ErrorReport | null) => void,
  ): void
  statement(name: string): PreparedStatement | null
  deallocate(name: string): void
  /** Checks before Bind or Describe that the statement can still run and has the same result type (P7). */
  validate(statement: PreparedStatement, done: (error: ErrorReport | null) => void): void
  /**
   * `isLast` says that Sync follows. Without it, deferred statements are refused unless they end with COMMIT.
   * `lateError` is the error of a later message: the run ends with it, and rolls back the transaction that is open.
   */
  execute(
    statements: readonly BoundPrepared[],
    isLast: boolean,
    output: RunOutput,
    lateError?: ErrorReport,
  ): StatementRun
  /** Ends the implicit transaction, and drops the paused runs. `hasFailed` says that an error was sent in it. */
  sync(hasFailed: boolean): void

  /** Cancels the statement in progress with 57014, unless it is a write that may already have been applied. */
  cancel(): void
  /** Whether a write may be applied although its run has not ended. Closing the connection then needs 08007 (P20). */
  readonly hasUnresolvedWrite: boolean
  /** Ends all runs without calling their outputs. */
  close(): void
}

/** `connection` is null if there is an error, which is then FATAL. */
export type ConnectDone = (connection: SqlConnection | null, error: ErrorReport | null) => void
