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

export const TEXT_FORMAT: CopyFormat = {
  kind: 'text',
  delimiter: '\t',
  nullText: '\\N',
  header: false,
  quote: '"',
  escape: '"',
  forceQuote: [],
  forceNotNull: [],
  forceNull: [],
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
    const escaped = (found: string): string => `\\${LETTERS[CONTROLS.indexOf(found)] ?? found}`
    return (text) => (text.search(special) < 0 ? text : text.replace(special, escaped))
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

/** The text of a field that may have escapes or quotes. Throws SqlFailure. */
export function fieldText(raw: string, format: CopyFormat): string {
  if (format.kind === 'csv') return raw.includes(format.quote) ? unquoted(raw, format) : raw
  return raw.includes('\\') ? raw.replace(ESCAPES, unescaped) : raw
}

function unescaped(_all: string, bytes: string | undefined, letter: string): string {
  if (bytes === undefined) return (letter && CONTROLS[LETTERS.indexOf(letter)]) ?? letter
  const codes = bytes.split('\\').slice(1)
  return textOfUtf8(
    Buffer.from(codes.map((digits) => Number(digits[0] === 'x' ? `0${digits}` : `0o${digits}`))),
  )
}

/** As in PostgreSQL, quotes may begin and end anywhere in a field. */
function unquoted(raw: string, format: CopyFormat): string {
  const quote = format.quote.charCodeAt(0)
  const escaping = format.escape.charCodeAt(0)
  let text = ''
  let from = 0
  let isQuoted = false
  for (let at = 0; at < raw.length; at++) {
    const unit = raw.charCodeAt(at)
    if (unit !== quote && unit !== escaping) continue
    const next = raw[at + 1]
    const isEscape = isQuoted && unit === escaping && (next === format.quote || next === format.escape)
    if (!isEscape && unit !== quote) continue
    text += raw.slice(from, at)
    from = at + 1
    if (isEscape) at++
    else isQuoted = !isQuoted
  }
  return text + raw.slice(from)
}
