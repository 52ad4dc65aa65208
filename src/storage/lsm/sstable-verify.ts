/**
 * SSTable verification: reads every byte of an SSTable, in a store or a backup. If the checksum of the whole file does
 * not match, each block and section is checked, so that all damage is reported. The caller performs the reads,
 * synchronously or with callbacks.
 */
import { crc32 } from '../../lib/crc32.ts'
import type { OnDamage } from '../damage.ts'
import { blockChecksum } from './block.ts'
import { CorruptError } from './errors.ts'
import { decodeFooter, FOOTER_SIZE, SSTableIndex, type SSTableLayout } from './sstable-format.ts'

export interface SSTableToVerify {
  /** Used in messages. */
  readonly path: string
  /** The size and checksum according to the manifest. */
  readonly size: number
  readonly crc: number
}

export interface SSTableRead {
  readonly offset: number
  readonly length: number
  /** These bytes are read for the first time. */
  readonly isNew: boolean
}

/** Receives the bytes that it requested (fewer only at the end of the file), or an error that concerns the file. */
export type SSTableVerification<T = void> = Generator<SSTableRead, T, Buffer | Error>

const READ_BYTES = 1024 * 1024
/** No valid block or section of an SSTable is larger. */
const PART_BYTES_MAX = 512 * 1024 * 1024

export function verifySSTable(table: SSTableToVerify, onDamage: OnDamage): SSTableVerification {
  return new Verifier(table, onDamage).run()
}

class Verifier {
  readonly #table: SSTableToVerify
  readonly #onDamage: OnDamage
  #found = 0
  #last = -1

  constructor(table: SSTableToVerify, onDamage: OnDamage) {
    this.#table = table
    this.#onDamage = onDamage
  }

  *run(): SSTableVerification {
    const { size } = this.#table
    const end = yield* this.#whole()
    if (end === null) return
    if (end < size) {
      // The footer and index were at the end, so the blocks cannot be located.
      this.#report(end, `the file is truncated: expected ${size} bytes`)
      return
    }
    if (end > size) this.#report(size, `the file is too long: expected ${size} bytes`)
    yield* this.#parts()
    if (this.#found === 0) this.#report(0, 'file checksum mismatch')
  }

  /** Returns null if the file is intact; otherwise its length, or the expected size after a read error. */
  *#whole(): SSTableVerification<number | null> {
    const { size, crc } = this.#table
    let at = 0
    let sum = 0
    while (at <= size) {
      // Reading one extra byte detects a file that is too long.
      const length = Math.min(READ_BYTES, size + 1 - at)
      const bytes = yield { offset: at, length, isNew: true }
      if (bytes instanceof Error) return size
      at += bytes.length
      sum = crc32(bytes, sum)
      if (bytes.length < length) break
    }
    return at === size && sum === crc ? null : at
  }

  /** Checks the footer and the sections after the blocks, and then the blocks that the index locates. */
  *#parts(): SSTableVerification {
    const { path, size } = this.#table
    const offset = Math.max(0, size - FOOTER_SIZE)
    const bytes = yield { offset, length: FOOTER_SIZE, isNew: false }
    const layout = bytes instanceof Error ? bytes : decoded(() => decodeFooter(bytes, path, size))
    if (layout instanceof Error) return this.#reportError(offset, layout)
    const { filterOffset, indexOffset, summaryOffset, footerOffset } = layout
    yield* this.#part(filterOffset, indexOffset, layout.filterCrc, 'filter')
    yield* this.#part(summaryOffset, footerOffset, layout.summaryCrc, 'summary')
    const index = yield* this.#index(layout)
    if (index !== null) yield* this.#blocks(index)
  }

  *#part(from: number, to: number, crc: number, what: string): SSTableVerification<Buffer | null> {
    if (to - from > PART_BYTES_MAX) {
      this.#report(from, `${what} is too large`)
      return null
    }
    const bytes = yield { offset: from, length: to - from, isNew: false }
    if (bytes instanceof Error) this.#reportError(from, bytes)
    else if (bytes.length === to - from && crc32(bytes) === crc) return bytes
    else this.#report(from, `${what} checksum mismatch`)
    return null
  }

  *#index({ indexOffset, summaryOffset, indexCrc }: SSTableLayout): SSTableVerification<SSTableIndex | null> {
    const bytes = yield* this.#part(indexOffset, summaryOffset, indexCrc, 'index')
    if (bytes === null) return null
    const index = decoded(() => new SSTableIndex(bytes))
    if (index instanceof SSTableIndex && isOrdered(index, indexOffset)) return index
    this.#report(indexOffset, 'the index is inconsistent')
    return null
  }

  *#blocks(index: SSTableIndex): SSTableVerification {
    for (let first = 0, end: number; first < index.count; first = end) {
      end = first + 1
      while (end < index.count && index.offset(end + 1) - index.offset(first) <= READ_BYTES) end++
      // If the blocks cannot be read together, each is tried separately.
      if (yield* this.#group(index, first, end)) continue
      for (let block = first; block < end; block++) yield* this.#group(index, block, block + 1)
    }
  }

  /** Checks blocks [first, end). Returns false if there are several and the read failed. */
  *#group(index: SSTableIndex, first: number, end: number): SSTableVerification<boolean> {
    const start = index.offset(first)
    const bytes = yield { offset: start, length: index.offset(end) - start, isNew: false }
    if (bytes instanceof Error) {
      if (end - first > 1) return false
      this.#reportError(start, bytes)
      return true
    }
    for (let block = first; block < end; block++) {
      const at = index.offset(block) - start
      if (blockChecksum(bytes.subarray(at, at + index.blockSize(block))) !== index.crc(block))
        this.#report(start + at, 'block checksum mismatch')
    }
    return true
  }

  #reportError(offset: number, error: Error): void {
    if (error instanceof CorruptError) this.#report(error.offset, error.what)
    else this.#report(offset, error.message)
  }

  /** Reports each offset once, although an unreadable area may span several blocks. */
  #report(offset: number, what: string): void {
    this.#found++
    if (offset === this.#last) return
    this.#last = offset
    this.#onDamage(this.#table.path, offset, what)
  }
}

function isOrdered(index: SSTableIndex, end: number): boolean {
  for (let block = 0; block < index.count; block++) {
    const size = index.blockSize(block)
    if (size <= 0 || size > PART_BYTES_MAX || index.offset(block + 1) > end) return false
  }
  return true
}

/** A crafted file can have valid checksums, so any decoding failure counts as corruption. */
function decoded<T>(decode: () => T): T | Error {
  try {
    return decode()
  } catch (error) {
    if (error instanceof CorruptError) return error
    return new CorruptError('', 0, error instanceof Error ? error.message : String(error))
  }
}
