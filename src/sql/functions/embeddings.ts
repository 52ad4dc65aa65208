/** Embedding functions: the vector constructor and distances between vectors. */

import { SqlFailure } from '../errors/failure.ts'
import type { SqlType } from '../types/sql-type.ts'
import {
  COSINE,
  COSINE_DISTANCE,
  type DistanceEstimate,
  INNER_PRODUCT,
  L2_DISTANCE,
  negated,
  SQUARED_DISTANCE,
} from './distance-estimates.ts'
import { define, nonStrict, type SqlFunction, signature, specialForm, strict } from './function.ts'
import { FUNCTION } from './function-numbers.ts'

function embeddingOf(types: readonly SqlType[]): SqlType {
  return { kind: 'embedding', dimensions: types.length }
}

type Pair = (a: Float32Array, b: Float32Array) => number

export const dot: Pair = (a, b) => {
  let sum = 0
  for (let i = 0; i < a.length; i++) sum += (a[i] as number) * (b[i] as number)
  return sum
}

/** 1 minus the cosine of the angle: 0 for the same direction, 2 for the opposite, NaN for a zero vector. */
const cosineDistance: Pair = (a, b) => 1 - dot(a, b) / Math.sqrt(dot(a, a) * dot(b, b))

/** The cosine of the angle, or 0 for a zero vector. */
const cosineScore: Pair = (a, b) => dot(a, b) / Math.sqrt(dot(a, a) * dot(b, b)) || 0

const squaredDistance: Pair = (a, b) => {
  let sum = 0
  for (let i = 0; i < a.length; i++) {
    const difference = (a[i] as number) - (b[i] as number)
    sum += difference * difference
  }
  return sum
}

function distance(
  number: number,
  name: string,
  evaluate: Pair,
  estimate: DistanceEstimate,
  isFrozen = true,
): SqlFunction {
  const pair = signature('same same -> double', ([type]) => {
    if (type?.kind === 'embedding') return { kind: 'double' }
    throw new SqlFailure('NEEDS_EMBEDDING', [name])
  })
  return { ...define(number, name, [pair], strict(evaluate), { isFrozen }), estimate }
}

export const embeddingFunctions: readonly SqlFunction[] = [
  define(
    FUNCTION.array,
    'array',
    [signature('double* -> embedding', embeddingOf)],
    nonStrict((values) => (values.includes(null) ? null : Float32Array.from(values as number[]))),
    specialForm,
  ),
  distance(320, 'cosine_distance', cosineDistance, COSINE_DISTANCE),
  distance(321, 'l2_distance', (a, b) => Math.sqrt(squaredDistance(a, b)), L2_DISTANCE),
  distance(322, 'inner_product', dot, INNER_PRODUCT),
  // The scores of vector_search().
  distance(2320, 'cosine_score', cosineScore, COSINE, false),
  distance(2321, 'l2_score', (a, b) => 0 - squaredDistance(a, b), negated(SQUARED_DISTANCE), false),
]
