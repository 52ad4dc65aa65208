/**
 * The CSV writer for spreadsheets. A spreadsheet runs a cell that starts like a formula, and converts one that looks
 * like a number or a date, even if the cell is quoted. A leading apostrophe keeps it text.
 */
import { csvField } from './csv-field.ts'

/** Without it, Excel reads the file in a legacy encoding. */
const BYTE_ORDER_MARK = '\ufeff'
/** A spreadsheet may split at any of these, and run what follows. */
export const SPREADSHEET_DELIMITERS = [',', ';', '\t']

/** Some spreadsheets skip leading white space, and East Asian editions also accept the full-width signs. */
const FORMULA_START = /^\s*[=+\-@＝＋－＠]/
/** A spreadsheet does not run a signed number or a lone sign. */
const HARMLESS = /^[+-](?:(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?)?$/i
/** A spreadsheet keeps 15 digits, and would change a longer ID. */
const LONG_INTEGER = /^-?\d{16,}$/
const TRUTH_VALUE =
  /^(?:true|false|wahr|falsch|vrai|faux|ver(?:dadei?r)?o|falso|(?:on)?waar|prawda|fałsz|истина|ложь)$/i
const ERROR_VALUE = /^#(?:[\p{L}\d/]+[!?]|N\/A)$/iu
/** An exponent, the letters of ISO 8601, or the time of day. */
const LETTERS_AFTER_DIGIT = /(\d)\s?(?:[ap]\.?m|[aeptz])(?!\p{L})/gu
const WORD = /[\p{L}\p{M}]+/gu
const DAY_MS = 86_400_000
const LANGUAGES = 'en de fr es pt it nl pl cs sv da nb fi hu ro tr el ru uk id'.split(' ')
/** Currencies that are not written as their codes, and the units of dates in East Asia. */
const UNITS = 'r rp rs kr fr zł kč ft lei tl руб р грн de г 年 月 日 時 时 分 秒 년 월 일'.split(' ')

let valueWords: ReadonlySet<string> | undefined

/** The words that can be part of a date or an amount, in lower case. Names can be cut to three or more letters. */
function wordsOfValues(): ReadonlySet<string> {
  const dates = Array.from({ length: 12 }, (_, month) => (10 + 31 * month) * DAY_MS)
  const days = Array.from({ length: 7 }, (_, day) => day * DAY_MS)
  const texts = LANGUAGES.flatMap((language) => [
    ...dates.map(new Intl.DateTimeFormat(language, { month: 'long' }).format),
    ...dates.map(new Intl.DateTimeFormat(language, { month: 'short', day: 'numeric' }).format),
    ...dates.map(new Intl.DateTimeFormat(language, { month: 'long', day: 'numeric' }).format),
    ...days.map(new Intl.DateTimeFormat(language, { weekday: 'long' }).format),
  ])
  const names = texts.join(' ').toLowerCase().match(WORD) ?? []
  const cut = names.flatMap((name) => Array.from(name, (_, at) => name.slice(0, Math.max(3, at + 1))))
  return new Set([...cut, ...UNITS, ...Intl.supportedValuesOf('currency').map((code) => code.toLowerCase())])
}

export function isFormula(cell: string): boolean {
  return FORMULA_START.test(cell) && !HARMLESS.test(cell)
}

/** The reader's locale decides what is converted, so this accepts digits among any signs and words of values. */
function looksLikeValue(text: string): boolean {
  if (TRUTH_VALUE.test(text.trim()) || ERROR_VALUE.test(text)) return true
  if (!/\p{Nd}/u.test(text)) return false
  valueWords ??= wordsOfValues()
  for (const [word] of text.toLowerCase().replace(LETTERS_AFTER_DIGIT, '$1 ').matchAll(WORD))
    if (!valueWords.has(word)) return false
  return true
}

/** The first line of a file. */
export function spreadsheetHeader(names: readonly (string | null)[], delimiter: string): string {
  return BYTE_ORDER_MARK + spreadsheetLine(names, [], delimiter)
}

/** `isValue` is true for the columns of numbers, truth values, dates and times, which a spreadsheet should convert. */
export function spreadsheetLine(
  cells: readonly (string | null)[],
  isValue: readonly boolean[],
  delimiter: string,
): string {
  const delimiters = [delimiter, ...SPREADSHEET_DELIMITERS]
  const fields = cells.map((cell, at) => {
    const isMarked =
      cell !== null && (isFormula(cell) || (isValue[at] ? LONG_INTEGER.test(cell) : looksLikeValue(cell)))
    return csvField(isMarked ? `'${cell}` : cell, delimiters)
  })
  return `${fields.join(delimiter)}\n`
}
