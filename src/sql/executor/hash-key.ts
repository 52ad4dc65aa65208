/** Hash keys for GROUP BY and DISTINCT: equal rows have equal Map keys, and NULL equals NULL. */

import { intervalMicros } from '../types/interval.ts'
import { Jsonb } from '../types/jsonb.ts'
import { isList, type Value } from '../types/value.ts'

export type HashKey = null | boolean | number | bigint | string

/** Keys are unique only within one type: values of different types may have the same key. */
export function hashKeyOf(value: Value): HashKey {
  if (typeof value !== 'object' || value === null) return value
  if (Buffer.isBuffer(value)) return value.toString('latin1')
  if (value instanceof Float32Array) return value.join()
  if (isList(value)) return `[${hashKeyOfRow([value.length, ...value])}`
  if (value instanceof Jsonb) return value.key
  if ('units' in value) return value.units
  return intervalMicros(value)
}

/** The key of a whole row. Each column must have the same type in all rows. */
export function hashKeyOfRow(values: readonly Value[]): HashKey {
  if (values.length === 1) return hashKeyOf(values[0] as Value)
  let text = ''
  for (const value of values) {
    const identity = hashKeyOf(value)
    if (typeof identity === 'string') text += `${identity.length}:${identity}`
    else text += `${identity};`
  }
  return text
}
