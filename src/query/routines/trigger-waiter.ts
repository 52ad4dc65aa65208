/** The Waiter with which a statement that has no query plan, such as COPY or TRUNCATE, fires its triggers. */

import type { StatementError } from '../../api/sql.ts'
import { awaited, type Waiter } from '../../sql/expression/suspension.ts'
import type { TransactionCall } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import { type Routine, RoutineError, type RoutineRun } from './routine-run.ts'

/** F2: it passes a read barrier, so that the triggers call the newest functions. Throws RoutineError. */
export function* triggerWaiter(run: RoutineRun, call: TransactionCall): Routine<Waiter> {
  const { host, reads } = call.transaction
  const error =
    (yield* awaited<StatementError | null>(run, (done) => run.reads.confirm(call.options, done))) ??
    (yield* awaited<StatementError | null>(run, (done) => reads.ids.prepare(call.options, done)))
  if (error !== null) throw new RoutineError(error, false)
  const context = new GatewayContext(host, call, reads.ids)
  return {
    frame: { values: [], context },
    get slice() {
      context.meter.slice = run.slice
      return run.slice
    },
    ready: run.ready,
    batchMemory: run.memory,
  }
}
