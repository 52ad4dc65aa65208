/**
 * Linearizability checker (Herlihy and Wing 1990). It decides whether every operation can be assigned an instant
 * between its invocation and its return such that the model, executed in that order, gives the observed replies. It
 * runs Wing and Gong's search key by key, with Lowe's cache of visited (set, state) pairs ("Testing for
 * linearizability", 2017). An operation with an unknown outcome may be placed anywhere after its invocation, or
 * nowhere.
 */
import { must } from '../../lib/assert.ts'
import { formatOperation, type HistoryOperation } from './history.ts'
import { ILLEGAL, type SequentialModel } from './linearizability-models.ts'
import { LinearizedSet } from './linearized-set.ts'

export type LinearizabilityVerdict =
  | { readonly kind: 'linearizable' }
  /** `explanation`: the longest order that could be found, and what could not follow it. */
  | { readonly kind: 'illegal'; readonly key: string; readonly explanation: string }
  /** The budget ran out on `key`. This is inconclusive and must not count as success. */
  | { readonly kind: 'unknown'; readonly key: string }

export interface CheckBudget {
  /** Placements tried per key; default 2 million. */
  readonly steps?: number
  /** Polled periodically; returning true ends the search. */
  readonly expired?: () => boolean
}

/** Checks every key. Returns the first illegal verdict, or else the first unknown one. */
export function checkLinearizability<State, Input, Output>(
  operations: readonly HistoryOperation<Input, Output>[],
  model: SequentialModel<State, Input, Output>,
  budget: CheckBudget = {},
): LinearizabilityVerdict {
  let unknown: LinearizabilityVerdict | null = null
  for (const [key, ofKey] of byKey(operations)) {
    const relevant = ofKey.filter((each) => each.output !== null || !model.isRead(each.input))
    const search = (isInOrder: boolean): LinearizabilityVerdict =>
      new Search(key, relevant, model, budget, isInOrder).run()
    // The commands of a long or broken pipeline have too many orders to try, but usually ran as they were sent.
    const hasPipeline = relevant.filter(({ output }) => output === null).length >= PIPELINE_LENGTH
    if (hasPipeline && search(true).kind === 'linearizable') continue
    const verdict = search(false)
    if (verdict.kind === 'illegal') return verdict
    if (verdict.kind === 'unknown' && (hasPipeline || search(true).kind !== 'linearizable'))
      unknown ??= verdict
  }
  return unknown ?? { kind: 'linearizable' }
}

function byKey<Input, Output>(
  operations: readonly HistoryOperation<Input, Output>[],
): Map<string, HistoryOperation<Input, Output>[]> {
  const groups = new Map<string, HistoryOperation<Input, Output>[]>()
  for (const operation of operations) {
    const group = groups.get(operation.key)
    if (group === undefined) groups.set(operation.key, [operation])
    else group.push(operation)
  }
  return groups
}

/** An invocation or return in the linked list of remaining events, in real-time order. */
interface Event<Input, Output> {
  readonly operation: HistoryOperation<Input, Output>
  /** The operation's rank by invocation. Known and unknown outcomes are numbered separately. */
  readonly index: number
  readonly isReturn: boolean
  /** An invocation's return; null when unknown. */
  match: Event<Input, Output> | null
  previous: Event<Input, Output> | null
  next: Event<Input, Output> | null
}

/** A placement that can be undone. */
interface Placed<State, Input, Output> {
  readonly event: Event<Input, Output>
  readonly stateBefore: State
  /** True for a read, whose placement has no alternative worth trying. */
  readonly isNeutral: boolean
}

const STEPS = 2_000_000
const EXPIRY_STEPS = 4_096
const PIPELINE_LENGTH = 12

class Search<State, Input, Output> {
  readonly #key: string
  readonly #operations: readonly HistoryOperation<Input, Output>[]
  readonly #model: SequentialModel<State, Input, Output>
  readonly #budget: CheckBudget
  /** Only the orders in which pipelines usually run are tried, so a failure proves nothing. */
  readonly #isInOrder: boolean
  /** Placed operations with known and unknown outcomes. Separate sets keep both names short. */
  readonly #known: LinearizedSet
  readonly #unknown: LinearizedSet
  readonly #visited = new Set<string>()
  readonly #placed: Placed<State, Input, Output>[] = []
  readonly #head: Event<Input, Output>
  #state: State
  /** Operations with a known outcome that are not placed yet. */
  #openKnown: number
  #steps = 0
  #best: { order: HistoryOperation<Input, Output>[]; blocked: HistoryOperation<Input, Output> } | null = null

  constructor(
    key: string,
    operations: readonly HistoryOperation<Input, Output>[],
    model: SequentialModel<State, Input, Output>,
    budget: CheckBudget,
    isInOrder: boolean,
  ) {
    this.#isInOrder = isInOrder
    this.#key = key
    this.#operations = operations.toSorted((a, b) => a.invoked - b.invoked)
    this.#model = model
    this.#budget = budget
    this.#state = model.initial
    this.#openKnown = operations.filter((each) => each.output !== null).length
    this.#known = new LinearizedSet(this.#openKnown)
    this.#unknown = new LinearizedSet(operations.length - this.#openKnown)
    this.#head = eventList(this.#operations)
  }

  run(): LinearizabilityVerdict {
    let from = this.#head.next
    let isKnownPass = true
    let isNew = true
    while (this.#openKnown > 0) {
      if (this.#isExhausted()) return { kind: 'unknown', key: this.#key }
      const neutral = isNew ? this.#placeRead() : 'none'
      if (neutral === 'placed') {
        from = this.#head.next
      } else if (neutral === 'none' && this.#placeNext(from, isKnownPass)) {
        from = this.#head.next
        isKnownPass = true
        isNew = true
      } else if (neutral === 'none' && isKnownPass) {
        // Known outcomes are tried first, because most unknown operations never matter.
        from = this.#head.next
        isKnownPass = false
        isNew = false
      } else {
        const undone = this.#undo()
        if (undone === null) return { kind: 'illegal', key: this.#key, explanation: this.#explain() }
        from = undone.next
        isKnownPass = undone.operation.output !== null
        isNew = false
      }
    }
    return { kind: 'linearizable' }
  }

  /**
   * Places a read that is legal now. This loses no solution: in any order that continues from here, the read can be
   * moved to the front. Returns 'dead' if the resulting position was already searched without success.
   */
  #placeRead(): 'placed' | 'dead' | 'none' {
    const stateKey = this.#model.keyOf(this.#state)
    for (let event = this.#head.next; event !== null; event = event.next) {
      if (event.isReturn) return 'none'
      const { input, output } = event.operation
      if (output === null || !this.#model.isRead(input)) continue
      this.#steps++
      const next = this.#model.step(this.#state, input, output)
      if (next === ILLEGAL || this.#model.keyOf(next) !== stateKey) continue
      return this.#add(event, next, true) ? 'placed' : 'dead'
    }
    return 'none'
  }

  /** Places the first possible invocation from `from` up to the first return, which nothing may overtake. */
  #placeNext(from: Event<Input, Output> | null, known: boolean): boolean {
    for (let event = from; event !== null; event = event.next) {
      if (event.isReturn) {
        this.#note(event.operation)
        return false
      }
      if ((event.operation.output !== null) === known && this.#place(event)) return true
    }
    return false
  }

  #place(event: Event<Input, Output>): boolean {
    const { input, output } = event.operation
    if (this.#isInOrder && !this.#isInTurn(event)) return false
    this.#steps++
    const next = this.#model.step(this.#state, input, output)
    if (next === ILLEGAL || this.#isRedundant(input, output, next)) return false
    return this.#add(event, next, false)
  }

  /** An unanswered operation follows the one before it, and an answered one all earlier answers to its client. */
  #isInTurn({ operation: { client, output, returned }, index, previous }: Event<Input, Output>): boolean {
    if (output === null) {
      const last = this.#placed.findLast((each) => each.event.operation.output === null)
      return last === undefined || index === last.event.index + 1
    }
    for (let event = previous; event !== null && event !== this.#head; event = event.previous)
      if (event.operation.client === client && event.operation.returned < returned) return false
    return true
  }

  /** Returns false if the same set of operations was already placed with the same resulting state. */
  #add(event: Event<Input, Output>, next: State, isNeutral: boolean): boolean {
    const isKnown = event.operation.output !== null
    const set = isKnown ? this.#known : this.#unknown
    set.add(event.index)
    const name = `${this.#known.name()} ${this.#unknown.name()} ${this.#model.keyOf(next)}`
    if (this.#visited.has(name)) {
      set.remove(event.index)
      return false
    }
    this.#visited.add(name)
    this.#placed.push({ event, stateBefore: this.#state, isNeutral })
    this.#state = next
    if (isKnown) this.#openKnown--
    lift(event)
    return true
  }

  /**
   * True if the last placed operation has an unknown outcome and this one would give the same result without it. An
   * order with fewer unknown operations then exists, and the search finds it elsewhere.
   */
  #isRedundant(input: Input, output: Output | null, next: State): boolean {
    const last = this.#placed[this.#placed.length - 1]
    if (this.#isInOrder || last === undefined || last.event.operation.output !== null) return false
    const without = this.#model.step(last.stateBefore, input, output)
    return without !== ILLEGAL && this.#model.keyOf(without) === this.#model.keyOf(next)
  }

  /** Backtracks to the latest placement that has alternatives and returns it, or null if there is none. */
  #undo(): Event<Input, Output> | null {
    for (;;) {
      const last = this.#placed.pop()
      if (last === undefined) return null
      this.#undoPlacement(last)
      if (!last.isNeutral) return last.event
    }
  }

  #undoPlacement({ event, stateBefore }: Placed<State, Input, Output>): void {
    unlift(event)
    this.#state = stateBefore
    if (event.operation.output === null) {
      this.#unknown.remove(event.index)
    } else {
      this.#known.remove(event.index)
      this.#openKnown++
    }
  }

  #isExhausted(): boolean {
    if (this.#steps > (this.#budget.steps ?? STEPS)) return true
    return this.#steps % EXPIRY_STEPS === 0 && this.#budget.expired?.() === true
  }

  #note(blocked: HistoryOperation<Input, Output>): void {
    if (this.#best !== null && this.#best.order.length >= this.#placed.length) return
    this.#best = { order: this.#placed.map((each) => each.event.operation), blocked }
  }

  #explain(): string {
    const { order, blocked } = must(this.#best, 'a blocked operation')
    const placed = new Set(order)
    const open = this.#operations.filter((each) => !placed.has(each) && each.invoked < blocked.returned)
    return [
      `Key ${this.#key}: no order explains the answers. Longest order found (its end):`,
      ...order.slice(-20).map((each) => `  ${formatOperation(each)}`),
      'None of these can follow:',
      ...open.slice(0, 20).map((each) => `  ${formatOperation(each)}`),
    ].join('\n')
  }
}

/** Links all events after a sentinel head. At equal positions an invocation precedes a return. */
function eventList<Input, Output>(
  operations: readonly HistoryOperation<Input, Output>[],
): Event<Input, Output> {
  const events: Event<Input, Output>[] = []
  let known = 0
  let unknown = 0
  for (const operation of operations) {
    const index = operation.output === null ? unknown++ : known++
    const common = { operation, index, match: null, previous: null, next: null }
    const invocation: Event<Input, Output> = { ...common, isReturn: false }
    events.push(invocation)
    if (operation.output === null) continue
    invocation.match = { ...common, isReturn: true }
    events.push(invocation.match)
  }
  const positionOf = (event: Event<Input, Output>): number =>
    event.isReturn ? event.operation.returned : event.operation.invoked
  events.sort((a, b) => positionOf(a) - positionOf(b) || Number(a.isReturn) - Number(b.isReturn))
  const none = { client: 0, key: '', input: null as Input, output: null, invoked: 0, returned: 0 }
  const head: Event<Input, Output> = {
    operation: none,
    index: -1,
    isReturn: false,
    match: null,
    previous: null,
    next: null,
  }
  let last = head
  for (const event of events) {
    event.previous = last
    last.next = event
    last = event
  }
  return head
}

/** Takes an invocation and its return out of the list; they keep their neighbours for unlift(). */
function lift<Input, Output>(event: Event<Input, Output>): void {
  unlink(event)
  if (event.match !== null) unlink(event.match)
}

/** Undoes the newest lift(). */
function unlift<Input, Output>(event: Event<Input, Output>): void {
  if (event.match !== null) relink(event.match)
  relink(event)
}

function unlink<Input, Output>(event: Event<Input, Output>): void {
  if (event.previous !== null) event.previous.next = event.next
  if (event.next !== null) event.next.previous = event.previous
}

function relink<Input, Output>(event: Event<Input, Output>): void {
  if (event.previous !== null) event.previous.next = event
  if (event.next !== null) event.next.previous = event
}
