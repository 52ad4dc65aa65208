/** Cell conversion: validates a cell against its column's type with the cluster's own cast code. Nothing is guessed. */
import { isUtf8 } from 'node:buffer'
import { type Json, readJson, writeJson } from '../../lib/exact-json.ts'
import { listText } from '../../remote/sql/cells.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { castValue } from '../../sql/types/cast.ts'
import { readDecimal } from '../../sql/types/decimal.ts'
import { checkJsonb } from '../../sql/types/jsonb.ts'
import { isPostgresOnly } from '../../sql/types/postgres/cast-rules.ts'
import { outputText, readPostgresText } from '../../sql/types/postgres/text-form.ts'
import { typeText } from '../../sql/types/print.ts'
import { isPgvectorKind, type SqlType, type TypeKind } from '../../sql/types/sql-type.ts'
import type { Decimal, Value } from '../../sql/types/value.ts'
import { BadInput, quoteValue } from '../bad-input.ts'
import { jsonText } from '../files/json-lines.ts'
import { type CellLocale, type FileCell, isJsonCell } from '../files/rows.ts'
import { isInfinite } from '../infinity.ts'
import type { SqlText } from './sql-requests.ts'
import type { TransferColumn } from './table.ts'

export const TEXT_TYPE: SqlType = { kind: 'text' }
export const INTEGER_KINDS: ReadonlySet<TypeKind> = new Set(['smallint', 'int', 'bigint'])
export const NUMBER_KINDS: ReadonlySet<TypeKind> = new Set([
  ...INTEGER_KINDS,
  'float',
  'double',
  'decimal',
  'real',
  'numeric',
])
export const JSON_KINDS: ReadonlySet<TypeKind> = new Set(['json', 'file', 'jsonb'])
export const DATE_KINDS: ReadonlySet<TypeKind> = new Set(['date', 'timestamp', 'datetime'])

const WITH_POINT = /^[+-]?[1-9]\d{0,2}(?:[,'’\s]\d{3})+(?:\.\d*)?$/
const WITH_COMMA = /^[+-]?(?:\d*|[1-9]\d{0,2}(?:[.'’\s]\d{3})+)(?:,\d*)?(?:[eE][+-]?\d+)?$/
export const POINT_OR_THOUSANDS = /^[+-]?[1-9]\d{0,2}\.\d{3}$/
const YEAR_LAST = /^(\d{1,2})([-/.])(\d{1,2})\2(\d{4})(?!\d)/
export const MONTHS =
  'january february march april may june july august september october november december'.split(' ')
/** 31 Jan 2024, 31-Jan-2024 or January 31, 2024. */
const MONTH_NAMED = /^(?:(\d\d?)[- ]([a-z]{3,9})\.?|([a-z]{3,9})\.? (\d\d?),?)[- ](\d{4})(?!\d)/i
/** 31/01/24, 31.01.24 or 31-Jan-24. With dots, only the padded form is a date: 1.2.24 is a version number. */
export const SHORT_YEAR = /^(\d\d?([-/])\d\d?\2|\d\d\.\d\d\.|\d\d?[- ][a-z]{3,9}\.?[- ])(\d\d)(?=$|,?\s)/i
/** The value of --first-year that hints suggest. PostgreSQL reads two digits in the same way. */
export const USUAL_FIRST_YEAR = 1970
export const FIRST_YEAR_HINT = `--first-year ${USUAL_FIRST_YEAR} (for ${USUAL_FIRST_YEAR} to ${USUAL_FIRST_YEAR + 99})`
export const ZONE = /(?:Z|UTC|GMT|:[\d.]+(?:\s*[ap]m)?\s*[+-][\d:]+)$/i
export const NULL_WORD = /^(?:null|nil|none|na|n\/a|nan|#n\/a|-)$/i

/** Throws BadInput. */
export function readCell(
  cell: FileCell,
  column: Pick<TransferColumn, 'name' | 'type' | 'maxLength'>,
  locale: CellLocale,
): SqlText {
  const { name, type, maxLength } = column
  if (cell === null) return null
  const given = givenText(cell, column)
  if (type.kind === 'text') {
    if (maxLength === 0 || given.length <= maxLength || [...given].length <= maxLength) return given
    throw new BadInput(
      `column ${name}: ${quoteValue(given)} is longer than ${maxLength} characters`,
      'shorten it',
    )
  }
  // Tools that quote every cell have no other way to write NULL.
  if (cell === locale.null || (type.kind !== 'bytes' && given.trim() === '')) return null
  try {
    // A JSON number does not depend on the locale.
    const isLocalized = typeof cell === 'string' || (isJsonCell(cell) && cell.json.startsWith('"'))
    const text = normalizeLiteral(given, type, isLocalized ? locale : {})
    if (type.kind === 'jsonb') checkJsonb(text)
    else valueOfText(text, type)
    return text
  } catch (error) {
    if (error instanceof BadInput) throw new BadInput(`column ${name}: ${error.message}`, error.remedy)
    if (!(error instanceof SqlFailure)) throw error
    const why = error.code === 'INVALID_TEXT' ? '' : `: ${error.message}`
    throw new BadInput(
      `column ${name}: ${quoteValue(given)} is not a valid ${typeText(type)}${why}`,
      remedyFor(given.trim(), type, locale),
    )
  }
}

export const HAS_NUL =
  'has NUL characters, which PostgreSQL does not allow (remove them before you use pg_dump)'

export function hasNul(text: string, { kind }: SqlType): boolean {
  if (!JSON_KINDS.has(kind)) return kind === 'text' && text.includes('\0')
  return text.includes('\\u0000') && text.replaceAll('\\\\', '').includes('\\u0000')
}

/** Throws SqlFailure if `text` is no value of the type. */
export function valueOfText(text: SqlText, type: SqlType): Value {
  if (text === null) return null
  const isPostgres = isPostgresOnly(type) || isInfinite(text, type)
  return isPostgres ? readPostgresText(text, type, 'UTC') : castValue(text, TEXT_TYPE, type)
}

/** Whether both dialects read every valid text of the type in the same way. */
function hasOneForm(type: SqlType): boolean {
  return type.kind === 'text' || JSON_KINDS.has(type.kind) || isPostgresOnly(type)
}

/** The text of a valid cell for `postgres`, which would for example ignore the time zone of a TIMESTAMP. */
export function inPostgresForm(text: SqlText, type: SqlType | undefined): SqlText {
  if (text === null || type === undefined || hasOneForm(type)) return text
  return outputText(valueOfText(text, type), type, 'UTC')
}

function givenText(
  cell: NonNullable<FileCell>,
  { name, type }: Pick<TransferColumn, 'name' | 'type'>,
): string {
  if (typeof cell === 'string') return cell
  if (isJsonCell(cell) && type.kind === 'array' && cell.json.startsWith('['))
    return listText(
      readJson(cell.json) as readonly Json[],
      elementText,
      JSON_KINDS.has(type.element.kind) || isPgvectorKind(type.element.kind)
        ? null
        : type.element.kind === 'bytes',
    )
  if (isJsonCell(cell)) return JSON_KINDS.has(type.kind) ? cell.json : jsonText(cell.json)
  if (type.kind === 'bytes') return `\\x${cell.toString('hex')}`
  if (isUtf8(cell)) return cell.toString()
  throw new BadInput(`column ${name}: ${quoteValue(cell)} is not valid UTF-8`, 'use a column of type BYTES')
}

/** A string is the text form of the element, whatever its type. */
function elementText(item: Json): SqlText {
  return item === null || typeof item === 'string' ? item : writeJson(item)
}

/** The part of a valid literal that SQL drops without an error, or null if the type keeps all of it. */
export function lostDetail(text: string, type: SqlType): string | null {
  if (type.kind === 'decimal' || type.kind === 'numeric') {
    const kept = type.kind === 'decimal' ? type.scale : type.modifiers?.[1]
    if (kept === undefined) return null
    const exact =
      type.kind === 'decimal' ? readDecimal(text) : (valueOfText(text, { kind: 'numeric' }) as Decimal)
    const { units = 0n, scale = 0 } = exact ?? {}
    return scale > kept && units % 10n ** BigInt(scale - kept) !== 0n ? 'decimal places' : null
  }
  if (type.kind === 'date') return /[T\s](?=\d+:)[0:.]*[1-9]/i.test(text) ? 'the time of day' : null
  if (type.kind === 'time' && !/^\s*\d\d?:/.test(text)) return 'the date'
  if (type.kind === 'time' && ZONE.test(text.trimEnd())) return 'the time zone'
  if (type.kind !== 'time' && !DATE_KINDS.has(type.kind)) return null
  return /:\d+\.\d{6}0*[1-9]/.test(text) ? 'fractions of a microsecond' : null
}

/** Rewrites a value in the form that SQL parses. Throws BadInput if it is ambiguous. */
function normalizeLiteral(
  given: string,
  { kind }: SqlType,
  { decimal, dateOrder, firstYear, delimiter }: CellLocale,
): string {
  if (kind === 'uuid') return given.trim()
  if (DATE_KINDS.has(kind)) return yearFirst(withCentury(given.trim(), firstYear), dateOrder)
  if (!NUMBER_KINDS.has(kind)) return given
  let text = given.trim().replace(/^\u2212/, '-')
  if (decimal === 'comma') {
    if (WITH_COMMA.test(text)) text = text.replace(/[.'’\s]/g, '').replace(',', '.')
    else if (text.includes('.'))
      throw new BadInput(
        `${quoteValue(given)} contains a point that is not a thousands separator`,
        '--decimal point',
      )
  } else if (decimal === 'point') {
    if (WITH_POINT.test(text)) text = text.replace(/[,'’\s]/g, '')
  } else if (POINT_OR_THOUSANDS.test(text) && (delimiter === ';' || INTEGER_KINDS.has(kind))) {
    // Files use semicolons where the comma is the decimal separator.
    const both = `${Number(text)} or ${text.replace('.', '')}`
    throw new BadInput(
      `${quoteValue(given)} is ambiguous: it could be ${both}`,
      'use --decimal point or --decimal comma',
    )
  }
  // Data frames write integers like 1.0 once a column has missing values.
  return INTEGER_KINDS.has(kind) ? text.replace(/(?<=\d)\.0+$/, '') : text
}

function withCentury(text: string, firstYear: number | undefined): string {
  if (firstYear === undefined) return text
  return text.replace(SHORT_YEAR, (_, head: string, _separator, year: string) => {
    return `${head}${fullYear(year, firstYear)}`
  })
}

/** The first year from `firstYear` on that ends in the two digits. */
export function fullYear(digits: string, firstYear: number): number {
  return firstYear + ((Number(digits) + 100 - (firstYear % 100)) % 100)
}

function yearFirst(text: string, order: CellLocale['dateOrder']): string {
  const [named, day, name, nameFirst = '', dayLast, year] = MONTH_NAMED.exec(text) ?? []
  if (named !== undefined) {
    const month = MONTHS.findIndex((one) => one.startsWith((name ?? nameFirst).toLowerCase())) + 1
    return month === 0 ? text : `${year}-${month}-${day ?? dayLast}${text.slice(named.length)}`
  }
  return order === undefined ? text : text.replace(YEAR_LAST, order === 'dmy' ? '$4-$3-$1' : '$4-$1-$3')
}

const EXAMPLES: Readonly<Partial<Record<TypeKind, string>>> = {
  boolean: 'true or false',
  date: '2024-01-31',
  time: '13:45:00',
  timestamp: '2024-01-31 13:45:00',
  datetime: '2024-01-31 13:45:00+01',
  bytes: '\\x00ff',
  json: 'JSON, with strings in double quotes',
  jsonb: 'JSON, with strings in double quotes',
  inet: '192.0.2.1 or 2001:db8::/32',
  array: '{1,2} or {a,"b c"}',
  embedding: '[0.5, 1]',
  uuid: '32 hexadecimal digits',
}

function remedyFor(text: string, { kind }: SqlType, { firstYear }: CellLocale): string {
  if (NULL_WORD.test(text)) return `use --null '${text}' if this text means NULL in a CSV file`
  if (DATE_KINDS.has(kind)) {
    const full = withCentury(text, USUAL_FIRST_YEAR)
    const flags = YEAR_LAST.test(full) ? ['--date-order dmy or --date-order mdy'] : []
    if (full !== text && firstYear === undefined) flags.unshift(FIRST_YEAR_HINT)
    if (flags.length > 0) return `use ${flags.join(', and ')}`
  }
  if (NUMBER_KINDS.has(kind) && /\d[,'’\s]\d|\.\d{3}\./.test(text))
    return 'use --decimal comma for 1.234,5 or --decimal point for 1,234.5'
  const number = INTEGER_KINDS.has(kind)
    ? "an integer within the type's range"
    : 'a plain number such as 1234.5'
  return `write it as ${EXAMPLES[kind] ?? number}`
}
