/** Decoders for two older encodings of small collections: intsets, and the zipmaps of hashes before Redis 2.6. */
import { checkCount, DumpError, RdbReader } from './rdb-reader.ts'

const END = 0xff
/** The length follows as a u32. */
const LONG = 0xfe

/** Layout: u32 width of each integer (2, 4 or 8), u32 count, the sorted integers. */
export function readIntset(bytes: Buffer): Buffer[] {
  const reader = new RdbReader(bytes)
  const size = reader.uint(4)
  const count = reader.uint(4)
  if (size !== 2 && size !== 4 && size !== 8) throw new DumpError()
  if (count * size !== reader.left) throw new DumpError()
  checkCount(count)
  return Array.from({ length: count }, () => reader.integer(size))
}

/** Layout: u8 count; per field: length, name, length, u8 padding size, value, padding; then 0xff. */
export function readZipmap(bytes: Buffer): Buffer[] {
  const reader = new RdbReader(bytes)
  reader.u8()
  const texts: Buffer[] = []
  while (reader.peek() !== END) {
    texts.push(reader.raw(zipmapLength(reader)))
    const length = zipmapLength(reader)
    const free = reader.u8()
    texts.push(reader.raw(length))
    reader.raw(free)
    checkCount(texts.length / 2)
  }
  reader.u8()
  reader.end()
  return texts
}

function zipmapLength(reader: RdbReader): number {
  const length = reader.u8()
  if (length === END) throw new DumpError()
  return length === LONG ? reader.uint(4) : length
}
