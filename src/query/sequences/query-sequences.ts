/**
 * QuerySequences: the sequence functions of one query (P6). They wait for `draw` commands (F4), so no value is seen
 * before it is committed. nextval() draws blocks of growing size.
 *
 * Invariant: the rest of each block is given up before the session requests a lock or draws elsewhere. Values that are
 * drawn under a lock therefore follow its order, and a session that is alone sees no gaps. The counter's
 * generation shows that no setval() came in between.
 */

import { StatementFailure } from '../../api/command-error.ts'
import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { SequenceCounter, WaitingSequences } from '../../sql/expression/sequence-access.ts'
import type { PlanNode, QueryPlan } from '../../sql/planner/plan.ts'
import { canonicalDatabase, databaseOf } from '../../sql/schema/namespace-names.ts'
import type { SequenceDefinition } from '../../sql/schema/objects.ts'
import {
  advanced,
  afterDraw,
  exhausted,
  isSameCounter,
  noteDrawn,
  sequenceOf,
} from '../../sql/schema/sequence-counter.ts'
import { isOtherTemporary, isTemporaryObject } from '../../sql/schema/temporary.ts'
import { integerOf } from '../../sql/types/integer.ts'
import type { Integer } from '../../sql/types/value.ts'
import { changesCounter } from '../../sql/write-format/draw-request.ts'
import type { StatementCall } from '../call.ts'
import { CatalogObjects } from '../catalogs/objects.ts'
import { refreshed, withoutGrants } from '../privileges/holders.ts'
import { authorizeSequenceUse, SEQUENCE_USES } from '../privileges/object-access.ts'
import { drive } from '../runtime/driver.ts'
import { Restart, thrownError } from '../runtime/outcome.ts'
import type { QueryRequests } from '../runtime/query-requests.ts'
import { readBarrier } from '../waits.ts'
import { drawValues, lockSequences, setCounter } from './draw-values.ts'
import { type DrawChange, drawOf, SEQUENCES_MAX } from './tentative-sequences.ts'

const BLOCK_MAX = 1_024
/** Replicas count through a block value by value. */
const RANGE_MAX = 100_000

/** What the query's last command on a sequence has left. */
interface Block {
  readonly sequence: SequenceDefinition
  /** The replicated counter after the command. */
  readonly end: SequenceCounter
  readonly generation: number
  readonly size: number
  /** False after setval(), which tells the query nothing about the counter. */
  readonly isObserved: boolean
  /** The counter as the query sees it, and the number of values between that and `end`. */
  counter: SequenceCounter
  left: number
}

export class QuerySequences implements WaitingSequences {
  readonly #call: StatementCall
  readonly #requests: QueryRequests
  readonly #mayRetry: boolean
  readonly #isStreamed: boolean
  readonly #blocks = new Map<number, Block>()
  /** How many values an attempt has tried to reserve with setval(). The next one draws them at once. */
  readonly #ranges = new Map<number, number>()
  /** The sequences whose blocks a default may have drawn, which does not show that a call may use them. */
  readonly #unauthorized = new Set<number>()
  #isFresh = false

  constructor(call: StatementCall, requests: QueryRequests, plan: QueryPlan) {
    this.#call = call
    this.#requests = requests
    this.#mayRetry = !plan.hasEffects
    this.#isStreamed = call.control.output !== null && !hasOneRow(plan.root)
  }

  *next(oid: number, isDefault = false): Pauses<Integer> {
    let block = this.#blocks.get(oid)
    if (isDefault) this.#unauthorized.add(oid)
    else if (this.#unauthorized.has(oid)) yield* this.#sequenceOf(oid, SEQUENCE_USES.nextval)
    if (block === undefined || block.left === 0) {
      // A counter of the transaction's own needs no command, and a savepoint may set it back at any time.
      const most = this.#call.transaction?.schema.countsHere(oid) ? 1 : BLOCK_MAX
      const count = this.#ranges.get(oid) ?? Math.min(most, 2 * (block?.size ?? 0) || 1)
      block = yield* this.#draw(yield* this.#sequenceOf(oid, isDefault ? null : SEQUENCE_USES.nextval), {
        count,
      })
    }
    const counter = advanced(block.sequence, block.counter)
    if (counter === null) throw exhausted(block.sequence)
    block.counter = counter
    block.left--
    const value = integerOf(counter.value)
    noteDrawn(this.#call.session.sequenceValues, oid, value)
    return value
  }

  /** The new value may have been computed from the counter that the query saw, so that one must still hold. */
  *set(oid: number, counter: SequenceCounter): Pauses {
    const sequence = yield* this.#sequenceOf(oid, SEQUENCE_USES.setval)
    const { name, min, max } = sequence
    if (counter.value < min || counter.value > max)
      throw new SqlFailure('SEQUENCE_BOUNDS', [`${counter.value}`, name, `${min}`, `${max}`])
    const block = this.#blocks.get(oid)
    const left = block === undefined ? null : leftAt(block, counter)
    if (block === undefined || !block.isObserved || !this.#mayRetry)
      yield* this.#draw(sequence, { replacement: counter })
    else if (left === 0) Object.assign(block, { counter, left })
    else if (left !== null) yield* this.#draw(sequence, returnOf({ ...block, counter }), true)
    else {
      const count = block.size + Number((counter.value - block.end.value) / sequence.increment)
      if (count > 0 && count <= RANGE_MAX) this.#ranges.set(oid, count)
      yield* this.#draw(sequence, { expected: block.end, replacement: counter })
    }
    this.#ranges.delete(oid)
    if (counter.isCalled) noteDrawn(this.#call.session.sequenceValues, oid, integerOf(counter.value))
  }

  *read(oid: number): Pauses<SequenceCounter> {
    const sequence = yield* this.#sequenceOf(oid, SEQUENCE_USES.currval)
    return (this.#blocks.get(oid) ?? (yield* this.#draw(sequence, {}))).counter
  }

  /** Sets the counters back to the last values used. If others have drawn since, or this fails, a gap remains. */
  readonly returnUnused = (done: () => void): void => {
    const { host, session } = this.#call
    if (session.returnUnusedValues === this.returnUnused) session.returnUnusedValues = null
    const draws = [...this.#blocks.values()]
      .filter(({ left }) => left > 0)
      .map((block) => drawOf(block.sequence, returnOf(block)))
    this.#blocks.clear()
    if (draws.length === 0) return done()
    const leaveGap = (thrown: unknown): void => {
      if (!(thrown instanceof Restart) && thrownError(thrown) === undefined) host.onBug(thrown as Error)
      done()
    }
    drive(host.scheduler, drawValues(this.#call, draws), () => done(), leaveGap)
  };

  /** Authorization sees neither the views that a statement reads nor the names that it computes. */
  *#sequenceOf(oid: number, needed: number | null): Pauses<SequenceDefinition> {
    const { host, definitions, options, control, executor } = this.#call
    const isFresh = this.#isFresh || control.statement.outer?.isFresh === true
    const { dialect, database } = this.#call.environment
    // F24: a query without tables has had no read barrier, and a draw does not compare the rules epoch.
    if (this.#call.actor.holders !== undefined && !isFresh) {
      yield* this.#requests.perform(readBarrier(host.group, options))
      this.#isFresh = true
    }
    const actor = refreshed(this.#call.actor, executor.newestDefinitions)
    const sequence = sequenceOf(
      definitions,
      oid,
      () => new CatalogObjects(this.#call).relation(oid) !== undefined,
    )
    if (isOtherTemporary(this.#call.environment, sequence.namespace)) throw new SqlFailure('OTHER_TEMPORARY')
    // F27: an author needs no CONNECT, so an OID must not take its code into another database.
    const isForeign = dialect === 'postgres' && databaseOf(sequence.namespace) !== canonicalDatabase(database)
    if (needed !== null)
      authorizeSequenceUse(isForeign ? withoutGrants(actor) : actor, definitions, sequence, needed)
    return sequence
  }

  *#draw(sequence: SequenceDefinition, change: DrawChange, mayLeaveGap = false): Pauses<Block> {
    const [call, requests] = [this.#call, this.#requests]
    const { session } = call
    const draw = drawOf(sequence, change)
    const { oid, count, replacement } = draw
    if (session.isReadOnly && changesCounter(draw) && !isTemporaryObject(sequence))
      throw new SqlFailure('READ_ONLY', ['nextval() or setval()'])
    if (this.#blocks.size === SEQUENCES_MAX && !this.#blocks.has(oid)) yield* requests.send(this.returnUnused)
    // The query keeps its blocks of other sequences through its own requests.
    if (session.returnUnusedValues === this.returnUnused) session.returnUnusedValues = null
    yield* requests.perform(lockSequences(call, [draw], this.#isStreamed))
    const drawn = yield* requests.perform(
      replacement === null || mayLeaveGap ? drawValues(call, [draw]) : setCounter(call, draw),
    )
    if (!drawn.isApplied && !mayLeaveGap) throw new StatementFailure(new SqlFailure('SEQUENCE_CONTENDED'))
    const { generation = 0, ...start } = must(drawn.reserved.get(oid), 'counter of a draw').start
    const end = afterDraw(sequence, start, draw)
    const block = {
      sequence,
      end,
      generation,
      size: count,
      isObserved: replacement === null,
      counter: replacement ?? start,
      left: count,
    }
    this.#blocks.set(oid, block)
    session.returnUnusedValues = this.returnUnused
    return block
  }
}

/** True for a query without FROM, such as the frequent `SELECT nextval(…)`, which must cost only one command. */
function hasOneRow(node: PlanNode): boolean {
  return node.kind === 'project' ? hasOneRow(node.input) : node.kind === 'values' && node.values.length === 1
}

/** How many values of the block remain after `counter`; null if that is no position in the block. */
function leftAt(
  { sequence: { increment, isCyclic }, end, size }: Block,
  counter: SequenceCounter,
): number | null {
  if (size > 0 && isSameCounter(counter, end)) return 0
  const distance = end.value - counter.value
  const left = Number(distance / increment) + Number(!counter.isCalled)
  return !isCyclic && distance % increment === 0n && left > 0 && left <= size ? left : null
}

function returnOf({ end, generation, counter }: Block): DrawChange {
  return { expected: { ...end, generation }, replacement: counter }
}
