/** The order of day and month in dates such as 05.11.2023. The whole file decides it, before any row is written. */
import type { SqlType } from '../../sql/types/sql-type.ts'
import { BadInput, quoteValue, type RecordBatches } from '../bad-input.ts'
import { jsonText } from '../files/json-lines.ts'
import { type CellLocale, type FileRow, isJsonCell, spelledName } from '../files/rows.ts'
import type { ImportOptions } from '../options.ts'
import { DATE_KINDS, fullYear, MONTHS } from './cell-reader.ts'
import { indexOfName, isImported } from './column-names.ts'
import type { TransferColumn } from './table.ts'

type DateOrder = NonNullable<CellLocale['dateOrder']>
/** The first cell of a column that allows only this order, and the first that allows both. */
type Evidence = Partial<Record<DateOrder | 'open', { readonly text: string; readonly position: number }>>

/** Three numbers of which the year is the last. They are no part of a time, an offset or a longer date. */
const YEAR_LAST = /(?<![\d:./+-])(\d\d?)(?:[-/.]|[ ,]+)(\d\d?)(?:[-/.]|[ ,]+)(\d+)(?![\d:])/g
const MONTH_NAME = new RegExp(`(?<![a-z/])(?:${MONTHS.map((name) => name.slice(0, 3)).join('|')})`, 'i')
const YEAR_FIRST = /^\d{4}-/
const WHOLE = /.+/gs
/** An element of an array, or a bound of a range. */
const PART = /"[^"]*"|[^{}[\](),"]+/g
const USE_FLAG = 'use --date-order dmy or --date-order mdy'

export function hasDates({ type, isDateRange }: TransferColumn): boolean {
  return isDateRange === true || DATE_KINDS.has(elementOf(type).kind)
}

export function elementOf(type: SqlType): SqlType {
  return type.kind === 'array' ? type.element : type
}

function replaceDates(
  text: string,
  { type }: TransferColumn,
  replace: (first: number, second: number, year: string) => string,
): string {
  return text.replace(DATE_KINDS.has(type.kind) ? WHOLE : PART, (date) =>
    MONTH_NAME.test(date)
      ? date
      : date.replace(YEAR_LAST, (_, a, b, year) => replace(Number(a), Number(b), year)),
  )
}

function allowsBoth(first: number, second: number): boolean {
  return first !== second && Math.min(first, second) >= 1 && Math.max(first, second) <= 12
}

function ambiguity(column: TransferColumn, text: string, position?: number): BadInput {
  const message = `column ${column.name}: ${quoteValue(text)} could have the day or the month first`
  return new BadInput(message, USE_FLAG, position)
}

/** Applies --date-order and --first-year, so that COPY reads what they mean. Throws BadInput rather than guess. */
export function monthFirst(
  text: string,
  column: TransferColumn,
  { dateOrder, firstYear }: CellLocale,
): string {
  return replaceDates(text, column, (first, second, year) => {
    if (dateOrder === undefined && allowsBoth(first, second)) throw ambiguity(column, text)
    const full = firstYear !== undefined && year.length === 2 ? fullYear(year, firstYear) : year
    return dateOrder === 'dmy' ? `${second}/${first}/${full}` : `${first}/${second}/${full}`
  })
}

/**
 * Gives each column the order that its dates show, or else the one that the other columns agree on. Throws BadInput if
 * a date remains ambiguous.
 */
export async function dateOrdersIn(
  rows: RecordBatches<FileRow> | (readonly (FileRow | BadInput)[])[],
  columns: readonly TransferColumn[],
  options: ImportOptions,
): Promise<Map<string, DateOrder>> {
  const known = columns.map(({ name }) => name)
  const found = new Map<TransferColumn, Evidence>()
  const byName = new Map<string, TransferColumn | undefined>()
  const columnOf = (name: string, names: readonly string[]): TransferColumn | undefined => {
    if (!byName.has(name)) {
      const column = isImported(name, names, options.columns) ? columns[indexOfName(known, name)] : undefined
      byName.set(name, column && hasDates(column) ? column : undefined)
    }
    return byName.get(name)
  }
  const note = ({ names, cells, position }: FileRow): void => {
    for (let at = 0; at < cells.length; at++) {
      const cell = cells[at] ?? null
      const column = cell === null ? undefined : columnOf(spelledName(names[at] ?? '', at), names)
      if (column === undefined) continue
      const text = isJsonCell(cell) ? jsonText(cell.json) : `${cell}`
      if (YEAR_FIRST.test(text) || text === options.null) continue
      replaceDates(text, column, (first, second, year) => {
        const kind = evidenceIn(first, second, year.length === 4 || options.firstYear !== undefined)
        if (kind !== null) found.getOrInsert(column, {})[kind] ??= { text, position }
        return ''
      })
    }
  }
  try {
    for await (const batch of rows) for (const row of batch) if (!(row instanceof BadInput)) note(row)
  } catch (error) {
    // The import reports it when it gets there.
    if (!(error instanceof BadInput)) throw error
  }
  const shown = (['dmy', 'mdy'] as const).filter((order) => found.values().some((one) => one[order]))
  const orders = new Map<string, DateOrder>()
  for (const [column, { dmy, mdy, open }] of found) {
    if (dmy && mdy)
      throw new BadInput(
        `column ${column.name}: ${quoteValue(dmy.text)} has the day first, and ${quoteValue(mdy.text)} the month`,
        `correct the file, or ${USE_FLAG}`,
        Math.max(dmy.position, mdy.position),
      )
    const order = dmy ? 'dmy' : mdy ? 'mdy' : shown.length === 1 ? shown[0] : undefined
    if (order === undefined) throw ambiguity(column, open?.text ?? '', open?.position)
    orders.set(column.name, order)
  }
  return orders
}

/** Unless the last number is known to be the year, 24-01-05 may have the year first. */
function evidenceIn(first: number, second: number, endsInYear: boolean): keyof Evidence | null {
  if (allowsBoth(first, second)) return 'open'
  if (first > 12 && first <= 31 && second <= 12 && endsInYear) return 'dmy'
  return second > 12 && second <= 31 && first <= 12 ? 'mdy' : null
}
