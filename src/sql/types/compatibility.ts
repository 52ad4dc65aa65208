/** Type compatibility: whether two types are the same, and whether a cast between them leaves the values unchanged. */

import { isPostgresOnly } from './postgres/cast-rules.ts'
import {
  declaredCollation,
  elementOf,
  isPgvectorKind,
  type SqlType,
  type TypeKind,
  UNKNOWN,
} from './sql-type.ts'
import { isSameRepresentation } from './widening.ts'

/** From narrow to wide. */
export const NUMERIC: readonly TypeKind[] = ['smallint', 'int', 'bigint', 'decimal', 'float', 'double']

/** A domain counts as its base type, and the names of fields are ignored. */
export function isSameType(a: SqlType, b: SqlType): boolean {
  if (a === b) return true
  if (a.kind !== b.kind) return false
  const other = <Type>(_same: Type): Type => b as Type
  switch (a.kind) {
    case 'decimal':
      return a.precision === other(a).precision && a.scale === other(a).scale
    case 'embedding':
      return a.dimensions === other(a).dimensions
    case 'array':
      return a.variant === other(a).variant && isSameType(a.element, other(a).element)
    case 'enum':
      return a.oid === other(a).oid
    case 'record': {
      const { fields, named } = other(a)
      return (
        named?.oid === a.named?.oid &&
        fields.length === a.fields.length &&
        fields.every(({ type }, at) => isSameType(type, a.fields[at]?.type ?? UNKNOWN))
      )
    }
    default:
      return a.variant === other(a).variant && a.modifiers?.join() === other(a).modifiers?.join()
  }
}

/** Like isSameType(), but domains and the names of fields must match too. */
export function isIdenticalType(a: SqlType, b: SqlType): boolean {
  return a === b || (isSameType(a, b) && hasSameNames(a, b))
}

/** Whether what was bound for one type also serves the other. Their collations must match too. */
export function bindsAlike(a: SqlType, b: SqlType): boolean {
  return a === b || (isIdenticalType(a, b) && hasSameCollations(a, b))
}

function hasSameCollations(a: SqlType, b: SqlType): boolean {
  const [first, second] = [elementOf(a), elementOf(b)]
  if (first.kind !== 'record' || second.kind !== 'record')
    return declaredCollation(a)?.oid === declaredCollation(b)?.oid
  return first.fields.every(({ type }, at) => hasSameCollations(type, second.fields[at]?.type ?? UNKNOWN))
}

function hasSameNames(a: SqlType, b: SqlType): boolean {
  if (a.domain?.oid !== b.domain?.oid) return false
  if (a.kind === 'array') return hasSameNames(a.element, elementOf(b))
  if (a.kind !== 'record' || b.kind !== 'record') return true
  return a.fields.every(
    ({ name, type }, at) => name === b.fields[at]?.name && hasSameNames(type, b.fields[at].type),
  )
}

/** Whether every value of `from` is already a valid value of `to`, so that a cast is a no-op. */
export function isBinaryCoercible(from: SqlType, to: SqlType): boolean {
  if (from.kind === 'decimal' && to.kind === 'decimal') {
    return from.scale === to.scale && from.precision <= to.precision
  }
  if (isSameType(from, to)) return true
  if (isPostgresOnly(from) || isPostgresOnly(to) || isDeclared(to)) return isRelabeling(from, to)
  if (!isSameRepresentation(from.kind, to.kind)) return false
  // These types are all stored as text, but not every string is a valid value of them.
  if (isSameRepresentation(to.kind, 'text')) return to.kind === 'text'
  return from.kind !== 'double' && NUMERIC.indexOf(from.kind) <= NUMERIC.indexOf(to.kind)
}

/** Whether the type restricts the values of its kind, as VARCHAR(20) does. */
export function isDeclared(type: SqlType): boolean {
  return 'variant' in type || 'modifiers' in type
}

function isRelabeling(from: SqlType, to: SqlType): boolean {
  if (from.kind === 'array' && to.kind === 'array')
    return (
      from.variant === to.variant &&
      from.element.kind === to.element.kind &&
      isBinaryCoercible(from.element, to.element)
    )
  if ('modifiers' in to) return false
  if (from.kind === 'text' && to.kind === 'text')
    return to.variant === 'varchar' || to.variant === from.variant
  if (isPgvectorKind(from.kind)) return to.kind === from.kind
  if (from.kind === 'decimal' || from.kind === 'numeric') return to.kind === 'numeric'
  return from.kind === 'oid' ? to.kind === 'oid' : from.kind === 'real' && to.kind === 'double'
}
