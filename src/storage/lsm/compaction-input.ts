/** Compaction input: an SSTable that is opened on first use and read ahead in large chunks, verifying each block. */
import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { JobDisk, JobFile } from '../disk.ts'
import { blockChecksum, SSTableBlock } from './block.ts'
import { CorruptError, openFailure, readFailure } from './errors.ts'
import type { RunPart } from './run-source.ts'
import { decodeFooter, decodeMeta, FOOTER_SIZE, type SSTableIndex } from './sstable-format.ts'

/** The size of one read. */
const READ_BYTES = 512 * 1024

/** An SSTable, or its still visible part, as named in a job spec. */
export interface CompactionInput {
  readonly path: string
  readonly size: number
  readonly lower: ByteString
  readonly smallest?: ByteString
}

export class CompactionInputReader implements RunPart {
  readonly lower: ByteString
  readonly smallest: ByteString | undefined
  readonly #disk: JobDisk
  readonly #table: CompactionInput
  #file: JobFile | null = null
  #index: SSTableIndex | null = null
  #ahead: Buffer = Buffer.alloc(0)
  #aheadOffset = 0
  /** The bytes of blocks returned so far by all readers of the job. */
  readonly #input: { bytes: number }

  constructor(disk: JobDisk, table: CompactionInput, input = { bytes: 0 }) {
    this.#disk = disk
    this.#table = table
    this.#input = input
    this.lower = table.lower
    this.smallest = table.smallest
  }

  get blockCount(): number {
    return this.#open().count
  }

  findBlock(key: ByteString): number {
    return this.#open().find(key)
  }

  block(index: number): SSTableBlock {
    const { path } = this.#table
    const tableIndex = this.#open()
    const offset = tableIndex.offset(index)
    const bytes = this.#read(index, offset, tableIndex.blockSize(index))
    if (blockChecksum(bytes) !== tableIndex.crc(index))
      throw new CorruptError(path, offset, 'block checksum mismatch')
    this.#input.bytes += bytes.length
    return new SSTableBlock(bytes)
  }

  close(): void {
    this.#file?.close()
    this.#file = null
    this.#ahead = Buffer.alloc(0)
  }

  #read(index: number, offset: number, size: number): Buffer {
    const start = offset - this.#aheadOffset
    if (start >= 0 && start + size <= this.#ahead.length) return this.#ahead.subarray(start, start + size)
    const tableIndex = this.#open()
    let last = index
    while (last + 1 < tableIndex.count && tableIndex.offset(last + 2) - offset <= READ_BYTES) last++
    this.#aheadOffset = offset
    this.#ahead = Buffer.alloc(0)
    try {
      this.#ahead = this.#readAt(offset, tableIndex.offset(last + 1) - offset)
    } catch (error) {
      // The unreadable bytes may be after the requested block.
      if (last === index) throw error
      return this.#readAt(offset, size)
    }
    return this.#ahead.subarray(0, size)
  }

  /** Throws CorruptError if the disk is at fault. */
  #readAt(offset: number, size: number): Buffer {
    try {
      return must(this.#file, 'open file').read(offset, size)
    } catch (error) {
      throw readFailure(this.#table.path, offset, error as Error)
    }
  }

  #open(): SSTableIndex {
    if (this.#index !== null) return this.#index
    const { path, size } = this.#table
    try {
      this.#file = this.#disk.open(path, 'read')
    } catch (error) {
      throw openFailure(path, error as Error)
    }
    const layout = decodeFooter(this.#readAt(size - FOOTER_SIZE, FOOTER_SIZE), path, size)
    const length = layout.footerOffset - layout.filterOffset
    this.#index = decodeMeta(this.#readAt(layout.filterOffset, length), layout, path).index
    return this.#index
  }
}
