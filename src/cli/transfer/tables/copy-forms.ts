/**
 * The further forms of a cell that COPY reads, such as 01/02/2024 and `today`. They are accepted for a column whose
 * type is known, but no type is inferred from them.
 */
import { SqlFailure } from '../../../sql/errors/failure.ts'
import { readPostgresText } from '../../../sql/types/postgres/text-form.ts'
import type { SessionClock } from '../../../sql/types/postgres/text-settings.ts'
import { printValue } from '../../../sql/types/print.ts'
import type { SqlType } from '../../../sql/types/sql-type.ts'
import type { Value } from '../../../sql/types/value.ts'
import { BadInput, quoteValue } from '../bad-input.ts'
import { jsonText } from '../files/json-lines.ts'
import { type CellLocale, type FileCell, isJsonCell } from '../files/rows.ts'
import type { TransferStats } from '../task.ts'
import {
  DATE_KINDS,
  fullYear,
  lostDetail,
  MONTHS,
  NUMBER_KINDS,
  POINT_OR_THOUSANDS,
  readCell,
  valueOfText,
} from './cell-reader.ts'
import type { SqlText } from './sql-requests.ts'
import type { TransferColumn } from './table.ts'

/** Three numbers of which the year is the last. They are no part of a time, an offset or a longer date. */
const YEAR_LAST = /(?<![\d:./+-])(\d\d?)(?:[-/.]|[ ,]+)(\d\d?)(?:[-/.]|[ ,]+)(\d+)(?![\d:])/g
const MONTH_NAME = new RegExp(`(?<![a-z/])(?:${MONTHS.map((name) => name.slice(0, 3)).join('|')})`, 'i')
const WHOLE = /.+/gs
const ELEMENT = /"[^"]*"|[^{},"]+/g
const MONTH_FIRST =
  'has dates whose day and month could be swapped. They were read month first, as COPY reads them (use --date-order dmy for day first, or --date-order mdy to confirm)'
const AS_FRACTION =
  'has numbers whose point could separate thousands. They were read as fractions, as COPY reads them (use --decimal comma for thousands, or --decimal point to confirm)'

export class CopyCellReader {
  readonly #tally: TransferStats
  /** As in one COPY, `now` and `today` have the same value in all rows. */
  readonly #now = { micros: Date.now() * 1000, timeZone: 'UTC' }
  readonly #clock: SessionClock = { readClock: () => this.#now }

  constructor(tally: TransferStats) {
    this.#tally = tally
  }

  /** Throws the BadInput of readCell() if COPY would refuse the cell too. */
  read(cell: FileCell, column: TransferColumn, locale: CellLocale): SqlText {
    const { name, type } = column
    let text = isJsonCell(cell) && cell.json.startsWith('"') ? jsonText(cell.json) : cell
    let refusal: BadInput | null = null
    try {
      text = readCell(cell, column, locale)
      // readCell() does not apply the locale to the elements of an array.
      if (text === null || type.kind !== 'array' || !DATE_KINDS.has(type.element.kind)) return text
    } catch (error) {
      if (!(error instanceof BadInput) || typeof text !== 'string') throw error
      refusal = error
    }
    try {
      const value = this.#readAsCopy(text, column, locale)
      if (value !== null) return value
    } catch (error) {
      if (!(error instanceof SqlFailure)) throw error
    }
    const message = `column ${name}: ${quoteValue(text)} does not agree with --date-order or --first-year`
    throw refusal ?? new BadInput(message, 'write its dates as 2024-01-31')
  }

  /** Returns null, or throws SqlFailure, if the text is no value of the column. */
  #readAsCopy(text: string, { name, type, maxLength }: TransferColumn, locale: CellLocale): SqlText {
    if (type.kind === 'text') {
      const characters = [...text]
      const isPadded = characters.every((character, at) => at < maxLength || character === ' ')
      return isPadded ? characters.slice(0, maxLength).join('') : null
    }
    // --decimal comma says that a point is no decimal separator.
    if (NUMBER_KINDS.has(type.kind) && locale.decimal === 'comma' && text.includes('.')) return null
    const hasDates = DATE_KINDS.has((type.kind === 'array' ? type.element : type).kind)
    const { ordered, isAmbiguous } = hasDates
      ? monthFirst(text, type.kind === 'array' ? ELEMENT : WHOLE, locale)
      : { ordered: text, isAmbiguous: false }
    // An import converts a TIMESTAMP with a time zone to UTC.
    const readAs: SqlType = type.kind === 'timestamp' ? { kind: 'datetime' } : type
    const read = readPostgresText(ordered, readAs, 'UTC', { clock: this.#clock })
    const value = printValue(read as NonNullable<Value>, type)
    valueOfText(value, type)
    if (hasDates && hasOtherCentury(ordered, value, locale)) return null
    const example = `${quoteValue(text)} as ${value}`
    if (isAmbiguous) this.#tally.warn(`Column ${name} ${MONTH_FIRST}`, example)
    if (NUMBER_KINDS.has(type.kind) && POINT_OR_THOUSANDS.test(text.trim()))
      this.#tally.warn(`Column ${name} ${AS_FRACTION}`, example)
    if (type.kind === 'date' && lostDetail(text, type) !== null)
      this.#tally.warn(`Column ${name} is DATE, which dropped the time of day`, quoteValue(text))
    return value
  }
}

/** Applies --date-order and --first-year to each match of `dates`, so that COPY reads what they mean. */
function monthFirst(
  text: string,
  dates: RegExp,
  { dateOrder, firstYear }: CellLocale,
): { ordered: string; isAmbiguous: boolean } {
  let isAmbiguous = false
  const reorder = (_: string, first: string, second: string, year: string): string => {
    isAmbiguous ||= dateOrder === undefined && Number(second) <= 12 && Number(first) !== Number(second)
    const full = firstYear !== undefined && year.length === 2 ? fullYear(year, firstYear) : year
    return dateOrder === 'dmy' ? `${second}/${first}/${full}` : `${first}/${second}/${full}`
  }
  const ordered = text.replace(dates, (date) =>
    MONTH_NAME.test(date) ? date : date.replace(YEAR_LAST, reorder),
  )
  return { ordered, isAmbiguous }
}

/** Whether COPY has completed a year of two digits against --first-year, in a form that monthFirst() leaves alone. */
function hasOtherCentury(text: string, value: string, { firstYear }: CellLocale): boolean {
  if (firstYear === undefined || /^\D*$|\bj\d/i.test(text)) return false
  return [...value.matchAll(/\b(\d{4})-\d\d-/g)].some(([, digits]) => {
    const year = Number(digits)
    // The conversion to UTC can change the year.
    const isWritten = [year - 1, year, year + 1].some((near) => text.includes(`${near}`))
    return !isWritten && (year < firstYear || year > firstYear + 99)
  })
}
