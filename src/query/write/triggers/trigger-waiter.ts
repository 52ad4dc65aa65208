/** The Waiter with which a statement that has no query plan, such as COPY or TRUNCATE, fires its triggers. */

import type { Pauses, Waiter } from '../../../sql/expression/suspension.ts'
import type { StatementCall, TransactionCall } from '../../call.ts'
import { actorOfCode } from '../../code-actor.ts'
import { GatewayContext } from '../../gateway-context.ts'
import type { QueryDeps } from '../../reads/select.ts'
import { currentDriver } from '../../runtime/driver.ts'
import { readBarrier } from '../../waits.ts'

/** F2: it passes a read barrier, so that the triggers call the newest functions. */
export function* triggerWaiter(call: TransactionCall, nowMs?: number): Pauses<Waiter> {
  const { host, reads } = call.transaction
  if (!call.control.statement.isFresh) yield* readBarrier(host.hosts.meta.group, call.options)
  yield* reads.ids.prepare(call.options)
  const context = new GatewayContext(host, call, reads.ids)
  context.nowMs = nowMs ?? context.nowMs
  return statementWaiter(call.transaction, call, context)
}

/** The most memory that its calls have held counts until the statement ends. */
export function statementWaiter(
  { host, reads }: Pick<QueryDeps, 'host' | 'reads'>,
  call: StatementCall,
  context: GatewayContext,
): Waiter {
  let heldBytes = 0
  return {
    frame: { values: [], context },
    get slice() {
      context.meter.slice = host.scheduler.currentSlice
      return host.scheduler.currentSlice
    },
    ready: currentDriver().ready,
    batchMemory: {
      take(bytes) {
        reads.hold(call, heldBytes + bytes)
        heldBytes += bytes
      },
    },
  }
}

/** F26: a gateway expression, and the routines that it calls, have no privileges that its author lacks. */
export function waiterOfAuthor(author: number, call: TransactionCall, waiter: Waiter): Waiter {
  const { actor, transaction } = call
  const limited = actorOfCode(call, author)
  if (limited === actor) return waiter
  const context = new GatewayContext(transaction.host, { ...call, actor: limited }, transaction.reads.ids)
  context.nowMs = waiter.frame.context.nowMicros / 1000
  return {
    frame: { values: [], context },
    get slice() {
      return waiter.slice
    },
    ready: waiter.ready,
    batchMemory: waiter.batchMemory,
  }
}
