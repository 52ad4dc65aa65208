/** Type widening: the column type changes that need no table rewrite, because old values are cast on read. */

import type { SqlType, TypeKind } from './sql-type.ts'

/** Digits of the largest value. */
export const INTEGER_DIGITS: Readonly<Partial<Record<TypeKind, number>>> = {
  smallint: 5,
  int: 10,
  bigint: 19,
}

const WIDER: Readonly<Partial<Record<TypeKind, readonly TypeKind[]>>> = {
  smallint: ['int', 'bigint', 'float', 'double'],
  int: ['bigint', 'float', 'double'],
  float: ['double'],
  date: ['timestamp', 'datetime'],
  timestamp: ['datetime'],
  datetime: ['timestamp'],
}

/** Whether every value of `from` converts to `to` without loss. */
export function isWidening(from: SqlType, to: SqlType): boolean {
  if (from.kind === 'embedding' && to.kind === 'embedding') return from.dimensions === to.dimensions
  if (to.kind === 'decimal') {
    if (from.kind === 'decimal') {
      return to.scale >= from.scale && to.precision - to.scale >= from.precision - from.scale
    }
    const digits = INTEGER_DIGITS[from.kind]
    return digits !== undefined && to.precision - to.scale >= digits
  }
  return from.kind === to.kind || to.kind === 'text' || (WIDER[from.kind] ?? []).includes(to.kind)
}

/** Types with the same number compare without a cast, and have the same key encoding (sql/rows/key-codec.ts). */
const FORMS: Readonly<Partial<Record<TypeKind, number>>> = {
  smallint: 1,
  int: 1,
  bigint: 1,
  float: 2,
  double: 2,
  timestamp: 3,
  datetime: 3,
  text: 4,
  json: 4,
  file: 4,
}

/** Whether values of both kinds compare without a cast. In keys, decimals must also have the same scale. */
export function isSameRepresentation(a: TypeKind, b: TypeKind): boolean {
  return a === b || (FORMS[a] !== undefined && FORMS[a] === FORMS[b])
}

/** Whether a key or index column may change from one type to the other. Rows are found by their old key bytes. */
export function isSameInKeys(from: SqlType, to: SqlType): boolean {
  if (from.kind === 'decimal' && to.kind === 'decimal') return from.scale === to.scale
  return isSameRepresentation(from.kind, to.kind)
}
