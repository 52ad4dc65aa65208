/** Embedding functions: the vector constructor and distances between vectors. */

import { SqlFailure } from '../errors/failure.ts'
import type { SqlType } from '../types/sql-type.ts'
import { define, nonStrict, type SqlFunction, signature, specialForm, strict } from './function.ts'
import { FUNCTION } from './function-numbers.ts'

function embeddingOf(types: readonly SqlType[]): SqlType {
  return { kind: 'embedding', dimensions: types.length }
}

type Pair = (a: Float32Array, b: Float32Array) => number

const dot: Pair = (a, b) => {
  let sum = 0
  for (let i = 0; i < a.length; i++) sum += (a[i] as number) * (b[i] as number)
  return sum
}

/** 1 minus the cosine of the angle: 0 for the same direction, 2 for the opposite, NaN for a zero vector. */
const cosineDistance: Pair = (a, b) => 1 - dot(a, b) / Math.sqrt(dot(a, a) * dot(b, b))

const euclideanDistance: Pair = (a, b) => {
  let sum = 0
  for (let i = 0; i < a.length; i++) {
    const difference = (a[i] as number) - (b[i] as number)
    sum += difference * difference
  }
  return Math.sqrt(sum)
}

function distance(number: number, name: string, evaluate: Pair): SqlFunction {
  const pair = signature('same same -> double', ([type]) => {
    if (type?.kind === 'embedding') return { kind: 'double' }
    throw new SqlFailure('NEEDS_EMBEDDING', [name])
  })
  return define(number, name, [pair], strict(evaluate))
}

export const embeddingFunctions: readonly SqlFunction[] = [
  define(
    FUNCTION.array,
    'array',
    [signature('double* -> embedding', embeddingOf)],
    nonStrict((values) => (values.includes(null) ? null : Float32Array.from(values as number[]))),
    specialForm,
  ),
  distance(320, 'cosine_distance', cosineDistance),
  distance(321, 'l2_distance', euclideanDistance),
  distance(322, 'inner_product', dot),
]
