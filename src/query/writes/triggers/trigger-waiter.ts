/** The Waiter with which a statement that has no query plan, such as COPY or TRUNCATE, fires its triggers. */

import { NestedError } from '../../../api/command-error.ts'
import { clusterError, type StatementError } from '../../../api/sql.ts'
import { awaited, type Pauses, type Waiter } from '../../../sql/expression/suspension.ts'
import type { TransactionCall } from '../../call.ts'
import { GatewayContext } from '../../gateway-context.ts'

/** Only the row of a WHEN condition can be unfinished, and the writer has counted its values. */
const COUNTED = { take: () => {} }

/** F2: it passes a read barrier, so that the triggers call the newest functions. */
export function* triggerWaiter(call: TransactionCall, ready: () => void, nowMs?: number): Pauses<Waiter> {
  const { host, reads } = call.transaction
  const error = yield* awaited<StatementError | null>({ ready }, (done) => {
    const prepare = (): void => reads.ids.prepare(call.options, done)
    if (call.control.isFresh) return prepare()
    host.hosts.meta.group.readBarrier(call.options, (code) =>
      code === null ? prepare() : done(clusterError(code)),
    )
  })
  if (error !== null) throw new NestedError(error)
  const context = new GatewayContext(host, call, reads.ids)
  context.nowMs = nowMs ?? context.nowMs
  return {
    frame: { values: [], context },
    get slice() {
      context.meter.slice = host.scheduler.currentSlice
      return host.scheduler.currentSlice
    },
    ready,
    batchMemory: COUNTED,
  }
}
