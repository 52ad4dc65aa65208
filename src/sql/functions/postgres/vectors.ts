/**
 * The functions, operators and aggregates of pgvector. It adds up a distance in single precision, in an order that
 * depends on its compiler and CPU. Replicas must agree (Q2), so these add in double precision and round the sum.
 */

import { SqlFailure } from '../../errors/failure.ts'
import { checkDeclaredLength, checkVectorLength } from '../../types/postgres/vector.ts'
import type { Value } from '../../types/value.ts'
import type { Collector } from '../aggregate.ts'
import { defineAggregate } from '../aggregates.ts'
import {
  COSINE_DISTANCE,
  type DistanceEstimate,
  INNER_PRODUCT,
  L2_DISTANCE,
  negated,
} from '../distance-estimates.ts'
import { dot } from '../embeddings.ts'
import { define, type SqlFunction, strict } from '../function.ts'
import type { FunctionSet } from './function-set.ts'

type Pair<Result> = (a: Float32Array, b: Float32Array) => Result

const { fround } = Math
/** For the functions that make a new vector. */
const COPYING = { steps: { call: 1_000, character: 5 } }

function ofEqualLength<Result>(evaluate: Pair<Result>): Pair<Result> {
  return (a, b) => {
    if (a.length === b.length) return evaluate(a, b)
    throw new SqlFailure('DIFFERENT_DIMENSIONS', [`${a.length}`, `${b.length}`])
  }
}

function distance(
  number: number,
  name: string,
  evaluate: Pair<number>,
  estimate?: DistanceEstimate,
): SqlFunction {
  return { ...define(number, name, 'vector vector -> double', strict(ofEqualLength(evaluate))), estimate }
}

const l2Distance: Pair<number> = (a, b) => {
  let sum = 0
  for (let i = 0; i < a.length; i++) {
    const difference = fround((a[i] as number) - (b[i] as number))
    sum += difference * difference
  }
  return Math.sqrt(fround(sum))
}

const l1Distance: Pair<number> = (a, b) => {
  let sum = 0
  for (let i = 0; i < a.length; i++) sum += Math.abs(fround((a[i] as number) - (b[i] as number)))
  return fround(sum)
}

/** NaN if either vector is zero. */
const cosineDistance: Pair<number> = (a, b) => {
  const similarity = fround(dot(a, b)) / Math.sqrt(fround(dot(a, a)) * fround(dot(b, b)))
  return 1 - Math.max(-1, Math.min(1, similarity))
}

function checkOverflow(vector: Float32Array): Float32Array {
  if (vector.every(Number.isFinite)) return vector
  throw new SqlFailure('FLOAT_OUT_OF_RANGE', ['overflow'])
}

function elementwise(combine: (x: number, y: number) => number): Pair<Float32Array> {
  return ofEqualLength((a, b) => checkOverflow(a.map((x, i) => combine(x, b[i] as number))))
}

const add = elementwise((x, y) => x + y)

function multiply(x: number, y: number): number {
  if (fround(x * y) === 0 && x !== 0 && y !== 0) throw new SqlFailure('FLOAT_OUT_OF_RANGE', ['underflow'])
  return x * y
}

const concatenate: Pair<Float32Array> = (a, b) => {
  checkVectorLength(a.length + b.length)
  const both = new Float32Array(a.length + b.length)
  both.set(a)
  both.set(b, a.length)
  return both
}

function norm(vector: Float32Array): number {
  return Math.sqrt(dot(vector, vector))
}

/** A zero vector stays zero. */
function normalize(vector: Float32Array): Float32Array {
  const length = norm(vector)
  return vector.map((x) => (length === 0 ? 0 : x / length))
}

/** Like substring(), it counts from 1 and ignores the part of the range that lies outside the vector. */
function subvector(vector: Float32Array, start: number, count: number): Float32Array {
  const part = vector.slice(Math.max(start - 1, 0), Math.max(start - 1 + count, 0))
  checkVectorLength(part.length)
  return part
}

class VectorSum implements Collector {
  #sum: Float32Array | null = null

  add(value: Value): void {
    this.#sum = this.#sum === null ? (value as Float32Array) : add(this.#sum, value as Float32Array)
  }

  result(): Value {
    return this.#sum
  }

  get heldBytes(): number {
    return this.#sum?.byteLength ?? 0
  }
}

class VectorMean implements Collector {
  #sums: Float64Array | null = null
  #count = 0

  add(value: Value): void {
    const vector = value as Float32Array
    this.#sums ??= new Float64Array(vector.length)
    const sums = this.#sums
    checkDeclaredLength(vector, sums.length)
    for (let i = 0; i < sums.length; i++) sums[i] = (sums[i] as number) + (vector[i] as number)
    this.#count++
  }

  result(): Value {
    return this.#sums && Float32Array.from(this.#sums, (sum) => sum / this.#count)
  }

  get heldBytes(): number {
    return this.#sums?.byteLength ?? 0
  }
}

const BINARY = 'vector vector -> vector'

export const vectorSet: FunctionSet = {
  title: 'Vectors',
  hides: [],
  functions: [
    distance(2300, '<->', l2Distance, L2_DISTANCE),
    distance(2301, '<=>', cosineDistance, COSINE_DISTANCE),
    distance(2302, '<#>', (a, b) => -fround(dot(a, b)), negated(INNER_PRODUCT)),
    distance(2303, '<+>', l1Distance),
    distance(2304, 'l2_distance', l2Distance, L2_DISTANCE),
    distance(2305, 'cosine_distance', cosineDistance, COSINE_DISTANCE),
    distance(2306, 'inner_product', (a, b) => fround(dot(a, b)), INNER_PRODUCT),
    distance(2307, 'l1_distance', l1Distance),
    define(
      2308,
      'vector_dims',
      'vector -> int',
      strict((vector: Float32Array) => vector.length),
    ),
    define(2309, 'vector_norm', 'vector -> double', strict(norm)),
    define(2310, 'l2_normalize', 'vector -> vector', strict(normalize), COPYING),
    define(2311, 'subvector', 'vector int int -> vector', strict(subvector), COPYING),
    define(2312, '+', BINARY, strict(add), COPYING),
    define(2313, '-', BINARY, strict(elementwise((x, y) => x - y)), COPYING),
    define(2314, '*', BINARY, strict(elementwise(multiply)), COPYING),
    define(2315, '||', BINARY, strict(concatenate), COPYING),
  ],
  aggregates: [
    defineAggregate('sum', 'vector -> vector', () => () => new VectorSum()),
    defineAggregate('avg', 'vector -> vector', () => () => new VectorMean()),
  ],
}
