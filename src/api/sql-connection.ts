/**
 * SqlConnection: the SQL session of one PostgreSQL client, with its settings, prepared statements and transaction
 * status (P24). Every callback may be called synchronously, within the method that was given it.
 */

import type { OutputColumn } from '../sql/binder/bound-query.ts'
import type { CopyFormat } from '../sql/copy/copy-format.ts'
import type { SqlFailure } from '../sql/errors/failure.ts'
import type { SessionSocket } from '../sql/expression/gateway-state.ts'
import type { TypedValue } from '../sql/expression-binder/inputs.ts'
import type { ErrorReport } from '../sql/printer/error-report.ts'
import type { TextSettings } from '../sql/types/postgres/text-settings.ts'
import type { SqlType } from '../sql/types/sql-type.ts'
import type { Value } from '../sql/types/value.ts'
import type { IndexProgress, SenderProgress, WriteProgress } from './backends.ts'
import type { Principal, Session } from './execute.ts'

export type DescribedColumn = Pick<OutputColumn, 'name' | 'type' | 'origin'>

export interface SqlConnectionOptions {
  /** The frontend opens and closes it. */
  readonly session: Session
  readonly principal: Principal
  readonly database: string
  /** The settings of the startup message, with those in its `options`. RESET returns to them. */
  readonly settings: ReadonlyMap<string, string>
  /** D7: the connection also accepts replication commands. */
  readonly isReplication?: boolean | undefined
  /** The node's default for postgres_version, which stored settings and `settings` override. */
  readonly postgresVersion?: string
  /** Its defaults for other settings, which they override too. */
  readonly defaults?: Readonly<Record<string, string>>
  /** The client's address without the port. */
  readonly address: string
  readonly socket?: SessionSocket
  readonly isRootOpen: boolean
  readonly isSecure: boolean
  /** For pg_backend_pid(). */
  readonly processId: number
  /** Closes the connection with a FATAL error, also while it is idle. `reason` follows "terminating connection". */
  readonly terminate: (reason: string) => void
  /** The statement in progress has begun to wait for a lock, and may do so for as long as another client likes. */
  readonly onLockWait: () => void
  /** takeNotification() may have something new. */
  readonly onNotification: () => void
}

export interface PreparedStatement {
  readonly text: string
  /** The text has no statement. It must not be executed. */
  readonly isEmpty: boolean
  /** Whether it may send something to the log, for the gate. */
  readonly isWrite: boolean
  readonly parameters: readonly SqlType[]
  /** Null if it returns no rows. */
  readonly columns: readonly DescribedColumn[] | null
  /** P28: it was described from this node's schema, which may lag. This says what it takes to confirm that. */
  readonly confirmedBy: 'nothing' | 'execution' | 'barrier'
}

/** P28: ends a run whose next step has a provisional statement with an outdated description. Nothing has failed. */
export const OUTDATED_DESCRIPTION: ErrorReport = { severity: 'ERROR', code: '', message: '' }

/**
 * What the frontend does with an Execute. A write that may be its whole transaction, or part of one that fits one
 * command, is faster if it waits until that is known. run: run the statements that wait, and then this one. collect:
 * let it wait with them, up to the next Sync or Flush. last: the same, but only up to the next message.
 */
export type ExecuteDeferral = 'run' | 'collect' | 'last'

/** A portal of the protocol, or a cursor. */
export interface OpenPortal {
  readonly text: string
  readonly columns: readonly DescribedColumn[] | null
  readonly isHoldable?: boolean
  /** Called once, when it is removed from its table. */
  close(): void
}

/** The portals and cursors of a connection by name. The session closes them when their transaction ends. */
export interface PortalTable {
  get(name: string): OpenPortal | null
  /** Must precede add(). It closes the unnamed portal, and throws SqlFailure if any other name cannot be added. */
  makeRoom(name: string): void
  add(name: string, portal: OpenPortal): void
  /** Returns false if there is no such portal. */
  close(name: string): boolean
}

export interface ChannelNotification {
  /** That of the sender. */
  readonly processId: number
  readonly channel: string
  readonly payload: string
}

export interface BoundPrepared {
  readonly statement: PreparedStatement
  /** One for each parameter, of its type. */
  readonly values: readonly TypedValue[]
  /** P28: while this is set, the frontend can repeat its Parse and Bind, and the run may be asked to confirm them. */
  isProvisional?: boolean
}

export interface CopyReceiver {
  /** It wants no data until it calls CopyChannel.resume(). */
  readonly isFull: boolean
  /** The number of rows that it has decoded. */
  readonly rows: number
  /** `bytes` is valid only during the call. */
  data(bytes: Buffer): void
  /** `failure` is null unless the client has given up. */
  end(failure: SqlFailure | null): void
}

/** The sender of a replication stream, which takes the client's messages at any time. `data` may throw SqlFailure. */
export interface StreamReceiver extends Pick<CopyReceiver, 'data' | 'end'> {
  readonly progress: SenderProgress
}

export interface CopyStream {
  /** The client is not reading. StatementRun.resume() is called when that changes. */
  readonly isFull: boolean
  /** Writes one CopyData message. */
  write(...parts: readonly Buffer[]): void
  flush(): void
}

/** All modes end with the statement. `tableOid` is 0 for a query. */
export interface CopyChannel {
  /** Asks the client for the input of COPY FROM. */
  receive(format: CopyFormat, tableOid: number, width: number, receiver: CopyReceiver): void
  /** The receiver is no longer full. */
  resume(): void
  /** Makes the next result that of a COPY TO. */
  send(format: CopyFormat, tableOid: number): void
  /** D7: starts a copy in both directions. */
  stream?(receiver: StreamReceiver): CopyStream
}

/** Receives the results of a run in order. `index` counts its statements from 0. */
export interface RunOutput {
  /** While this is true, no method is called and the run is paused. Call StatementRun.resume() when it changes. */
  readonly isFull: boolean
  /** It is full because its portal has reached the row limit of an Execute, so no statement is in progress. */
  readonly isSuspended?: boolean
  /** Other statements may run before it has taken all rows. */
  readonly maySuspend?: boolean
  /** It is a cursor that survives the commit. */
  readonly isHoldable?: boolean
  /** Absent where no COPY can run. */
  readonly copy?: CopyChannel
  /** A query has its snapshot. This is the only call that may come while `isFull`, apart from end(). */
  started?(columns: readonly DescribedColumn[]): void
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
  /** Ends the run without another call of its output. */
  drop(): void
}

/** One call may be in progress at a time, apart from runs that are paused. */
export interface SqlConnection {
  /** For ReadyForQuery: outside a transaction block, in one, or in one that has failed. */
  readonly status: 'idle' | 'open' | 'failed'
  /** The status does not show that one transaction has ended and the next has begun within a message. */
  readonly endedTransactions: number
  readonly portals: PortalTable
  /** How long the client may take to send a message after ReadyForQuery; 0 if there is no limit. */
  readonly idleTimeoutMs: number
  /** For reading and printing values. Any statement may change them. */
  readonly textSettings: TextSettings
  readonly applicationName: string
  readonly writeProgress: WriteProgress | undefined
  readonly indexProgress: IndexProgress | undefined
  /** M26: a statement has needed the shard of the account. */
  readonly usesOwnShard: boolean
  /** The settings to send as ParameterStatus: all of them at first, then those that have changed. */
  takeChangedSettings(): readonly (readonly [name: string, value: string])[]
  /** Whether it has settings, temporary objects, advisory locks or channels that it lacked at the first call. */
  hasOwnState(): boolean
  /** The next notification to send. Call it only between transactions: before ReadyForQuery, or while idle after it. */
  takeNotification(): ChannelNotification | null

  /** Runs a Query message. It needs no sync(). */
  query(text: string, output: RunOutput): StatementRun
  /** An OID of 0 leaves the type to be inferred. The name '' replaces the unnamed statement. */
  prepare(
    name: string,
    text: string,
    oids: readonly number[],
    done: (error: ErrorReport | null) => void,
  ): void
  /** P28: a read barrier, after which this node has every schema change that was acknowledged before the call. */
  confirmSchema(done: (error: ErrorReport | null) => void): void
  /** Whether the session still sees the schema that it saw when the statement was parsed. */
  isCurrent(statement: PreparedStatement): boolean
  statement(name: string): PreparedStatement | null
  deallocate(name: string): void
  /** Gives a name back what statement() returned for it earlier. */
  restore(name: string, statement: PreparedStatement | null): void
  /** Checks before Bind or Describe that the statement can still run and has the same result type (P7). */
  validate(statement: PreparedStatement, done: (error: ErrorReport | null) => void): void
  /** `isAfterDeferred` says that other statements are waiting. */
  deferral(statement: PreparedStatement, isAfterDeferred: boolean): ExecuteDeferral
  /** `isLast` says that Sync follows, and `isContinued` that another statement does. */
  execute(
    statements: readonly BoundPrepared[],
    isLast: boolean,
    output: RunOutput,
    isContinued?: boolean,
  ): StatementRun
  /** Fails the transaction, because the client is sent an error that is not that of a run. */
  fail(): void
  /** Ends the implicit transaction, if there is one. Returns false if that takes a call of commit(). */
  sync(): boolean
  commit(output: RunOutput): StatementRun

  /** Cancels the statement in progress with 57014, unless it is a write that may already have been applied. */
  cancel(): void
  /** Whether a write may be applied although its run has not ended. Closing the connection then needs 08007 (P20). */
  readonly hasUnresolvedWrite: boolean
  /** Whether a statement sleeps, waits or computes, as opposed to waiting for the outcome of its write. */
  readonly isInterruptible: boolean
  /** Whether the running statements may commit a change without a further statement from the client. */
  readonly mayCommitChanges: boolean
  /** Ends all runs without calling their outputs, and rolls the transaction back. */
  close(): void
}

/** `connection` is null if there is an error, which is then FATAL. */
export type ConnectDone = (connection: SqlConnection | null, error: ErrorReport | null) => void
