/** TriggerRun (F7): fires the BEFORE triggers of one statement, and queues its AFTER events until it ends. */

import type { TableEvent } from '../../../sql/binder/fired-triggers.ts'
import { inSlices } from '../../../sql/expression/long-calls.ts'
import { routinesOf } from '../../../sql/expression/routine-access.ts'
import { type Pauses, RowCalls, type Waiter } from '../../../sql/expression/suspension.ts'
import type { Tuple, Value } from '../../../sql/types/value.ts'
import type { TransactionCall } from '../../call.ts'
import { fireBuiltIn } from './built-in-functions.ts'
import { type BoundTrigger, type EventTriggers, eventTriggers, type RowFields } from './event-triggers.ts'
import { type QueuedEvent, TriggerQueue } from './trigger-queue.ts'
import { waiterOfAuthor } from './trigger-waiter.ts'

export class TriggerRun {
  readonly #call: TransactionCall
  readonly #waiter: Waiter
  readonly #queue: TriggerQueue
  #hasReservations = false
  /** Statement triggers fire once for each table and operation, however many writes and actions have both. */
  readonly #statements = new Map<string, QueuedEvent | null>()

  constructor(call: TransactionCall, waiter: Waiter) {
    this.#call = call
    this.#waiter = waiter
    this.#queue = new TriggerQueue(call)
  }

  /** Fires the BEFORE statement triggers. The table must be locked. */
  *begin(change: TableEvent): Pauses<EventTriggers> {
    const event = eventTriggers(this.#call, change)
    if (this.#statements.has(event.key)) return event
    this.#statements.set(event.key, null)
    for (const trigger of event.beforeStatement)
      if (yield* this.#holds(trigger, null, null)) yield* this.#fire(event, trigger, null, null)
    return event
  }

  /** Returns the row to store, or null if a trigger skips it. For a delete, any row means to go on. */
  *beforeRow(event: EventTriggers, before: Tuple | null, after: Tuple | null): Pauses<RowFields | null> {
    const { columns } = event
    const oldRow = before && columns.map(({ id }) => before.at(id))
    let newRow: RowFields | null =
      after && columns.map(({ id, generated }) => (generated ? null : after.at(id)))
    for (const trigger of event.beforeRow) {
      if (!(yield* this.#holds(trigger, oldRow, newRow))) continue
      const returned = (yield* this.#fire(event, trigger, oldRow, newRow)) as RowFields | null
      if (returned === null) return null
      newRow &&= returned
    }
    return newRow ?? oldRow
  }

  /** Takes the next position in the queue, which afterRow() can fill until endReservations(). Throws SqlFailure. */
  reserve(event: EventTriggers): QueuedEvent {
    this.#hasReservations = true
    return this.#queue.add(event)
  }

  endReservations(): Pauses {
    this.#hasReservations = false
    return this.#queue.spillIfDue()
  }

  /** WHEN is evaluated now, so a row that fires nothing takes no memory. */
  *afterRow(event: EventTriggers, before: Tuple | null, after: Tuple | null, reserved?: QueuedEvent): Pauses {
    if (!this.#waiter.slice.shouldContinue()) yield 'again'
    const oldRow = before && event.columns.map(({ id }) => before.at(id))
    const newRow = after && event.columns.map(({ id }) => after.at(id))
    const triggers = yield* this.#matching(event.afterRow, oldRow, newRow)
    if (triggers.length === 0) return
    this.#queue.fill(reserved ?? this.#queue.add(event), triggers, oldRow, newRow)
    if (!this.#hasReservations) yield* this.#queue.spillIfDue()
  }

  /** Queues the AFTER statement triggers, or moves them to the end of the queue. */
  *end(event: EventTriggers): Pauses {
    const earlier = this.#statements.get(event.key)
    if (earlier) earlier.triggers = []
    if (event.afterStatement.length === 0) return
    const queued = this.#queue.add(event)
    queued.triggers = yield* this.#matching(event.afterStatement, null, null)
    this.#statements.set(event.key, queued)
  }

  *fireQueued(): Pauses {
    while (!this.#queue.isEmpty)
      for (const { event, triggers, oldRow, newRow } of yield* this.#queue.take())
        for (const trigger of triggers) yield* this.#fire(event, trigger, oldRow, newRow)
    this.close()
  }

  close(): void {
    this.#queue.close()
  }

  *#matching(
    triggers: readonly BoundTrigger[],
    oldRow: RowFields | null,
    newRow: RowFields | null,
  ): Pauses<readonly BoundTrigger[]> {
    const matching: BoundTrigger[] = []
    for (const trigger of triggers) if (yield* this.#holds(trigger, oldRow, newRow)) matching.push(trigger)
    return matching.length === triggers.length ? triggers : matching
  }

  *#holds(
    { condition, definition }: BoundTrigger,
    oldRow: RowFields | null,
    newRow: RowFields | null,
  ): Pauses<boolean> {
    if (condition === null) return true
    if (!this.#waiter.slice.shouldContinue()) yield 'again'
    const { failure } = this.#call.control
    if (failure !== null) throw failure
    const waiter = waiterOfAuthor(definition.author, this.#call, this.#waiter)
    const { context } = waiter.frame
    const calls = new RowCalls(waiter)
    return yield* calls.finish(() => {
      context.beginSlice?.(waiter.slice)
      return condition(oldRow, newRow, calls, context)
    })
  }

  *#fire(
    event: EventTriggers,
    { definition, routine }: BoundTrigger,
    oldRow: RowFields | null,
    newRow: RowFields | null,
  ): Pauses<Value> {
    if (!this.#waiter.slice.shouldContinue()) yield 'again'
    const { context } = this.#waiter.frame
    if (routine === null) {
      context.beginSlice?.(this.#waiter.slice)
      context.beginRow?.()
      return yield* inSlices(this.#waiter, (meter) => fireBuiltIn(definition, event, oldRow, newRow, meter))
    }
    const { operation, table, rowType } = event
    const { name, args, author } = definition
    const timing = definition.timing === 'before' ? 'BEFORE' : 'AFTER'
    const level = definition.level === 'row' ? 'ROW' : 'STATEMENT'
    const data = { name, timing, level, operation, table, args, author, rowType, oldRow, newRow } as const
    const { triggers } = this.#call.control.statement
    const depth = triggers.depth++
    try {
      return yield* routinesOf(context).invoke(routine, [], data)
    } finally {
      triggers.depth = depth
    }
  }
}
