/**
 * Row codec. Rows are read in place: a reader decodes only the columns that it needs.
 *
 *   format u8 | schema version u8, u16 | seq u56 | born u56 | NULLs, a bit each | slots | texts | [xmin u32] | trailer
 *
 * All numbers are little-endian. The slot of a variable-length value holds its end offset; it starts where the previous
 * one ends. Columns of the primary key are read from the key. `born` is the seq at which the key was inserted.
 * The version's highest byte comes first, and is 0 below cluster version 17. Only format 2 has `xmin` (D22), which
 * the rows of shared tables get from cluster version 18 on.
 */

import { assert } from '../../lib/assert.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import {
  type ByteString,
  copyRange,
  copyToKeep,
  readU16,
  readU32,
  writeU16,
  writeU32,
  writeUtf8,
} from '../../lib/bytes.ts'
import type { Meter } from '../../protocol/cost-meter.ts'
import {
  CTID_COLUMN,
  DELETED_COLUMN,
  isOwned,
  ROW_KEY_COLUMN,
  SEQ_COLUMN,
  type TableDefinition,
  XMAX_COLUMN,
  XMIN_COLUMN,
} from '../schema/definition.ts'
import { readScaled, readUuid, writeScaled, writeUuid } from '../types/int128-codec.ts'
import { decodeInteger, readKeyInteger } from '../types/number-keys.ts'
import { type Decimal, extentOf, type Integer, type Tuple, type Value } from '../types/value.ts'
import { readValue, writeValue } from '../types/value-codec.ts'
import { widen } from '../types/widening.ts'
import { decodeKey } from './key-codec.ts'
import { type ColumnSlot, FORM, HEADER_SIZE, layoutOf, type RowLayout } from './layout.ts'
import { rowIdOf } from './row-ids.ts'
import { ENTRY_HEAD_SIZE, entryEnd, findEntry } from './row-trailer.ts'
import { readText } from './short-texts.ts'
import { SHARED_START, suffixStart, suffixStartIn } from './storage-keys.ts'

const FORMAT = 1
const XMIN_FORMAT = 2
const XMIN_SIZE = 4
/** The `xmin` of a row in format 1. In PostgreSQL, this id stands for a transaction that is older than all others. */
const FROZEN_XMIN = 2
const HIGH = 2 ** 32
/** Longer strings use Node's native encoder, which has a higher fixed cost. */
const SHORT_TEXT = 40
/** Rows are assembled in a scratch buffer. Larger ones get their own. */
const SCRATCH_SIZE = 64 * 1024

const scratch = Buffer.allocUnsafeSlow(SCRATCH_SIZE)

export function isRowFormat(format: number | undefined): boolean {
  return format === FORMAT || format === XMIN_FORMAT
}

/** D22: the size of an encoded row, as limits count it. */
export function countedSize(row: Buffer, size = row.length): number {
  return row[0] === XMIN_FORMAT ? size - XMIN_SIZE : size
}

/** Gives its `xmin` to a row that was encoded with the transaction id 0. The row must have no trailer. */
export function fillXmin(row: Buffer, transactionId: number): void {
  const at = row.length - XMIN_SIZE
  if (row[0] === XMIN_FORMAT && readU32(row, at) === 0) writeU32(row, at, transactionId >>> 0)
}

/** `values` supplies the columns that are not in the primary key. Without `transactionId`, the row has no `xmin`. */
export function encodeRow(
  table: TableDefinition,
  values: (column: number) => Value,
  seq: number,
  born: number,
  transactionId: number | null = null,
): Buffer {
  const { bytes, end } = assembleRow(table, values, seq, born, transactionId)
  const row = Buffer.allocUnsafe(end)
  copyRange(row, 0, bytes, 0, end)
  return row
}

/** The schema version of the row that begins at `start`. */
export function schemaVersionAt(bytes: Buffer, start: number): number {
  return ((bytes[start + 1] as number) << 16) | readU16(bytes, start + 2)
}

/** A value as a stored row has it, which another version of that row can copy. */
class EncodedValue {
  readonly bytes: Buffer
  readonly start: number
  readonly end: number

  constructor(bytes: Buffer, start: number, end: number) {
    this.bytes = bytes
    this.start = start
    this.end = end
  }
}

export type ColumnSource = (column: number) => Value | EncodedValue

/** Like encodeRow(), but the row is the start of a buffer that the next call overwrites. */
export function assembleRow(
  table: TableDefinition,
  values: ColumnSource,
  seq: number,
  born: number,
  transactionId: number | null,
): { readonly bytes: Buffer; readonly end: number } {
  const { stored, textsAt } = layoutOf(table, table.version)
  let row: Buffer = textsAt > SCRATCH_SIZE ? Buffer.allocUnsafe(textsAt) : scratch
  row[0] = transactionId === null ? FORMAT : XMIN_FORMAT
  row[1] = table.version >>> 16
  writeU16(row, 2, table.version)
  writeU56(row, 4, seq)
  writeU56(row, 11, born)
  for (let at = HEADER_SIZE; at < HEADER_SIZE + Math.ceil(stored.length / 8); at++) row[at] = 0
  let end = textsAt
  for (const slot of stored) {
    const value = values(slot.column.id)
    if (value === null) {
      row[slot.nullAt] = (row[slot.nullAt] as number) | slot.nullBit
      for (let at = slot.at; at < slot.at + slot.size; at++) row[at] = 0
    } else if (value instanceof EncodedValue) {
      const at = slot.form < FORM.text ? slot.at : end
      if (slot.form >= FORM.text) end += value.end - value.start
      if (end > row.length) row = Buffer.concat([row], 2 * end)
      copyRange(row, at, value.bytes, value.start, value.end)
    } else if (slot.form < FORM.text) {
      writeSlot(row, slot, value)
    } else if (slot.form === FORM.tagged) {
      const writer = new ByteWriter(row, end)
      writeValue(writer, value)
      row = writer.memory
      end = writer.size
    } else {
      row = withRoom(row, end, value)
      end =
        slot.form === FORM.halves ? writeHalves(row, end, value as Float32Array) : writeTail(row, end, value)
    }
    if (slot.form >= FORM.text) writeU32(row, slot.at, end)
  }
  if (transactionId === null) return { bytes: row, end }
  if (end + XMIN_SIZE > row.length) row = Buffer.concat([row], end + XMIN_SIZE)
  writeU32(row, end, transactionId >>> 0)
  return { bytes: row, end: end + XMIN_SIZE }
}

/** `row`, or a larger copy of its first `end` bytes that has room for `value`. */
function withRoom(row: Buffer, end: number, value: Value): Buffer {
  const isText = typeof value === 'string'
  const most = isText ? 3 * value.length : (value as Buffer | Float32Array).byteLength
  if (end + most <= row.length) return row
  const size = end + (isText ? Buffer.byteLength(value) : most)
  if (size <= row.length) return row
  const larger = Buffer.allocUnsafe(2 * size)
  row.copy(larger, 0, 0, end)
  return larger
}

/** Returns the offset after the bytes that it wrote. */
function writeTail(row: Buffer, at: number, value: Value): number {
  if (typeof value === 'string') return writeText(row, at, value)
  if (Buffer.isBuffer(value)) return at + value.copy(row, at)
  const numbers = value as Float32Array
  for (let i = 0; i < numbers.length; i++) row.writeFloatLE(numbers[i] as number, at + 4 * i)
  return at + 4 * numbers.length
}

function writeHalves(row: Buffer, at: number, numbers: Float32Array): number {
  const view = new DataView(row.buffer, row.byteOffset + at, 2 * numbers.length)
  for (let i = 0; i < numbers.length; i++) view.setFloat16(2 * i, numbers[i] as number, true)
  return at + 2 * numbers.length
}

function writeText(row: Buffer, at: number, text: string): number {
  if (text.length > SHORT_TEXT) return at + writeUtf8(row, at, text)
  let units = 0
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i)
    units |= unit
    row[at + i] = unit
  }
  return at + (units < 0x80 ? text.length : writeUtf8(row, at, text))
}

function writeSlot(bytes: Buffer, slot: ColumnSlot, value: Value): void {
  switch (slot.form) {
    case FORM.boolean:
      bytes[slot.at] = value === true ? 1 : 0
      break
    case FORM.integer:
      writeI64(bytes, slot.at, value as Integer)
      break
    case FORM.double:
      bytes.writeDoubleLE(value as number, slot.at)
      break
    case FORM.decimal:
      writeScaled(bytes, slot.at, value as Decimal, slot.scale)
      break
    default:
      writeUuid(bytes, slot.at, value as string)
  }
}

function writeI64(bytes: Buffer, at: number, value: Integer): void {
  if (typeof value === 'bigint') {
    bytes.writeBigInt64LE(value, at)
    return
  }
  const high = Math.floor(value / HIGH)
  writeU32(bytes, at, value - high * HIGH)
  writeU32(bytes, at + 4, high >>> 0)
}

function readI64(bytes: Buffer, at: number): Integer {
  const low = readU32(bytes, at) | 0
  const high = readU32(bytes, at + 4) | 0
  if (high === low >> 31) return low
  const value = high * HIGH + (low >>> 0)
  return Number.isSafeInteger(value) ? value : bytes.readBigInt64LE(at)
}

export function writeU56(bytes: Buffer, at: number, value: number): void {
  const high = Math.floor(value / HIGH)
  writeU32(bytes, at, value - high * HIGH)
  writeU16(bytes, at + 4, high & 0xffff)
  bytes[at + 6] = high >>> 16
}

export function readU56(bytes: Buffer, at: number): number {
  return ((bytes[at + 6] as number) * 2 ** 16 + readU16(bytes, at + 4)) * HIGH + readU32(bytes, at)
}

const SEQ_AT = 4
const BORN_AT = 11
export const ROW_SEQ_OFFSETS: readonly number[] = [SEQ_AT, BORN_AT]

/** Changes the encoded row at offset `start`. By default, it becomes one that was inserted with this `_seq`. */
export function setSeq(bytes: Buffer, start: number, seq: number, born = seq): void {
  writeU56(bytes, start + SEQ_AT, seq)
  writeU56(bytes, start + BORN_AT, born)
}

/** `start` is the offset of the row in the buffer. */
export function seqOf(row: Buffer, start = 0): number {
  return readU56(row, start + SEQ_AT)
}

/** The seq at which the row's key was inserted. */
export function bornOf(row: Buffer, start = 0): number {
  return readU56(row, start + BORN_AT)
}

const NOTHING: Buffer = Buffer.alloc(HEADER_SIZE)

/** An encoded row in place: it occupies `bytes` from `start` to `end`. */
export interface RowBytes {
  /** The storage key. */
  readonly key: ByteString
  readonly bytes: Buffer
  readonly start: number
  readonly end: number
  /** The offset of the storage key in `bytes`. Absent or -1 if it is not there. */
  readonly keyStart?: number
}

const NO_ROW: RowBytes = { key: '', bytes: NOTHING, start: 0, end: HEADER_SIZE }

/** Charges to the cost meter. Numbers and booleans are part of the charge of whatever uses them. */
const READ = {
  value: 100,
  byte: 0.75,
  wideByte: 6,
  object: 400,
  number: 5,
  cast: 1_000,
  printedNumber: 1_100,
  printedByte: 4,
  keyByte: 10,
  taggedByte: 20,
  layoutColumn: 250,
} as const
/** The memory overhead of a string, and the memory of a decimal, UUID or buffer. */
const VALUE_BYTES = 16
const OBJECT_BYTES = 64
/** A NULL or boolean in an array has one byte in a row, and eight in memory. */
const TAGGED_GROWTH = 8

/** A view of an encoded row. One object is reused for many rows. */
export class StoredRow implements Tuple {
  #table: TableDefinition | null = null
  #layout: RowLayout | null = null
  #version = -1
  #row = NO_ROW
  #bytes = NOTHING
  #start = 0
  /** Decoded on first access to a key column. */
  #key: readonly Value[] | null = null
  /** The tagged value that was decoded last, because a filter and the output often need the same one. */
  #taggedSlot: ColumnSlot | null = null
  #taggedValue: Value = null

  readonly #meter: Meter | null

  /** `meter` is charged for each column that is read, and holds its value until the caller releases it. */
  constructor(meter: Meter | null = null) {
    this.#meter = meter
  }

  /** `bytes` is the value stored at `storageKey`. */
  set(table: TableDefinition, storageKey: ByteString, bytes: Buffer): this {
    return this.read(table, { key: storageKey, bytes, start: 0, end: bytes.length })
  }

  /** `row` must stay unchanged until the next call. */
  read(table: TableDefinition, row: RowBytes): this {
    const { bytes, start } = row
    const version = schemaVersionAt(bytes, start)
    if (this.#table !== table || this.#version !== version) this.#setLayout(table, version, bytes[start])
    this.#row = row
    this.#bytes = bytes
    this.#start = start
    this.#key = null
    this.#taggedSlot = null
    this.#taggedValue = null
    return this
  }

  #setLayout(table: TableDefinition, version: number, format: number | undefined): void {
    assert(isRowFormat(format), () => `Unknown row format ${format}`)
    // The layout of an older version may have been evicted from the cache.
    if (version !== table.version) this.#meter?.charge(READ.layoutColumn * table.columns.length)
    this.#table = table
    this.#version = version
    this.#layout = layoutOf(table, version)
  }

  /** Returns a copy that the caller may retain. */
  copy(): StoredRow {
    const { key, bytes, start, end } = this.#row
    return new StoredRow(this.#meter).set(this.#table as TableDefinition, key, copyToKeep(bytes, start, end))
  }

  /** The size of the key and the encoded row, in bytes. */
  get size(): number {
    const { key, start, end } = this.#row
    return key.length + end - start
  }

  get seq(): number {
    return readU56(this.#bytes, this.#start + SEQ_AT)
  }

  get born(): number {
    return readU56(this.#bytes, this.#start + BORN_AT)
  }

  /** The offset in the row at which its trailer begins. Most rows end there. */
  get trailerStart(): number {
    return this.#textsEnd + (this.#hasXmin ? XMIN_SIZE : 0)
  }

  /** The low 32 bits of the id of the transaction that wrote the row. */
  get xmin(): number {
    return this.#hasXmin ? readU32(this.#bytes, this.#start + this.#textsEnd) : FROZEN_XMIN
  }

  get #hasXmin(): boolean {
    return this.#bytes[this.#start] === XMIN_FORMAT
  }

  get #textsEnd(): number {
    const { lastEndAt, textsAt } = this.#layout as RowLayout
    return lastEndAt === 0 ? textsAt : readU32(this.#bytes, this.#start + lastEndAt)
  }

  /** The values of the primary key. */
  get key(): readonly Value[] {
    if (this.#key !== null) return this.#key
    const { keyTypes } = this.#layout as RowLayout
    const { key } = this.#row
    this.#charge(READ.object * keyTypes.length + READ.keyByte * key.length, 2 * key.length)
    this.#key = decodeKey(keyTypes, key.slice(this.#keyStart()))
    return this.#key
  }

  at(column: number): Value {
    if (column >= SEQ_COLUMN) return this.#systemValue(column)
    return this.#read((this.#layout as RowLayout).slots[column] as ColumnSlot)
  }

  /** For assembleRow() with the same table. It decodes only what is cheap, or is stored differently by now. */
  encodedAt(column: number): Value | EncodedValue {
    const slot = (this.#layout as RowLayout).slots[column] as ColumnSlot
    const [bytes, start] = [this.#bytes, this.#start]
    const isNull = ((bytes[start + slot.nullAt] as number) & slot.nullBit) !== 0
    if (isNull || slot.form < FORM.decimal || slot.form > FORM.tagged) return this.#read(slot)
    if (slot.form < FORM.text) return new EncodedValue(bytes, start + slot.at, start + slot.at + slot.size)
    return new EncodedValue(bytes, this.#begin(slot), this.#end(slot))
  }

  #systemValue(column: number): Value {
    switch (column) {
      case DELETED_COLUMN:
        return false
      case ROW_KEY_COLUMN:
        return this.#row.key
      case XMIN_COLUMN:
        return this.xmin
      case XMAX_COLUMN:
        return 0
      case CTID_COLUMN:
        return rowIdOf(this.#table as TableDefinition, this.#row.key.slice(SHARED_START), this.xmin)
      default:
        return this.seq
    }
  }

  /** The bytes of a variable-length value that this row stores for a column; 0 for any other value. */
  storedBytesOf(column: number): number {
    const slot = (this.#layout as RowLayout).slots[column]
    const isLong = slot !== undefined && slot.form >= FORM.text && slot.form <= FORM.tagged
    return isLong ? this.#end(slot) - this.#begin(slot) : 0
  }

  /** The buffer that contains the row. */
  get bytes(): Buffer {
    return this.#bytes
  }

  /** The offset of a column's numbers in `bytes`, or -1 unless the row stores this many singles for it. */
  vectorAt(column: number, length: number): number {
    const slot = (this.#layout as RowLayout).slots[column]
    if (slot?.form !== FORM.embedding) return -1
    const begin = this.#begin(slot)
    return this.#end(slot) - begin === 4 * length ? begin : -1
  }

  /** The offset of a column's tagged value in `bytes`, or -1 unless the row stores it so. NULL has no bytes. */
  taggedAt(column: number): number {
    const slot = (this.#layout as RowLayout).slots[column]
    return slot?.form === FORM.tagged ? this.#begin(slot) : -1
  }

  hasText(column: number, text: string, encoded: Buffer): boolean | null {
    const slot = (this.#layout as RowLayout).slots[column] as ColumnSlot
    if (slot.form !== FORM.text) {
      const value = this.#read(slot)
      return value === null ? null : value === text
    }
    const bytes = this.#bytes
    if (((bytes[this.#start + slot.nullAt] as number) & slot.nullBit) !== 0) return null
    const begin = this.#begin(slot)
    if (this.#end(slot) - begin !== encoded.length) return false
    for (let i = 0; i < encoded.length; i++) if (bytes[begin + i] !== encoded[i]) return false
    return true
  }

  #read(slot: ColumnSlot): Value {
    const bytes = this.#bytes
    const start = this.#start
    if (((bytes[start + slot.nullAt] as number) & slot.nullBit) !== 0) return null
    switch (slot.form) {
      case FORM.boolean:
        return bytes[start + slot.at] === 1
      case FORM.integer:
        return readI64(bytes, start + slot.at)
      case FORM.double:
        return bytes.readDoubleLE(start + slot.at)
      case FORM.keyInteger:
        return this.#keyInteger(slot.at)
      case FORM.key:
        return this.key[slot.at] as Value
      case FORM.fixed:
        return slot.fixed
      case FORM.decimal:
        this.#charge(READ.object, OBJECT_BYTES)
        return readScaled(bytes, start + slot.at, slot.scale)
      case FORM.text:
        return this.#text(this.#begin(slot), this.#end(slot))
      default:
        return this.#readUncommon(slot)
    }
  }

  #keyInteger(at: number): Integer {
    const { keyStart = -1 } = this.#row
    if (keyStart < 0) return decodeInteger(this.#row.key, this.#keyStart() + at)
    return readKeyInteger(this.#bytes, suffixStartIn(this.#bytes, keyStart) + at)
  }

  #text(begin: number, end: number): string {
    const size = end - begin
    this.#charge(READ.value + READ.byte * size, VALUE_BYTES + size)
    const text = readText(this.#bytes, begin, end)
    // Only now is it known not to be ASCII, which is slower to decode and may take two bytes for each character.
    if (text.length < size) this.#charge(READ.wideByte * size, Math.max(0, 2 * text.length - size))
    return text
  }

  /** Every read is charged, whether or not it decodes. */
  #tagged(slot: ColumnSlot, begin = this.#begin(slot), end = this.#end(slot)): Value {
    this.#charge(READ.taggedByte * (end - begin), TAGGED_GROWTH * (end - begin))
    if (slot === this.#taggedSlot) return this.#taggedValue
    const value = readValue(new ByteReader(this.#bytes, begin, end))
    // A list can be many times larger than the row, which is all that the holder of this object accounts for.
    if (!Array.isArray(value)) {
      this.#taggedSlot = slot
      this.#taggedValue = value
    }
    return value
  }

  #charge(units: number, bytes: number): void {
    this.#meter?.charge(units)
    this.#meter?.hold(bytes)
  }

  /** The offset of the primary key in the storage key, after the owner. */
  #keyStart(): number {
    return isOwned(this.#table as TableDefinition) ? suffixStart(this.#row.key) : SHARED_START
  }

  #begin(slot: ColumnSlot): number {
    const start = this.#start
    return (
      start +
      (slot.before === 0 ? (this.#layout as RowLayout).textsAt : readU32(this.#bytes, start + slot.before))
    )
  }

  #end(slot: ColumnSlot): number {
    return this.#start + readU32(this.#bytes, this.#start + slot.at)
  }

  #readUncommon(slot: ColumnSlot): Value {
    if (slot.written !== null) {
      const { slot: written, types } = slot.written
      this.#charge(READ.cast * types.length, OBJECT_BYTES)
      const value = this.#read(written)
      // Byte strings and embeddings can only have become text.
      const size = typeof value === 'string' ? 0 : extentOf(value)
      const isNumbers = written.form === FORM.embedding || written.form === FORM.halves
      this.#charge(size * (isNumbers ? READ.printedNumber / 4 : READ.printedByte), 4 * size)
      return types.reduce<Value>((old, to, i) => widen(old, types[i - 1] ?? to, to), value)
    }
    this.#charge(READ.object, OBJECT_BYTES)
    const bytes = this.#bytes
    if (slot.form === FORM.trailer) {
      const entry = findEntry(bytes, this.#start + this.trailerStart, this.#row.end, slot.column)
      return entry < 0 ? null : this.#tagged(slot, entry + ENTRY_HEAD_SIZE, entryEnd(bytes, entry))
    }
    const at = this.#start + slot.at
    if (slot.form === FORM.uuid) return readUuid(bytes, at)
    if (slot.form === FORM.tagged) return this.#tagged(slot)
    const tail = bytes.subarray(this.#begin(slot), this.#end(slot))
    if (slot.form === FORM.bytes) return tail
    const length = tail.length / (slot.form === FORM.halves ? 2 : 4)
    this.#charge(READ.number * length, 4 * length)
    const numbers = new Float32Array(length)
    const view = new DataView(tail.buffer, tail.byteOffset, tail.length)
    if (slot.form === FORM.halves) for (let i = 0; i < length; i++) numbers[i] = view.getFloat16(2 * i, true)
    else for (let i = 0; i < length; i++) numbers[i] = view.getFloat32(4 * i, true)
    return numbers
  }
}
