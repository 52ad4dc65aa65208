/** CopyDecoder: turns the input of COPY into rows. The bytes may arrive in pieces of any size. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { readPostgresBinary } from '../types/postgres/binary-form.ts'
import { textOfUtf8 } from '../types/postgres/bytes-input.ts'
import { readPostgresText } from '../types/postgres/text-form.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import {
  BINARY_SIGNATURE,
  badFormat,
  type CopyFormat,
  END_MARKER,
  forcedColumns,
  splitLine,
} from './copy-format.ts'

export interface CopyColumn {
  readonly name: string
  readonly type: SqlType
}

const NEWLINE = 10
const RETURN = 13
const BACKSLASH = 92
const DOT = 46
const BYTE_ORDER_MARK = Buffer.from('\ufeff')
const SHOWN_LENGTH = 100
/** The signature, the flags and the length of the extension. */
const BINARY_HEADER_BYTES = BINARY_SIGNATURE.length + 8

export class CopyDecoder {
  /** The number of the line that is being read, or was read last. In the binary format, each row is a line. */
  line = 0
  readonly #format: CopyFormat
  readonly #columns: readonly CopyColumn[]
  readonly #timeZone: string
  readonly #isNeverNull: readonly boolean[]
  readonly #isNullIfQuoted: readonly boolean[]
  /** The unread input is from `#start` to `#end`. The search for the end of its first line has reached `#at`. */
  #bytes = Buffer.alloc(0)
  #start = 0
  #at = 0
  #end = 0
  #isQuoted = false
  /** The first line determines how all lines end. */
  #lineEnd: '' | '\n' | '\r' | '\r\n' = ''
  /** `marked`: the data has ended, although the input may continue. */
  #stage: 'header' | 'rows' | 'marked' = 'header'
  #isInLine = false
  #hasEnded = false
  /** The column and the text that are being decoded. */
  #column = ''
  #text: string | null = null

  /** Throws SqlFailure. */
  constructor(format: CopyFormat, columns: readonly CopyColumn[], timeZone: string) {
    this.#format = format
    this.#columns = columns
    this.#timeZone = timeZone
    this.#isNeverNull = forcedColumns(format.forceNotNull, columns, 'FORCE_NOT_NULL')
    this.#isNullIfQuoted = forcedColumns(format.forceNull, columns, 'FORCE_NULL')
  }

  get heldBytes(): number {
    return this.#bytes.length
  }

  /** After an error of next(): where it occurred, in the words of PostgreSQL. */
  get context(): string {
    const text =
      this.#text && this.#text.length > SHOWN_LENGTH ? `${this.#text.slice(0, SHOWN_LENGTH)}...` : this.#text
    return `line ${this.line}${this.#column && `, column ${this.#column}`}${text === null ? '' : `: "${text}"`}`
  }

  /** Copies the bytes. */
  push(bytes: Buffer): void {
    if (this.#end + bytes.length > this.#bytes.length) {
      const unread = this.#bytes.subarray(this.#start, this.#end)
      this.#bytes = Buffer.allocUnsafeSlow(bytes.length + Math.ceil(1.5 * unread.length))
      this.#end = unread.copy(this.#bytes)
      this.#at -= this.#start
      this.#start = 0
    }
    this.#end += bytes.copy(this.#bytes, this.#end)
  }

  end(): void {
    this.#hasEnded = true
  }

  /** Returns the next row, or says why there is none. Throws SqlFailure. */
  next(): Value[] | 'more' | 'done' {
    if (this.#stage !== 'marked') {
      if (!this.#isInLine) this.line++
      this.#isInLine = true
      const row = this.#format.kind === 'binary' ? this.#binaryRow() : this.#textRow()
      this.#column = ''
      this.#text = null
      if (row !== null) {
        this.#isInLine = false
        return row === 'header' ? this.next() : row
      }
    }
    if (this.#stage === 'marked' && this.#start < this.#end) {
      if (this.#format.kind === 'binary') throw badFormat('received copy data after EOF marker')
      this.#skipTo(this.#end)
    }
    return this.#hasEnded ? 'done' : 'more'
  }

  #textRow(): Value[] | 'header' | null {
    const format = this.#format
    const columns = this.#columns
    const isFirst = this.#stage === 'header'
    let bytes = this.#takeLine()
    if (bytes === null) return null
    if (isFirst && bytes.subarray(0, 3).equals(BYTE_ORDER_MARK)) bytes = bytes.subarray(3)
    const line = textOfUtf8(bytes)
    this.#stage = line === END_MARKER ? 'marked' : 'rows'
    if (line === END_MARKER) return null
    if (isFirst && format.header === true) return 'header'
    this.#text = line
    const fields = columns.length === 0 && line === '' ? [] : splitLine(line, format, columns.length + 1)
    if (isFirst && format.header === 'match') {
      if (fields.length !== columns.length) throw badFormat('wrong number of fields in header line')
      const at = columns.findIndex(({ name }, index) => fields[index]?.text !== name)
      if (at < 0) return 'header'
      throw badFormat(`column name mismatch in header line field ${at + 1}: expected "${columns[at]?.name}"`)
    }
    if (fields.length > columns.length) throw badFormat('extra data after last expected column')
    return columns.map(({ name, type }, at) => {
      const field = fields[at]
      this.#column = field === undefined ? '' : name
      this.#text = field?.text ?? line
      if (field === undefined) throw badFormat(`missing data for column "${name}"`)
      const isNull = field.isNull
        ? !this.#isNeverNull[at]
        : this.#isNullIfQuoted[at] && field.text === format.nullText
      if (isNull === true) return null
      checkLength(field.text.length, type)
      return readPostgresText(field.text, type, this.#timeZone)
    })
  }

  /** Returns null if no line is complete. */
  #takeLine(): Buffer | null {
    const bytes = this.#bytes
    const isCsv = this.#format.kind === 'csv'
    const quote = isCsv ? this.#format.quote.charCodeAt(0) : -1
    const escaping = isCsv ? this.#format.escape.charCodeAt(0) : BACKSLASH
    for (; this.#at < this.#end; this.#at++) {
      const at = this.#at
      const byte = bytes[at]
      if (byte !== quote && byte !== escaping && byte !== NEWLINE && byte !== RETURN) continue
      const next = at + 1 < this.#end ? bytes[at + 1] : -1
      if (next === -1 && !this.#hasEnded && byte !== NEWLINE) return null
      if (byte === quote) this.#isQuoted = !this.#isQuoted
      else if (byte === escaping && isCsv) {
        if (this.#isQuoted && (next === quote || next === escaping)) this.#at++
      } else if (byte === escaping) {
        if (next === DOT && at > this.#start) throw badFormat('end-of-copy marker corrupt')
        if (next !== -1) this.#at++
      } else if (!this.#isQuoted)
        return this.#endLine(byte === NEWLINE ? '\n' : next === NEWLINE ? '\r\n' : '\r')
      else if (byte === (this.#lineEnd === '\n' ? NEWLINE : RETURN)) this.line++
    }
    return this.#hasEnded && this.#start < this.#end ? this.#endLine('') : null
  }

  #endLine(ending: '' | '\n' | '\r' | '\r\n'): Buffer {
    const isCsv = this.#format.kind === 'csv'
    this.#lineEnd ||= ending
    if (ending !== '' && ending !== this.#lineEnd) {
      const what = ending === '\n' || this.#lineEnd === '\r' ? 'newline' : 'carriage return'
      throw badFormat(
        `${isCsv ? 'unquoted' : 'literal'} ${what} found in data`,
        'all lines must end as the first one does',
      )
    }
    const line = this.#bytes.subarray(this.#start, this.#at)
    if (!isCsv && line.length > 2 && line[0] === BACKSLASH && line[1] === DOT)
      throw badFormat('end-of-copy marker corrupt')
    this.#skipTo(this.#at + ending.length)
    return line
  }

  #binaryRow(): Value[] | null {
    if (this.#stage === 'header' && !this.#takeBinaryHeader()) return null
    const bytes = this.#bytes
    const columns = this.#columns
    if (this.#start === this.#end || !this.#has(this.#start + 2)) return null
    const count = bytes.readInt16BE(this.#start)
    let at = this.#start + 2
    if (count === -1) {
      this.#stage = 'marked'
      this.#skipTo(at)
      return null
    }
    if (count !== columns.length) throw badFormat(`row field count is ${count}, expected ${columns.length}`)
    const fields: (Buffer | null)[] = []
    while (fields.length < count) {
      if (!this.#has(at + 4)) return null
      const length = bytes.readInt32BE(at)
      if (length < -1) throw badFormat('invalid field size')
      at += 4 + Math.max(length, 0)
      if (!this.#has(at)) return null
      fields.push(length === -1 ? null : bytes.subarray(at - length, at))
    }
    this.#skipTo(at)
    return columns.map(({ name, type }, index) => {
      const field = fields[index] ?? null
      this.#column = name
      checkLength(field?.length ?? 0, type)
      return field && readPostgresBinary(Buffer.from(field), type)
    })
  }

  #takeBinaryHeader(): boolean {
    const header = this.#bytes.subarray(this.#start, this.#end)
    if (header.length < BINARY_HEADER_BYTES && !this.#hasEnded) return false
    if (!header.subarray(0, BINARY_SIGNATURE.length).equals(BINARY_SIGNATURE))
      throw badFormat('COPY file signature not recognized')
    this.#has(this.#start + BINARY_HEADER_BYTES)
    if (header.readUInt16BE(BINARY_SIGNATURE.length) !== 0)
      throw badFormat('unrecognized critical flags in COPY file header')
    const end = this.#start + BINARY_HEADER_BYTES + header.readUInt32BE(BINARY_HEADER_BYTES - 4)
    if (!this.#has(end)) return false
    this.#skipTo(end)
    this.#stage = 'rows'
    return true
  }

  /** Whether the input has arrived up to `end`. Throws SqlFailure if it never will. */
  #has(end: number): boolean {
    if (end > this.#end && this.#hasEnded) throw badFormat('unexpected EOF in COPY data')
    return end <= this.#end
  }

  #skipTo(at: number): void {
    this.#start = at
    this.#at = at
  }
}

/** The parser of a value cannot pause. */
function checkLength(length: number, { kind }: SqlType): void {
  if (kind !== 'text' && kind !== 'bytes' && length > limits.postgresParsedLength)
    throw new SqlFailure('COPY_TOO_LARGE', [
      `${limits.postgresParsedLength}`,
      'bytes in one value',
      'postgresParsedLength',
    ])
}
