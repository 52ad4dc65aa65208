/** The formats of COPY, and how text and CSV write and read the fields of one line. */

import { anyOf, escaper } from '../../lib/escapes.ts'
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
const BACKSLASH = 0x5c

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
    const controls = [...CONTROLS].map((control, at) => [control, `\\${LETTERS[at]}`])
    return escaper({ [delimiter]: `\\${delimiter}`, '\\': '\\\\', ...Object.fromEntries(controls) })
  }
  const special = anyOf(`\r\n${delimiter}${quote}`)
  const escaped = escaper({ [quote]: format.escape + quote, [format.escape]: format.escape + format.escape })
  return (text, isForced) =>
    isForced || text === nullText || special.test(text) || (width === 1 && text === END_MARKER)
      ? quote + escaped(text) + quote
      : text
}

/** The text of a field that may have escapes or quotes. Throws SqlFailure. */
export function fieldText(raw: string, format: CopyFormat): string {
  if (format.kind === 'csv') return raw.includes(format.quote) ? unquoted(Buffer.from(raw), format) : raw
  return raw.includes('\\') ? unescaped(Buffer.from(raw)) : raw
}

/** The byte that each byte stands for after a backslash. */
const UNESCAPED = Uint8Array.from({ length: 256 }, (_none, byte) => {
  const at = LETTERS.indexOf(String.fromCharCode(byte))
  return at < 0 ? byte : CONTROLS.charCodeAt(at)
})

/** Overwrites `bytes`. Several escaped bytes can form one character. */
function unescaped(bytes: Buffer): string {
  let length = 0
  let hasCodes = false
  for (let at = 0; at < bytes.length; at++) {
    let byte = bytes[at] as number
    if (byte === BACKSLASH) {
      if (++at === bytes.length) break
      byte = UNESCAPED[bytes[at] as number] as number
      const radix = byte === 0x78 ? 16 : 8
      const first = radix === 16 ? at + 1 : at
      let code = 0
      let end = first
      for (; end < first + (radix === 16 ? 2 : 3) && digitOf(bytes[end] ?? 0) < radix; end++)
        code = code * radix + digitOf(bytes[end] as number)
      if (end > first) {
        byte = code
        at = end - 1
        hasCodes = true
      }
    }
    bytes[length++] = byte
  }
  return hasCodes ? textOfUtf8(bytes.subarray(0, length)) : bytes.toString('utf8', 0, length)
}

/** Returns 16 for a byte that is not a hexadecimal digit. */
function digitOf(byte: number): number {
  if (byte >= 0x30 && byte <= 0x39) return byte - 0x30
  const letter = byte | 0x20
  return letter >= 0x61 && letter <= 0x66 ? letter - 0x57 : 16
}

/** Overwrites `bytes`. As in PostgreSQL, quotes may begin and end anywhere in a field. */
function unquoted(bytes: Buffer, format: CopyFormat): string {
  const quote = format.quote.charCodeAt(0)
  const escaping = format.escape.charCodeAt(0)
  let length = 0
  let isQuoted = false
  for (let at = 0; at < bytes.length; at++) {
    const isEscape =
      isQuoted && bytes[at] === escaping && (bytes[at + 1] === quote || bytes[at + 1] === escaping)
    if (!isEscape && bytes[at] === quote) isQuoted = !isQuoted
    else bytes[length++] = bytes[isEscape ? ++at : at] as number
  }
  return bytes.toString('utf8', 0, length)
}
