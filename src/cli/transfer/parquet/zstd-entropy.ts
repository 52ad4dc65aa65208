/** The entropy decoders of Zstandard (RFC 8878, section 4): bit streams, FSE tables and Huffman tables. */
import { ByteCursor } from './byte-cursor.ts'

const HUFFMAN_BITS_MAX = 11
/** The zero bytes around a bit stream, so that a word can be read at any of its bits. */
const PADDING = Buffer.alloc(4)

/** A stream that is read from its last bit to its first. Past that it yields zeros, which end() detects. */
export class BackwardBits {
  readonly #bytes: Buffer
  left: number

  constructor(bytes: Buffer) {
    const last = bytes.at(-1) ?? 0
    if (last === 0) throw new Error('a bit stream has no end mark')
    this.#bytes = Buffer.concat([PADDING, bytes, PADDING])
    this.left = 8 * (bytes.length - 1) + 31 - Math.clz32(last)
  }

  /** `count` is at most 24. */
  peek(count: number): number {
    return bitsAt(this.#bytes, 8 * PADDING.length + this.left - count, count)
  }

  take(count: number): number {
    if (count > 24) return this.take(count - 16) * 2 ** 16 + this.take(16)
    const value = this.peek(count)
    this.left -= count
    return value
  }

  end(): void {
    if (this.left !== 0) throw new Error('a bit stream has the wrong length')
  }
}

/** Bits outside `bytes` are zeros. */
function bitsAt(bytes: Buffer, from: number, count: number): number {
  const at = from >> 3
  const word =
    (bytes[at] ?? 0) |
    ((bytes[at + 1] ?? 0) << 8) |
    ((bytes[at + 2] ?? 0) << 16) |
    ((bytes[at + 3] ?? 0) << 24)
  return (word >>> (from & 7)) & ((1 << count) - 1)
}

/** The decoding table of finite state entropy. Each of its 2^log states has a symbol and a range of successors. */
export class FseTable {
  readonly log: number
  readonly #symbols: Uint8Array
  readonly #bits: Uint8Array
  readonly #bases: Uint16Array

  /** `counts` has the number of states of each symbol, and fills the table. A rare symbol has -1, and takes one. */
  constructor(log: number, counts: readonly number[]) {
    const size = 1 << log
    this.log = log
    this.#symbols = new Uint8Array(size)
    this.#bits = new Uint8Array(size)
    this.#bases = new Uint16Array(size)
    let rareFrom = size
    for (const [symbol, count] of counts.entries()) if (count === -1) this.#symbols[--rareFrom] = symbol
    let at = 0
    for (const [symbol, count] of counts.entries()) {
      for (let left = count; left > 0; left--) {
        this.#symbols[at] = symbol
        do at = (at + (size >> 1) + (size >> 3) + 3) & (size - 1)
        while (at >= rareFrom)
      }
    }
    const ranks = counts.map(Math.abs)
    for (let state = 0; state < size; state++) {
      const rank = (ranks[this.symbol(state)] as number)++
      const bits = log - (31 - Math.clz32(rank))
      this.#bits[state] = bits
      this.#bases[state] = (rank << bits) - size
    }
  }

  static read(input: ByteCursor, logMax: number, symbolCount: number): FseTable {
    const log = 5 + bitsAt(input.bytes, 8 * input.at, 4)
    if (log > logMax) throw new Error('an FSE table is too large')
    let at = 8 * input.at + 4
    const counts: number[] = []
    for (let left = 1 << log; left > 0; ) {
      // The values up to left + 1 are possible. The codes that they leave unused make the smallest one bit shorter.
      const bits = 32 - Math.clz32(left + 1)
      const unused = (1 << bits) - left - 2
      const short = bitsAt(input.bytes, at, bits - 1)
      const long = bitsAt(input.bytes, at, bits)
      const count = (short < unused || short === long ? short : long - unused) - 1
      at += short < unused ? bits - 1 : bits
      counts.push(count)
      left -= Math.abs(count)
      for (let zeros = count === 0 ? 3 : 0; zeros === 3; at += 2) {
        zeros = bitsAt(input.bytes, at, 2)
        counts.push(...Array<number>(zeros).fill(0))
      }
      if (counts.length > symbolCount) throw new Error('an FSE table has too many symbols')
    }
    input.skip(Math.ceil(at / 8) - input.at)
    return new FseTable(log, counts)
  }

  symbol(state: number): number {
    return this.#symbols[state] as number
  }

  next(state: number, stream: BackwardBits): number {
    return (this.#bases[state] as number) + stream.take(this.#bits[state] as number)
  }
}

/** A table that gives a symbol and the length of its code for the next `log` bits of a stream. */
export class HuffmanTable {
  readonly #log: number
  readonly #symbols: Uint8Array
  readonly #lengths: Uint8Array

  /** A symbol of weight w takes 2^(w - 1) entries. The last weight is implied: it fills the table. */
  constructor(input: ByteCursor) {
    const weights = readWeights(input)
    const used = weights.reduce((sum, weight) => sum + Math.floor(2 ** (weight - 1)), 0)
    this.#log = Math.floor(Math.log2(used)) + 1
    const rest = 2 ** this.#log - used
    if (used === 0 || this.#log > HUFFMAN_BITS_MAX || (rest & (rest - 1)) !== 0)
      throw new Error('a Huffman table is invalid')
    weights.push(32 - Math.clz32(rest))
    this.#symbols = new Uint8Array(1 << this.#log)
    this.#lengths = new Uint8Array(1 << this.#log)
    for (let weight = 1, at = 0; weight <= this.#log; weight++) {
      for (let symbol = weights.indexOf(weight); symbol >= 0; symbol = weights.indexOf(weight, symbol + 1)) {
        const end = at + (1 << (weight - 1))
        this.#symbols.fill(symbol, at, end)
        this.#lengths.fill(this.#log + 1 - weight, at, end)
        at = end
      }
    }
  }

  /** Fills `output`, which must use up `bytes`. */
  decode(bytes: Buffer, output: Buffer): void {
    const stream = new BackwardBits(bytes)
    for (let at = 0; at < output.length; at++) {
      const entry = stream.peek(this.#log)
      output[at] = this.#symbols[entry] as number
      stream.left -= this.#lengths[entry] as number
    }
    stream.end()
  }
}

function readWeights(input: ByteCursor): number[] {
  const header = input.byte()
  if (header >= 128) {
    const count = header - 127
    return [...input.take((count + 1) >> 1)].flatMap((byte) => [byte >> 4, byte & 15]).slice(0, count)
  }
  const compressed = new ByteCursor(input.take(header))
  const table = FseTable.read(compressed, 6, HUFFMAN_BITS_MAX + 2)
  const stream = new BackwardBits(compressed.take(compressed.left))
  // Two states take turns, until one of them reads past the start of the stream.
  let [state, other] = [stream.take(table.log), stream.take(table.log)]
  for (const weights: number[] = []; weights.length < 254; ) {
    weights.push(table.symbol(state))
    ;[state, other] = [other, table.next(state, stream)]
    if (stream.left < 0) return [...weights, table.symbol(state)]
  }
  throw new Error('a Huffman table has too many symbols')
}
