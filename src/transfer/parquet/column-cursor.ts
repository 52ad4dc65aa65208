/**
 * A cursor over one column chunk of a Parquet file. It holds the dictionary and one page, which it verifies before it
 * returns any of its entries. An entry is a repetition level, a definition level and, unless it is null, a value.
 */
import { CompressionCodecs, Encodings, PageTypes, ParquetTypes } from 'hyparquet/src/constants.js'
import { bytesText } from '../../lib/bytes-text.ts'
import { crc32 } from '../../lib/crc32.ts'
import { BadInput, quoteValue } from '../bad-input.ts'
import { ByteCursor, corrupt } from './byte-cursor.ts'
import { decompressPage } from './codecs.ts'
import {
  decodeRuns,
  decodeValues,
  type PageAllocator,
  type PageDictionary,
  type PageValues,
  unsupportedEncoding,
} from './encodings.ts'
import { encrypted, type ParquetField, type SeekableFile } from './footer.ts'
import { ThriftStruct } from './thrift.ts'

/** The limits of the memory for pages, which is outside the JavaScript heap: for one buffer, and for all columns. */
const BUFFER_BYTES_MAX = 512e6
const HELD_BYTES_MAX = 2e9
/** A page header does not declare its size. It is long only if its statistics hold long values. */
const HEADER_READS = [256, 64 * 1024, 16 * 1024 * 1024]

/** What the cursors of a row group share. */
export interface RowGroupScan {
  readonly file: SeekableFile
  /** For messages: "row group 2 of 5". */
  readonly name: string
  readonly rows: number
  heldBytes: number
}

interface DataPage {
  readonly count: number
  /** Null if the column's level is always 0. */
  readonly repetitions: Uint8Array | null
  readonly definitions: Uint8Array | null
  readonly values: PageValues
}

export class ColumnCursor {
  /** The levels of the current entry. After the last entry, they are 0 and -1. */
  repetition = 0
  definition = -1
  readonly #field: ParquetField
  readonly #scan: RowGroupScan
  readonly #pages: Iterator<DataPage, undefined>
  #page: DataPage | undefined
  #entryAt = 0
  #valueAt = 0

  constructor(scan: RowGroupScan, field: ParquetField, chunk: ThriftStruct | undefined) {
    this.#field = field
    this.#scan = scan
    this.#pages = this.#checkedPages(chunk)
    this.#load()
  }

  /** Consumes a value. The caller knows from the other columns which levels the entry must have. */
  take(repetition: number): Buffer {
    const value = this.#page?.values(this.#valueAt++)
    this.skip(repetition, this.#field.definitionLevel)
    return value as Buffer
  }

  /** Consumes an entry without a value. */
  skip(repetition: number, definition: number): void {
    if (repetition !== this.repetition || definition !== this.definition)
      throw this.#located(corrupt('its nesting differs from that of the other fields'))
    this.#entryAt++
    this.#load()
  }

  #load(): void {
    while (this.#entryAt === (this.#page?.count ?? 0)) {
      this.#page = this.#pages.next().value
      this.#entryAt = 0
      this.#valueAt = 0
      if (this.#page === undefined) break
    }
    this.repetition = this.#page?.repetitions?.[this.#entryAt] ?? 0
    this.definition = this.#page === undefined ? -1 : (this.#page.definitions?.[this.#entryAt] ?? 0)
  }

  *#checkedPages(chunk: ThriftStruct | undefined): Generator<DataPage, undefined> {
    try {
      const reader = (): ChunkReader => new ChunkReader(this.#scan, this.#field, chunk)
      // A wrong repetition level moves values to other rows, and only the total reveals it.
      const rows = reader().countRows()
      if (rows !== this.#scan.rows) throw corrupt(`it has ${rows} rows instead of ${this.#scan.rows}`)
      yield* reader().pages()
      return undefined
    } catch (error) {
      throw error instanceof BadInput ? this.#located(error) : error
    }
  }

  #located({ message, remedy }: BadInput): BadInput {
    const column = quoteValue(this.#field.path.join('.'))
    return new BadInput(`cannot read column ${column} in ${this.#scan.name}: ${message}`, remedy)
  }
}

/** One pass over the pages of a column chunk. */
class ChunkReader {
  readonly #scan: RowGroupScan
  readonly #field: ParquetField
  readonly #codec: string
  readonly #entries: number
  readonly #end: number
  #at: number
  #dictionary: PageDictionary | null = null
  #heldBytes = 0

  constructor(scan: RowGroupScan, field: ParquetField, chunk: ThriftStruct | undefined) {
    if (chunk === undefined) throw corrupt('it is missing')
    if (chunk.has(8)) throw encrypted()
    if (chunk.has(1) && chunk.text(1) !== '')
      throw new BadInput('its data is in another file', 'import that file')
    const metadata = chunk.struct(3)
    const path = metadata.texts(3)
    if (
      ParquetTypes[metadata.count(1)] !== field.type ||
      field.path.some((name) => name !== path.next().value)
    )
      throw corrupt('its name or type differs from the schema')
    this.#scan = scan
    this.#field = field
    this.#codec = CompressionCodecs[metadata.count(4)] ?? `number ${metadata.count(4)}`
    this.#entries = metadata.count(5)
    // Some writers store 0 as the offset of a page that does not exist.
    this.#at = Math.min(metadata.count(9) || scan.file.size, metadata.count(11, 0) || scan.file.size)
    this.#end = Math.min(this.#at + metadata.count(7), scan.file.size)
  }

  countRows(): number {
    if (this.#field.repetitionLevel === 0) return this.#entries
    let rows = 0
    for (const { repetitions } of this.pages()) rows += occurrences(repetitions as Uint8Array, 0)
    return rows
  }

  *pages(): Generator<DataPage> {
    let dictionaryBytes = 0
    for (let left = this.#entries; left > 0;) {
      this.#hold(dictionaryBytes - this.#heldBytes)
      const header = this.#header()
      const stored = this.#body(header)
      const type = PageTypes[header.count(1)]
      if (type === 'DICTIONARY_PAGE' && this.#dictionary === null) {
        const count = header.struct(7).count(1)
        const values = this.#values('PLAIN', this.#decompressed(stored, header.count(2)), count)
        this.#dictionary = { count, values }
        dictionaryBytes = this.#heldBytes
      } else if (type === 'DATA_PAGE' || type === 'DATA_PAGE_V2') {
        const details = header.struct(type === 'DATA_PAGE' ? 5 : 8)
        left -= details.count(1)
        if (left < 0) throw corrupt('its pages have more values than the footer declares')
        const size = header.count(2)
        yield type === 'DATA_PAGE' ? this.#pageV1(details, stored, size) : this.#pageV2(details, stored, size)
      } else if (type !== 'INDEX_PAGE') throw corrupt('a page has an unexpected type')
    }
    this.#hold(-this.#heldBytes)
  }

  #header(): ThriftStruct {
    let failure: unknown
    for (const length of HEADER_READS) {
      const input = new ByteCursor(this.#scan.file.read(this.#at, Math.min(length, this.#end - this.#at)))
      try {
        const header = new ThriftStruct(input)
        this.#at += input.at
        return header
      } catch (error) {
        failure = error
      }
    }
    throw corrupt(`invalid page header: ${(failure as Error).message}`)
  }

  #body(header: ThriftStruct): Buffer {
    const length = header.count(3)
    if (length > this.#end - this.#at) throw corrupt('a page extends past the end of the column')
    this.#hold(length)
    const stored = this.#scan.file.read(this.#at, length)
    if (header.has(4) && header.integer(4) >>> 0 !== crc32(stored))
      throw corrupt(`the checksum of the page at offset ${this.#at} does not match`)
    this.#at += length
    return stored
  }

  /** The levels are compressed with the values, and each kind is preceded by its length. */
  #pageV1(details: ThriftStruct, stored: Buffer, size: number): DataPage {
    const count = details.count(1)
    const input = this.#decompressed(stored, size)
    const levels = (max: number, encodingId: number): Uint8Array | null => {
      if (max === 0) return null
      const encoding = encodingOf(details, encodingId)
      if (encoding !== 'RLE') throw unsupportedEncoding(`${encoding} for levels`)
      return this.#levels(input.take(input.uint(4)), max, count)
    }
    const repetitions = levels(this.#field.repetitionLevel, 4)
    const definitions = levels(this.#field.definitionLevel, 3)
    const present = definitions === null ? count : occurrences(definitions, this.#field.definitionLevel)
    return { count, repetitions, definitions, values: this.#values(encodingOf(details, 2), input, present) }
  }

  /** The levels are never compressed, and their lengths are in the header. */
  #pageV2(details: ThriftStruct, stored: Buffer, size: number): DataPage {
    const count = details.count(1)
    const levels = new ByteCursor(stored)
    const repetitions = this.#levels(levels.take(details.count(6)), this.#field.repetitionLevel, count)
    const definitions = this.#levels(levels.take(details.count(5)), this.#field.definitionLevel, count)
    const present = definitions === null ? count : occurrences(definitions, this.#field.definitionLevel)
    // Writers disagree on whether an empty list counts as a null.
    if (repetitions === null && this.#field.path.length === 1 && count - present !== details.count(2))
      throw corrupt('the number of nulls in a page differs from its header')
    const rest = stored.subarray(levels.at)
    const input = this.#decompressed(
      rest,
      size - levels.at,
      details.boolean(7, true) ? this.#codec : 'UNCOMPRESSED',
    )
    return { count, repetitions, definitions, values: this.#values(encodingOf(details, 4), input, present) }
  }

  #levels(bytes: Buffer, max: number, count: number): Uint8Array | null {
    if (max === 0) return null
    const levels = this.#allocate(count)
    decodeRuns(new ByteCursor(bytes), 32 - Math.clz32(max), max, levels)
    return levels
  }

  #values(encoding: string, input: ByteCursor, count: number): PageValues {
    return decodeValues(
      encoding,
      { input, count, field: this.#field, allocate: this.#allocate },
      this.#dictionary,
    )
  }

  #decompressed(stored: Buffer, size: number, codec = this.#codec): ByteCursor {
    if (codec !== 'UNCOMPRESSED') this.#hold(size)
    return new ByteCursor(decompressPage(codec, stored, size))
  }

  readonly #allocate: PageAllocator = (bytes) => {
    this.#hold(bytes)
    return Buffer.from(new ArrayBuffer(bytes))
  }

  /** Accounts for memory before it is allocated. A negative amount releases it. */
  #hold(bytes: number): void {
    this.#heldBytes += bytes
    this.#scan.heldBytes += bytes
    if (bytes <= BUFFER_BYTES_MAX && this.#scan.heldBytes <= HELD_BYTES_MAX) return
    const what =
      bytes > BUFFER_BYTES_MAX
        ? `a page needs ${bytesText(bytes)} of memory; the limit is ${bytesText(BUFFER_BYTES_MAX)}`
        : `the current pages of all columns need more than ${bytesText(HELD_BYTES_MAX)} of memory`
    throw new BadInput(what, 'unless the file is corrupt, write it with smaller pages or row groups')
  }
}

function encodingOf(details: ThriftStruct, id: number): string {
  return Encodings[details.count(id)] ?? `number ${details.count(id)}`
}

function occurrences(levels: Uint8Array, level: number): number {
  let count = 0
  for (let at = 0; at < levels.length; at++) if (levels[at] === level) count++
  return count
}
