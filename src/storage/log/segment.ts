/** One open segment file of the log. */
import type { DiskFile } from '../disk.ts'
import { SEGMENT_HEADER_SIZE } from './format.ts'

const PAGE_BYTES = 4096
const ZEROS = Buffer.alloc(PAGE_BYTES)

export class Segment {
  readonly file: DiskFile
  readonly number: number
  readonly salt: number
  /** Bytes of the file when it was prepared; a batch that is larger than that makes it grow. */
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
   * Zeros to write behind the next `bytes`, when these end in a page that no batch has touched: to change a part of a
   * page that it does not have in memory, the system reads it from the medium first.
   */
  paddingBehind(bytes: number): Buffer | null {
    const end = this.offset + bytes
    const padded = Math.min(pageEnd(end), this.size)
    return padded > end && padded > pageEnd(this.offset) ? ZEROS.subarray(0, padded - end) : null
  }
}

function pageEnd(offset: number): number {
  return Math.ceil(offset / PAGE_BYTES) * PAGE_BYTES
}
