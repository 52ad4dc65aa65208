/**
 * The functions, operators and aggregates of pgvector. It adds up a distance in single precision, in an order that
 * depends on its compiler and CPU. Replicas must agree (Q2), so these add in double precision and round the sum.
 */

import { SqlFailure } from '../../errors/failure.ts'
import {
  checkDeclaredLength,
  checkVectorLength,
  rounded,
  VECTOR_FORMATS,
} from '../../types/postgres/vector.ts'
import type { PgvectorKind } from '../../types/sql-type.ts'
import type { Value } from '../../types/value.ts'
import type { AggregateFunction, Collector } from '../aggregate.ts'
import { defineAggregate } from '../aggregates.ts'
import {
  COSINE_DISTANCE,
  type DistanceEstimate,
  INNER_PRODUCT,
  L2_DISTANCE,
  negated,
} from '../distance-estimates.ts'
import { dot } from '../embeddings.ts'
import {
  type CompileCall,
  define,
  type FunctionSteps,
  type SqlFunction,
  signature,
  strict,
} from '../function.ts'
import type { FunctionSet } from './function-set.ts'

type Pair<Result> = (a: Float32Array, b: Float32Array) => Result

const { fround } = Math

function ofEqualLength<Result>(kind: PgvectorKind, evaluate: Pair<Result>): Pair<Result> {
  return (a, b) => {
    if (a.length === b.length) return evaluate(a, b)
    throw new SqlFailure(VECTOR_FORMATS[kind].different, [`${a.length}`, `${b.length}`])
  }
}

function distance(
  number: number,
  name: string,
  evaluate: Pair<number>,
  estimate?: DistanceEstimate,
): SqlFunction {
  const compile: CompileCall = (call, args) =>
    strict(ofEqualLength(call.args[0]?.type.kind === 'halfvec' ? 'halfvec' : 'vector', evaluate))(call, args)
  return { ...define(number, name, 'vector vector -> double', compile), estimate }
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

function elementwise(kind: PgvectorKind, combine: (x: number, y: number) => number): Pair<Float32Array> {
  return ofEqualLength(kind, (a, b) => {
    const numbers = a.map((x, i) => combine(x, b[i] as number))
    return checkOverflow(rounded(numbers, kind))
  })
}

function add(kind: PgvectorKind): Pair<Float32Array> {
  return elementwise(kind, (x, y) => x + y)
}

function multiply(kind: PgvectorKind): Pair<Float32Array> {
  const { round } = VECTOR_FORMATS[kind]
  return elementwise(kind, (x, y) => {
    if (round(x * y) === 0 && x !== 0 && y !== 0) throw new SqlFailure('FLOAT_OUT_OF_RANGE', ['underflow'])
    return x * y
  })
}

function concatenate(kind: PgvectorKind): Pair<Float32Array> {
  return (a, b) => {
    checkVectorLength(a.length + b.length, kind)
    const both = new Float32Array(a.length + b.length)
    both.set(a)
    both.set(b, a.length)
    return both
  }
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
function subvector(kind: PgvectorKind): (vector: Float32Array, start: number, count: number) => Float32Array {
  return (vector, start, count) => {
    const part = vector.slice(Math.max(start - 1, 0), Math.max(start - 1 + count, 0))
    checkVectorLength(part.length, kind)
    return part
  }
}

class VectorSum implements Collector {
  readonly #add: Pair<Float32Array>
  #sum: Float32Array | null = null

  constructor(kind: PgvectorKind) {
    this.#add = add(kind)
  }

  add(value: Value): void {
    this.#sum = this.#sum === null ? (value as Float32Array) : this.#add(this.#sum, value as Float32Array)
  }

  result(): Value {
    return this.#sum
  }

  get heldBytes(): number {
    return this.#sum?.byteLength ?? 0
  }
}

class VectorMean implements Collector {
  readonly #kind: PgvectorKind
  #sums: Float64Array | null = null
  #count = 0

  constructor(kind: PgvectorKind) {
    this.#kind = kind
  }

  add(value: Value): void {
    const vector = value as Float32Array
    this.#sums ??= new Float64Array(vector.length)
    const sums = this.#sums
    checkDeclaredLength(vector, sums.length)
    for (let i = 0; i < sums.length; i++) sums[i] = (sums[i] as number) + (vector[i] as number)
    this.#count++
  }

  result(): Value {
    const mean = this.#sums && Float32Array.from(this.#sums, (sum) => sum / this.#count)
    return mean && rounded(mean, this.#kind)
  }

  get heldBytes(): number {
    return this.#sums?.byteLength ?? 0
  }
}

const DISTANCES = [
  distance(2300, '<->', l2Distance, L2_DISTANCE),
  distance(2301, '<=>', cosineDistance, COSINE_DISTANCE),
  distance(2302, '<#>', (a, b) => -fround(dot(a, b)), negated(INNER_PRODUCT)),
  distance(2303, '<+>', l1Distance),
  distance(2304, 'l2_distance', l2Distance, L2_DISTANCE),
  distance(2305, 'cosine_distance', cosineDistance, COSINE_DISTANCE),
  distance(2306, 'inner_product', (a, b) => fround(dot(a, b)), INNER_PRODUCT),
  distance(2307, 'l1_distance', l1Distance),
]

/** Those of `halfvec` only add the signature. A call gets the number for `vector`, so a search is the same for both. */
const HALF_DISTANCES = DISTANCES.map((each, at) => ({
  ...each,
  number: 2330 + at,
  signatures: [signature('halfvec halfvec -> double')],
  isFrozen: false,
  bindsAs: () => each.number,
}))

/** The functions other than distances, which are numbered from `first`. Their offsets must never change. */
function functionsOf(
  kind: PgvectorKind,
  first: number,
  normName: string,
  steps: FunctionSteps,
): SqlFunction[] {
  const binary = `${kind} ${kind} -> ${kind}`
  const copying = { steps }
  return [
    define(
      first,
      'vector_dims',
      `${kind} -> int`,
      strict((vector: Float32Array) => vector.length),
    ),
    define(first + 1, normName, `${kind} -> double`, strict(norm)),
    define(
      first + 2,
      'l2_normalize',
      `${kind} -> ${kind}`,
      strict((vector: Float32Array) => rounded(normalize(vector), kind)),
      copying,
    ),
    define(first + 3, 'subvector', `${kind} int int -> ${kind}`, strict(subvector(kind)), copying),
    define(first + 4, '+', binary, strict(add(kind)), copying),
    define(first + 5, '-', binary, strict(elementwise(kind, (x, y) => x - y)), copying),
    define(first + 6, '*', binary, strict(multiply(kind)), copying),
    define(first + 7, '||', binary, strict(concatenate(kind)), copying),
  ]
}

function aggregatesOf(kind: PgvectorKind): AggregateFunction[] {
  return [
    defineAggregate('sum', `${kind} -> ${kind}`, () => () => new VectorSum(kind)),
    defineAggregate('avg', `${kind} -> ${kind}`, () => () => new VectorMean(kind)),
  ]
}

export const vectorSet: FunctionSet = {
  title: 'Vectors',
  hides: [],
  functions: [
    ...DISTANCES,
    ...functionsOf('vector', 2308, 'vector_norm', { call: 1_000, character: 5 }),
    ...HALF_DISTANCES,
    ...functionsOf('halfvec', 2338, 'l2_norm', { call: 2_000, character: 10 }),
  ],
  aggregates: [...aggregatesOf('vector'), ...aggregatesOf('halfvec')],
}
