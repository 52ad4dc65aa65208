/** Values that operators keep, beyond the row that they came with. */

import { copyToKeep } from '../../lib/bytes.ts'
import { sizeOfValue } from '../types/codec.ts'
import type { Value } from '../types/value.ts'

/** What a row costs beside its values. */
const ROW_OVERHEAD = 64

/** A copy where the value is a view: it would hold a whole block of the store. */
export function kept(value: Value): Value {
  if (typeof value !== 'object' || value === null) return value
  if (Buffer.isBuffer(value)) return copyToKeep(value, 0, value.length)
  return value instanceof Float32Array ? value.slice() : value
}

/** Memory that kept values take, in bytes. */
export function sizeOfValues(values: readonly Value[]): number {
  let bytes = ROW_OVERHEAD
  for (const value of values) bytes += sizeOfValue(value)
  return bytes
}
