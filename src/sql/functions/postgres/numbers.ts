/** Functions of the `postgres` dialect: numbers, addresses, enums and casts. */

import { must } from '../../../lib/assert.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { checkFlat } from '../../types/array-shape.ts'
import { compareValues } from '../../types/compare.ts'
import { checkRange, type IntegerKind, remainderOfIntegers, subtractIntegers } from '../../types/integer.ts'
import type { EnumType } from '../../types/sql-type.ts'
import type { Integer, Value } from '../../types/value.ts'
import { arithmeticFunctions } from '../arithmetic.ts'
import { type CompileCall, define, nonStrict, type SqlFunction, strict } from '../function.ts'
import { FUNCTION } from '../function-numbers.ts'
import { addressFunctions } from './addresses.ts'
import { postgresCastFunctions } from './casts.ts'
import { floatFunctions } from './floats.ts'
import type { FunctionSet } from './function-set.ts'
import { numberAggregates } from './number-aggregates.ts'
import { numericFunctions } from './numerics.ts'

const absolute: CompileCall = (call, args) =>
  strict((value: Integer) =>
    checkRange(value < 0 ? subtractIntegers(0, value) : value, call.type.kind as IntegerKind),
  )(call, args)

/** `choose` receives all values of the first argument's type, in their order. */
function ofEnum(choose: (all: readonly number[], args: readonly Value[]) => Value): CompileCall {
  return nonStrict((args, call) => {
    const { labels } = must(call.args[0], 'argument').type as EnumType
    return choose(
      labels.map(({ value }) => value),
      args,
    )
  })
}

function between(all: readonly number[], bounds: readonly Value[]): Value {
  const [first = null, last = null] = bounds.length === 2 ? (bounds as readonly (number | null)[]) : []
  return all.filter((value) => value >= (first ?? value) && value <= (last ?? value))
}

/** The number of thresholds that `value` has reached. They must be sorted. */
function bucketAmong(value: Value, thresholds: readonly Value[]): number {
  checkFlat(thresholds, 'thresholds must be one-dimensional array')
  if (thresholds.includes(null)) throw new SqlFailure('NULL_THRESHOLD')
  let [low, high] = [0, thresholds.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (compareValues(value, thresholds[middle] as Value) < 0) high = middle
    else low = middle + 1
  }
  return low
}

/** A stored expression would miss the labels that are added later. */
const ofLabels = { isFrozen: false, steps: { call: 20_000 } }

/** The classic shift, whose count is declared as an integer here. */
function shift(number: number, symbol: string): SqlFunction {
  const { compile } = must(
    arithmeticFunctions.find(({ name }) => name === symbol),
    'shift',
  )
  return define(number, symbol, 'whole int -> first', compile, { dependsOnWidth: true, steps: { call: 300 } })
}

const others: readonly SqlFunction[] = [
  define(
    1110,
    '%,mod',
    'smallint smallint -> smallint, int int -> int, bigint bigint -> bigint',
    strict(remainderOfIntegers),
  ),
  shift(1119, '<<'),
  shift(1120, '>>'),
  define(1111, '@', 'whole -> first', absolute),
  define(
    1112,
    '+',
    'numeric -> numeric, real -> real',
    strict((value: Value) => value),
  ),
  define(
    1113,
    'num_nulls',
    'any* -> int',
    nonStrict((values) => values.filter((value) => value === null).length),
  ),
  define(
    1114,
    'num_nonnulls',
    'any* -> int',
    nonStrict((values) => values.filter((value) => value !== null).length),
  ),
  define(1118, 'width_bucket', 'anycompatible anycompatiblearray -> int', strict(bucketAmong), {
    compares: 'order',
    steps: { call: 5_000, character: 40 },
  }),
  define(
    1115,
    'enum_first',
    'anyenum -> anyenum',
    ofEnum((all) => all[0] ?? null),
    ofLabels,
  ),
  define(
    1116,
    'enum_last',
    'anyenum -> anyenum',
    ofEnum((all) => all.at(-1) ?? null),
    ofLabels,
  ),
  define(1117, 'enum_range', 'anyenum [anyenum] -> anyarray', ofEnum(between), ofLabels),
]

/** The classic pg_typeof, shifts, rounding, integer and trigonometric functions, whose types or errors differ. */
const REPLACED = [
  18, 43, 44, 201, 203, 205, 206, 207, 208, 210, 211, 212, 213, 214, 215, 216, 222, 225, 233, 234, 235, 236,
  237, 238, 241, 242,
]

export const numberSet: FunctionSet = {
  title: 'Numbers',
  functions: [
    ...postgresCastFunctions,
    ...numericFunctions,
    ...floatFunctions,
    ...addressFunctions,
    ...others,
  ],
  hides: [...REPLACED, FUNCTION.remainder, FUNCTION.power],
  aggregates: numberAggregates,
}
