/**
 * Reader of one archive segment. It reads sequentially in bounded memory, verifying each entry and finally the checksum
 * of the whole segment.
 */
import { align8, readU32 } from '../../lib/bytes.ts'
import { crc32 } from '../../lib/crc32.ts'
import { decodeEntry, ENTRY_HEADER_SIZE, type Entry } from '../../protocol/entry.ts'
import { limits } from '../../protocol/limits.ts'
import type { Callback } from '../disk.ts'
import { CorruptError } from '../lsm/errors.ts'
import {
  ARCHIVE_HEADER_SIZE,
  type ArchiveSummary,
  checkArchiveHeader,
  SUMMARY_SIZE,
} from './archive-format.ts'
import { type ArchiveSegment, readCheckedSummary } from './archive-segments.ts'
import { pathIn, type ReadableTarget } from './types.ts'

/** The size of one read, unless an entry is larger. */
const READ_BYTES = 1024 * 1024

export class ArchiveSegmentReader {
  readonly #target: ReadableTarget
  readonly piece: ArchiveSegment
  /** Called for damage that can be skipped. If it is null, any damage ends the read. */
  readonly #onDamage: ((error: CorruptError) => void) | null
  /** The offset after the last entry. */
  readonly #end: number
  #summary: ArchiveSummary | null = null
  #expectedCrc = 0
  #crc = 0
  #at = 0
  #index: number
  #term = 0
  #isDamaged = false

  constructor(
    target: ReadableTarget,
    piece: ArchiveSegment,
    onDamage: ((error: CorruptError) => void) | null = null,
  ) {
    this.#target = target
    this.piece = piece
    this.#onDamage = onDamage
    this.#end = piece.size - SUMMARY_SIZE
    this.#index = piece.first
  }

  /** Reads the next entries, or none at the end. Must not be called again after an error. */
  next(done: Callback<readonly Entry[]>): void {
    if (this.#summary === null) return this.#open(done)
    if (this.#at >= this.#end) return this.#finish(done)
    this.#read(READ_BYTES, done)
  }

  /** Null before the first next(). */
  get summary(): ArchiveSummary | null {
    return this.#summary
  }

  #open(done: Callback<readonly Entry[]>): void {
    readCheckedSummary(this.#target, this.piece, (error, found) => {
      if (error !== null) return done(error, [])
      this.#summary = found.summary
      this.#expectedCrc = found.crc
      this.#target.read(this.piece.name, 0, ARCHIVE_HEADER_SIZE, (failure, head) => {
        if (failure !== null) return done(failure, [])
        const refusal = checkArchiveHeader(head)
        if (refusal !== null) return done(this.#corrupt(0, refusal), [])
        this.#crc = crc32(head)
        this.#at = ARCHIVE_HEADER_SIZE
        this.next(done)
      })
    })
  }

  #read(length: number, done: Callback<readonly Entry[]>): void {
    const at = this.#at
    const wanted = Math.min(length, this.#end - at)
    this.#target.read(this.piece.name, at, wanted, (error, bytes) => {
      if (error !== null) return done(error, [])
      if (bytes.length < wanted) return done(this.#corrupt(at + bytes.length, 'the segment is truncated'), [])
      this.#take(bytes, done)
    })
  }

  #take(bytes: Buffer, done: Callback<readonly Entry[]>): void {
    const entries: Entry[] = []
    let offset = 0
    while (offset < bytes.length) {
      const size = this.#frameSize(bytes, offset)
      if (size === 0) return done(this.#corrupt(this.#at + offset, this.#expected()), [])
      if (offset + size > bytes.length) {
        if (offset > 0) break
        // The entry, or its header, is larger than what was read.
        return this.#read(size, done)
      }
      const entry = decodeEntry(bytes, offset)
      if (entry !== null && entry.term >= this.#term) {
        this.#term = entry.term
        entries.push(entry)
      } else {
        const error = this.#corrupt(this.#at + offset, this.#expected())
        if (this.#onDamage === null) return done(error, [])
        this.#isDamaged = true
        this.#onDamage(error)
      }
      this.#index++
      offset += size
    }
    this.#crc = crc32(bytes.subarray(0, offset), this.#crc)
    this.#at += offset
    if (entries.length > 0) done(null, entries)
    else this.next(done)
  }

  /** The size of the frame if it is the expected entry, else 0. For a partly read header, the size of a header. */
  #frameSize(bytes: Buffer, offset: number): number {
    const left = this.#end - this.#at - offset
    if (left < ENTRY_HEADER_SIZE) return 0
    if (bytes.length - offset < ENTRY_HEADER_SIZE) return ENTRY_HEADER_SIZE
    const size = align8(ENTRY_HEADER_SIZE + readU32(bytes, offset))
    // Damaged bytes may not be a safe integer.
    const index = readU32(bytes, offset + 28) * 2 ** 32 + readU32(bytes, offset + 24)
    const isExpected = index === this.#index && index <= this.piece.last
    return isExpected && size <= Math.min(left, limits.entryBytesMax) ? size : 0
  }

  #finish(done: Callback<readonly Entry[]>): void {
    if (this.#index !== this.piece.last + 1) return done(this.#corrupt(this.#end, this.#expected()), [])
    const isWhole = this.#crc === this.#expectedCrc || this.#isDamaged
    done(isWhole ? null : this.#corrupt(this.#end, 'segment checksum mismatch'), [])
  }

  #expected(): string {
    return `entry ${this.#index} is missing or invalid`
  }

  #corrupt(offset: number, what: string): CorruptError {
    return new CorruptError(pathIn(this.#target, this.piece.name), offset, what)
  }
}
