/** Operators and functions of money. */

import { SqlFailure } from '../../errors/failure.ts'
import { roundHalfEven } from '../../types/double.ts'
import {
  addIntegers,
  divideIntegers,
  integerOf,
  multiplyIntegers,
  subtractIntegers,
} from '../../types/integer.ts'
import { magnitude } from '../../types/numeric.ts'
import type { Integer, Value } from '../../types/value.ts'
import { define, type SqlFunction, strict } from '../function.ts'
import { quotient } from './floats.ts'
import type { FunctionSet } from './function-set.ts'

function rounded(cents: number): Integer {
  if (!(cents >= -(2 ** 63) && cents < 2 ** 63)) throw new SqlFailure('OUT_OF_RANGE', ['money'])
  return integerOf(BigInt(roundHalfEven(cents)))
}

function scaled(a: Integer, b: Integer): Integer {
  return rounded(Number(a) * Number(b))
}

const SMALL =
  `zero one two three four five six seven eight nine ten eleven twelve thirteen fourteen fifteen sixteen
  seventeen eighteen nineteen`.split(/\s+/)
const TENS = '  twenty thirty forty fifty sixty seventy eighty ninety'.split(' ')
const GROUPS = ['', ' thousand ', ' million ', ' billion ', ' trillion ', ' quadrillion ']

/** `count` is below 1000. */
function countWords(count: number): string {
  const rest = count % 100
  const tens = TENS[Math.floor(rest / 10)]
  const low = SMALL[rest] ?? (rest % 10 === 0 ? `${tens}` : `${tens} ${SMALL[rest % 10]}`)
  if (count < 100) return low
  return `${SMALL[Math.floor(count / 100)]} hundred${rest === 0 ? '' : `${rest < 20 ? ' and' : ''} ${low}`}`
}

/** As in PostgreSQL, a whole number of thousands is followed by two spaces. */
function amountWords(amount: Integer): string {
  const size = magnitude(BigInt(amount))
  const [dollars, cents] = [size / 100n, Number(size % 100n)]
  const groups = GROUPS.map((name, at) => {
    const count = Number((dollars / 1000n ** BigInt(at)) % 1000n)
    return count === 0 ? '' : countWords(count) + name
  })
  const whole = `${groups.reverse().join('') || 'zero'} dollar${dollars === 1n ? '' : 's'}`
  const text = `${amount < 0 ? 'minus ' : ''}${whole} and ${countWords(cents)} cent${cents === 1 ? '' : 's'}`
  return text.charAt(0).toUpperCase() + text.slice(1)
}

function operator(
  number: number,
  name: string,
  signatures: string,
  evaluate: (a: Integer, b: Integer) => Value,
): SqlFunction {
  return define(number, name, signatures, strict(evaluate), { steps: { call: 1000 } })
}

const PAIR = 'money money -> money'

export const moneySet: FunctionSet = {
  title: 'Money',
  hides: [],
  functions: [
    operator(8020, '+', PAIR, addIntegers),
    operator(8021, '-', PAIR, subtractIntegers),
    operator(8022, '*', 'money whole -> money, whole money -> money', multiplyIntegers),
    operator(
      8023,
      '*',
      'money double -> money, double money -> money, money real -> money, real money -> money',
      scaled,
    ),
    operator(8024, '/', 'money whole -> money', divideIntegers),
    operator(8025, '/', 'money double -> money, money real -> money', (a, b) =>
      rounded(quotient(Number(a), Number(b))),
    ),
    operator(8026, '/', 'money money -> double', (a, b) => quotient(Number(a), Number(b))),
    define(8029, 'cash_words', 'money -> text', strict(amountWords), { steps: { call: 10_000 } }),
  ],
}
