/**
 * Pending draws (O15): the sequence values that this node has requested with its locks, in commands that are not
 * applied yet. They predict the values of the next statement. A wrong prediction costs only another command.
 */

import type { SequenceCounter } from '../../sql/expression/sequence-access.ts'
import type { SequenceDefinition } from '../../sql/schema/objects.ts'
import type { SequenceDraw } from '../../sql/write-format/draw-request.ts'
import type { QueryHost } from '../host.ts'
import { cached } from '../runtime/cached.ts'

class PendingDraws {
  readonly #counts = new Map<number, number>()

  count(draws: readonly SequenceDraw[], sign: 1 | -1): void {
    for (const { oid, count } of draws) {
      const sum = (this.#counts.get(oid) ?? 0) + sign * count
      if (sum === 0) this.#counts.delete(oid)
      else this.#counts.set(oid, sum)
    }
  }

  predict({ oid, increment, min, max }: SequenceDefinition, applied: SequenceCounter): SequenceCounter {
    const count = this.#counts.get(oid)
    if (count === undefined) return applied
    const value = applied.value + increment * BigInt(applied.isCalled ? count : count - 1)
    return value >= min && value <= max ? { value, isCalled: true } : applied
  }
}

export const pendingDrawsOf = cached((_host: QueryHost) => new PendingDraws())
