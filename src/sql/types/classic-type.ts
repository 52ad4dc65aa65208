/** Type names of the `classic` dialect: KalamDB's names, and their synonyms in PostgreSQL and MySQL. */

import { SqlFailure } from '../errors/failure.ts'
import { MAX_PRECISION } from './decimal.ts'
import { descriptors, TYPE_KINDS } from './descriptors.ts'
import type { PlainKind, SqlType } from './sql-type.ts'
import { checkParameter, type TypeSyntax } from './type-syntax.ts'

const DIMENSIONS_MAX = 8_192
/** FLOAT(n) with more binary digits than this is a DOUBLE. */
const FLOAT_DIGITS = 24
const DECIMAL = { precision: MAX_PRECISION, scale: 10 } as const

const kinds = new Map(
  TYPE_KINDS.flatMap((kind) => descriptors[kind].classic?.names.map((name) => [name, kind] as const) ?? []),
)

export function classicType({ name, parameters, isArray, at }: TypeSyntax): SqlType {
  if (isArray) {
    throw new SqlFailure(
      'NOT_SUPPORTED',
      [`type ${name}[]`, 'use EMBEDDING(n) for an array of numbers, or JSON for any array'],
      at,
    )
  }
  const kind = kinds.get(name)
  if (kind === 'decimal') {
    // As in PostgreSQL, a precision alone means whole numbers.
    const { precision, scale } =
      parameters[0] === undefined ? DECIMAL : { precision: parameters[0], scale: parameters[1] ?? 0 }
    checkParameter('DECIMAL precision', precision, 1, MAX_PRECISION, at)
    checkParameter('DECIMAL scale', scale, 0, precision, at)
    return { kind: 'decimal', precision, scale }
  }
  if (kind === 'embedding') {
    const dimensions = parameters[0] ?? 0
    checkParameter('EMBEDDING dimension', dimensions, 1, DIMENSIONS_MAX, at)
    return { kind: 'embedding', dimensions }
  }
  if (kind === undefined) throw new SqlFailure('TYPE_NOT_FOUND', [name], at)
  return { kind: kind === 'float' && (parameters[0] ?? 0) > FLOAT_DIGITS ? 'double' : (kind as PlainKind) }
}
