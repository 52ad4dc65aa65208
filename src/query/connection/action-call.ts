/** ActionCall: the interface between a ConnectionRun and a statement that only a connection can execute. */

import type { RowSink } from '../../api/sql.ts'
import type { DescribedColumn, RunOutput, StatementRun } from '../../api/sql-connection.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { type RoutineRun, runRoutine } from '../routines/routine-run.ts'
import type { RunControl } from '../runtime/run-control.ts'
import type { ConnectionState, ConnectionStatement } from './connection-state.ts'

/** A statement that a ConnectionRun executes. */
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
}

/** The command tag of an action, or the statement that must run in its place. */
export type ActionResult = string | ConnectionStatement

/** Runs an action that has several steps. */
export function asRoutine<Result>(
  { state, control }: ActionCall,
  body: (run: RoutineRun) => Pauses<Result>,
): Pauses<Result> {
  return runRoutine(state.services, state.executor(control), body)
}
