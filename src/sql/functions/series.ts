/** Series of integers, which both dialects have. */

import { SqlFailure } from '../errors/failure.ts'
import { integerOf } from '../types/integer.ts'
import type { Integer } from '../types/value.ts'
import type { SetRows } from './set-function.ts'

/** Whether a series with this step counts up. */
export function isRising(step: Integer): boolean {
  if (Number(step) === 0) throw new SqlFailure('INVALID_ARGUMENT', ['step size cannot equal zero'])
  return step > 0
}

export function* integerSeries([start, stop, step = 1]: readonly [Integer, Integer, Integer?]): SetRows {
  const isUp = isRising(step)
  if (typeof start === 'number' && typeof stop === 'number' && typeof step === 'number') {
    // A sum that is too large to be exact is also beyond `stop`.
    for (let value = start; isUp ? value <= stop : value >= stop; value += step) yield [value]
    return
  }
  for (let value = BigInt(start); isUp ? value <= stop : value >= stop; value += BigInt(step))
    yield [integerOf(value)]
}
