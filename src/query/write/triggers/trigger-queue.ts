/** What a statement keeps for its AFTER triggers: the queue of their events, and transition tables. Both can spill. */

import { limits } from '../../../protocol/limits.ts'
import { sizeOfValues } from '../../../sql/executor/pipeline/retained-values.ts'
import { detached } from '../../../sql/expression/compile.ts'
import { NO_PAUSE, type Pauses } from '../../../sql/expression/pauses.ts'
import type { TransitionRows } from '../../../sql/expression/routine-access.ts'
import type { Value } from '../../../sql/types/value.ts'
import type { TransactionCall } from '../../call.ts'
import type { QueryMemory } from '../../runtime/query-memory.ts'
import type { Transaction } from '../../transaction/state/transaction.ts'
import { SpilledList } from '../../transaction/state/transaction-file.ts'
import type { BoundTrigger, EventTriggers, RowFields } from './event-triggers.ts'

/** It has no triggers if it was never filled or has been replaced. That of a statement has no rows. */
export interface QueuedEvent {
  readonly event: EventTriggers
  triggers: readonly BoundTrigger[]
  oldRow: RowFields | null
  newRow: RowFields | null
}

/** The index of its model, and for a row the positions of its triggers in `afterRow`, and its two versions. */
type SpilledEvent = readonly [number, (readonly number[])?, (RowFields | null)?, (RowFields | null)?]

const QUEUE = 'The queue of AFTER triggers'
/** The memory of an event, apart from its rows. */
const EVENT_BYTES = 100
/** The share of sqlWriteSetBytes above which the events spill. */
const SPILL_SHARE = 1 / 8

export class TriggerQueue {
  readonly #transaction: Transaction
  readonly #memory: QueryMemory
  #newest: QueuedEvent[] = []
  #spilled: SpilledList | null = null
  /** What spilled events refer to: one for each kind of row event, and those of statements, which can still change. */
  readonly #models: QueuedEvent[] = []

  constructor({ transaction, options }: TransactionCall) {
    this.#transaction = transaction
    this.#memory = transaction.host.transactionMemory.open(options.principal, Number.POSITIVE_INFINITY)
  }

  get isEmpty(): boolean {
    return this.#newest.length === 0 && !this.#spilled?.length
  }

  /** Adds an event without triggers. It must get them before the next spill. Throws SqlFailure. */
  add(event: EventTriggers): QueuedEvent {
    const queued = { event, triggers: [], oldRow: null, newRow: null }
    this.#memory.take(EVENT_BYTES, QUEUE)
    this.#newest.push(queued)
    return queued
  }

  /** Throws SqlFailure. */
  fill(
    queued: QueuedEvent,
    triggers: readonly BoundTrigger[],
    oldRow: RowFields | null,
    newRow: RowFields | null,
  ): void {
    this.#memory.take(sizeOfValues(oldRow ?? []) + sizeOfValues(newRow ?? []), QUEUE)
    Object.assign(queued, { triggers, oldRow, newRow })
  }

  spillIfDue(): Pauses {
    const isDue = this.#transaction.mayUseLayer && this.#memory.bytes > SPILL_SHARE * limits.sqlWriteSetBytes
    return isDue ? this.#spill() : NO_PAUSE
  }

  /** Removes and returns some of the oldest events. Their memory counts until close(). */
  *take(): Pauses<readonly QueuedEvent[]> {
    if (!this.#spilled?.length) return this.#newest.splice(0)
    return (yield* this.#spilled.shift()).map((row) => {
      const [at, positions, oldRow = null, newRow = null] = row as SpilledEvent
      const model = this.#models[at] as QueuedEvent
      if (positions === undefined) return model
      const { event } = model
      return {
        event,
        triggers: positions.map((each) => event.afterRow[each] as BoundTrigger),
        oldRow,
        newRow,
      }
    })
  }

  close(): void {
    this.#newest.length = 0
    this.#spilled?.clear()
    this.#memory.release()
  }

  *#spill(): Pauses {
    this.#spilled ??= new SpilledList(this.#transaction)
    for (const queued of this.#newest)
      if (queued.triggers.length > 0) yield* this.#spilled.push(this.#encoded(queued))
    this.#newest = []
    this.#memory.release()
  }

  #encoded(queued: QueuedEvent): readonly Value[] {
    const { event, triggers, oldRow, newRow } = queued
    const models = this.#models
    if (oldRow === null && newRow === null) return [models.push(queued) - 1]
    let at = models.findLastIndex((model) => firesAlike(model.event, event))
    if (at < 0) at = models.push({ event, triggers: [], oldRow: null, newRow: null }) - 1
    return [at, triggers.map((trigger) => event.afterRow.indexOf(trigger)), oldRow, newRow]
  }
}

/** Each foreign key action has an EventTriggers of its own. */
function firesAlike(a: EventTriggers, b: EventTriggers): boolean {
  return (
    a.table === b.table &&
    a.operation === b.operation &&
    a.afterRow.length === b.afterRow.length &&
    a.afterRow.every((trigger, at) => trigger === b.afterRow[at])
  )
}

/** The share of sqlWriteSetBytes above which the rows spill. */
const TRANSITION_SPILL_SHARE = 1 / 16

/** TransitionTable (F40): the old or the new versions of the rows that one statement has changed in one table. */
export class TransitionTable implements TransitionRows {
  count = 0
  readonly #transaction: Transaction
  readonly #memory: QueryMemory
  readonly #spilled: SpilledList
  #newest: RowFields[] = []

  constructor({ transaction, options }: TransactionCall) {
    this.#transaction = transaction
    this.#memory = transaction.host.transactionMemory.open(options.principal, Number.POSITIVE_INFINITY)
    this.#spilled = new SpilledList(transaction)
  }

  get parts(): number {
    return this.#spilled.parts + 1
  }

  /** Throws SqlFailure. */
  add(row: RowFields): Pauses {
    this.#memory.take(sizeOfValues(row), 'A transition table')
    this.#newest.push(row.map(detached))
    this.count++
    const isDue =
      this.#transaction.mayUseLayer && this.#memory.bytes > TRANSITION_SPILL_SHARE * limits.sqlWriteSetBytes
    return isDue ? this.#spill() : NO_PAUSE
  }

  *read(part: number): Pauses<readonly RowFields[]> {
    return part < this.#spilled.parts ? yield* this.#spilled.read(part) : this.#newest
  }

  close(): void {
    this.#newest = []
    this.#spilled.clear()
    this.#memory.release()
  }

  *#spill(): Pauses {
    for (const row of this.#newest) yield* this.#spilled.push(row)
    this.#newest = []
    this.#memory.release()
  }
}
