/** The CSV reader and writer, with detection of the dialect and the column names. */
import { BadInput, mapRecords, quoteValue, withInputPosition } from '../bad-input.ts'
import type { ImportOptions } from '../options.ts'
import { type CsvDialect, CsvParser, type CsvRecord } from './csv-parser.ts'
import { prepend } from './input.ts'
import type { FileRow, RowFile } from './rows.ts'

/** The NULL marker for where an empty cell cannot express it, as in PostgreSQL and MySQL. */
export const NULL_MARK = '\\N'

const DELIMITERS = ['\t', ';', ',', '|']
/** The maximum number of characters searched for the end of the first line. */
const HEAD_LENGTH_MAX = 1024 * 1024
/** A quoted cell, or as much of it as has been read. */
const QUOTED_CELL = /(?<=^|[\t;,|])(?:"[^"]*(?:"|$))+/g
/** Excel's `sep=` directive on the first line. */
const SEPARATOR_LINE = /^"?sep=(.)"?$/i

export interface CsvReadOptions {
  readonly nulls: readonly string[]
  /** Supplies the column names for a file without a header. */
  readonly namesOf: (width: number) => readonly string[]
  /** Called for each skipped line that may have been meant as a row of NULLs. */
  readonly onEmpty?: (line: number) => void
}

export async function openCsv(
  texts: AsyncGenerator<string>,
  options: ImportOptions,
  { nulls, namesOf, onEmpty }: CsvReadOptions,
): Promise<RowFile> {
  const { text, line, width, dialect } = await headOf(texts, options)
  const onAnyEmpty = (at: number, cells: number): void => {
    if (cells === width) onEmpty?.(at)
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
  const rows = mapRecords(prepend(batch.slice(hasHeader ? 1 : 0), records), (record) => rowOf(record, names))
  return { names, namesAt: first.position, hasSemicolons: dialect.delimiter === ';', rows }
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
  let text = ''
  let isEnded = false
  for (let line = 1; ; ) {
    // A line break in a quoted column name does not end the header.
    const isHeader = hasHeader && line >= (options.headerLine ?? 1)
    const masked = isHeader ? text.replace(QUOTED_CELL, (cell) => '"'.repeat(cell.length)) : text
    const found = /\r*\n|\r(?=[^\r\n])/.exec(masked)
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
    const bare = first.replace(/"[^"]*"/g, '""')
    delimiter ??= delimiterOf(bare, hasHeader, line)
    const others = bare.split(delimiter).slice(1)
    const isSpaced = hasHeader && others.length > 0 && others.every((name) => name.startsWith(' '))
    return {
      text,
      line,
      width: others.length + 1,
      dialect: { delimiter, lineEnd: found?.[0] === '\r' ? '\r' : '\n', isSpaced },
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

/** Spreadsheets leave empty cells after the last column and in unnamed columns, so those are accepted. */
function rowOf({ position, cells }: CsvRecord, names: readonly string[]): FileRow {
  if (cells.length < names.length && names.slice(cells.length).some((name) => name !== '')) {
    const what = `expected ${names.length} cells, but found ${cells.length}: ${quoteValue(cells.join(','))}`
    throw new BadInput(what, 'keep the delimiters of empty cells, and quote cells that contain line breaks')
  }
  for (let at = 0; at < cells.length; at++) {
    const cell = cells[at] ?? ''
    if (cell === '' || (names[at] ?? '') !== '') continue
    const remedy =
      'quote cells that contain the delimiter, or use --header-line N if a title precedes the header'
    throw new BadInput(`cell ${at + 1} (${quoteValue(cell)}) has no column name in the header`, remedy)
  }
  return { position, names, cells }
}

const UNUSUAL = /["\r\n]|^\s|\s$|^$|^\\N$/

/** Formats a row with its line feed. NULL is an empty cell, and the empty string is quoted. */
export function csvLine(cells: readonly (string | null)[], delimiter: string): string {
  // An empty row would be skipped on import.
  if (cells.every((cell) => cell === null)) return `${NULL_MARK}${delimiter.repeat(cells.length - 1)}\n`
  const texts = cells.map((cell) => {
    if (cell === null) return ''
    return UNUSUAL.test(cell) || cell.includes(delimiter) ? `"${cell.replaceAll('"', '""')}"` : cell
  })
  return `${texts.join(delimiter)}\n`
}
