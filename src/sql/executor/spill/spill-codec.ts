/**
 * The codec of spilled rows (O12). Only the process that wrote them reads them, so the format may change freely.
 *
 * Rows also carry hash keys, which the codec of stored values would alter: it replaces lone surrogates, limits a bigint
 * to 64 bits, and turns a small one into a number. Its byte strings would also keep their whole block in memory.
 * Numbers and strings are written in place, which is faster than through a ByteWriter.
 */

import { ByteReader } from '../../../lib/byte-reader.ts'
import { ByteWriter } from '../../../lib/byte-writer.ts'
import { byteStringAt, copyInto, viewOf, writeByteString } from '../../../lib/bytes.ts'
import { readText } from '../../rows/short-texts.ts'
import { shapeOfList } from '../../types/array-shape.ts'
import { isList, type Value } from '../../types/value.ts'
import { readValue, writeValue } from '../../types/value-codec.ts'
import { retainValue } from '../pipeline/retained-values.ts'

/** A tag is followed by an i32, which is the value or its length. A double has its eight bytes there instead. */
const TAGS = {
  int: 0,
  double: 1,
  constant: 2,
  list: 3,
  ascii: 4,
  latin1: 5,
  utf16: 6,
  bigint: 7,
  stored: 8,
} as const
const HEADER_BYTES = 5
const DOUBLE_BYTES = 9
const CONSTANTS: readonly Value[] = [null, false, true]
/** Up to this length, a loop copies a string faster than the native call. */
const SHORT_TEXT = 32
const OUTSIDE_LATIN_1 = /[\u0100-\uffff]/
const scratch = Buffer.allocUnsafeSlow(4_096)

export class SpillWriter {
  size = 0
  #bytes: Buffer
  #view: DataView

  /** `memory` is used until it is too small. */
  constructor(memory: Buffer) {
    this.#bytes = memory
    this.#view = dataViewOf(memory)
  }

  write(values: readonly Value[]): void {
    this.#header(TAGS.list, values.length, 0)
    for (let i = 0; i < values.length; i++) {
      const value = values[i] as Value
      if (typeof value === 'number') this.#number(value)
      else if (typeof value === 'string') this.#text(value)
      else if (value === null || typeof value === 'boolean')
        this.#header(TAGS.constant, CONSTANTS.indexOf(value), 0)
      else if (typeof value === 'bigint') this.#byteString(TAGS.bigint, `${value}`)
      else if (isList(value) && shapeOfList(value) === undefined) this.write(value)
      else {
        const writer = new ByteWriter(scratch)
        writeValue(writer, value)
        this.#buffer(TAGS.stored, writer.finish())
      }
    }
  }

  finish(): Buffer {
    return viewOf(this.#bytes, 0, this.size)
  }

  #number(value: number): void {
    const isInt = value === (value | 0) && !Object.is(value, -0)
    const at = this.#reserve(isInt ? HEADER_BYTES : DOUBLE_BYTES)
    this.#view.setUint8(at, isInt ? TAGS.int : TAGS.double)
    if (isInt) this.#view.setInt32(at + 1, value, true)
    else this.#view.setFloat64(at + 1, value, true)
  }

  #text(text: string): void {
    const { length } = text
    if (length <= SHORT_TEXT) {
      const at = this.#header(TAGS.ascii, length, length)
      let i = 0
      for (; i < length && text.charCodeAt(i) < 0x80; i++) this.#view.setUint8(at + i, text.charCodeAt(i))
      if (i === length) return
      this.size = at - HEADER_BYTES
    }
    if (OUTSIDE_LATIN_1.test(text)) this.#buffer(TAGS.utf16, Buffer.from(text, 'utf16le'))
    else this.#byteString(TAGS.latin1, text)
  }

  #byteString(tag: number, text: string): void {
    const at = this.#header(tag, text.length, text.length)
    writeByteString(this.#bytes, at, text)
  }

  #buffer(tag: number, bytes: Buffer): void {
    const at = this.#header(tag, bytes.length, bytes.length)
    copyInto(this.#bytes, at, bytes)
  }

  /** Also reserves `contentBytes` after the header, and returns their position. */
  #header(tag: number, field: number, contentBytes: number): number {
    const at = this.#reserve(HEADER_BYTES + contentBytes)
    this.#view.setUint8(at, tag)
    this.#view.setInt32(at + 1, field, true)
    return at + HEADER_BYTES
  }

  #reserve(size: number): number {
    const at = this.size
    this.size += size
    if (this.size > this.#bytes.length) this.#grow()
    return at
  }

  #grow(): void {
    const grown = Buffer.allocUnsafe(Math.max(2 * this.#bytes.length, this.size))
    copyInto(grown, 0, this.#bytes)
    this.#bytes = grown
    this.#view = dataViewOf(grown)
  }
}

export class SpillReader {
  readonly #bytes: Buffer
  readonly #view: DataView
  #at = 0

  constructor(block: Buffer) {
    this.#bytes = block
    this.#view = dataViewOf(block)
  }

  read(): Value[] {
    const view = this.#view
    const values = new Array<Value>(this.#field())
    for (let i = 0; i < values.length; i++) {
      const tag = view.getUint8(this.#at)
      if (tag === TAGS.int) values[i] = this.#field()
      else if (tag === TAGS.double) {
        values[i] = view.getFloat64(this.#at + 1, true)
        this.#at += DOUBLE_BYTES
      } else if (tag === TAGS.constant) values[i] = CONSTANTS[this.#field()] as Value
      else values[i] = tag === TAGS.list ? this.read() : this.#content(tag, this.#field())
    }
    return values
  }

  /** Consumes a header. */
  #field(): number {
    const field = this.#view.getInt32(this.#at + 1, true)
    this.#at += HEADER_BYTES
    return field
  }

  #content(tag: number, length: number): Value {
    const bytes = this.#bytes
    const start = this.#at
    const end = start + length
    this.#at = end
    switch (tag) {
      case TAGS.ascii:
        return readText(bytes, start, end)
      case TAGS.latin1:
        return byteStringAt(bytes, start, end)
      case TAGS.utf16:
        return bytes.toString('utf16le', start, end)
      case TAGS.bigint:
        return BigInt(byteStringAt(bytes, start, end))
      default:
        return retainValue(readValue(new ByteReader(bytes, start, end)))
    }
  }
}

function dataViewOf(bytes: Buffer): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
}
