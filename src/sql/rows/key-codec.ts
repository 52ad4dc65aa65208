/**
 * Order-preserving key encoding (Q3): the bytes of keys sort in the same order as their values.
 *
 *   boolean                       a byte
 *   integers, times, oid, enum    8 bytes, big-endian, sign bit flipped: widening a type touches no key
 *   real float double             8 bytes: all inverted when negative, else the sign bit; -0 is 0, NaN the greatest
 *   decimal, interval             16 bytes, as integers: units at the scale of the type; length in microseconds
 *   uuid                          16 bytes
 *   text json file bytes inet     as they are, text in UTF-8: 00 becomes 00 ff, the end is 00 01
 *   embedding, vector             4 bytes for each number, then as bytes
 *   numeric                       01 negative, 02 zero, 03 positive; then the exponent u32, the digits and 00, all
 *                                 inverted when negative. NaN and infinity are the numbers that represent them
 *   object values, such as jsonb  their key, as bytes
 *   array record                  each element as a column of an index entry, then 00. With several dimensions, the
 *                                 shape takes the place of the 00 (shapeMark)
 *
 * The last column of a primary key is neither escaped nor terminated. In index entries all columns are, and a marker
 * byte precedes each: 01 value, 02 NULL.
 *
 * Equal values have one key (P4), so decoding gives an equal value that may print differently, and NULL for jsonb.
 */

import { assert, must } from '../../lib/assert.ts'
import { bigEndian32, readBigEndian32 } from '../../lib/big-endian.ts'
import { type ByteString, fromByteString, toByteString } from '../../lib/bytes.ts'
import { type RecordBatch, writtenBytes } from '../../lib/record-batch.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { type ArrayShape, shapeOfList, withShape } from '../types/array-shape.ts'
import { rescale } from '../types/decimal.ts'
import type { KeyEncoding } from '../types/descriptor.ts'
import { descriptors } from '../types/descriptors.ts'
import { uuidOfKey, uuidToKey } from '../types/int128-codec.ts'
import { intervalMicros } from '../types/interval.ts'
import { infiniteInterval } from '../types/non-finite.ts'
import {
  decodeInteger,
  decodeNumeric,
  encodeNumeric,
  numericKeyEnd,
  writeInteger,
} from '../types/number-keys.ts'
import { magnitude } from '../types/numeric.ts'
import type { ObjectValue } from '../types/object-value.ts'
import type { ArrayType, PlainType, RowType, SqlType } from '../types/sql-type.ts'
import { DAY } from '../types/times.ts'
import type { Decimal, Integer, Interval, Value } from '../types/value.ts'

const END = '\0\x01'
const VALUE = '\x01'
const NULL = '\x02'
const LIST_END = '\0'
const SIGN = 0x8000_0000

/** Encodes the primary key of a row. No value may be NULL. */
export function encodeKey(types: readonly SqlType[], values: readonly Value[]): ByteString {
  return withinKeySize(encodeUncheckedKey(types, values))
}

/** For a lookup, which finds nothing if the key is too long. */
export function encodeUncheckedKey(types: readonly SqlType[], values: readonly Value[]): ByteString {
  // Such a key is usually the value itself.
  if (types.length === 1 && types[0]?.kind === 'text') return encodeText(values[0] as string)
  return writtenBytes(writeKey, types, values)
}

/** Appends the bytes of encodeUncheckedKey(). */
export function writeKey(out: RecordBatch, types: readonly SqlType[], values: readonly Value[]): void {
  const last = types.length - 1
  for (let i = 0; i <= last; i++) writePart(out, types[i] as SqlType, values[i] as Value, i === last)
}

/** The prefix of the keys whose leading columns are `values`. The key must have more columns. */
export function encodeKeyPrefix(types: readonly SqlType[], values: readonly Value[]): ByteString {
  return writtenBytes(writeKeyPrefix, types, values)
}

function writeKeyPrefix(out: RecordBatch, types: readonly SqlType[], values: readonly Value[]): void {
  for (let i = 0; i < values.length; i++) writePart(out, types[i] as SqlType, values[i] as Value, false)
}

export function decodeKey(types: readonly SqlType[], key: ByteString): Value[] {
  const reader = new KeyReader(key)
  return types.map((type, i) => reader.part(type, i === types.length - 1))
}

/** Encodes the columns of an index entry. */
export function encodeIndexColumns(types: readonly SqlType[], values: readonly Value[]): ByteString {
  return withinKeySize(encodeNullableColumns(types, values))
}

/** Encodes values without a size limit. The bytes preserve equality and order, with NULLs last. */
export function encodeNullableColumns(types: readonly SqlType[], values: readonly Value[]): ByteString {
  return writtenBytes(writeNullableColumns, types, values)
}

function writeNullableColumns(out: RecordBatch, types: readonly SqlType[], values: readonly Value[]): void {
  for (let i = 0; i < types.length; i++) writeNullable(out, types[i] as SqlType, values[i] as Value)
}

/** Appends one column of an index entry. */
export function writeNullable(out: RecordBatch, type: SqlType, value: Value): void {
  out.u8((value === null ? NULL : VALUE).charCodeAt(0))
  if (value !== null) writePart(out, type, value, false)
}

/** Decodes the columns of an index entry. `end` is where the row's primary key starts. */
export function decodeIndexColumns(
  types: readonly SqlType[],
  bytes: ByteString,
  from: number,
): { readonly values: readonly Value[]; readonly end: number } {
  const reader = new KeyReader(bytes, from)
  const values = types.map((type) => reader.nullable(type))
  return { values, end: reader.at }
}

/** Throws SqlFailure if a key of this length is too long. */
export function checkKeySize(length: number): void {
  if (length > limits.sqlKeyBytes)
    throw new SqlFailure('KEY_TOO_LONG', [String(length), String(limits.sqlKeyBytes)])
}

function withinKeySize(key: ByteString): ByteString {
  checkKeySize(key.length)
  return key
}

type DecimalType = Extract<SqlType, { kind: 'decimal' }>

/** The most common types skip the lookup of their descriptor. */
function encodingOf({ kind }: SqlType): KeyEncoding {
  if (kind === 'int' || kind === 'bigint') return 'integer'
  return kind === 'text' ? kind : descriptors[kind].key
}

function writePart(out: RecordBatch, type: SqlType, value: Value, isLast: boolean): void {
  const encoding = encodingOf(type)
  if (encoding === 'integer') writeInteger(out, value as Integer)
  else if (encoding === 'text') writeText(out, value as string, isLast)
  else writeOtherPart(out, type, encoding, value, isLast)
}

function writeText(out: RecordBatch, text: string, isLast: boolean): void {
  if (isLast || !text.includes('\0')) out.text(text)
  else out.byteString(escaped(encodeText(text)))
  if (!isLast) out.byteString(END)
}

function writeOtherPart(
  out: RecordBatch,
  type: SqlType,
  encoding: KeyEncoding,
  value: Value,
  isLast: boolean,
): void {
  switch (encoding) {
    case 'boolean':
      out.u8(value === true ? 1 : 0)
      break
    case 'double':
      writeDouble(out, value as number)
      break
    case 'decimal':
      writeWide(out, rescale(value as Decimal, (type as DecimalType).scale).units)
      break
    case 'interval':
      writeWide(out, intervalMicros(value as Interval))
      break
    case 'uuid':
      out.byteString(uuidToKey(value as string))
      break
    case 'numeric':
      out.byteString(encodeNumeric(value as Decimal))
      break
    case 'object':
      writeTerminated(out, (value as ObjectValue).key, isLast)
      break
    case 'list':
      writeList(out, type as ArrayType | RowType, value as readonly Value[])
      break
    case 'bytes':
      writeTerminated(out, toByteString(value as Buffer), isLast)
      break
    case 'embedding':
      writeTerminated(out, Array.from(value as Float32Array, encodeSingle).join(''), isLast)
      break
    default:
      writeText(out, value as string, isLast)
  }
}

function writeList(out: RecordBatch, type: ArrayType | RowType, items: readonly Value[]): void {
  const shape = shapeOfList(items)
  for (let at = 0; at < items.length; at++) writeNullable(out, itemType(type, at), items[at] as Value)
  out.byteString(shape === undefined ? LIST_END : encodeShape(shape, type as ArrayType))
}

/** The prefix, after the preceding columns, of the keys of all strings that start with `text`. */
export function encodeTextPrefix(text: string, isLast: boolean): ByteString {
  return isLast ? encodeText(text) : escaped(encodeText(text))
}

/** Like encodeTextPrefix(), for an index. */
export function encodeIndexTextPrefix(text: string): ByteString {
  return VALUE + escaped(encodeText(text))
}

function escaped(bytes: ByteString): ByteString {
  return bytes.includes('\0') ? bytes.split('\0').join('\0\xff') : bytes
}

function writeTerminated(out: RecordBatch, bytes: ByteString, isLast: boolean): void {
  out.byteString(isLast ? bytes : escaped(bytes))
  if (!isLast) out.byteString(END)
}

const BEYOND_ASCII = /\P{ASCII}/u

function encodeText(text: string): ByteString {
  return BEYOND_ASCII.test(text) ? Buffer.from(text).toString('latin1') : text
}

/** An integer of 128 bits. */
function writeWide(out: RecordBatch, value: bigint): void {
  const at = out.reserve(16)
  out.view.setBigUint64(at, (value >> 64n) + 2n ** 63n)
  out.view.setBigUint64(at + 8, value)
}

function itemType(type: ArrayType | RowType, at: number): SqlType {
  return type.kind === 'array' ? type.element : must(type.fields[at], 'field of a record').type
}

const LEAST_KEY_BYTES: Readonly<Partial<Record<KeyEncoding, number>>> = {
  integer: 8,
  double: 8,
  decimal: 16,
  interval: 16,
  numeric: 1,
  list: 1,
  boolean: 1,
  uuid: 16,
}

/**
 * An array with several dimensions sorts after the one-dimensional array of its elements, and before every longer one.
 * So its shape begins like one more element, whose bytes are below those of any value. The least bigint and -infinity
 * do have these bytes: the byte 03 keeps the keys distinct, but an array that continues with them sorts too early.
 */
function shapeMark({ element }: ArrayType): ByteString {
  return `${VALUE}${'\0'.repeat(LEAST_KEY_BYTES[encodingOf(element)] ?? END.length)}\x03`
}

function encodeShape(shape: ArrayShape, type: ArrayType): ByteString {
  // The least values of these types are common.
  if (type.element.kind === 'boolean' || type.element.kind === 'uuid')
    throw new SqlFailure('NOT_SUPPORTED', [`a multidimensional array of ${type.element.kind} in a key`, ''])
  return shapeMark(type) + String.fromCharCode(shape.length) + shape.map(bigEndian32).join('')
}

const NAN = '\xff\xf8\0\0\0\0\0\0'
const scratch = new DataView(new ArrayBuffer(8))

function writeDouble(out: RecordBatch, value: number): void {
  if (Number.isNaN(value)) {
    out.byteString(NAN)
    return
  }
  // -0 + 0 is 0.
  scratch.setFloat64(0, value + 0)
  const high = scratch.getInt32(0)
  const low = scratch.getInt32(4)
  out.bigEndian32(high < 0 ? ~high : high ^ SIGN)
  out.bigEndian32(high < 0 ? ~low : low)
}

function encodeSingle(value: number): ByteString {
  scratch.setFloat32(0, value + 0)
  const bits = scratch.getUint32(0)
  return bigEndian32(bits >= SIGN ? ~bits >>> 0 : bits + SIGN)
}

/** A forward cursor over an encoded key. */
class KeyReader {
  readonly #key: ByteString
  at: number

  constructor(key: ByteString, at = 0) {
    this.#key = key
    this.at = at
  }

  nullable(type: SqlType): Value {
    const mark = this.#key[this.at++]
    return mark === NULL ? null : this.part(type, false)
  }

  part(type: SqlType, isLast: boolean): Value {
    switch (encodingOf(type)) {
      case 'boolean':
        return this.#key[this.at++] === '\x01'
      case 'integer':
        this.at += 8
        return decodeInteger(this.#key, this.at - 8)
      case 'double':
        return this.#double()
      case 'decimal':
        return { units: this.#wide(), scale: (type as DecimalType).scale }
      case 'uuid':
        this.at += 16
        return uuidOfKey(this.#key.slice(this.at - 16, this.at))
      case 'numeric': {
        const from = this.at
        this.at = numericKeyEnd(this.#key, from)
        return decodeNumeric(this.#key.slice(from, this.at), (type as PlainType).modifiers?.[1])
      }
      case 'interval': {
        const micros = this.#wide()
        if (magnitude(micros) === intervalMicros(infiniteInterval(1))) return infiniteInterval(Number(micros))
        return { months: 0, days: Number(micros / BigInt(DAY)), micros: Number(micros % BigInt(DAY)) }
      }
      case 'object': {
        const key = this.#terminated(isLast)
        return descriptors[type.kind].object?.ofKey?.(key) ?? null
      }
      case 'list':
        return this.#list(type as ArrayType | RowType)
      case 'bytes':
        return fromByteString(this.#terminated(isLast))
      case 'embedding':
        return decodeEmbedding(this.#terminated(isLast))
      default:
        return decodeText(this.#terminated(isLast))
    }
  }

  #list(type: ArrayType | RowType): Value[] {
    const items: Value[] = []
    const mark = type.kind === 'array' ? shapeMark(type) : null
    while (this.#key[this.at] !== LIST_END) {
      if (mark !== null && this.#key.startsWith(mark, this.at)) {
        this.at += mark.length
        return withShape(
          items,
          Array.from({ length: this.#key.charCodeAt(this.at++) }, () => this.#word()),
        )
      }
      items.push(this.nullable(itemType(type, items.length)))
    }
    this.at++
    return items
  }

  #double(): number {
    const high = this.#word()
    const low = this.#word()
    scratch.setUint32(0, high >= SIGN ? high - SIGN : ~high >>> 0)
    scratch.setUint32(4, high >= SIGN ? low : ~low >>> 0)
    return scratch.getFloat64(0)
  }

  #wide(): bigint {
    let value = BigInt(this.#word() - SIGN)
    for (let i = 0; i < 3; i++) value = (value << 32n) | BigInt(this.#word())
    return value
  }

  #word(): number {
    this.at += 4
    return readBigEndian32(this.#key, this.at - 4)
  }

  #terminated(isLast: boolean): ByteString {
    const from = this.at
    if (isLast) {
      this.at = this.#key.length
      return this.#key.slice(from)
    }
    const end = this.#key.indexOf(END, from)
    assert(end !== -1, 'A string in a key has no terminator')
    this.at = end + END.length
    return this.#key.slice(from, end).replaceAll('\0\xff', '\0')
  }
}

export function decodeText(bytes: ByteString): string {
  return BEYOND_ASCII.test(bytes) ? fromByteString(bytes).toString() : bytes
}

function decodeEmbedding(bytes: ByteString): Float32Array {
  return Float32Array.from({ length: bytes.length / 4 }, (_, i) => {
    const bits = readBigEndian32(bytes, 4 * i)
    scratch.setUint32(0, bits >= SIGN ? bits - SIGN : ~bits >>> 0)
    return scratch.getFloat32(0)
  })
}
