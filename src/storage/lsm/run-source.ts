/**
 * Merge source over one sorted run of SSTables. The caller supplies the blocks: a job reads them synchronously, while
 * on the event loop they must be in memory or MISS is thrown.
 */
import type { ByteString } from '../../lib/bytes.ts'
import type { SSTableBlock } from './block.ts'
import { higherKey } from './manifest.ts'
import type { MergeSource } from './merge-iterator.ts'
import type { BlockReader } from './state.ts'
import type { SortedRun, SSTablePart } from './version.ts'

/** One SSTable of a run, or its still visible part. */
export interface RunPart {
  /** Keys below this one are not visible. */
  readonly lower: ByteString
  /** The lowest key. If it is set, no block is read until one of its records is needed. */
  readonly smallest?: ByteString | undefined
  readonly blockCount: number
  /** The only block that may hold `key`. */
  findBlock(key: ByteString): number
  /** Returns a verified block. May throw MISS. */
  block(index: number): SSTableBlock
  /** Called when the source has moved past this part. */
  close?(): void
}

export class RunSource implements MergeSource {
  readonly age: number
  key: ByteString = ''
  readonly #parts: readonly RunPart[]
  #part = 0
  #blockIndex = 0
  #block: SSTableBlock | null = null
  #position = 0

  constructor(age: number, parts: readonly RunPart[]) {
    this.age = age
    this.#parts = parts
  }

  /** Seeks to the first visible key >= `from`. Returns false if there is none. */
  seek(from: ByteString): boolean {
    const part = this.#parts[this.#part]
    if (part === undefined) return false
    const target = higherKey(from, part.lower)
    if (part.smallest !== undefined && target <= part.smallest) {
      // Defer the read: a block may be one large record, and a merge has one source for each run.
      this.#blockIndex = 0
      this.#block = null
      this.#position = 0
      this.key = part.smallest
      return true
    }
    this.#blockIndex = part.findBlock(target)
    this.#block = part.block(this.#blockIndex)
    this.#position = this.#block.seek(target)
    if (this.#position < this.#block.count) {
      this.key = this.#block.key(this.#position)
      return true
    }
    return this.#nextBlock(from)
  }

  next(): boolean {
    const { block } = this
    if (++this.#position < block.count) {
      this.key = block.key(this.#position)
      return true
    }
    return this.#nextBlock('')
  }

  /** The current block. */
  get block(): SSTableBlock {
    this.#block ??= (this.#parts[this.#part] as RunPart).block(0)
    return this.#block
  }

  get position(): number {
    return this.#position
  }

  /** Moves to `position` in the block, or to the next block if that is the end. */
  moveTo(position: number): boolean {
    this.#position = position - 1
    return this.next()
  }

  version(): number {
    return this.block.version(this.#position)
  }

  value(): Buffer | null {
    return this.block.value(this.#position)
  }

  /** Moves to the first record of the next block, which needs no check against the part's lower bound. */
  #nextBlock(from: ByteString): boolean {
    const part = this.#parts[this.#part] as RunPart
    if (++this.#blockIndex >= part.blockCount) {
      part.close?.()
      this.#part++
      return this.seek(from)
    }
    this.#block = part.block(this.#blockIndex)
    this.#position = 0
    this.key = this.#block.key(0)
    return true
  }
}

/** Reverse cursor over one sorted run of SSTables. */
export class ReverseRunSource {
  readonly age: number
  key: ByteString = ''
  readonly #run: SortedRun
  readonly #read: BlockReader
  #part = -1
  #blockIndex = 0
  #block: SSTableBlock | null = null
  #position = 0

  constructor(age: number, run: SortedRun, read: BlockReader) {
    this.age = age
    this.#run = run
    this.#read = read
  }

  /** Seeks to the last visible key below `bound` (null means no bound). Returns false if there is none. */
  seek(bound: ByteString | null): boolean {
    const { parts } = this.#run
    this.#part = parts.length - 1
    while (bound !== null && this.#part >= 0 && (parts[this.#part] as SSTablePart).start >= bound)
      this.#part--
    if (this.#part < 0) return false
    const { table } = parts[this.#part] as SSTablePart
    const isAbove = bound === null || bound > table.info.largest
    this.#blockIndex = isAbove ? table.blockCount - 1 : table.findBlock(bound)
    this.#block = this.#read(table, this.#blockIndex)
    this.#position = isAbove ? this.#block.count : this.#block.seek(bound)
    return this.next()
  }

  /** Moves to the previous key, and returns false at the end. */
  next(): boolean {
    for (;;) {
      const { table, lower } = this.#run.parts[this.#part] as SSTablePart
      if (--this.#position < 0 && --this.#blockIndex >= 0) {
        this.#block = this.#read(table, this.#blockIndex)
        this.#position = this.#block.count - 1
      }
      if (this.#position >= 0) {
        this.key = (this.#block as SSTableBlock).key(this.#position)
        if (this.key >= lower) return true
      }
      if (!this.#enterLast(this.#part - 1)) return false
    }
  }

  version(): number {
    return (this.#block as SSTableBlock).version(this.#position)
  }

  value(): Buffer | null {
    return (this.#block as SSTableBlock).value(this.#position)
  }

  /** Positions the cursor after the last record of a part. */
  #enterLast(part: number): boolean {
    this.#part = part
    if (part < 0) return false
    const { table } = this.#run.parts[part] as SSTablePart
    this.#blockIndex = table.blockCount - 1
    this.#block = this.#read(table, this.#blockIndex)
    this.#position = this.#block.count
    return true
  }
}
