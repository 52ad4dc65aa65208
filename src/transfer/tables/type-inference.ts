/**
 * Type inference for one column. A column gets a type if readCell() accepts all its values for that type, nothing is
 * lost, and they have only one reading. Otherwise it is TEXT, with a hint if it looks like something else.
 */
import { MAX_PRECISION } from '../../sql/types/decimal.ts'
import { typeText } from '../../sql/types/print.ts'
import type { PlainKind, SqlType } from '../../sql/types/sql-type.ts'
import { BadInput, quoteValue } from '../bad-input.ts'
import { type CellLocale, type FileCell, isJsonCell } from '../files/rows.ts'
import type { PositionUnit } from '../summary.ts'
import {
  FIRST_YEAR_HINT,
  lostDetail,
  NULL_WORD,
  readCell,
  SHORT_YEAR,
  TEXT_TYPE,
  USUAL_FIRST_YEAR,
  ZONE,
} from './cell-reader.ts'

export interface SampledCell {
  readonly position: number
  readonly cell: FileCell
}

export interface InferredType {
  readonly type: SqlType
  /** What the user should know about the choice, or ''. */
  readonly hint: string
}

/** A DOUBLE distinguishes all numbers with this many digits. */
const DOUBLE_DIGITS = 15
/** Leading zeros mark a code, and a plus sign before many digits a telephone number. */
const NUMBER =
  /^(?!\+\d{7,}$)[+-]?(?:0|[1-9]\d*|(?=\.))(?:\.\d+)?(?:e[+-]?\d+)?$|^[+-]?(?:nan|inf|infinity)$/i
/** With dots, only the padded form is a date: 2024.1.5 is a version number. A date has no offset. */
const DAY = /^\d{4}(?:[-/]\d\d?[-/]\d\d?|\.\d\d\.\d\d)(?!\d|\s*[+-])/
const BOOLEAN_PAIRS = ['true false', 'yes no', 'on off', 't f', 'y n'].map((pair) => pair.split(' '))
/**
 * Spellings that are as likely to be codes or durations, such as +49, Nan or 1:30. They fit their type, but at
 * least one other value must show it.
 */
const INCONCLUSIVE = /^(?:\+\d+|[+-]?(?:nan|inf|infinity)|\d:\d\d)$/i
/** Codes such as 12E3 occur among codes of digits alone, so only a fraction or a signed exponent shows a number. */
const BARE_EXPONENT = /^\d+e\d+$/i
/** 170 123 456 may be a telephone number, and 101,102,103 a list. */
const EQUAL_GROUPS = /^\d{3}(?:[,\s]\d{3})*$/

/** The types that are inferred, narrowest first, each with a test that a value loses nothing by it. */
const CANDIDATES: ReadonlyMap<PlainKind | 'decimal', (text: string, given: string) => boolean> = new Map([
  [
    'bigint',
    (text: string, given: string) => NUMBER.test(text) && text !== '-0' && !hasZeroFraction(text, given),
  ],
  ['double', (text) => NUMBER.test(text) && isExactDouble(text)],
  // The scale is taken from the digits after the point, so a negative exponent would be rounded away.
  ['decimal', (text) => NUMBER.test(text) && !/e-/i.test(text)],
  ['boolean', (text) => BOOLEAN_PAIRS.some((pair) => pair.includes(text.trim().toLowerCase()))],
  ['date', (text) => DAY.test(text) && !text.includes(':') && !ZONE.test(text)],
  ['timestamp', (text) => DAY.test(text) && !ZONE.test(text)],
  ['datetime', (text) => DAY.test(text) && ZONE.test(text)],
  ['time', (text) => /^\s*\d\d?:\d\d(?::\d\d(?:\.\d+)?)?\s*(?:[ap]m)?\s*$/i.test(text)],
  ['uuid', (text) => /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/.test(text)],
])
/** A number with a currency or percent sign. */
const AMOUNT = /^-?\p{Sc} ?-?\d[\d.,]*$|^-?\d[\d.,]*\s?[\p{Sc}%]$/u
/** A timestamp that may have a weekday, a decimal comma or the name of a time zone. */
const LOOSE_TIMESTAMP = /^(?:\w{3},? )?(?:\d{4}-\d\d-\d\d|\d\d? \w{3} \d{4})[ T]\d\d?:[\d:.,]+(?: [\w/+-]+)?$/
/** A spreadsheet saves a date without a format as the number of days since 1900. These are the years 1954 to 2064. */
const SERIAL_DATE = /^[2-5]\d{4}(?:[.,]\d+)?$/
const DATE_NAME = /(?:^|[\W_])(?:date|day|birthday|at|timestamp)(?:$|[\W_])/i
const TIMESTAMP_TYPE: SqlType = { kind: 'timestamp' }
const WIDEST_DECIMAL: SqlType = { kind: 'decimal', precision: MAX_PRECISION, scale: MAX_PRECISION / 2 }
/** The types that a hint can suggest. */
const FAMILIES: readonly SqlType[] = (
  ['bigint', 'double', 'boolean', 'date', 'timestamp', 'time'] as const
).map((kind) => ({ kind }))
/** A hint is based on this many values, because each one that does not fit costs an exception. */
const HINT_CELLS = 20
/** A cheap test that most ordinary text fails. */
const MAYBE_TYPED = /^\W?\d|^\w+\.? \d\d?,? \d{4}|^(?:true|false|yes|no|on|off|[tfyn]|-?inf|-?infinity)$/i

/** Whether a cell fits an inferred type exactly. SQL would cast 007 to BIGINT, and drop a DATE's time. */
export function fitsInferred(cell: FileCell, type: SqlType, locale: CellLocale): boolean {
  const isLossless = CANDIDATES.get(type.kind as PlainKind)
  if (isLossless === undefined || isBlank(cell, locale)) return true
  // JSON has its own numbers and booleans, so a string is neither.
  if (isJsonString(cell) && !/date|time|uuid/.test(type.kind)) return false
  const text = literalOf(cell, type, locale)
  return text !== null && isLossless(text, textOf(cell)) && lostDetail(text, type) === null
}

/**
 * The decimal separator or date order of a column, if no flag gives it and the values allow only one. Returns what
 * is to be added to `locale`.
 */
export function detectLocale(cells: readonly SampledCell[], locale: CellLocale): CellLocale {
  const readings = readingsOf(cells, locale)
  const [only] = readings
  if (only === undefined || (readings.length > 1 && !areEqual(cells, readings))) return {}
  return isDoubtful(cells, only, locale) ? {} : only.choice
}

/** `cells` has no blank ones, and `name` is the column's name as --column-type takes it. */
export function inferType(
  name: string,
  cells: readonly SampledCell[],
  locale: CellLocale,
  unit: PositionUnit,
): InferredType {
  if (cells.some(({ cell }) => isJsonCell(cell) && /^[[{]/.test(cell.json)))
    return { type: { kind: 'json' }, hint: '' }
  const setType = (type: SqlType): string => `--column-type ${shellWord(`${name}=${typeText(type)}`)}`
  for (const kind of cells.length === 0 ? [] : CANDIDATES.keys()) {
    const type = kind === 'decimal' ? decimalFor(cells, locale) : { kind }
    if (!cells.every(({ cell }) => fitsInferred(cell, type, locale)) || !isConclusive(cells, type)) continue
    if (DATE_NAME.test(name) && cells.every(({ cell }) => SERIAL_DATE.test(textOf(cell)))) {
      const remedy = "if they are a spreadsheet's dates, format them as dates and save the file again"
      return {
        type,
        hint: `is ${typeText(type)}, with values such as ${textOf(cells[0]?.cell ?? '')}; ${remedy}`,
      }
    }
    const pair = kind === 'double' || kind === 'decimal' ? equalSpellings(cells) : null
    const hint = `is ${typeText(type)}, so ${pair} are equal; to keep them apart, use ${setType(TEXT_TYPE)}`
    return { type, hint: pair === null ? '' : hint }
  }
  const reason = whyText(cells, locale, unit, setType)
  return { type: TEXT_TYPE, hint: reason === null ? '' : `is TEXT, because ${reason}` }
}

/**
 * The type for a column of the primary key. Spreadsheets and pandas write whole ids as 1.0, and other fractions are
 * more likely to be codes than quantities. Unless the cells are those of the whole file, a fraction may still follow.
 */
export function asKeyType(
  inferred: InferredType,
  name: string,
  cells: readonly SampledCell[],
  locale: CellLocale,
  isWholeFile: boolean,
): InferredType {
  const example = cells.map(({ cell }) => textOf(cell)).find((text) => !/^[+-]?\d+$/.test(text))
  if (example === undefined || !['double', 'decimal'].includes(inferred.type.kind)) return inferred
  const isWhole = cells.every(({ cell }) => literalOf(cell, { kind: 'bigint' }, locale) !== null)
  const type: SqlType = isWhole && isWholeFile ? { kind: 'bigint' } : inferred.type
  const remedy =
    isWhole && !isWholeFile
      ? `if all are whole numbers, use --column-type ${shellWord(`${name}=BIGINT`)}`
      : `to keep them as written, use --column-type ${shellWord(`${name}=TEXT`)}`
  return { type, hint: `is a ${typeText(type)} primary key, with values such as ${example}; ${remedy}` }
}

/** Whether a cell is NULL in any column but a text column. */
export function isBlank(cell: FileCell, locale: CellLocale): boolean {
  return (
    cell === null ||
    cell === locale.null ||
    Buffer.isBuffer(cell) ||
    (isJsonCell(cell) ? /^" *"$/.test(cell.json) : cell.trim() === '')
  )
}

function isJsonString(cell: FileCell): boolean {
  return isJsonCell(cell) && cell.json.startsWith('"')
}

/** Good enough to test a spelling and to show it. Escapes in JSON strings are not decoded. */
function textOf(cell: FileCell): string {
  return (isJsonCell(cell) ? cell.json.replace(/^"|"$/g, '') : `${cell}`).trim()
}

/** What the importer would send for a column of this type, or null if it rejects the cell. */
function literalOf(cell: FileCell, type: SqlType, locale: CellLocale): string | null {
  try {
    return readCell(cell, { name: '', type, maxLength: 0 }, locale)
  } catch (error) {
    if (error instanceof BadInput) return null
    throw error
  }
}

/** An integer column accepts 1.0, but a file that writes it means a number with a fraction. */
function hasZeroFraction(text: string, given: string): boolean {
  return text !== given && text.replace(/\D/g, '') !== given.replace(/\D/g, '')
}

/** Whether the digits round-trip through a DOUBLE, printed in shortest form or with the same precision. */
function isExactDouble(text: string): boolean {
  if (text.length <= DOUBLE_DIGITS) return true
  if (/^[+-]?\d+$/.test(text)) return Number.isSafeInteger(Number(text))
  const digitsOf = (number: string): string => number.replace(/[eE].*|\D/g, '').replace(/^0+|0+$/g, '')
  const digits = digitsOf(text)
  if (digits.length <= DOUBLE_DIGITS) return true
  const value = Number(text)
  return [`${value}`, value.toPrecision(Math.min(digits.length, DOUBLE_DIGITS + 2))]
    .map(digitsOf)
    .includes(digits)
}

/** The DECIMAL with the longest fraction among the values. */
function decimalFor(cells: readonly SampledCell[], locale: CellLocale): SqlType {
  let scale = 0
  for (const { cell } of cells) {
    const text = literalOf(cell, { kind: 'double' }, locale)
    if (text === null) return WIDEST_DECIMAL
    scale = Math.max(scale, /\.(\d+)/.exec(text)?.[1]?.length ?? 0)
  }
  return { kind: 'decimal', precision: MAX_PRECISION, scale: Math.min(scale, MAX_PRECISION) }
}

/** A column with only F, or only NO, may hold genders or countries. */
function isConclusive(cells: readonly SampledCell[], { kind }: SqlType): boolean {
  if (cells.some(({ cell }) => isJsonCell(cell) && !isJsonString(cell))) return true
  const texts = cells.map(({ cell }) => textOf(cell))
  if (texts.some((text) => BARE_EXPONENT.test(text))) return texts.some((text) => /[.,]|e[+-]/i.test(text))
  if (kind !== 'boolean') return texts.some((text) => !INCONCLUSIVE.test(text))
  const words = new Set(texts.map((text) => text.toLowerCase()))
  return BOOLEAN_PAIRS.some(
    (pair) => [...words].every((word) => pair.includes(word)) && (words.size === 2 || pair[0] === 'true'),
  )
}

/** Two values that differ only in trailing zeros, as version numbers do. */
function equalSpellings(cells: readonly SampledCell[]): string | null {
  const texts = new Set(cells.map(({ cell }) => textOf(cell)))
  for (const text of texts) {
    const short = /^(\d+\.\d*[1-9])0+$/.exec(text)?.[1]
    if (short !== undefined && texts.has(short)) return `${text} and ${short}`
  }
  return null
}

/** A value of --decimal or --date-order, with a type that it matters for. */
interface LocaleReading {
  readonly choice: CellLocale
  readonly type: SqlType
  readonly flag: string
}

const READINGS: readonly LocaleReading[] = [
  { choice: { decimal: 'point' }, type: { kind: 'double' }, flag: '--decimal point' },
  { choice: { decimal: 'comma' }, type: { kind: 'double' }, flag: '--decimal comma' },
  { choice: { dateOrder: 'dmy' }, type: TIMESTAMP_TYPE, flag: '--date-order dmy' },
  { choice: { dateOrder: 'mdy' }, type: TIMESTAMP_TYPE, flag: '--date-order mdy' },
]

/** A cheap test that passes every value which one of those flags may be needed for. */
const LOCALIZED = /^\W?\d*(?:[,'’\s]\d|\.\d{3}(?!\d))|^\d\d?[-/.]\d\d?[-/.]\d\d/

/** The flags that would make all values readable. There are none if they are readable as they are. */
function readingsOf(cells: readonly SampledCell[], locale: CellLocale): LocaleReading[] {
  const isReadable = (type: SqlType, how: CellLocale): boolean =>
    cells.every(({ cell }) => literalOf(cell, type, how) !== null)
  if (!cells.some(({ cell }) => LOCALIZED.test(textOf(cell)))) return []
  if (isReadable({ kind: 'double' }, locale) || isReadable(TIMESTAMP_TYPE, locale)) return []
  return READINGS.filter(({ choice, type }) => isReadable(type, { ...choice, ...locale }))
}

/** 1 234 means the same with either decimal separator. */
function areEqual(cells: readonly SampledCell[], readings: readonly LocaleReading[]): boolean {
  return readings[0]?.choice.decimal !== undefined && cells.every(({ cell }) => !/[.,]/.test(textOf(cell)))
}

/** "1,2" in a file with commas may be a list, and 192.168.100.200 is no number with thousands points. */
function isDoubtful(
  cells: readonly SampledCell[],
  { choice }: LocaleReading,
  { delimiter }: CellLocale,
): boolean {
  if (choice.decimal !== 'comma') return cells.every(({ cell }) => EQUAL_GROUPS.test(textOf(cell)))
  return delimiter === ',' || !cells.some(({ cell }) => textOf(cell).includes(','))
}

/** Explains a TEXT column whose values look like those of another type. Returns null for ordinary text. */
function whyText(
  all: readonly SampledCell[],
  locale: CellLocale,
  unit: PositionUnit,
  setType: (type: SqlType) => string,
): string | null {
  const shown = ({ cell, position }: SampledCell): string =>
    `${quoteValue(textOf(cell))} (${unit} ${position})`
  const readings = readingsOf(all, locale)
  if (readings[0] !== undefined) {
    const { type } = readings[0]
    const example = all.find(({ cell }) => literalOf(cell, type, locale) === null) as SampledCell
    return `${shown(example)} is ambiguous; to convert it, use ${readings.map(({ flag }) => flag).join(' or ')}`
  }
  const head = all.slice(0, HINT_CELLS)
  if (head[0] !== undefined && head.every(({ cell }) => AMOUNT.test(textOf(cell))))
    return `${shown(head[0])} has a unit; to import numbers, remove it in the file`
  const values = head.filter(({ cell }) => !NULL_WORD.test(textOf(cell)))
  const [first] = values
  if (first === undefined) return null
  const short =
    locale.firstYear === undefined ? all.find(({ cell }) => SHORT_YEAR.test(textOf(cell))) : undefined
  const flags = short && flagsForShortYears(all, locale)
  if (flags) return `${shown(short)} has a year with two digits; to convert it, use ${flags}`
  const isLoose = ({ cell }: SampledCell): boolean =>
    LOOSE_TIMESTAMP.test(textOf(cell)) && literalOf(cell, TIMESTAMP_TYPE, locale) === null
  if (values.every(isLoose))
    return `${shown(first)} is not a valid TIMESTAMP; to import timestamps, write them as 2024-01-31 13:45:00.5+01`
  if (2 * values.filter(({ cell }) => MAYBE_TYPED.test(textOf(cell))).length < values.length) return null
  const fitting = (type: SqlType, how: CellLocale): number =>
    values.filter(({ cell }) => {
      const text = literalOf(cell, type, how)
      return text !== null && (type.kind !== 'date' || lostDetail(text, type) === null)
    }).length
  const guesses = [
    ...FAMILIES.map((type) => ({ type, how: locale })),
    ...READINGS.map(({ type, choice }) => ({ type, how: { ...choice, ...locale } })),
  ].map((guess) => ({ ...guess, count: fitting(guess.type, guess.how) }))
  const best = guesses.reduce((most, guess) => (guess.count > most.count ? guess : most))
  const { how, count } = best
  if (2 * count < values.length) return null
  const isZoned = best.type.kind === 'timestamp' && all.some(({ cell }) => ZONE.test(textOf(cell)))
  const type: SqlType = isZoned ? { kind: 'datetime' } : best.type
  const odd = all.find(({ cell }) => literalOf(cell, type, how) === null)
  if (odd === undefined) {
    const example =
      all.find(({ cell }) => !fitsInferred(cell, type, how) || BARE_EXPONENT.test(textOf(cell))) ??
      (all[0] as SampledCell)
    const lost = lostDetail(literalOf(example.cell, type, how) as string, type)
    const why = lost === null ? 'may not be meant' : `would lose ${lost}`
    return `${shown(example)} ${why} as ${typeText(type)}; to convert it, use ${setType(type)}`
  }
  // F next to M is no boolean, nor is N next to S.
  const valid = values.filter(({ cell }) => literalOf(cell, type, how) !== null)
  if (type.kind === 'boolean' && !isConclusive(valid, type)) return null
  const isNull = typeof odd.cell === 'string' && NULL_WORD.test(textOf(odd.cell))
  const remedy = isNull
    ? `if it means NULL, use --null ${shellWord(textOf(odd.cell))}`
    : `to treat it as an error, use ${setType(type)}`
  return `${shown(odd)} is not a valid ${typeText(type)} like other values; ${remedy}`
}

/** The flags that a column of dates with two-digit years needs, or null for any other column. */
function flagsForShortYears(cells: readonly SampledCell[], locale: CellLocale): string | null {
  const how = { ...locale, firstYear: USUAL_FIRST_YEAR }
  const dates = cells.filter(({ cell }) => !NULL_WORD.test(textOf(cell)))
  const areDates = (choice: CellLocale): boolean =>
    dates.every(({ cell }) => literalOf(cell, TIMESTAMP_TYPE, { ...choice, ...how }) !== null)
  if (areDates({})) return FIRST_YEAR_HINT
  const orders = READINGS.filter(({ choice }) => areDates(choice)).map(({ flag }) => flag)
  return orders.length === 0 ? null : `${FIRST_YEAR_HINT}, and ${orders.join(' or ')}`
}

/** Quotes a word for a shell, so that a suggested flag can be pasted whatever the file calls its columns. */
function shellWord(word: string): string {
  return /^[\w=/-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`
}
