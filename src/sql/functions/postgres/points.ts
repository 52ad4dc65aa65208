/** Operators and functions of points. */

import { SqlFailure } from '../../errors/failure.ts'
import { type Coordinates, coordinatesOf, pointOf } from '../../types/kinds/point.ts'
import { define, nonStrict, type SqlFunction, strict } from '../function.ts'
import { FUNCTION } from '../function-numbers.ts'
import { squareRoot } from '../mathematics.ts'
import { checked, quotient } from './floats.ts'
import type { FunctionSet } from './function-set.ts'

const plus = checked((a, b) => a + b, false)
const minus = checked((a, b) => a - b, false)
const times = checked(
  (a, b) => a * b,
  false,
  (a, b) => a !== 0 && b !== 0,
)
const over = checked(quotient, false, (a) => a !== 0)

/** PostgreSQL takes coordinates that differ by no more than this for equal. */
const TOLERANCE = 1e-6

function isNear(a: number, b: number): boolean {
  return a === b || Math.abs(a - b) <= TOLERANCE
}

/** With a NaN, the coordinates must be exactly equal. */
function isSame(a: Coordinates, b: Coordinates): boolean {
  if (![...a, ...b].some(Number.isNaN)) return isNear(a[0], b[0]) && isNear(a[1], b[1])
  return a.every((each, at) => each === b[at] || Object.is(each, b[at]))
}

/** Points multiply and divide as complex numbers. */
function product([a, b]: Coordinates, [c, d]: Coordinates): Coordinates {
  return [minus(times(a, c), times(b, d)), plus(times(a, d), times(b, c))]
}

function divided(a: Coordinates, [c, d]: Coordinates): Coordinates {
  const norm = plus(times(c, c), times(d, d))
  const [x, y] = product(a, [c, -d])
  return [over(x, norm), over(y, norm)]
}

/** It is scaled by the longer side, so that the squares cannot overflow. */
function distance([a, b]: Coordinates, [c, d]: Coordinates): number {
  const sides = [Math.abs(minus(a, c)), Math.abs(minus(b, d))]
  if (sides.includes(Number.POSITIVE_INFINITY)) return Number.POSITIVE_INFINITY
  const [long, short] = [Math.max(...sides), Math.min(...sides)]
  return short === 0 ? long : times(long, squareRoot(1 + (short / long) * (short / long)))
}

function slope([a, b]: Coordinates, [c, d]: Coordinates): number {
  if (isNear(a, c)) return Number.POSITIVE_INFINITY
  return isNear(b, d) ? 0 : over(minus(b, d), minus(a, c))
}

const STEPS = { steps: { call: 2500 } } as const

function ofPair(
  number: number,
  name: string,
  result: 'point' | 'double' | 'boolean',
  compute: (a: Coordinates, b: Coordinates) => Coordinates | number | boolean,
): SqlFunction {
  const evaluate = strict((a: Buffer, b: Buffer) => {
    const found = compute(coordinatesOf(a), coordinatesOf(b))
    return typeof found === 'object' ? pointOf(found) : found
  })
  return define(number, name, `point point -> ${result}`, evaluate, STEPS)
}

const construct = strict((x: number, y: number) => pointOf([x, y]))
const coordinate = strict((value: Buffer, at: number) => coordinatesOf(value)[at] ?? null)

/** Assigning NULL, or to NULL, changes nothing. */
const withCoordinate = nonStrict(([value = null, at, given]) => {
  if (at === null) throw new SqlFailure('NULL_NOT_ALLOWED', ['array subscript in assignment'])
  if (value === null || given === null) return value
  const [x, y] = coordinatesOf(value as Buffer)
  if (at !== 0 && at !== 1) throw new SqlFailure('ARRAY_SUBSCRIPT', ['array subscript out of range'])
  return pointOf(at === 0 ? [given as number, y] : [x, given as number])
})

const SUBSCRIPT = { ...STEPS, isSpecialForm: true }

export const pointSet: FunctionSet = {
  title: 'Points',
  hides: [],
  functions: [
    define(FUNCTION.coordinate, 'subscript', 'point int -> double', coordinate, SUBSCRIPT),
    define(FUNCTION.withCoordinate, 'subscript', 'point int double -> point', withCoordinate, SUBSCRIPT),
    ofPair(FUNCTION.pointsDiffer, '<>', 'boolean', (a, b) => !isSame(a, b)),
    define(8043, 'point', 'double double -> point', construct, STEPS),
    ofPair(8044, '+', 'point', ([a, b], [c, d]) => [plus(a, c), plus(b, d)]),
    ofPair(8045, '-', 'point', ([a, b], [c, d]) => [minus(a, c), minus(b, d)]),
    ofPair(8046, '*', 'point', product),
    ofPair(8047, '/', 'point', divided),
    ofPair(8048, '<->', 'double', distance),
    ofPair(8049, 'slope', 'double', slope),
    ofPair(8050, '~=', 'boolean', isSame),
    ofPair(8051, '<<', 'boolean', ([a], [b]) => a + TOLERANCE < b),
    ofPair(8052, '>>', 'boolean', ([a], [b]) => a > b + TOLERANCE),
    ofPair(8053, '<<|,<^', 'boolean', ([, a], [, b]) => a + TOLERANCE < b),
    ofPair(8054, '|>>,>^', 'boolean', ([, a], [, b]) => a > b + TOLERANCE),
    ofPair(8055, '?|,isvertical', 'boolean', ([a], [b]) => isNear(a, b)),
    ofPair(8056, '?-,ishorizontal', 'boolean', ([, a], [, b]) => isNear(a, b)),
  ],
}
