/** TriggerRun (F7): fires the BEFORE triggers of one statement, and queues its AFTER events until it ends. */

import { must } from '../../../lib/assert.ts'
import type { TableEvent } from '../../../sql/binder/fired-triggers.ts'
import { inSlices } from '../../../sql/expression/long-calls.ts'
import { routinesOf, type TransitionTables } from '../../../sql/expression/routine-access.ts'
import { type Pauses, RowCalls, type Waiter } from '../../../sql/expression/suspension.ts'
import { hasTransitionTables } from '../../../sql/schema/definition.ts'
import { TRIGGER_TIMINGS } from '../../../sql/schema/definition-parts.ts'
import type { Tuple, Value } from '../../../sql/types/value.ts'
import type { TransactionCall } from '../../call.ts'
import { authorsLimiting } from '../../privileges/holders.ts'
import { EventDeferral, isDeferredIn } from '../../transaction/state/deferred-events.ts'
import { fireBuiltIn } from './built-in-functions.ts'
import { type BoundTrigger, type EventTriggers, eventTriggers, type RowFields } from './event-triggers.ts'
import { type QueuedEvent, TransitionTable, TriggerQueue } from './trigger-queue.ts'
import { waiterOfAuthor } from './trigger-waiter.ts'

export class TriggerRun {
  readonly #call: TransactionCall
  readonly #waiter: Waiter
  readonly #queue: TriggerQueue
  /** The events that precede the actions of foreign keys. */
  #early: TriggerQueue | null = null
  #hasReservations = false
  /** Statement triggers fire once for each table and operation, however many writes and actions have both. */
  readonly #statements = new Map<string, QueuedEvent | null>()
  /** F40: they are shared in the same way. */
  readonly #transitions = new Map<string, Record<'old' | 'new', TransitionTable | null>>()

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
    if (event.keepsOld || event.keepsNew) {
      const tableIf = (isKept: boolean): TransitionTable | null =>
        isKept ? new TransitionTable(this.#call) : null
      this.#transitions.set(event.key, { old: tableIf(event.keepsOld), new: tableIf(event.keepsNew) })
    }
    for (const trigger of event.beforeStatement)
      if (yield* this.#holds(trigger, null, null)) yield* this.fire(event, trigger, null, null)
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
      const returned = (yield* this.fire(event, trigger, oldRow, newRow)) as RowFields | null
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
    const kept = this.#transitions.get(event.key)
    if (kept?.old && oldRow) yield* kept.old.add(oldRow)
    if (kept?.new && newRow) yield* kept.new.add(newRow)
    let triggers = yield* this.#matching(event.afterRow, oldRow, newRow)
    if (event.beforeActions.length > 0) {
      const early = triggers.filter((trigger) => event.beforeActions.includes(trigger))
      this.#early ??= new TriggerQueue(this.#call)
      this.#early.fill(this.#early.add(event), early, oldRow, newRow)
      yield* this.#early.spillIfDue()
      triggers = triggers.slice(early.length)
    }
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

  *fireBeforeActions(): Pauses {
    if (this.#early === null) return
    yield* this.#fireAll(this.#early)
    this.#early.close()
  }

  *fireQueued(): Pauses {
    if (this.#early !== null) yield* this.fireBeforeActions()
    yield* this.#fireAll(this.#queue)
    this.close()
  }

  /** F40: the events of deferred triggers pass to the transaction, in their order among those of nested statements. */
  *#fireAll(queue: TriggerQueue): Pauses {
    const { transaction, actor } = this.#call
    const deferred = new EventDeferral(transaction)
    let authors: readonly number[] | undefined
    while (!queue.isEmpty)
      for (const { event, triggers, oldRow, newRow } of yield* queue.take())
        for (const trigger of triggers) {
          const { oid = 0, constraintTiming: timing } = trigger.definition
          if (timing && isDeferredIn(transaction.state.constraints, { oid, timing })) {
            if (!this.#waiter.slice.shouldContinue()) yield 'again'
            authors ??= authorsLimiting(actor)
            yield* deferred.add([event.table.oid ?? 0, oid, event.operation, oldRow, newRow, authors])
            continue
          }
          if (!deferred.isEmpty) yield* deferred.flush()
          yield* this.fire(event, trigger, oldRow, newRow)
        }
    if (!deferred.isEmpty) yield* deferred.flush()
  }

  close(): void {
    this.#queue.close()
    this.#early?.close()
    for (const kept of this.#transitions.values()) for (const table of [kept.old, kept.new]) table?.close()
    this.#transitions.clear()
  }

  #transitionsOf({ key, rowType }: EventTriggers, { definition, scopes }: BoundTrigger): TransitionTables {
    const kept = must(this.#transitions.get(key), 'transition tables')
    const digits = Math.ceil(Math.log10(Math.max(1, (kept.old ?? kept.new)?.count ?? 0)))
    const { oldTable, newTable } = definition
    scopes[digits] ??= { oldTable, newTable, rowType, rows: 10 ** digits }
    return { ...kept, scope: scopes[digits] }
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

  *fire(
    event: EventTriggers,
    trigger: BoundTrigger,
    oldRow: RowFields | null,
    newRow: RowFields | null,
    causingAuthors?: readonly number[],
  ): Pauses<Value> {
    if (!this.#waiter.slice.shouldContinue()) yield 'again'
    const { definition, routine } = trigger
    const { context } = this.#waiter.frame
    if (routine === null) {
      context.beginSlice?.(this.#waiter.slice)
      context.beginRow?.()
      return yield* inSlices(this.#waiter, (meter) =>
        fireBuiltIn(definition, event, oldRow, newRow, this.#call, meter),
      )
    }
    const { operation, table, rowType } = event
    const { name, args, author } = definition
    const timing = TRIGGER_TIMINGS[definition.timing]
    const level = definition.level === 'row' ? 'ROW' : 'STATEMENT'
    const transitions = hasTransitionTables(definition) ? this.#transitionsOf(event, trigger) : undefined
    const data = {
      name,
      timing,
      level,
      operation,
      table,
      args,
      author,
      causingAuthors,
      rowType,
      oldRow,
      newRow,
      transitions,
    } as const
    const { triggers } = this.#call.control.statement
    const depth = triggers.depth++
    try {
      return yield* routinesOf(context).invoke(routine, [], data)
    } finally {
      triggers.depth = depth
    }
  }
}
