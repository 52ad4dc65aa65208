/**
 * The further forms of a cell that COPY reads, such as 1/31/24 and `today`. They are accepted for a column whose
 * type is known, but no type is inferred from them.
 */
import { SqlFailure } from '../../sql/errors/failure.ts'
import { readPostgresText } from '../../sql/types/postgres/text-form.ts'
import type { SessionClock } from '../../sql/types/postgres/text-settings.ts'
import { printValue } from '../../sql/types/print.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { Value } from '../../sql/types/value.ts'
import { BadInput, quoteValue } from '../bad-input.ts'
import { jsonText } from '../files/json-lines.ts'
import { type CellLocale, type FileCell, isJsonCell } from '../files/rows.ts'
import type { TransferStats } from '../task.ts'
import { lostDetail, NUMBER_KINDS, POINT_OR_THOUSANDS, readCell, valueOfText } from './cell-reader.ts'
import { hasDates, monthFirst } from './date-order.ts'
import type { SqlText } from './sql-requests.ts'
import type { TransferColumn } from './table.ts'

const AS_FRACTION =
  'has numbers whose point could separate thousands. They were read as fractions, as COPY reads them (use --decimal comma for thousands, or --decimal point to confirm)'

export interface TimeSettings {
  /** The zone of a time that names none. */
  readonly timeZone: string
  /** The timestamp columns that ignore the zone of a value, as COPY does. The others convert it to UTC. */
  readonly localColumns: ReadonlySet<TransferColumn>
}

export const IN_UTC: TimeSettings = { timeZone: 'UTC', localColumns: new Set() }

export class CopyCellReader {
  readonly #tally: TransferStats
  readonly #times: TimeSettings
  readonly #clock: SessionClock

  constructor(tally: TransferStats, times: TimeSettings) {
    this.#tally = tally
    this.#times = times
    // As in one COPY, `now` and `today` have the same value in all rows.
    const now = { micros: Date.now() * 1000, timeZone: times.timeZone }
    this.#clock = { readClock: () => now }
  }

  /** Throws the BadInput of readCell() if COPY would refuse the cell too. */
  read(cell: FileCell, column: TransferColumn, locale: CellLocale): SqlText {
    const { name, type } = column
    let text = isJsonCell(cell) && cell.json.startsWith('"') ? jsonText(cell.json) : cell
    let refusal: BadInput | null = null
    try {
      text = readCell(cell, column, locale)
      if (text === null || !hasDates(column)) return text
      // readCell() does not apply the locale to the bounds of a range or the elements of an array.
      if (column.isDateRange) return monthFirst(text, column, locale)
      if (type.kind !== 'array') return this.#inZone(text, column)
    } catch (error) {
      if (error instanceof SqlFailure) throw new BadInput(`column ${name}: ${error.message}`, error.hint)
      if (!(error instanceof BadInput) || typeof text !== 'string' || column.isDateRange) throw error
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

  /** `text` is valid in `classic`, which reads it in UTC, and a whole number as microseconds. Throws SqlFailure. */
  #inZone(text: string, column: TransferColumn): string {
    const { timeZone, localColumns } = this.#times
    const isRead = column.type.kind === 'datetime' ? timeZone !== 'UTC' : localColumns.has(column)
    if (!isRead || /^[+-]?\d+$/.test(text)) return text
    const value = this.#valueOf(text, column)
    return value === valueOfText(text, column.type) ? text : printValue(value, column.type)
  }

  /** Throws SqlFailure. */
  #valueOf(text: string, column: TransferColumn): NonNullable<Value> {
    const { name, type } = column
    const { timeZone, localColumns } = this.#times
    const isConverted = type.kind === 'timestamp' && !localColumns.has(column)
    const readAs = (as: SqlType, zone: string): NonNullable<Value> =>
      readPostgresText(text, as, zone, { clock: this.#clock }) as NonNullable<Value>
    const inUtc = type.kind === 'timestamp' ? readAs({ kind: 'datetime' }, 'UTC') : null
    if (isConverted) return inUtc as NonNullable<Value>
    const value = readAs(type, timeZone)
    if (inUtc !== null && value !== inUtc && /\d/.test(text))
      this.#tally.warn(`Column ${name} is TIMESTAMP, which dropped the time zone`, quoteValue(text))
    return value
  }

  /** Returns null, or throws SqlFailure, if the text is no value of the column. */
  #readAsCopy(text: string, column: TransferColumn, locale: CellLocale): SqlText {
    const { name, type, maxLength } = column
    if (type.kind === 'text') {
      const characters = [...text]
      const isPadded = characters.every((character, at) => at < maxLength || character === ' ')
      return isPadded ? characters.slice(0, maxLength).join('') : null
    }
    // --decimal comma says that a point is no decimal separator.
    if (NUMBER_KINDS.has(type.kind) && locale.decimal === 'comma' && text.includes('.')) return null
    const ordered = hasDates(column) ? monthFirst(text, column, locale) : text
    const value = printValue(this.#valueOf(ordered, column), type)
    valueOfText(value, type)
    if (hasDates(column) && hasOtherCentury(ordered, value, locale)) return null
    if (NUMBER_KINDS.has(type.kind) && POINT_OR_THOUSANDS.test(text.trim()))
      this.#tally.warn(`Column ${name} ${AS_FRACTION}`, `${quoteValue(text)} as ${value}`)
    if (type.kind === 'date' && lostDetail(text, type) !== null)
      this.#tally.warn(`Column ${name} is DATE, which dropped the time of day`, quoteValue(text))
    return value
  }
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
