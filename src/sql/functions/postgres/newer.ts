/** Small functions of PostgreSQL 16 to 18 (P30). A routine with one of their names takes precedence. */

import type { StatementContext } from '../../expression/expression.ts'
import { integerOf } from '../../types/integer.ts'
import type { Integer, Value } from '../../types/value.ts'
import { pseudoRandomBytes } from '../context-functions.ts'
import { define, type SqlFunction, strict, strictInContext } from '../function.ts'
import type { FunctionSet } from './function-set.ts'
import { invalidArgument } from './json-values.ts'
import { GREGORIAN_OFFSET } from './uuids.ts'

/** Null unless it has the variant of RFC 9562. */
function uuidVersion(uuid: string): number | null {
  return '89ab'.includes(uuid.charAt(19)) ? Number.parseInt(uuid.charAt(14), 16) : null
}

function uuidTimestamp(uuid: string): Value {
  const version = uuidVersion(uuid)
  const [low = '', middle = '', high = ''] = uuid.split('-')
  if (version === 7) return integerOf(BigInt(`0x${low}${middle}`) * 1000n)
  return version === 1
    ? integerOf(BigInt(`0x${high.slice(1)}${middle}${low}`) / 10n - GREGORIAN_OFFSET / 10n)
    : null
}

/** The bias of a remainder of 128 bits is too small to observe. */
function randomBetween(context: StatementContext, low: Integer, high: Integer): Integer {
  if (low > high) throw invalidArgument('lower bound must be less than or equal to upper bound')
  const bits = BigInt(`0x${pseudoRandomBytes(context).toString('hex')}`)
  return integerOf(BigInt(low) + (bits % (BigInt(high) - BigInt(low) + 1n)))
}

function inBase(number: number, name: string, base: number, bits: 32 | 64): SqlFunction {
  const evaluate = (value: Integer): string => BigInt.asUintN(bits, BigInt(value)).toString(base)
  return define(number, name, `${bits === 32 ? 'int' : 'bigint'} -> text`, strict(evaluate), SLOW)
}

const SLOW = { isFrozen: false, steps: { call: 3_000 } }

export const newerSet: FunctionSet = {
  title: 'From PostgreSQL 16 to 18',
  functions: [
    define(5120, 'uuid_extract_version', 'uuid -> smallint', strict(uuidVersion), SLOW),
    define(5121, 'uuid_extract_timestamp', 'uuid -> datetime', strict(uuidTimestamp), SLOW),
    define(5122, 'random', 'int int -> int, bigint bigint -> bigint', strictInContext(randomBetween), {
      isFrozen: false,
      stability: 'never',
      steps: { call: 10_000 },
    }),
    inBase(5123, 'to_bin', 2, 32),
    inBase(5124, 'to_bin', 2, 64),
    inBase(5125, 'to_oct', 8, 32),
    inBase(5126, 'to_oct', 8, 64),
  ],
  hides: [],
}
