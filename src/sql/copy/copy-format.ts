/** The formats of COPY, and how text and CSV write and read the fields of one line. */

import { SqlFailure } from '../errors/failure.ts'
import { textOfUtf8 } from '../types/postgres/bytes-input.ts'

export interface CopyFormat {
  readonly kind: 'text' | 'csv' | 'binary'
  /** This, the quote and the escape are ASCII characters. */
  readonly delimiter: string
  readonly nullText: string
  readonly header: boolean | 'match'
  readonly quote: string
  readonly escape: string
  /** Names of columns. */
  readonly forceQuote: readonly string[] | 'all'
  readonly forceNotNull: readonly string[]
  readonly forceNull: readonly string[]
}

export interface CopyField {
  readonly text: string
  /** It is written exactly as the text for NULL. */
  readonly isNull: boolean
}

export const BINARY_SIGNATURE = Buffer.from('PGCOPY\n\xff\r\n\0', 'latin1')
export const END_MARKER = '\\.'

const LETTERS = 'bfnrtv'
const CONTROLS = '\b\f\n\r\t\v'
/** Several escaped bytes can form one character. */
const ESCAPES = /((?:\\(?:[0-7]{1,3}|x[\da-fA-F]{1,2})){1,4096})|\\([\s\S]?)/g

export function badFormat(message: string, hint = ''): SqlFailure {
  return new SqlFailure('COPY_FORMAT', [message, hint])
}

/** For each column, whether the option names it. Throws SqlFailure if it names any other. */
export function forcedColumns(
  names: readonly string[],
  columns: readonly { name: string }[],
  option: string,
): boolean[] {
  const known = new Set(columns.map(({ name }) => name))
  const other = names.find((name) => !known.has(name))
  if (other !== undefined)
    throw new SqlFailure('COPY_COLUMN', [`${option} column "${other}" not referenced by COPY`])
  const forced = new Set(names)
  return columns.map(({ name }) => forced.has(name))
}

/** Returns the function that writes a field that is not NULL. */
export function fieldPrinter(format: CopyFormat, width: number): (text: string, isForced: boolean) => string {
  const { kind, delimiter, nullText, quote } = format
  if (kind === 'text') {
    const special = anyOf(`\\${CONTROLS}${delimiter}`)
    return (text) => text.replace(special, (found) => `\\${LETTERS[CONTROLS.indexOf(found)] ?? found}`)
  }
  const special = anyOf(`\r\n${delimiter}${quote}`)
  const escaped = anyOf(quote + format.escape)
  return (text, isForced) =>
    isForced || text === nullText || text.search(special) >= 0 || (width === 1 && text === END_MARKER)
      ? quote + text.replace(escaped, (found) => format.escape + found) + quote
      : text
}

function anyOf(characters: string): RegExp {
  const codes = [...characters].map((one) => `\\x${one.charCodeAt(0).toString(16).padStart(2, '0')}`)
  return new RegExp(`[${codes.join('')}]`, 'g')
}

/** Splits a line into its fields, but no more than `most`. Throws SqlFailure. */
export function splitLine(line: string, format: CopyFormat, most: number): CopyField[] {
  const fields: CopyField[] = []
  for (let start = 0; start <= line.length && fields.length < most; ) {
    const [text, end] = (format.kind === 'csv' ? readCsvField : readTextField)(line, start, format)
    fields.push({
      text,
      isNull: end - start === format.nullText.length && line.startsWith(format.nullText, start),
    })
    start = end + 1
  }
  return fields
}

function readTextField(
  line: string,
  start: number,
  { delimiter, nullText }: CopyFormat,
): [text: string, end: number] {
  let end = start
  while (end < line.length && line[end] !== delimiter) end += line[end] === '\\' ? 2 : 1
  const raw = line.slice(start, end)
  return [raw === nullText ? raw : raw.replace(ESCAPES, unescaped), start + raw.length]
}

function unescaped(_all: string, bytes: string | undefined, letter: string): string {
  if (bytes === undefined) return (letter && CONTROLS[LETTERS.indexOf(letter)]) ?? letter
  const codes = bytes.split('\\').slice(1)
  return textOfUtf8(
    Buffer.from(codes.map((digits) => Number(digits[0] === 'x' ? `0${digits}` : `0o${digits}`))),
  )
}

/** As in PostgreSQL, quotes may begin and end anywhere in a field. */
function readCsvField(line: string, start: number, format: CopyFormat): [text: string, end: number] {
  const { delimiter, quote } = format
  const parts: string[] = []
  let from = start
  let at = start
  let isQuoted = false
  for (; at < line.length && (isQuoted || line[at] !== delimiter); at++) {
    const isEscape =
      isQuoted && line[at] === format.escape && (line[at + 1] === quote || line[at + 1] === format.escape)
    if (!isEscape && line[at] !== quote) continue
    parts.push(line.slice(from, at))
    from = at + 1
    if (isEscape) at++
    else isQuoted = !isQuoted
  }
  if (isQuoted) throw badFormat('unterminated CSV quoted field')
  return [parts.join('') + line.slice(from, at), at]
}
