/**
 * Decoders for listpacks and the older ziplists, Redis' compact encodings of small collections. Integers are returned
 * as text. The element lengths that Redis stores for backward traversal are skipped.
 */
import { RELEASE_19_LEVEL } from '../../../../protocol/cluster-versions.ts'
import { limits } from '../../../../protocol/limits.ts'
import { sizeOfLength } from '../../../keyspace/collections/listpack-size.ts'
import { ENGINE_LEVEL } from '../../../level.ts'
import { DumpError, RdbReader } from './rdb-reader.ts'

const END = 0xff
/** A hash with field TTLs has three elements per field. Decoding stops here, and the caller rejects the result. */
const ELEMENTS_MAX = 3 * (limits.commandEntries + 1)
const LISTPACK_HEAD = 6
const ZIPLIST_HEAD = 10
/** Marker before an element: the length of the previous element follows as a u32. */
const LONG_PREVLEN = 0xfe

/** u32 bytes, u16 elements, the elements, 0xff. */
export function readListpack(bytes: Buffer, level: number = ENGINE_LEVEL): Buffer[] {
  return readElements(bytes, LISTPACK_HEAD, (reader) => {
    const { left } = reader
    const element = readPacked(reader)
    const length = left - reader.left
    const size = sizeOfLength(length)
    // Lengths such as 16,383 begin with a needless zero byte, which Redis 8.8 to 8.10 leave out.
    const isShort = level >= RELEASE_19_LEVEL && length === 128 ** (size - 1) - 1 && reader.peek() !== 0
    reader.raw(isShort ? size - 1 : size)
    return element
  })
}

/** u32 bytes, u32 offset of the last element, u16 elements, the elements, 0xff. */
export function readZiplist(bytes: Buffer): Buffer[] {
  return readElements(bytes, ZIPLIST_HEAD, (reader) => {
    if (reader.u8() === LONG_PREVLEN) reader.raw(4)
    return readZipped(reader)
  })
}

function readElements(bytes: Buffer, headSize: number, read: (reader: RdbReader) => Buffer): Buffer[] {
  const reader = new RdbReader(bytes)
  if (reader.uint(4) !== bytes.length) throw new DumpError()
  reader.raw(headSize - 4)
  const elements: Buffer[] = []
  while (reader.peek() !== END) {
    elements.push(read(reader))
    if (elements.length >= ELEMENTS_MAX) return elements
  }
  reader.u8()
  reader.end()
  return elements
}

function readPacked(reader: RdbReader): Buffer {
  const first = reader.u8()
  if (first < 0x80) return textOf(first)
  if (first < 0xc0) return reader.raw(first & 0x3f)
  if (first < 0xe0) {
    const value = (first & 0x1f) * 256 + reader.u8()
    return textOf(value < 4_096 ? value : value - 8_192)
  }
  if (first < 0xf0) return reader.raw((first & 0x0f) * 256 + reader.u8())
  if (first === 0xf0) return reader.raw(reader.uint(4))
  const size = [2, 3, 4, 8][first - 0xf1]
  if (size === undefined) throw new DumpError()
  return reader.integer(size)
}

function readZipped(reader: RdbReader): Buffer {
  const first = reader.u8()
  if (first < 0x40) return reader.raw(first)
  if (first < 0x80) return reader.raw((first & 0x3f) * 256 + reader.u8())
  switch (first) {
    case 0x80:
      return reader.raw(reader.uintBigEndian(4))
    case 0xc0:
      return reader.integer(2)
    case 0xd0:
      return reader.integer(4)
    case 0xe0:
      return reader.integer(8)
    case 0xf0:
      return reader.integer(3)
    case 0xfe:
      return reader.integer(1)
    default:
      if (first < 0xf1 || first > 0xfd) throw new DumpError()
      return textOf(first - 0xf1)
  }
}

function textOf(value: number): Buffer {
  return Buffer.from(String(value), 'latin1')
}
