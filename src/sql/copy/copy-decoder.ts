/** CopyDecoder: turns the input of COPY into rows. The bytes may arrive in pieces of any size. */

import { byteStringAt, copyInto, textAt } from '../../lib/bytes.ts'
import type { SqlFailure } from '../errors/failure.ts'
import { textOfUtf8 } from '../types/postgres/bytes-input.ts'
import type { TextSettings } from '../types/postgres/text-settings.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { BINARY_SIGNATURE, badFormat, type CopyFormat, fieldText, forcedColumns } from './copy-format.ts'
import { FieldReader, type ReadNames } from './copy-values.ts'

export interface CopyColumn {
  readonly name: string
  readonly type: SqlType
}

type LineEnd = '' | '\n' | '\r' | '\r\n'

const NEWLINE = 10
const RETURN = 13
const BACKSLASH = 92
const DOT = 46
const BYTE_ORDER_MARK = Buffer.from('\ufeff')
const SHOWN_LENGTH = 100
/** The signature, the flags and the length of the extension. */
const BINARY_HEADER_BYTES = BINARY_SIGNATURE.length + 8

/** What a byte means to the search for the ends of fields and lines. `unusual` ones need a check of the encoding. */
const ROLE = { data: 0, delimiter: 1, unusual: 2, syntax: 3 } as const

interface DecodedColumn {
  readonly name: string
  readonly reader: FieldReader
  readonly isNeverNull: boolean
  readonly isNullIfQuoted: boolean
}

export class CopyDecoder {
  /** The number of the line that is being read, or was read last. In the binary format, each row is a line. */
  line = 0
  readonly #format: CopyFormat
  readonly #columns: readonly DecodedColumn[]
  readonly #roles = new Uint8Array(256).fill(ROLE.unusual, 0x80)
  readonly #nullBytes: Buffer
  readonly #quotesWithDigits: boolean
  /** The unread input is from `#start` to `#end`. The search for the end of its first line has reached `#at`. */
  #bytes = Buffer.alloc(0)
  #start = 0
  #at = 0
  #end = 0
  /** What that search has found: the ends of the first fields, counted from the start of the line, and their number. */
  readonly #fieldEnds: Int32Array
  #fields = 0
  #isQuoted = false
  #hasEscapes = false
  #hasUnusualBytes = false
  /** The text of a line in ASCII, once it is needed. Slicing it is faster than decoding each field. */
  #ascii = ''
  /** The first line determines how all lines end. */
  #lineEnd: LineEnd = ''
  /** `marked`: the data has ended, although the input may continue. */
  #stage: 'header' | 'rows' | 'marked' = 'header'
  #isInLine = false
  #hasEnded = false
  /** For an error: the column that is being decoded, and its text or that of the line. */
  #column = ''
  #text: string | null = null

  /** Throws SqlFailure. */
  constructor(
    format: CopyFormat,
    columns: readonly CopyColumn[],
    settings: TextSettings,
    readNames?: ReadNames,
  ) {
    const isNeverNull = forcedColumns(format.forceNotNull, columns, 'FORCE_NOT_NULL')
    const isNullIfQuoted = forcedColumns(format.forceNull, columns, 'FORCE_NULL')
    this.#format = format
    this.#columns = columns.map(({ name, type }, at) => ({
      name,
      reader: new FieldReader(type, settings, readNames),
      isNeverNull: isNeverNull[at] === true,
      isNullIfQuoted: isNullIfQuoted[at] === true,
    }))
    this.#nullBytes = Buffer.from(format.nullText)
    this.#quotesWithDigits = /[\d-]/.test(format.quote)
    this.#fieldEnds = new Int32Array(columns.length)
    this.#roles[0] = ROLE.unusual
    this.#roles[format.delimiter.charCodeAt(0)] = ROLE.delimiter
    for (const one of `\r\n${format.kind === 'csv' ? format.quote + format.escape : '\\'}`)
      this.#roles[one.charCodeAt(0)] = ROLE.syntax
  }

  get heldBytes(): number {
    return this.#bytes.length
  }

  get unreadBytes(): number {
    return this.#end - this.#start
  }

  /** After an error of next(): where it occurred, in the words of PostgreSQL. */
  get context(): string {
    const text =
      this.#text && this.#text.length > SHOWN_LENGTH ? `${this.#text.slice(0, SHOWN_LENGTH)}...` : this.#text
    return `line ${this.line}${this.#column && `, column ${this.#column}`}${text === null ? '' : `: "${text}"`}`
  }

  /** Copies the bytes. */
  push(bytes: Buffer): void {
    if (this.#end + bytes.length > this.#bytes.length) this.#makeRoom(bytes.length)
    copyInto(this.#bytes, this.#end, bytes)
    this.#end += bytes.length
  }

  /** No value refers to the buffer, so it is reused. */
  #makeRoom(added: number): void {
    const old = this.#bytes
    const size = added + Math.ceil(1.5 * this.unreadBytes)
    if (size > old.length) this.#bytes = Buffer.allocUnsafeSlow(size)
    this.#end = old.copy(this.#bytes, 0, this.#start, this.#end)
    this.#at -= this.#start
    this.#start = 0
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
    const ending = this.#findLineEnd()
    if (ending === null) return null
    this.#checkEnding(ending)
    const row = this.#decodeLine(this.#at)
    this.#skipTo(this.#at + ending.length)
    this.#fields = 0
    this.#hasEscapes = false
    this.#hasUnusualBytes = false
    this.#ascii = ''
    return row
  }

  /** Moves `#at` to the end of the line, and notes its fields. Returns null if no line is complete. */
  #findLineEnd(): LineEnd | null {
    const bytes = this.#bytes
    const roles = this.#roles
    const end = this.#end
    for (let at = this.#at; at < end; at++) {
      const role = roles[bytes[at] as number]
      if (role === ROLE.data) continue
      if (role === ROLE.delimiter) this.#endField(at)
      else if (role === ROLE.unusual) this.#hasUnusualBytes = true
      else {
        this.#at = at
        const found = this.#readSyntax(at)
        if (typeof found !== 'number') return found
        at += found
      }
    }
    this.#at = end
    return this.#hasEnded && this.#start < end ? '' : null
  }

  #endField(at: number): void {
    if (this.#isQuoted) return
    if (this.#fields < this.#fieldEnds.length) this.#fieldEnds[this.#fields] = at - this.#start
    this.#fields++
  }

  /** Returns the line's ending, the number of further bytes to skip, or null if the next byte must arrive first. */
  #readSyntax(at: number): LineEnd | number | null {
    const byte = this.#bytes[at] as number
    const next = at + 1 < this.#end ? (this.#bytes[at + 1] as number) : -1
    if (next === -1 && !this.#hasEnded && byte !== NEWLINE) return null
    if (byte === NEWLINE || byte === RETURN) {
      if (!this.#isQuoted) return byte === NEWLINE ? '\n' : next === NEWLINE ? '\r\n' : '\r'
      if (byte === (this.#lineEnd === '\n' ? NEWLINE : RETURN)) this.line++
      return 0
    }
    const format = this.#format
    this.#hasEscapes = true
    if (format.kind === 'text') {
      if (next === DOT && at > this.#start) throw badFormat('end-of-copy marker corrupt')
      return next === -1 || this.#roles[next] === ROLE.unusual ? 0 : 1
    }
    const quote = format.quote.charCodeAt(0)
    if (byte === quote) this.#isQuoted = !this.#isQuoted
    else if (this.#isQuoted) return Number(next === quote || next === byte)
    else if (byte === format.delimiter.charCodeAt(0)) this.#endField(at)
    return 0
  }

  #checkEnding(ending: LineEnd): void {
    this.#lineEnd ||= ending
    if (ending === '' || ending === this.#lineEnd) return
    const what = ending === '\n' || this.#lineEnd === '\r' ? 'newline' : 'carriage return'
    throw badFormat(
      `${this.#format.kind === 'csv' ? 'unquoted' : 'literal'} ${what} found in data`,
      'all lines must end as the first one does',
    )
  }

  /** Returns null for the end marker. */
  #decodeLine(end: number): Value[] | 'header' | null {
    const { header, kind } = this.#format
    const bytes = this.#bytes
    const isFirst = this.#stage === 'header'
    let start = this.#start
    if (this.#hasUnusualBytes) {
      const line = bytes.subarray(start, end)
      textOfUtf8(line)
      if (isFirst && line.subarray(0, 3).equals(BYTE_ORDER_MARK)) start += 3
    }
    const isMarker = end - start >= 2 && bytes[start] === BACKSLASH && bytes[start + 1] === DOT
    if (isMarker && end - start > 2 && kind === 'text') throw badFormat('end-of-copy marker corrupt')
    this.#stage = isMarker && end - start === 2 ? 'marked' : 'rows'
    if (this.#stage === 'marked') return null
    if (isFirst && header === true) return 'header'
    if (this.#isQuoted) throw this.#badLine(start, end, 'unterminated CSV quoted field')
    if (this.#columns.length > 0 || end > start) this.#endField(end)
    return isFirst && header === 'match' ? this.#matchHeader(start, end) : this.#decodeFields(start, end)
  }

  #matchHeader(start: number, end: number): 'header' {
    if (this.#fields !== this.#columns.length)
      throw this.#badLine(start, end, 'wrong number of fields in header line')
    let from = start
    for (const [at, { name }] of this.#columns.entries()) {
      const to = this.#start + (this.#fieldEnds[at] as number)
      if (this.#textOf(from, to) !== name)
        throw this.#badLine(
          start,
          end,
          `column name mismatch in header line field ${at + 1}: expected "${name}"`,
        )
      from = to + 1
    }
    return 'header'
  }

  #decodeFields(start: number, end: number): Value[] {
    const columns = this.#columns
    if (this.#fields > columns.length)
      throw this.#badLine(start, end, 'extra data after last expected column')
    const row = new Array<Value>(columns.length)
    for (let at = 0, from = start; at < columns.length; at++) {
      const column = columns[at] as DecodedColumn
      if (at === this.#fields) throw this.#badLine(start, end, `missing data for column "${column.name}"`)
      const to = this.#start + (this.#fieldEnds[at] as number)
      row[at] = this.#valueOf(column, from, to)
      from = to + 1
    }
    return row
  }

  #valueOf({ name, reader, isNeverNull, isNullIfQuoted }: DecodedColumn, from: number, to: number): Value {
    if (!isNeverNull && this.#isNull(from, to)) return null
    const integer = this.#quotesWithDigits ? null : reader.shortInteger(this.#bytes, from, to)
    if (integer !== null) return integer
    this.#column = ''
    this.#text = null
    const text = this.#textOf(from, to)
    if (isNullIfQuoted && text === this.#format.nullText && !this.#isNull(from, to)) return null
    this.#column = name
    this.#text = text
    return reader.ofText(text)
  }

  /** Whether the field is written exactly as the text for NULL. */
  #isNull(from: number, to: number): boolean {
    const wanted = this.#nullBytes
    if (to - from !== wanted.length) return false
    for (let at = 0; at < wanted.length; at++) if (this.#bytes[from + at] !== wanted[at]) return false
    return true
  }

  #textOf(from: number, to: number): string {
    const start = this.#start
    if (!this.#hasUnusualBytes) this.#ascii ||= byteStringAt(this.#bytes, start, this.#at)
    const raw = this.#hasUnusualBytes
      ? textAt(this.#bytes, from, to)
      : this.#ascii.slice(from - start, to - start)
    return this.#hasEscapes ? fieldText(raw, this.#format) : raw
  }

  #badLine(start: number, end: number, message: string): SqlFailure {
    this.#column = ''
    this.#text = this.#bytes.toString('utf8', start, end)
    return badFormat(message)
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
    return columns.map(({ name, reader }, index) => {
      const field = fields[index] ?? null
      this.#column = name
      return field && reader.ofBinary(field)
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
