/**
 * Plain forms: the usual ways to write a value, which a pattern can recognize several times faster than a parser.
 * A text that matches is valid, loses no digit, means the same in both dialects, and needs no escapes in COPY.
 */
import type { SqlType, TypeKind } from '../../sql/types/sql-type.ts'

const MONTH_AND_DAY =
  '(?:(?:0[1-9]|1[0-2])-(?:0[1-9]|1\\d|2[0-8])|(?:0[13-9]|1[0-2])-(?:29|30)|(?:0[13578]|1[02])-31)'
const DAY = `[1-9]\\d{3}-${MONTH_AND_DAY}`
const TIME = '(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d{1,6})?'
const ZONE = '(?:Z|[+-](?:0\\d|1[0-5])(?::[0-5]\\d)?)?'

const FORMS: Readonly<Partial<Record<TypeKind, string>>> = {
  boolean: 't|f|true|false',
  smallint: digits(4, 0),
  int: digits(9, 0),
  bigint: digits(18, 0),
  double: digits(20, 20),
  uuid: '[\\da-f]{8}(?:-[\\da-f]{4}){3}-[\\da-f]{12}',
  date: DAY,
  time: TIME,
  timestamp: `${DAY}[ T]${TIME}`,
  datetime: `${DAY}[ T]${TIME}${ZONE}`,
}

function digits(whole: number, fraction: number): string {
  return `-?\\d{1,${whole}}${fraction > 0 ? `(?:\\.\\d{1,${fraction}})?` : ''}`
}

/** Returns null if the type has no plain form. */
export function plainFormOf(type: SqlType): RegExp | null {
  const form = type.kind === 'decimal' || type.kind === 'numeric' ? exactForm(type) : FORMS[type.kind]
  return form === undefined || ('variant' in type && type.variant !== undefined)
    ? null
    : new RegExp(`^(?:${form})$`)
}

function exactForm(type: SqlType): string | undefined {
  const modifiers = 'modifiers' in type ? type.modifiers : undefined
  const [precision = 0, scale = 0] =
    type.kind === 'decimal' ? [type.precision, type.scale] : (modifiers ?? [40, 20])
  return scale >= 0 && precision > scale ? digits(precision - scale, scale) : undefined
}
