/** ActionCall: the interface between a ConnectionRun and a statement that only a connection can execute. */

import type { RowSink } from '../../api/sql.ts'
import type { DescribedColumn, RunOutput, StatementRun } from '../../api/sql-connection.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { type RoutineBody, RoutineRun } from '../routines/routine-run.ts'
import type { RunControl } from '../runtime/run-control.ts'
import type { ConnectionState, ConnectionStatement } from './connection-state.ts'

/** A statement that a ConnectionRun executes, and how it is answered. */
export interface ActionCall {
  readonly state: ConnectionState
  readonly parsed: ConnectionStatement
  readonly tag: string
  readonly control: RunControl
  /** Whether other statements can follow in its transaction. */
  readonly isInBlock: boolean
  /** Opens the result. Its rows are streamed to the client. */
  rows(columns: readonly DescribedColumn[]): RowSink
  startCursor(query: ConnectionStatement, output: RunOutput): StatementRun
  complete(tag: string): void
  /** Runs another statement in place of this one. */
  replace(statement: ConnectionStatement): void
  /** Opens the transaction, and runs this statement again. */
  retryInTransaction(): void
  fail(error: ErrorReport): void
}

/** Runs an action that has several steps. */
export function startRoutine({ state, control, fail }: ActionCall, routine: RoutineBody): void {
  new RoutineRun(state.services, state.executor(control), routine, ({ report }) => fail(report)).wake()
}
