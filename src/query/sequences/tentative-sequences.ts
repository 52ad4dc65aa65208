/** Tentative sequences: the private copies of the counters that one attempt of a local run draws from. */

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
import { isTemporaryObject } from '../../sql/schema/temporary.ts'
import { integerOf } from '../../sql/types/integer.ts'
import type { Integer } from '../../sql/types/value.ts'
import type { SequenceDraw } from '../../sql/write-format/draw-request.ts'

/** One command draws all values of a local run. */
const USES_MAX = 100_000
/** The reply has a counter for each sequence, and must be small enough to be stored. */
export const SEQUENCES_MAX = 250

interface SequenceUse {
  readonly sequence: SequenceDefinition
  readonly start: SequenceCounter
  counter: SequenceCounter
  count: number
}

/** What a `draw` command has granted for one sequence. */
export interface Reservation {
  readonly start: SequenceCounter
  readonly count: number
}

export type DrawChange = Partial<Pick<SequenceDraw, 'expected' | 'replacement' | 'count'>>

export function drawOf(sequence: SequenceDefinition, change: DrawChange): SequenceDraw {
  const definition = encodeObject(sequence)
  return { oid: sequence.oid, definition, expected: null, replacement: null, count: 0, ...change }
}

export class TentativeSequences implements SequenceAccess {
  readonly #definitions: Definitions
  readonly #startOf: (sequence: SequenceDefinition) => SequenceCounter
  readonly #uses = new Map<number, SequenceUse>()
  #calls = 0
  readonly drawn = new Map<number, Integer>()

  constructor(definitions: Definitions, startOf: (sequence: SequenceDefinition) => SequenceCounter) {
    this.#definitions = definitions
    this.#startOf = startOf
  }

  next(oid: number): Integer {
    const use = this.#use(oid)
    const counter = advanced(use.sequence, use.counter)
    if (counter === null) throw exhausted(use.sequence)
    use.counter = counter
    use.count++
    const value = integerOf(counter.value)
    noteDrawn(this.drawn, oid, value)
    return value
  }

  get draws(): readonly SequenceDraw[] {
    return [...this.#uses.values()].map(({ sequence, count }) => drawOf(sequence, { count }))
  }

  /** The same, with the counters that the attempt has assumed. */
  get predictedDraws(): readonly SequenceDraw[] {
    return [...this.#uses.values()].map(({ sequence, start, count }) =>
      drawOf(sequence, { expected: start, count }),
    )
  }

  /** F11: whether a read-only transaction may draw from them. */
  get areTemporary(): boolean {
    return [...this.#uses.values()].every(({ sequence }) => isTemporaryObject(sequence))
  }

  /** Whether the attempt saw the granted counters, and drew no more than was granted. */
  isCoveredBy(granted: ReadonlyMap<number, Reservation>): boolean {
    for (const { sequence, start, count } of this.#uses.values()) {
      const reservation = granted.get(sequence.oid)
      if (reservation === undefined || count > reservation.count || !isSameCounter(start, reservation.start))
        return false
    }
    return true
  }

  #use(oid: number): SequenceUse {
    let use = this.#uses.get(oid)
    if (++this.#calls > USES_MAX || (use === undefined && this.#uses.size === SEQUENCES_MAX))
      throw new SqlFailure('TOO_MANY_DRAWS', [`${SEQUENCES_MAX}`, `${USES_MAX}`])
    if (use === undefined) {
      const sequence = sequenceOf(this.#definitions, oid)
      const start = this.#startOf(sequence)
      use = { sequence, start, counter: start, count: 0 }
      this.#uses.set(oid, use)
    }
    return use
  }
}
