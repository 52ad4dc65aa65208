/** What tells rows apart for GROUP BY and DISTINCT: equal keys of a Map for equal rows, NULLs included. */

import { lengthOf } from '../types/interval.ts'
import type { Value } from '../types/value.ts'

export type Identity = null | boolean | number | bigint | string

/** Of values of one type: those of different types may be the same. */
export function identityOf(value: Value): Identity {
  if (typeof value !== 'object' || value === null) return value
  if (Buffer.isBuffer(value)) return value.toString('latin1')
  if (value instanceof Float32Array) return value.join()
  if ('units' in value) return value.units
  return lengthOf(value)
}

/** Of whole rows; values of one place have one type. */
export function identityOfRow(values: readonly Value[]): Identity {
  if (values.length === 1) return identityOf(values[0] as Value)
  let text = ''
  for (const value of values) {
    const identity = identityOf(value)
    if (typeof identity === 'string') text += `${identity.length}:${identity}`
    else text += `${identity};`
  }
  return text
}
