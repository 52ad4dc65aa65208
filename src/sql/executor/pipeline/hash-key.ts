/** Hash keys for GROUP BY and DISTINCT: equal rows have equal Map keys, and NULL equals NULL. */

import { storedKey } from '../../../lib/growing-map.ts'
import { shapeOfList } from '../../types/array-shape.ts'
import { intervalMicros } from '../../types/interval.ts'
import { trimScale } from '../../types/numeric.ts'
import { isObjectValue } from '../../types/object-value.ts'
import { isList, type Value } from '../../types/value.ts'

export type HashKey = null | boolean | number | bigint | string

/** Keys are unique only within one type: values of different types may have the same key. */
export function hashKeyOf(value: Value, hasOneScale = false): HashKey {
  if (typeof value !== 'object' || value === null) return value
  if (Buffer.isBuffer(value)) return value.toString('latin1')
  if (value instanceof Float32Array) return value.join()
  if (isList(value)) return `${shapeOfList(value) ?? ''}[${hashKeyOfRow([value.length, ...value])}`
  if (isObjectValue(value)) return value.key
  if (!('units' in value)) return intervalMicros(value)
  if (hasOneScale) return value.units
  const { units, scale } = trimScale(value)
  return scale === 0 ? units : `${units}e${scale}`
}

/** The key for a plain Set or Map. A GrowingMap takes that of hashKeyOf(), on whose size log entries depend. */
export function setKeyOf(value: Value): HashKey {
  return storedKey(hashKeyOf(value))
}

/**
 * The key of a whole row. Each column must have the same type in all rows. P4: 1.0 and 1.00 have one key, unless
 * `hasOneScale` promises that no column has both.
 */
export function hashKeyOfRow(values: readonly Value[], hasOneScale = false): HashKey {
  if (values.length === 1) return hashKeyOf(values[0] as Value, hasOneScale)
  let text = ''
  for (const value of values) {
    const identity = hashKeyOf(value, hasOneScale)
    if (typeof identity === 'string') text += `${identity.length}:${identity}`
    else text += `${identity};`
  }
  return text
}
