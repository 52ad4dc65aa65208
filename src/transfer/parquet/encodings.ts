/**
 * The encodings of Parquet pages. Each is decoded into the bytes that PLAIN would store, so that the meaning of a value
 * never depends on its encoding. A page is decoded whole, so no value of a malformed page is used.
 */
import { BadInput } from '../bad-input.ts'
import { ByteCursor, corrupt } from './byte-cursor.ts'
import type { ParquetField } from './footer.ts'

/** Returns zeroed memory, or throws BadInput if the reader would exceed its limit. */
export type PageAllocator = (bytes: number) => Buffer<ArrayBuffer>

/** The bytes of a page's nth value that is not null. A boolean takes one byte. */
export type PageValues = (index: number) => Buffer

export interface EncodedValues {
  readonly input: ByteCursor
  readonly count: number
  readonly field: ParquetField
  readonly allocate: PageAllocator
}

export interface PageDictionary {
  readonly count: number
  readonly values: PageValues
}

export function decodeValues(
  encoding: string,
  page: EncodedValues,
  dictionary: PageDictionary | null,
): PageValues {
  // Writers disagree on whether the header of an encoding is present in a page of nulls.
  if (page.count === 0 && encoding !== 'PLAIN') return fixed(Buffer.alloc(0), 0)
  const values = encoding.endsWith('_DICTIONARY')
    ? indexed(page, dictionary)
    : decoderFor(encoding, page.field)(page)
  page.input.end()
  return values
}

function decoderFor(encoding: string, { type }: ParquetField): (page: EncodedValues) => PageValues {
  if (encoding === 'PLAIN')
    return type === 'BOOLEAN' ? plainBooleans : type === 'BYTE_ARRAY' ? plainArrays : plain
  if (encoding === 'RLE' && type === 'BOOLEAN') return rleBooleans
  if (encoding === 'DELTA_BINARY_PACKED' && (type === 'INT32' || type === 'INT64')) return deltaIntegers
  if (encoding === 'DELTA_LENGTH_BYTE_ARRAY' && type === 'BYTE_ARRAY') return deltaLengthArrays
  if (encoding === 'DELTA_BYTE_ARRAY' && type?.endsWith('BYTE_ARRAY')) return prefixedArrays
  if (encoding === 'BYTE_STREAM_SPLIT' && type !== 'BOOLEAN' && type !== 'BYTE_ARRAY') return splitStreams
  throw unsupportedEncoding(`${encoding} for ${type}`)
}

export function unsupportedEncoding(name: string): BadInput {
  return new BadInput(
    `the encoding ${name} is not supported`,
    'write the file again with the default encodings',
  )
}

/** Fills `output` from the hybrid of run-length encoding and bit packing. No value may exceed `max`. */
export function decodeRuns(
  input: ByteCursor,
  bits: number,
  max: number,
  output: Uint8Array | Uint32Array,
): void {
  const checked = (value: number): number => {
    if (value > max) throw corrupt(`a level or dictionary index is ${value}, but at most ${max} is possible`)
    return value
  }
  if (bits > 32) throw corrupt(`a page has a bit width of ${bits}`)
  // Values of no bits need no runs.
  if (bits === 0 && input.left === 0) return
  for (let at = 0; at < output.length;) {
    const header = input.varint()
    const length = Math.floor(header / 2)
    if (header % 2 === 0) {
      if (length > output.length - at) throw corrupt('a page has more values than it declares')
      output.fill(checked(input.uint(Math.ceil(bits / 8))), at, at + length)
      at += length
    } else {
      const count = Math.min(8 * length, output.length - at)
      const start = skipPacked(input, bits, count, 8 * length)
      for (let n = 0; n < count; n++) output[at++] = checked(bitsAt(input.bytes, start + n * bits, bits))
    }
  }
  input.end()
}

/** Skips `count` packed values and their padding, which may be cut off at the end. Returns their offset in bits. */
function skipPacked(input: ByteCursor, bits: number, count: number, padded: number): number {
  return 8 * input.skip(Math.max(Math.ceil((count * bits) / 8), Math.min((padded * bits) / 8, input.left)))
}

/** Reads up to 32 bits, least significant first. */
function bitsAt(bytes: Buffer, offset: number, bits: number): number {
  let value = 0
  for (let at = Math.floor(offset / 8), shift = -(offset % 8); shift < bits; at++, shift += 8)
    value |= shift < 0 ? (bytes[at] as number) >> -shift : (bytes[at] as number) << shift
  return bits === 32 ? value >>> 0 : value & ~(-1 << bits)
}

function fixed(bytes: Buffer, width: number): PageValues {
  return (index) => bytes.subarray(index * width, (index + 1) * width)
}

/** Value n lies between `offsets[n] + gap` and `offsets[n + 1]`. */
function varying(bytes: Buffer, offsets: Uint32Array, gap = 0): PageValues {
  return (index) => bytes.subarray((offsets[index] as number) + gap, offsets[index + 1])
}

function integers(allocate: PageAllocator, count: number): Uint32Array {
  return new Uint32Array(allocate(4 * count).buffer)
}

function plain({ input, count, field: { width } }: EncodedValues): PageValues {
  return fixed(input.take(count * width), width)
}

function plainBooleans({ input, count }: EncodedValues): PageValues {
  const bytes = input.take(Math.ceil(count / 8))
  return (index) => Buffer.of(bitsAt(bytes, index, 1))
}

function plainArrays({ input, count, allocate }: EncodedValues): PageValues {
  const offsets = integers(allocate, count + 1)
  offsets[0] = input.at
  for (let n = 1; n <= count; n++) {
    input.skip(input.uint(4))
    offsets[n] = input.at
  }
  return varying(input.bytes, offsets, 4)
}

function rleBooleans({ input, count, allocate }: EncodedValues): PageValues {
  const bytes = allocate(count)
  decodeRuns(new ByteCursor(input.take(input.uint(4))), 1, 1, bytes)
  return fixed(bytes, 1)
}

function indexed({ input, count, allocate }: EncodedValues, dictionary: PageDictionary | null): PageValues {
  if (dictionary === null || dictionary.count === 0) throw corrupt('the dictionary page is missing')
  const indexes = integers(allocate, count)
  decodeRuns(input, input.byte(), dictionary.count - 1, indexes)
  return (index) => dictionary.values(indexes[index] as number)
}

function splitStreams({ input, count, field: { width }, allocate }: EncodedValues): PageValues {
  const streams = input.take(count * width)
  if (input.left > 0) throw corrupt('a page has more values than it declares')
  const bytes = allocate(streams.length)
  for (let stream = 0; stream < width; stream++)
    for (let n = 0; n < count; n++) bytes[n * width + stream] = streams[stream * count + n] as number
  return fixed(bytes, width)
}

/**
 * DELTA_BINARY_PACKED. Sums wrap around, and writers compute the deltas of 32-bit columns in either 32 or 64 bits.
 * Adding in 64 bits and keeping the low bits of the result is right for both.
 */
function decodeDeltas(input: ByteCursor, count: number, put: (value: bigint, index: number) => void): void {
  const blockSize = input.varint()
  const miniblocks = input.varint()
  const miniblockSize = blockSize / miniblocks
  if (!(miniblockSize > 0 && miniblockSize % 8 === 0)) throw corrupt('a page has an invalid block size')
  if (input.varint() !== count) throw corrupt('the number of values in a page differs from its header')
  let value = BigInt.asUintN(64, input.zigzag())
  put(value, 0)
  for (let at = 1; at < count;) {
    const minDelta = input.zigzag()
    for (const bits of input.take(miniblocks)) {
      const length = Math.min(miniblockSize, count - at)
      if (length === 0) break
      if (bits > 64) throw corrupt(`a page has a bit width of ${bits}`)
      for (
        let n = 0, offset = skipPacked(input, bits, length, miniblockSize);
        n < length;
        n++, offset += bits
      ) {
        const low = BigInt(bitsAt(input.bytes, offset, Math.min(bits, 32)))
        const high = bits > 32 ? BigInt(bitsAt(input.bytes, offset + 32, bits - 32)) << 32n : 0n
        value = BigInt.asUintN(64, value + minDelta + low + high)
        put(value, at++)
      }
    }
  }
}

function deltaIntegers({ input, count, field: { width }, allocate }: EncodedValues): PageValues {
  const bytes = allocate(count * width)
  decodeDeltas(input, count, (value, index) => {
    if (width === 8) bytes.writeBigUInt64LE(value, 8 * index)
    else bytes.writeUInt32LE(Number(BigInt.asUintN(32, value)), 4 * index)
  })
  return fixed(bytes, width)
}

/** Returns the lengths at indexes 1 to `count`, so that they can be summed into offsets in place. */
function deltaLengths({ input, count, allocate }: EncodedValues): Uint32Array {
  const lengths = integers(allocate, count + 1)
  decodeDeltas(input, count, (value, index) => {
    lengths[index + 1] = Number(BigInt.asUintN(32, value))
  })
  return lengths
}

function deltaLengthArrays(page: EncodedValues): PageValues {
  const { input, count } = page
  const offsets = deltaLengths(page)
  for (let n = 0; n <= count; n++) {
    input.skip(offsets[n] as number)
    offsets[n] = input.at
  }
  return varying(input.bytes, offsets)
}

/** DELTA_BYTE_ARRAY: each value is a prefix of the previous one, followed by a suffix. */
function prefixedArrays(page: EncodedValues): PageValues {
  const { count, field, allocate } = page
  const prefixes = deltaLengths(page)
  const before = page.input.at
  const suffixAt = deltaLengthArrays(page)
  const bytes = allocate(prefixes.reduce((sum, prefix) => sum + prefix, page.input.at - before))
  const offsets = integers(allocate, count + 1)
  for (let n = 0, previous = 0, end = 0; n < count; n++) {
    const prefix = prefixes[n + 1] as number
    const suffix = suffixAt(n)
    if (prefix > end - previous || (field.width > 0 && prefix + suffix.length !== field.width))
      throw corrupt('a value has an invalid length')
    bytes.copyWithin(end, previous, previous + prefix).set(suffix, end + prefix)
    previous = end
    end += prefix + suffix.length
    offsets[n + 1] = end
  }
  return varying(bytes, offsets)
}
