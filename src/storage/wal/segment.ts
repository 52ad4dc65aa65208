/** Segment: one open file of the write-ahead log. */
import type { DiskFile } from '../disk.ts'
import { SEGMENT_HEADER_SIZE } from './format.ts'

const PAGE_BYTES = 4096
const ZEROS = Buffer.alloc(PAGE_BYTES)

export class Segment {
  readonly file: DiskFile
  readonly number: number
  readonly salt: number
  /** The preallocated size of the file. An oversized batch makes the file grow. */
  readonly size: number
  /** Where the next batch goes. */
  offset = SEGMENT_HEADER_SIZE
  /** Reads in flight; the file is kept until there are none. */
  readers = 0

  constructor(file: DiskFile, number: number, salt: number, size: number) {
    this.file = file
    this.number = number
    this.salt = salt
    this.size = size
  }

  /** True when a batch of `bytes`, commit frame included, fits. */
  hasRoom(bytes: number): boolean {
    return this.offset + bytes <= this.size
  }

  /**
   * The zeros to write after the next `bytes` if those end in a new page. They fill the page, because the OS would read
   * an uncached page from disk before it changed only part of it.
   */
  paddingAfter(bytes: number): Buffer | null {
    const end = this.offset + bytes
    const padded = Math.min(pageEnd(end), this.size)
    return padded > end && padded > pageEnd(this.offset) ? ZEROS.subarray(0, padded - end) : null
  }
}

function pageEnd(offset: number): number {
  return Math.ceil(offset / PAGE_BYTES) * PAGE_BYTES
}
