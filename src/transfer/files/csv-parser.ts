/** A streaming CSV parser (RFC 4180). Each record carries the number of its first line. */
import { BadInput, quoteValue } from '../bad-input.ts'
import { RECORD_LENGTH_MAX, TOO_LONG } from './text.ts'

export interface CsvDialect {
  readonly delimiter: string
  /** '\r' only if the file has no other line ending. */
  readonly lineEnd: '\n' | '\r'
  /** The file has a space after each delimiter, as in hand-written files. */
  readonly isSpaced: boolean
  /** False if a quote is an ordinary character. */
  readonly hasQuotes: boolean
  /** Unquoted cells with these values are NULL, like empty cells. */
  readonly nulls: readonly string[]
  /** Called for each line that is skipped because all its cells are empty, with the number of cells. */
  readonly onEmpty?: (line: number, cells: number) => void
}

export interface CsvRecord {
  readonly position: number
  readonly cells: (string | null)[]
  /** The source lines of a record that has several. */
  readonly lines?: readonly string[]
}

export const DELIMITERS = ['\t', ';', ',', '|']
const QUOTE = '"'
/** An incomplete record longer than this is only parsed again once its length has doubled. */
const SHORT_LENGTH = 256 * 1024
export const NO_QUOTES = 'use --no-quotes if quotes are ordinary characters in this file'
const DOUBLE_IT = `write a quote inside a quoted cell as two quotes (""), or ${NO_QUOTES}`

export class CsvParser {
  readonly #dialect: CsvDialect
  #text = ''
  #at = 0
  #reparseLength = 0
  /** The line number of the next record. */
  line: number

  constructor(dialect: CsvDialect, firstLine: number) {
    this.#dialect = dialect
    this.line = firstLine
  }

  /** Returns the records that `text` completes, skipping empty rows. Throws BadInput. */
  push(text: string): (CsvRecord | BadInput)[] {
    this.#text += text
    if (this.#text.length < this.#reparseLength) return []
    const records = this.#records()
    const { length } = this.#text
    if (length > RECORD_LENGTH_MAX && records.length === 0) {
      throw new BadInput(TOO_LONG, `check for an unclosed quote, or ${NO_QUOTES}`, this.line)
    }
    this.#reparseLength = length < SHORT_LENGTH ? 0 : Math.min(2 * length, RECORD_LENGTH_MAX)
    return records
  }

  end(): (CsvRecord | BadInput)[] {
    if (this.#text !== '') this.#text += this.#dialect.lineEnd
    const records = this.#records()
    if (this.#text === '') return records
    const what = `a quote is not closed before the end of the file: ${quoteValue(this.#text)}`
    return [...records, new BadInput(what, DOUBLE_IT, this.line)]
  }

  #records(): (CsvRecord | BadInput)[] {
    const { delimiter, lineEnd, hasQuotes } = this.#dialect
    const text = this.#text
    const records: (CsvRecord | BadInput)[] = []
    for (let end = text.indexOf(lineEnd); end >= 0; end = text.indexOf(lineEnd, this.#at)) {
      // A file that starts with CR line ends may go on with CRLF.
      if (lineEnd === '\r' && text[this.#at] === '\n') this.#at++
      const line = withoutReturn(text.slice(this.#at, end))
      if (hasQuotes && line.includes(QUOTE)) {
        const record = this.#quotedRecord()
        if (record === null) break
        records.push(record)
        continue
      }
      const cells = line.split(delimiter)
      if (cells.some((cell) => cell.trim() !== '')) {
        records.push({ position: this.line, cells: cells.map((cell) => this.#unquotedCell(cell)) })
      } else this.#dialect.onEmpty?.(this.line, cells.length)
      this.#at = end + 1
      this.line++
    }
    this.#text = text.slice(this.#at)
    this.#at = 0
    return records
  }

  /** Returns null if the record is incomplete. */
  #quotedRecord(): CsvRecord | BadInput | null {
    const { delimiter, lineEnd, isSpaced } = this.#dialect
    const text = this.#text
    const position = this.line
    const cells: (string | null)[] = []
    let stray = ''
    let at = this.#at
    for (let end = -1; at !== end + 1 || end < 0;) {
      const opening = isSpaced && text[at] === ' ' ? at + 1 : at
      const closing = text[opening] === QUOTE ? closingQuote(text, opening) : null
      if (closing === -1) return null
      const from = closing === null ? at : closing + 1
      if (end < from) end = text.indexOf(lineEnd, from)
      if (end < 0) return null
      const next = text.indexOf(delimiter, from)
      const isLast = next < 0 || next > end
      const bare = isLast ? withoutReturn(text.slice(from, end)) : text.slice(from, next)
      if (closing === null) cells.push(this.#unquotedCell(bare))
      else cells.push(text.slice(opening + 1, closing).replaceAll('""', QUOTE))
      if (closing !== null && bare.trim() !== '') stray ||= bare
      at = (isLast ? end : next) + 1
    }
    for (let from = this.#at; from < at; from = text.indexOf(lineEnd, from) + 1) this.line++
    const lastLine = this.line - 1
    const lines = lastLine > position ? text.slice(this.#at, at - 1).split(lineEnd) : null
    this.#at = at
    if (stray === '') return lines === null ? { position, cells } : { position, cells, lines }
    const remedy = DELIMITERS.includes(stray.charAt(0))
      ? `check --delimiter, use --header-line N if a title precedes the header, or ${NO_QUOTES}`
      : DOUBLE_IT
    const where = lines === null ? '' : `, in a record that runs to line ${lastLine}`
    return new BadInput(`unexpected ${quoteValue(stray)} after a closing quote${where}`, remedy, position)
  }

  #unquotedCell(cell: string): string | null {
    const { isSpaced, nulls } = this.#dialect
    const text = isSpaced ? cell.trim() : cell
    return text === '' || nulls.includes(text) ? null : text
  }
}

/** Returns -1 if the closing quote has not arrived yet. */
function closingQuote(text: string, opening: number): number {
  let at = text.indexOf(QUOTE, opening + 1)
  while (at >= 0 && text[at + 1] === QUOTE) at = text.indexOf(QUOTE, at + 2)
  return at
}

function withoutReturn(line: string): string {
  let end = line.length
  while (line[end - 1] === '\r') end--
  return line.slice(0, end)
}
