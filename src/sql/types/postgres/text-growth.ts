/**
 * The growth of a value's text form: the characters that padding and nested quoting add to its extent. A few bytes can
 * print as megabytes, so the cost meter counts these too (Q8). Log entries depend on the result.
 */

import { isObjectValue } from '../object-value.ts'
import { isPgvectorKind, type SqlType } from '../sql-type.ts'
import { ELEMENT_EXTENT, type Value } from '../value.ts'
import { labelOf } from './scalar-text.ts'

/** Whether the type has a padded `character`, or a nested container or vector. One level of quoting is cheap. */
export function canGrow(type: SqlType, isNested = false): boolean {
  if (type.kind === 'array') return isNested || canGrow(type.element, true)
  if (type.kind === 'record') return isNested || type.fields.some((field) => canGrow(field.type, true))
  return isPgvectorKind(type.kind) ? isNested : paddedLength(type) > 0
}

/** Shorter padding cannot add much to a row, even in all its columns. */
const LONG_PADDING = 1_024

export function canSwell(type: SqlType): boolean {
  return type.kind === 'array' || type.kind === 'record' || paddedLength(type) > LONG_PADDING
}

export function paddedLength(type: SqlType): number {
  return type.kind === 'text' && type.variant === 'bpchar' ? (type.modifiers?.[0] ?? 0) : 0
}

/** An estimate. Each container around the value doubles its quotes, so one quote prints as `copies` characters. */
export function growthOf(value: Value, type: SqlType, copies = 1): number {
  if (value === null) return 0
  let growth = copies - 1
  if (type.kind === 'array') {
    for (const item of value as readonly Value[]) growth += growthOf(item, type.element, 2 * copies)
  } else if (type.kind === 'record') {
    for (const [at, field] of type.fields.entries())
      growth += growthOf((value as readonly Value[])[at] ?? null, field.type, 2 * copies)
  } else if (isPgvectorKind(type.kind)) {
    growth += ELEMENT_EXTENT * (value as Float32Array).length
  } else if (typeof value === 'string' || isObjectValue(value) || type.kind === 'enum') {
    const text = type.kind === 'enum' ? labelOf(value as number, type) : String(value)
    if (copies > 1) growth += (copies - 1) * quotesIn(text)
    growth += Math.max(paddedLength(type) - text.length, 0)
  }
  return growth
}

function quotesIn(text: string): number {
  let count = 0
  for (let at = 0; at < text.length; at++) if (text[at] === '"' || text[at] === '\\') count++
  return count
}
