/**
 * Writer of one archive segment. It streams committed entries in bounded memory, and the segment becomes visible only
 * when it is complete.
 */
import { assert } from '../../lib/assert.ts'
import { crc32 } from '../../lib/crc32.ts'
import { type Entry, EntryKind, entryChecksum, entryPayload } from '../../protocol/entry.ts'
import { decodeStamp } from '../../protocol/runs.ts'
import type { Callback } from '../disk.ts'
import {
  type ArchiveSummary,
  archiveSegmentName,
  encodeArchiveHeader,
  encodeArchiveSummary,
} from './archive-format.ts'
import type { BackupTarget, ObjectWriter } from './types.ts'

/** The size of one read and write, unless an entry is larger. */
const CHUNK_BYTES = 1024 * 1024

export interface ArchiveWriteOptions {
  readonly target: BackupTarget
  readonly clusterId: string
  /** Undefined without shards. */
  readonly group?: number | undefined
  readonly engineLevel: number
  /** The inclusive range of committed entries. */
  readonly first: number
  readonly last: number
  /** Reads entries [low, high), at least one. */
  readonly read: (low: number, high: number, maxBytes: number, done: Callback<readonly Entry[]>) => void
  /** Converts a timestamp from log time to wall-clock time. */
  readonly toWall: (stampMs: number) => number
  /** Replaces the entries' timestamps with other wall-clock times; 0 for an entry that has none. */
  readonly timeOf?: ((entry: Entry) => number) | undefined
  /** The wall-clock time to use for entries that precede the first timestamp. */
  readonly sinceMs: number
}

/** `done` gets the summary once the segment is durable. After an error nothing is left behind. */
export function writeArchiveSegment(options: ArchiveWriteOptions, done: Callback<ArchiveSummary>): void {
  const { target, clusterId, first, last, group } = options
  target.write(archiveSegmentName(clusterId, first, last, group), (error, writer) => {
    if (error !== null) done(error, undefined)
    else new ArchiveSegmentWriter(options, writer).run(done)
  })
}

class ArchiveSegmentWriter {
  readonly #options: ArchiveWriteOptions
  readonly #writer: ObjectWriter
  #crc = 0
  #next: number
  #lastTerm = 0
  #lastChecksum = 0
  #fromMs = 0
  #toMs: number

  constructor(options: ArchiveWriteOptions, writer: ObjectWriter) {
    this.#options = options
    this.#writer = writer
    this.#next = options.first
    this.#toMs = options.sinceMs
  }

  run(done: Callback<ArchiveSummary>): void {
    this.#append(encodeArchiveHeader(), (error) => this.#copy(error, done))
  }

  /** Copies the remaining entries, then the summary. `error` is the result of the last append. */
  #copy(error: Error | null, done: Callback<ArchiveSummary>): void {
    const { last, read } = this.#options
    if (error !== null) return this.#abort(error, done)
    if (this.#next > last) return this.#seal(done)
    read(this.#next, last + 1, CHUNK_BYTES, (failure, entries) => {
      if (failure !== null) return this.#abort(failure, done)
      for (const entry of entries) this.#note(entry)
      this.#append(Buffer.concat(entries.map(({ frame }) => frame)), (next) => this.#copy(next, done))
    })
  }

  #abort(error: Error, done: Callback<ArchiveSummary>): void {
    this.#writer.abort(() => done(error, undefined))
  }

  #note(entry: Entry): void {
    assert(entry.index === this.#next, () => `Entry ${entry.index} is archived instead of ${this.#next}`)
    this.#next++
    const isStamped = entry.kind === EntryKind.commands || entry.kind === EntryKind.tick
    const { timeOf, toWall } = this.#options
    if (isStamped)
      this.#toMs = Math.max(this.#toMs, timeOf?.(entry) ?? toWall(decodeStamp(entryPayload(entry))))
    this.#lastTerm = entry.term
    this.#lastChecksum = entryChecksum(entry)
    if (entry.index !== this.#options.first) return
    this.#fromMs = this.#toMs
  }

  #append(bytes: Buffer, done: Callback): void {
    this.#crc = crc32(bytes, this.#crc)
    this.#writer.append(bytes, done)
  }

  #seal(done: Callback<ArchiveSummary>): void {
    const summary = this.#summary()
    this.#writer.append(encodeArchiveSummary(summary, this.#crc), (error) => {
      if (error !== null) this.#abort(error, done)
      else this.#writer.commit((failure) => done(failure, summary))
    })
  }

  #summary(): ArchiveSummary {
    const { clusterId, engineLevel, first, last } = this.#options
    return {
      clusterId,
      first,
      last,
      lastTerm: this.#lastTerm,
      lastChecksum: this.#lastChecksum,
      fromMs: this.#fromMs,
      toMs: this.#toMs,
      engineLevel,
    }
  }
}
