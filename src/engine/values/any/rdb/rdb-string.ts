/**
 * The RDB encoding of lengths and strings. A string is its length and bytes, an integer of 8 to 32 bits, or, when read,
 * LZF-compressed; nothing is compressed here.
 *
 *   00xxxxxx            length up to 63       11000000 i8     11000010 i32 LE
 *   01xxxxxx byte       length up to 16 383   11000001 i16 LE 11000011 compressed length, length, bytes
 *   10000000 u32 BE     length                10000001 u64 BE, for times, counters and ids
 */
import type { ByteWriter } from '../../../../lib/byte-writer.ts'
import { parseInteger } from '../../../../protocol/integers.ts'
import { ID_SIZE } from '../../stream/ids.ts'
import { STRING_BYTES_MAX } from '../../string/strings.ts'
import { decompress } from './lzf.ts'
import { DumpError, type RdbReader } from './rdb-reader.ts'

/** Longer text cannot be a 32-bit integer. */
const INTEGER_TEXT_MAX = 11
const INT8 = 0xc0
const INT16 = 0xc1
const INT32 = 0xc2
const COMPRESSED = 0xc3
const LENGTH_14 = 0x40
const LENGTH_32 = 0x80
const LENGTH_64 = 0x81
const HALF_SIZE = 8

export function writeLength(writer: ByteWriter, length: number): void {
  if (length < 2 ** 6) return writer.u8(length)
  if (length < 2 ** 14) {
    writer.u8(LENGTH_14 | (length >>> 8))
    return writer.u8(length & 0xff)
  }
  const isLong = length >= 2 ** 32
  const bytes = Buffer.alloc(isLong ? 9 : 5)
  bytes[0] = isLong ? LENGTH_64 : LENGTH_32
  if (isLong) bytes.writeUInt32BE(Math.floor(length / 2 ** 32), 1)
  bytes.writeUInt32BE(length % 2 ** 32, bytes.length - 4)
  writer.raw(bytes)
}

export function writeString(writer: ByteWriter, text: Buffer): void {
  const number = text.length <= INTEGER_TEXT_MAX ? parseInteger(text) : null
  if (typeof number === 'number' && number === (number | 0)) return writeInteger(writer, number)
  writeLength(writer, text.length)
  writer.raw(text)
}

function writeInteger(writer: ByteWriter, number: number): void {
  if (number === (number << 24) >> 24) {
    writer.u8(INT8)
    return writer.u8(number & 0xff)
  }
  if (number !== (number << 16) >> 16) {
    writer.u8(INT32)
    return writer.u32(number >>> 0)
  }
  writer.u8(INT16)
  writer.u8(number & 0xff)
  writer.u8((number >> 8) & 0xff)
}

export function readLength(reader: RdbReader): number {
  const first = reader.u8()
  if (first < LENGTH_14) return first
  if (first < LENGTH_32) return (first & 0x3f) * 256 + reader.u8()
  if (first !== LENGTH_32) throw new DumpError()
  return reader.uintBigEndian(4)
}

/** A length that may have 64 bits. */
export function readLongLength(reader: RdbReader): number {
  if (reader.peek() !== LENGTH_64) return readLength(reader)
  reader.u8()
  return reader.uintBigEndian(4) * 2 ** 32 + reader.uintBigEndian(4)
}

/** Reads a string. One that is stored verbatim is returned as a view of the input. */
export function readString(reader: RdbReader): Buffer {
  const ahead = reader.peek()
  if (ahead < INT8) return reader.raw(readLength(reader))
  reader.u8()
  switch (ahead) {
    case INT8:
      return reader.integer(1)
    case INT16:
      return reader.integer(2)
    case INT32:
      return reader.integer(4)
    case COMPRESSED: {
      const packed = readLength(reader)
      const plain = readLength(reader)
      if (plain > STRING_BYTES_MAX) throw new DumpError()
      reader.chargeDecompressed(plain)
      return decompress(reader.raw(packed), plain)
    }
    default:
      throw new DumpError()
  }
}

/** A stream id is two lengths. */
export function writeId(writer: ByteWriter, id: Buffer): void {
  for (const half of [0, HALF_SIZE]) {
    const value = id.readBigUInt64BE(half)
    if (value < 2n ** 32n) {
      writeLength(writer, Number(value))
    } else {
      writer.u8(LENGTH_64)
      writer.raw(id.subarray(half, half + HALF_SIZE))
    }
  }
}

export function readId(reader: RdbReader): Buffer {
  const id = Buffer.alloc(ID_SIZE)
  for (const half of [0, HALF_SIZE]) {
    if (reader.peek() === LENGTH_64) {
      reader.u8()
      reader.raw(HALF_SIZE).copy(id, half)
    } else {
      id.writeUInt32BE(readLength(reader), half + 4)
    }
  }
  return id
}
