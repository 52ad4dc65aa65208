/** The compression codecs of Parquet pages. Each stops as soon as its output exceeds the size in the page header. */
import { brotliDecompressSync, gunzipSync, zstdDecompressSync } from 'node:zlib'
import { BadInput } from '../bad-input.ts'
import { ByteCursor, corrupt } from './byte-cursor.ts'

/** A loop copies fewer bytes than this faster than a call does. */
const SHORT_COPY = 32

type Codec = (bytes: Buffer, size: number) => Buffer

const CODECS: Readonly<Record<string, Codec>> = {
  UNCOMPRESSED: (bytes) => bytes,
  SNAPPY: snappy,
  GZIP: (bytes, size) => gunzipSync(bytes, { maxOutputLength: size + 1 }),
  BROTLI: (bytes, size) => brotliDecompressSync(bytes, { maxOutputLength: size + 1 }),
  ZSTD: (bytes, size) => zstdDecompressSync(bytes, { maxOutputLength: size + 1 }),
  LZ4_RAW: lz4Raw,
  // Spark and Hive write this codec in Hadoop's framing. Other writers use it for a bare block.
  LZ4: (bytes, size) => {
    try {
      return lz4Hadoop(bytes, size)
    } catch {
      return lz4Raw(bytes, size)
    }
  },
}

/** Returns exactly `size` bytes, or throws BadInput. */
export function decompressPage(codec: string, bytes: Buffer, size: number): Buffer {
  const decompress = CODECS[codec]
  if (decompress === undefined)
    throw new BadInput(
      `the codec ${codec} is not supported`,
      'write the file with snappy, gzip, brotli, zstd or lz4',
    )
  if (size === 0 && bytes.length === 0) return bytes
  try {
    const page = decompress(bytes, size)
    if (page.length !== size) throw wrongSize()
    return page
  } catch (error) {
    const { message } =
      (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE' ? wrongSize() : (error as Error)
    throw corrupt(`cannot decompress a page with ${codec}: ${message}`)
  }
}

function wrongSize(): Error {
  return new Error('its size differs from the size in its header')
}

/** The output of an LZ77 decoder. */
class Output {
  readonly #bytes: Buffer
  length = 0

  constructor(size: number) {
    this.#bytes = Buffer.allocUnsafe(size)
  }

  get written(): Buffer {
    return this.#bytes.subarray(0, this.length)
  }

  append(source: Uint8Array, from: number, count: number): void {
    const to = this.#advance(count)
    if (count >= SHORT_COPY) this.#bytes.set(source.subarray(from, from + count), to)
    else for (let at = 0; at < count; at++) this.#bytes[to + at] = source[from + at] as number
  }

  /** Repeats earlier output. The source may overlap the destination. */
  repeat(distance: number, count: number): void {
    if (distance === 0 || distance > this.length) throw new Error('a match starts outside the page')
    const from = this.length - distance
    if (count < SHORT_COPY || count <= distance) this.append(this.#bytes, from, count)
    else this.#bytes.fill(this.#bytes.subarray(from, this.length), this.#advance(count), this.length)
  }

  #advance(count: number): number {
    if (count > this.#bytes.length - this.length) throw wrongSize()
    this.length += count
    return this.length - count
  }
}

function snappy(bytes: Buffer, size: number): Buffer {
  const input = new ByteCursor(bytes)
  if (input.varint() !== size) throw wrongSize()
  const output = new Output(size)
  while (input.left > 0) {
    const tag = input.byte()
    const kind = tag & 3
    const high = tag >> 2
    if (kind === 0) {
      const count = 1 + (high < 60 ? high : input.uint(high - 59))
      output.append(bytes, input.skip(count), count)
    } else if (kind === 1) output.repeat((high >> 3) * 256 + input.byte(), 4 + (high & 7))
    else output.repeat(input.uint(kind === 2 ? 2 : 4), 1 + high)
  }
  return output.written
}

function lz4Raw(bytes: Buffer, size: number): Buffer {
  const output = new Output(size)
  lz4Block(bytes, output)
  return output.written
}

/** A frame is its decompressed size and one or more blocks, each preceded by its compressed size. */
function lz4Hadoop(bytes: Buffer, size: number): Buffer {
  const input = new ByteCursor(bytes)
  const output = new Output(size)
  while (input.left > 0) {
    const end = output.length + input.take(4).readUInt32BE()
    while (output.length < end) lz4Block(input.take(input.take(4).readUInt32BE()), output)
    if (output.length !== end) throw wrongSize()
  }
  return output.written
}

function lz4Block(bytes: Buffer, output: Output): void {
  const input = new ByteCursor(bytes)
  const extended = (nibble: number): number => {
    let count = nibble
    for (let more = nibble === 15 ? 255 : 0; more === 255; count += more) more = input.byte()
    return count
  }
  for (;;) {
    const token = input.byte()
    const literals = extended(token >> 4)
    output.append(bytes, input.skip(literals), literals)
    if (input.left === 0) return
    output.repeat(input.uint(2), 4 + extended(token & 15))
  }
}
