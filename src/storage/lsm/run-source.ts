/**
 * Merge source over one sorted run of SSTables. The caller supplies the blocks: a job reads them synchronously, while
 * on the event loop they must be in memory or MISS is thrown.
 */
import type { ByteString } from '../../lib/bytes.ts'
import type { SSTableBlock } from './block.ts'
import { higherKey } from './manifest.ts'
import type { MergeSource } from './merge-iterator.ts'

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
  readonly #parts: readonly RunPart[]
  #part = 0
  #blockIndex = 0
  #block: SSTableBlock | null = null
  #position = 0
  /** Null until it is needed, because a scan of whole blocks compares keys in place. */
  #key: ByteString | null = ''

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
      this.#key = part.smallest
      return true
    }
    this.#blockIndex = part.findBlock(target)
    this.#block = part.block(this.#blockIndex)
    this.#position = this.#block.seek(target)
    if (this.#position < this.#block.count) {
      this.#key = null
      return true
    }
    return this.#nextBlock(from)
  }

  next(): boolean {
    const { block } = this
    if (++this.#position < block.count) {
      this.#key = null
      return true
    }
    return this.#nextBlock('')
  }

  get key(): ByteString {
    this.#key ??= this.block.key(this.#position)
    return this.#key
  }

  /** The same as `this.key < key`, without creating a string. */
  isBelow(key: ByteString): boolean {
    return this.#key === null ? this.block.compareKey(this.#position, key, 0) < 0 : this.#key < key
  }

  /** False while only the key is known, and `block` has yet to be read. */
  get hasBlock(): boolean {
    return this.#block !== null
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
    this.#key = null
    return true
  }
}
