/** The CSV reader and writer, with detection of the dialect and the column names. */
import { csvField } from '../../lib/csv-field.ts'
import { isFormula, spreadsheetHeader, spreadsheetLine } from '../../lib/spreadsheet-csv.ts'
import { BadInput, mapRecords, quoteValue, withInputPosition } from '../bad-input.ts'
import type { ExportOptions, ImportOptions } from '../options.ts'
import type { TransferStats } from '../task.ts'
import { type CsvDialect, CsvParser, type CsvRecord, DELIMITERS, NO_QUOTES } from './csv-parser.ts'
import { prepend } from './input.ts'
import type { FileRow, RowFile } from './rows.ts'

/** The NULL marker for where an empty cell cannot express it, as in PostgreSQL and MySQL. */
export const NULL_MARK = '\\N'

/** The maximum number of characters searched for the end of the first line. */
const HEAD_LENGTH_MAX = 1024 * 1024
/** A quoted cell, or as much of it as has been read. */
const QUOTED_CELL = /(?<=^|[\t;,|])(?:"[^"]*(?:"|$))+/g
/** A CR ends a line by itself only once it is clear that no LF follows. Repeated conversions leave CR CR LF. */
const LINE_END = /\r{0,3}\n|\r(?=\r{0,2}[^\r\n]|\r{3})/
/** Excel's `sep=` directive on the first line. */
const SEPARATOR_LINE = /^"?sep=(.)"?$/i

export interface CsvReadOptions {
  readonly tally: TransferStats
  readonly nulls: readonly string[]
  /** Supplies the column names for a file without a header. */
  readonly namesOf: (width: number) => readonly string[]
  /** Called for each skipped line that may have been meant as a row of NULLs. */
  readonly onEmpty?: (line: number) => void
}

export async function openCsv(
  texts: AsyncGenerator<string>,
  options: ImportOptions,
  { tally, nulls, namesOf, onEmpty }: CsvReadOptions,
): Promise<RowFile> {
  const { text, line, width, dialect } = await headOf(texts, options)
  const onAnyEmpty = (at: number, cells: number): void => {
    if (cells === width && text !== '') onEmpty?.(at)
  }
  const records = recordsOf(
    new CsvParser({ ...dialect, nulls, onEmpty: onAnyEmpty }, line),
    prepend(text, texts),
  )
  let batch: readonly (CsvRecord | BadInput)[] = []
  while (batch.length === 0) {
    const { done, value } = await records.next()
    if (done === true)
      return { names: [], namesAt: 0, rows: mapRecords<CsvRecord, FileRow>(records, () => null) }
    batch = value
  }
  const first = batch[0] as CsvRecord | BadInput
  if (first instanceof BadInput) throw first
  const hasHeader = options.header !== false
  const names = hasHeader ? first.cells.map((name) => name?.trim() ?? '') : namesOf(first.cells.length)
  const { delimiter } = dialect
  const checkQuotes = (record: CsvRecord): void => {
    if (options.quotes === undefined) checkStrayQuote(record, delimiter, tally)
  }
  if (hasHeader) checkQuotes(first)
  const rows = mapRecords(prepend(batch.slice(hasHeader ? 1 : 0), records), (record) => {
    const row = rowOf(record, names)
    checkQuotes(record)
    if (hasHeader && names.length > 1 && names.every((name, at) => name === (row.cells[at] ?? '')))
      tally.warn('Read lines that repeat the header as data', `line ${row.position}`)
    return row
  })
  return { names, namesAt: first.position, delimiter, rows }
}

/**
 * Two stray quotes turn the lines between them into one valid cell. The sign of it is that each line would also be a
 * complete row. That is an error with tabs, which text rarely contains and whose writers often do not quote.
 */
function checkStrayQuote(
  { position, cells, lines }: CsvRecord,
  delimiter: string,
  tally: TransferStats,
): void {
  const isRow = (line: string): boolean => line.trim() === '' || line.split(delimiter).length === cells.length
  if (lines === undefined || !lines.every(isRow)) return
  const range = `lines ${position} to ${position + lines.length - 1}`
  const remedy = `${NO_QUOTES}, or --quotes if they enclose cells`
  if (delimiter === '\t' && cells.length > 1)
    throw new BadInput(`quotes join ${range} into one row, but each line could be a row`, remedy, position)
  tally.warn(`Quotes joined lines that could each be a row (${remedy})`, range)
}

interface Head {
  /** The text from the first significant line on. */
  readonly text: string
  readonly line: number
  /** The number of cells in that line. */
  readonly width: number
  readonly dialect: Omit<CsvDialect, 'nulls'>
}

async function headOf(texts: AsyncGenerator<string>, options: ImportOptions): Promise<Head> {
  let { delimiter } = options
  const hasHeader = options.header !== false
  const hasQuotes = options.quotes !== false
  let text = ''
  let isEnded = false
  for (let line = 1; ;) {
    // A line break in a quoted column name does not end the header.
    const isHeader = hasHeader && line >= (options.headerLine ?? 1)
    const masked = isHeader && hasQuotes ? text.replace(QUOTED_CELL, (cell) => '"'.repeat(cell.length)) : text
    const found = LINE_END.exec(masked)
    if (found === null && !isEnded && text.length < HEAD_LENGTH_MAX) {
      const { done, value } = await texts
        .next()
        .catch((error) => Promise.reject(withInputPosition(error, line)))
      isEnded = done === true
      text += value ?? ''
      continue
    }
    const first = text.slice(0, found?.index)
    const declared = SEPARATOR_LINE.exec(first)?.[1]
    const isSkipped = line < (options.headerLine ?? 1) || declared !== undefined || /^[\s,;]*$/.test(first)
    if (found !== null && isSkipped) {
      delimiter ??= declared
      text = text.slice(found.index + found[0].length)
      line++
      continue
    }
    const bare = hasQuotes ? first.replace(/"[^"]*"/g, '""') : first
    delimiter ??= delimiterOf(bare, hasHeader, line)
    const others = bare.split(delimiter).slice(1)
    const isSpaced = hasHeader && others.length > 0 && others.every((name) => name.startsWith(' '))
    return {
      text,
      line,
      width: others.length + 1,
      dialect: { delimiter, lineEnd: found?.[0] === '\r' ? '\r' : '\n', isSpaced, hasQuotes },
    }
  }
}

/** Column names rarely contain a delimiter but values do, so only a header may have several candidates. */
function delimiterOf(line: string, isHeader: boolean, position: number): string {
  const countOf = (delimiter: string): number => line.split(delimiter).length
  const found = DELIMITERS.filter((one) => line.includes(one)).sort((a, b) => countOf(b) - countOf(a))
  if (found.length > 1 && !isHeader) {
    throw new BadInput(
      `the delimiter is ambiguous: it could be ${found.map(quoteValue).join(' or ')}`,
      'specify it with --delimiter',
      position,
    )
  }
  return found[0] ?? ','
}

async function* recordsOf(
  parser: CsvParser,
  texts: AsyncIterable<string>,
): AsyncGenerator<readonly (CsvRecord | BadInput)[]> {
  try {
    for await (const text of texts) yield parser.push(text)
  } catch (error) {
    throw withInputPosition(error, parser.line)
  }
  yield parser.end()
}

/**
 * Spreadsheets leave empty cells after the last column and in unnamed columns, so those are accepted. Only the first
 * columns may have values without a name: that is how data frames write their index.
 */
function rowOf({ position, cells, lines }: CsvRecord, names: readonly string[]): FileRow {
  const misfit = (what: string, remedy: string): BadInput =>
    lines === undefined
      ? new BadInput(what, remedy)
      : new BadInput(`${what}; quotes extend the record to line ${position + lines.length - 1}`, NO_QUOTES)
  if (cells.length < names.length && names.slice(cells.length).some((name) => name !== '')) {
    const what = `expected ${names.length} cells, but found ${cells.length}: ${quoteValue(cells.join(','))}`
    throw misfit(
      what,
      'keep the delimiters of empty cells, quote cells that contain line breaks, or check --delimiter',
    )
  }
  const firstNamed = names.findIndex((name) => name !== '')
  for (let at = Math.max(0, firstNamed); at < cells.length; at++) {
    const cell = cells[at] ?? ''
    if (cell === '' || (names[at] ?? '') !== '') continue
    const remedy =
      'quote cells that contain the delimiter, or use --header-line N if a title precedes the header'
    throw misfit(`cell ${at + 1} (${quoteValue(cell)}) has no column name in the header`, remedy)
  }
  return { position, names, cells }
}

/** `isValue` is as in spreadsheetLine(). */
export type CsvWriter = (cells: readonly (string | null)[], isValue?: readonly boolean[]) => string

/** Returns a formatter for the lines of one file, from its header on. It escapes formulas or warns about them. */
export function csvWriter(
  { delimiter = ',', escapeFormulas }: ExportOptions,
  tally: TransferStats,
): CsvWriter {
  let lines = 0
  return (cells, isValue = []) => {
    const isHeader = lines++ === 0
    if (escapeFormulas === true)
      return isHeader ? spreadsheetHeader(cells, delimiter) : spreadsheetLine(cells, isValue, delimiter)
    for (const cell of cells)
      if (cell !== null && isFormula(cell)) tally.warn(FORMULA_WARNING, quoteValue(cell))
    // The delimiter is detected in the header, so any other one must be quoted there.
    return csvLine(cells, delimiter, isHeader ? DELIMITERS : [])
  }
}

const FORMULA_WARNING = 'A spreadsheet would run some cells as formulas (--escape-formulas keeps them text)'

/** Formats a row with its line feed. */
export function csvLine(
  cells: readonly (string | null)[],
  delimiter: string,
  alsoQuoted: readonly string[] = [],
): string {
  // An empty row would be skipped on import.
  if (cells.every((cell) => cell === null)) return `${NULL_MARK}${delimiter.repeat(cells.length - 1)}\n`
  const delimiters = [delimiter, ...alsoQuoted]
  return `${cells.map((cell) => csvField(cell, delimiters)).join(delimiter)}\n`
}
