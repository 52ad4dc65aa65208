/** Tentative sequences: the private copies of the counters that one run of a query uses, and what it did to them. */

import type { AccountRole } from '../../engine/accounts/account.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { SequenceAccess, SequenceCounter } from '../../sql/expression/sequence-access.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { encodeObject } from '../../sql/schema/object-codec.ts'
import type { SequenceDefinition } from '../../sql/schema/objects.ts'
import {
  advanced,
  exhausted,
  isSameCounter,
  noteDrawn,
  sequenceOf,
} from '../../sql/schema/sequence-counter.ts'
import { integerOf } from '../../sql/types/integer.ts'
import type { Integer } from '../../sql/types/value.ts'
import type { SequenceDraw } from '../../sql/write-format/draw-request.ts'
import { mayReadSequence, mayUseSequence } from '../authorization.ts'

/** One command draws all values of a query. */
const USES_MAX = 100_000
/** The reply has a counter for each sequence, and must be small enough to be stored. */
const SEQUENCES_MAX = 250

interface SequenceUse {
  readonly sequence: SequenceDefinition
  readonly start: SequenceCounter
  counter: SequenceCounter
  count: number
  isSet: boolean
  /** The query has seen something that depends on `start`. */
  isObserved: boolean
}

/** What a `draw` command has granted for one sequence. */
export interface Reservation {
  readonly start: SequenceCounter
  readonly count: number
}

export class TentativeSequences implements SequenceAccess {
  readonly #definitions: Definitions
  readonly #role: AccountRole
  readonly #startOf: (sequence: SequenceDefinition) => SequenceCounter
  readonly #uses = new Map<number, SequenceUse>()
  #calls = 0
  readonly drawn = new Map<number, Integer>()
  beforeStoring: (() => void) | undefined

  constructor(
    definitions: Definitions,
    role: AccountRole,
    startOf: (sequence: SequenceDefinition) => SequenceCounter,
  ) {
    this.#definitions = definitions
    this.#role = role
    this.#startOf = startOf
  }

  next(oid: number): Integer {
    const use = this.#use(oid, true)
    const counter = advanced(use.sequence, use.counter)
    if (counter === null) throw exhausted(use.sequence)
    use.counter = counter
    use.count++
    const value = integerOf(counter.value)
    noteDrawn(this.drawn, oid, value)
    return value
  }

  set(oid: number, counter: SequenceCounter): void {
    const use = this.#use(oid, false)
    const { name, min, max } = use.sequence
    if (counter.value < min || counter.value > max)
      throw new SqlFailure('SEQUENCE_BOUNDS', [`${counter.value}`, name, `${min}`, `${max}`])
    use.counter = counter
    use.isSet = true
    if (counter.isCalled) noteDrawn(this.drawn, oid, integerOf(counter.value))
  }

  read(oid: number): SequenceCounter {
    return this.#use(oid, true, mayReadSequence).counter
  }

  /** A value that is set may have been computed from any counter that the query saw, so all of those must hold. */
  get draws(): readonly SequenceDraw[] {
    const uses = [...this.#uses.values()]
    const isConditional = uses.some(({ isSet }) => isSet)
    return uses.map(({ sequence, start, counter, count, isSet, isObserved }) => ({
      oid: sequence.oid,
      definition: encodeObject(sequence),
      expected: isConditional && isObserved ? start : null,
      replacement: isSet ? counter : null,
      count: isSet ? 0 : count,
    }))
  }

  /** Whether the run saw the granted counters, and drew no more than was granted. */
  isCoveredBy(granted: ReadonlyMap<number, Reservation>): boolean {
    return [...this.#uses].every(([oid, { start, count, isSet, isObserved }]) => {
      const reservation = granted.get(oid)
      if (reservation === undefined || (!isSet && count > reservation.count)) return false
      return !isObserved || isSameCounter(start, reservation.start)
    })
  }

  #use(oid: number, observes: boolean, isAllowed = mayUseSequence): SequenceUse {
    let use = this.#uses.get(oid)
    if (++this.#calls > USES_MAX || (use === undefined && this.#uses.size === SEQUENCES_MAX))
      throw new SqlFailure('TOO_MANY_DRAWS', [`${SEQUENCES_MAX}`, `${USES_MAX}`])
    const sequence = use?.sequence ?? sequenceOf(this.#definitions, oid)
    // Authorization sees neither the views that a statement reads nor the names that it computes.
    if (!isAllowed(this.#role, this.#definitions, sequence))
      throw new SqlFailure('NOT_PERMITTED', ['use this sequence directly'])
    if (use === undefined) {
      const start = this.#startOf(sequence)
      use = { sequence, start, counter: start, count: 0, isSet: false, isObserved: false }
      this.#uses.set(oid, use)
    }
    if (observes && !use.isSet) use.isObserved = true
    return use
  }
}
