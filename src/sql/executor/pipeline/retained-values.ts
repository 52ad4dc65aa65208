/** Retained values: copying and measuring the values that an operator keeps beyond the current row. */

import { copyToKeep } from '../../../lib/bytes.ts'
import type { Value } from '../../types/value.ts'
import { sizeOfItems } from '../../types/value-codec.ts'

/** The memory of a row, without its values. */
const ROW_OVERHEAD = 64

/** Copies a value that is a view, which would otherwise keep a whole block of the store in memory. */
export function retainValue(value: Value): Value {
  if (typeof value !== 'object' || value === null) return value
  if (Buffer.isBuffer(value)) return copyToKeep(value, 0, value.length)
  return value instanceof Float32Array ? value.slice() : value
}

/** The memory of retained values, in bytes. */
export function sizeOfValues(values: readonly Value[]): number {
  return ROW_OVERHEAD + sizeOfItems(values)
}
