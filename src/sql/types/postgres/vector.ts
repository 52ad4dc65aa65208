/** pgvector's type `vector`: its limits, and its text and binary forms. Its values are those of an embedding. */

import { SqlFailure } from '../../errors/failure.ts'
import { shapeOfList } from '../array-shape.ts'
import { realText } from '../double.ts'
import { LONGEST_SHORT_TEXT, shortened, type Value } from '../value.ts'

export const VECTOR_DIMENSIONS_MAX = 16_000

const BRACKETS = /^[ \t-\r]*\[([^\]]*)\][ \t-\r]*$/
const BLANK = /^[ \t-\r]*$/
const ELEMENT = /^[ \t-\r]*[+-]?(?:(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?|(nan|inf|infinity))[ \t-\r]*$/i
/** The binary form starts with the number of dimensions, and two unused bytes. */
const HEADER_BYTES = 4

export function checkVectorLength(length: number): void {
  if (length < 1) throw new SqlFailure('EMPTY_VECTOR')
  if (length > VECTOR_DIMENSIONS_MAX) throw new SqlFailure('VECTOR_TOO_LONG', [`${VECTOR_DIMENSIONS_MAX}`])
}

export function checkDeclaredLength(vector: Float32Array, declared: number): Float32Array {
  if (vector.length === declared) return vector
  throw new SqlFailure('UNEXPECTED_DIMENSIONS', [`${declared}`, `${vector.length}`])
}

function notFinite(isNan: boolean): SqlFailure {
  return new SqlFailure('VECTOR_NOT_FINITE', [isNan ? 'NaN' : 'infinite value'])
}

/** Returns `numbers` if they are a valid vector. Throws SqlFailure otherwise. */
export function checkVector(numbers: Float32Array): Float32Array {
  checkVectorLength(numbers.length)
  for (const number of numbers) if (!Number.isFinite(number)) throw notFinite(Number.isNaN(number))
  return numbers
}

/** `toNumber` converts an element of the array. */
export function vectorOfArray(items: readonly Value[], toNumber: (item: Value) => number): Float32Array {
  if (shapeOfList(items) !== undefined) throw new SqlFailure('ONE_DIMENSION_REQUIRED')
  if (items.includes(null)) throw new SqlFailure('NULL_IN_VECTOR')
  return checkVector(Float32Array.from(items, toNumber))
}

export function readVector(text: string): Float32Array {
  const invalid = (): SqlFailure => new SqlFailure('INVALID_TEXT', ['vector', shortened(text)])
  const list = BRACKETS.exec(text)?.[1]
  if (list === undefined) throw invalid()
  const items = BLANK.test(list) ? [] : list.split(',', VECTOR_DIMENSIONS_MAX + 1)
  checkVectorLength(items.length)
  const vector = new Float32Array(items.length)
  for (const [at, item] of items.entries()) {
    const match = item.length > LONGEST_SHORT_TEXT ? null : ELEMENT.exec(item)
    if (match === null) throw invalid()
    if (match[1] !== undefined) throw notFinite(match[1].toLowerCase() === 'nan')
    vector[at] = Number(item)
    if (!Number.isFinite(vector[at])) throw new SqlFailure('VECTOR_OUT_OF_RANGE', [item.trim()])
  }
  return vector
}

export function vectorText(vector: Float32Array): string {
  return `[${Array.from(vector, realText).join(',')}]`
}

export function vectorBytes(vector: Float32Array): Buffer {
  const bytes = Buffer.alloc(HEADER_BYTES + 4 * vector.length)
  bytes.writeInt16BE(vector.length)
  for (let i = 0; i < vector.length; i++) bytes.writeFloatBE(vector[i] as number, HEADER_BYTES + 4 * i)
  return bytes
}

/** Returns null if the size of `bytes` does not match their header. */
export function readVectorBytes(bytes: Buffer): Float32Array | null {
  if (bytes.length < HEADER_BYTES) return null
  const [length, unused] = [bytes.readInt16BE(0), bytes.readInt16BE(2)]
  checkVectorLength(length)
  if (unused !== 0) throw new SqlFailure('UNUSED_NOT_ZERO', [`${unused}`])
  if (bytes.length !== HEADER_BYTES + 4 * length) return null
  const vector = new Float32Array(length)
  for (let i = 0; i < length; i++) vector[i] = bytes.readFloatBE(HEADER_BYTES + 4 * i)
  return checkVector(vector)
}
