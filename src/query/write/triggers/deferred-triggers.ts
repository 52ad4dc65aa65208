/** Deferred triggers (F40): they fire before the commit, or when SET CONSTRAINTS makes them immediate. */

import type { TableEvent } from '../../../sql/binder/fired-triggers.ts'
import type { Pauses } from '../../../sql/expression/pauses.ts'
import type { TransactionCall } from '../../call.ts'
import {
  type ConstraintModes,
  chunksOf,
  type DeferredEvents,
  EventDeferral,
  eventsOf,
  isDeferredIn,
} from '../../transaction/state/deferred-events.ts'
import { type EventTriggers, eventTriggers } from './event-triggers.ts'
import { TriggerRun } from './trigger-run.ts'
import { triggerWaiter } from './trigger-waiter.ts'

/** Before a commit. The triggers may defer further events. */
export function* fireDeferredTriggers(call: TransactionCall): Pauses {
  while (call.transaction.state.deferred !== null) yield* fireDueTriggers(call, null)
}

/** Fires the events that `modes` do not defer. If it fails, the caller must restore the transaction's state. */
export function* fireDueTriggers(call: TransactionCall, modes: ConstraintModes | null): Pauses {
  const { transaction, control, options } = call
  const { deferred } = transaction.state
  if (deferred === null) return
  const tables = [...deferred.tableOids].flatMap((oid) => transaction.schema.newest.tableByOid(oid) ?? [])
  // A trigger may run SET CONSTRAINTS, which must not find these events again.
  transaction.restore({ ...transaction.state, deferred: null })
  const memory = transaction.host.transactionMemory.open(options.principal, Number.POSITIVE_INFINITY)
  try {
    memory.take(deferred.heldBytes, 'The transaction')
    yield* control.statement.writing(tables, fireEvents(call, deferred, modes))
  } finally {
    memory.release()
  }
}

function* fireEvents(call: TransactionCall, list: DeferredEvents, modes: ConstraintModes | null): Pauses {
  const { transaction, control } = call
  const waiter = yield* triggerWaiter(call)
  const run = new TriggerRun(call, waiter)
  const kept = new EventDeferral(transaction)
  const known = new Map<string, EventTriggers | null>()
  const triggersFor = (oid: number, operation: string): EventTriggers | null => {
    const table = transaction.schema.newest.tableByOid(oid)
    const event = operation.toLowerCase() as TableEvent['event']
    return table && eventTriggers(call, { table, event, assigned: table.columns.map(({ id }) => id) }, true)
  }
  try {
    for (const chunk of chunksOf(list))
      for (const each of yield* eventsOf(chunk, transaction)) {
        if (!waiter.slice.shouldContinue()) yield 'again'
        if (control.failure !== null) throw control.failure
        const [table, oid, operation, oldRow, newRow, authors] = each
        const key = `${table} ${operation}`
        const event = known.get(key) ?? triggersFor(table, operation)
        known.set(key, event)
        // As in PostgreSQL, the events of a trigger that has been dropped are ignored.
        const trigger = event?.afterRow.find(({ definition }) => definition.oid === oid)
        const timing = trigger?.definition.constraintTiming
        if (!event || !trigger || !timing) continue
        if (modes !== null && isDeferredIn(modes, { oid, timing })) yield* kept.add(each)
        else {
          yield* kept.flush()
          yield* run.fire(event, trigger, oldRow, newRow, authors)
        }
      }
    yield* kept.flush()
  } finally {
    run.close()
  }
}
