/** Type weight: the bound on the size of record types, which binding and planning walk. */

import { SqlFailure } from '../errors/failure.ts'
import type { SqlType } from './sql-type.ts'

/** Each subquery can double the size of a record type. Counting each field once for each level bounds the depth too. */
const HEAVIEST_TYPE = 10_000

export function weightOf(type: SqlType, depth = 1): number {
  if (type.kind === 'array') return weightOf(type.element, depth)
  if (type.kind !== 'record') return 0
  let weight = 0
  for (const field of type.fields)
    if (weight <= HEAVIEST_TYPE) weight += depth + weightOf(field.type, depth + 1)
  return weight
}

export function tooManyFields(at = -1): SqlFailure {
  return new SqlFailure('NOT_SUPPORTED', ['a record with so many nested fields', ''], at)
}

export function checkWeight(type: SqlType, at = -1): void {
  if (weightOf(type) > HEAVIEST_TYPE) throw tooManyFields(at)
}
