/**
 * A Zstandard decoder (RFC 8878), which Node.js 20 lacks. It checks every length and distance before it copies, so its
 * time is linear in the sizes of its input and output. It ignores the checksums of frames: Parquet has its own.
 */
import { ByteCursor } from './byte-cursor.ts'
import { LzOutput } from './lz-output.ts'
import { BackwardBits, FseTable, HuffmanTable } from './zstd-entropy.ts'

const MAGIC = 0xfd2fb528
/** Without its last four bits, which may have any value. */
const SKIPPABLE_MAGIC = 0x184d2a5

/** One of the three numbers of a sequence. It is the base of its symbol plus the given number of extra bits. */
interface SequenceField {
  readonly bits: readonly number[]
  readonly bases: readonly number[]
  readonly logMax: number
  readonly predefined: FseTable
}

function fieldOf(
  first: number,
  bits: readonly number[],
  logMax: number,
  predefined: FseTable,
): SequenceField {
  const bases = bits.map((_, symbol) => bits.slice(0, symbol).reduce((sum, one) => sum + 2 ** one, first))
  return { bits, bases, logMax, predefined }
}

const times = (count: number, value: number): number[] => Array<number>(count).fill(value)
const range = (from: number, to: number): number[] =>
  Array.from({ length: to - from + 1 }, (_, at) => from + at)

const LITERAL_LENGTH = fieldOf(
  0,
  [...times(16, 0), 1, 1, 1, 1, 2, 2, 3, 3, 4, ...range(6, 16)],
  9,
  new FseTable(6, [4, 3, ...times(11, 2), 1, 1, 1, ...times(9, 2), 3, 2, ...times(5, 1), ...times(4, -1)]),
)
const OFFSET = fieldOf(
  1,
  range(0, 31),
  8,
  new FseTable(5, [...times(6, 1), 2, 2, 2, ...times(15, 1), ...times(5, -1)]),
)
const MATCH_LENGTH = fieldOf(
  3,
  [...times(32, 0), 1, 1, 1, 1, 2, 2, 3, 3, 4, 4, 5, ...range(7, 16)],
  9,
  new FseTable(6, [1, 4, 3, ...times(6, 2), ...times(37, 1), ...times(7, -1)]),
)

/** Returns at most `size` bytes, or throws. */
export function zstd(bytes: Buffer, size: number): Buffer {
  const input = new ByteCursor(bytes)
  const output = new LzOutput(size)
  while (input.left > 0) {
    const magic = input.uint(4)
    if (magic === MAGIC) new FrameDecoder(output).decode(input)
    else if (magic >>> 4 === SKIPPABLE_MAGIC) input.skip(input.uint(4))
    else throw new Error('a frame does not start with the magic number')
  }
  return output.written
}

/** The decoder of one frame, whose blocks can reuse the tables and offsets of earlier ones. */
class FrameDecoder {
  readonly #output: LzOutput
  readonly #tables = new Map<SequenceField, FseTable>()
  #huffman: HuffmanTable | null = null
  /** The last three offsets, the latest first. */
  readonly #offsets: [number, number, number] = [1, 4, 8]

  constructor(output: LzOutput) {
    this.#output = output
  }

  decode(input: ByteCursor): void {
    const flags = input.byte()
    if ((flags & 3) !== 0) throw new Error('it requires a dictionary')
    // The sizes of the window and the content are not needed, because the whole output is in memory.
    const isSingleSegment = (flags & 32) !== 0
    input.skip(flags >> 6 === 0 ? 1 : (1 << (flags >> 6)) + (isSingleSegment ? 0 : 1))
    for (let isLast = false; !isLast; ) {
      const header = input.uint(3)
      const [kind, size] = [(header >> 1) & 3, header >> 3]
      isLast = (header & 1) === 1
      if (kind === 0) this.#output.append(input.bytes, input.skip(size), size)
      else if (kind === 1) this.#output.append(Buffer.alloc(size, input.byte()), 0, size)
      else if (kind === 2) this.#block(new ByteCursor(input.take(size)))
      else throw new Error('a block has an unknown type')
    }
    if ((flags & 4) !== 0) input.skip(4)
  }

  #block(input: ByteCursor): void {
    const literals = new ByteCursor(this.#literals(input))
    const first = input.byte()
    const count =
      first < 128 ? first : first < 255 ? 256 * (first - 128) + input.byte() : 0x7f00 + input.uint(2)
    if (count > 0) this.#sequences(input, count, literals)
    else if (input.left > 0) throw new Error('a block has bytes after its end')
    this.#output.append(literals.bytes, literals.at, literals.left)
  }

  /** They are stored as they are, as one repeated byte, or with a new or the previous Huffman table. */
  #literals(input: ByteCursor): Buffer {
    const first = input.byte()
    const [kind, format] = [first & 3, (first >> 2) & 3]
    if (kind < 2) {
      const size = format % 2 === 0 ? first >> 3 : (first >> 4) + 16 * input.uint(format === 1 ? 1 : 2)
      return kind === 0 ? input.take(size) : Buffer.alloc(size, input.byte())
    }
    // Two sizes of 10, 14 or 18 bits follow: that of the literals, and that of their table and streams.
    const length = Math.max(2, format + 1)
    const sizes = (first >> 4) + 16 * input.uint(length)
    const limit = 2 ** (4 * length + 2)
    const literals = Buffer.allocUnsafe(sizes % limit)
    const streams = new ByteCursor(input.take(Math.floor(sizes / limit)))
    if (kind === 2) this.#huffman = new HuffmanTable(streams)
    if (this.#huffman === null) throw new Error('a Huffman table is missing')
    // There is one stream, or there are four with the lengths of the first three.
    const lengths = format === 0 ? [] : [streams.uint(2), streams.uint(2), streams.uint(2)]
    const share = Math.ceil(literals.length / (lengths.length + 1))
    for (let at = 0; at <= lengths.length; at++)
      this.#huffman.decode(
        streams.take(lengths[at] ?? streams.left),
        literals.subarray(at * share, (at + 1) * share),
      )
    return literals
  }

  /** A sequence copies some literals, and then repeats earlier output. */
  #sequences(input: ByteCursor, count: number, literals: ByteCursor): void {
    const modes = input.byte()
    const literalTable = this.#table(input, LITERAL_LENGTH, modes >> 6)
    const offsetTable = this.#table(input, OFFSET, (modes >> 4) & 3)
    const matchTable = this.#table(input, MATCH_LENGTH, (modes >> 2) & 3)
    const stream = new BackwardBits(input.take(input.left))
    let literalState = stream.take(literalTable.log)
    let offsetState = stream.take(offsetTable.log)
    let matchState = stream.take(matchTable.log)
    for (let left = count; ; ) {
      const offset = numberOf(OFFSET, offsetTable.symbol(offsetState), stream)
      const matchLength = numberOf(MATCH_LENGTH, matchTable.symbol(matchState), stream)
      const literalLength = numberOf(LITERAL_LENGTH, literalTable.symbol(literalState), stream)
      this.#output.append(literals.bytes, literals.skip(literalLength), literalLength)
      this.#output.repeat(this.#distance(offset, literalLength), matchLength)
      if (--left === 0) break
      literalState = literalTable.next(literalState, stream)
      matchState = matchTable.next(matchState, stream)
      offsetState = offsetTable.next(offsetState, stream)
    }
    stream.end()
  }

  /** The table is the predefined one, has a single symbol, is described in the block, or is the previous one. */
  #table(input: ByteCursor, field: SequenceField, mode: number): FseTable {
    if (mode === 0) this.#tables.set(field, field.predefined)
    else if (mode === 1) {
      const symbol = input.byte()
      if (symbol >= field.bits.length) throw new Error('a sequence has an unknown code')
      this.#tables.set(field, new FseTable(0, [...times(symbol, 0), 1]))
    } else if (mode === 2) this.#tables.set(field, FseTable.read(input, field.logMax, field.bits.length))
    const table = this.#tables.get(field)
    if (table === undefined) throw new Error('an FSE table is missing')
    return table
  }

  /** The offsets 1 to 3 stand for recent ones. Without literals, the latest is useless, so they shift by one. */
  #distance(offset: number, literalLength: number): number {
    const recent = this.#offsets
    const index = literalLength === 0 ? offset : offset - 1
    const distance = offset > 3 ? offset - 3 : index === 3 ? recent[0] - 1 : (recent[index] as number)
    if (index > 1) recent[2] = recent[1]
    if (index > 0) recent[1] = recent[0]
    recent[0] = distance
    return distance
  }
}

function numberOf({ bases, bits }: SequenceField, symbol: number, stream: BackwardBits): number {
  return (bases[symbol] as number) + stream.take(bits[symbol] as number)
}
