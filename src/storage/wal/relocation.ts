/**
 * Log relocation (M3): writes all retained entries of one group again, so that the segments which held them can be
 * retired. Recovery takes a repeated index as a replacement and discards everything after it. The copy must therefore
 * end with the group's last entry, and lie in one batch. Reads use the old locations until the copy is durable.
 */
import { limits } from '../../protocol/limits.ts'
import type { Index } from '../../raft/types.ts'
import type { LogBatch } from './batch.ts'
import type { LogGroupState } from './group-state.ts'
import type { LogGroup } from './types.ts'

/** Reads are small, because a quiet group's entries lie far apart. */
const READ_BYTES = 256 * 1024

export interface RelocationOptions {
  readonly state: LogGroupState
  readonly log: Pick<LogGroup, 'read'>
  /** The frames from `index` to the end of the log, or null unless all are in memory. */
  readonly cachedFrom: (index: Index) => readonly Buffer[] | null
  readonly batchFor: (bytes: number) => LogBatch
  readonly flush: () => void
  readonly done: (hasMoved: boolean) => void
}

export class Relocation {
  readonly #options: RelocationOptions
  /** The frames read so far, which end before entry #next. */
  readonly #chunks: Buffer[] = []
  #next: Index
  #replacedFrom = Number.POSITIVE_INFINITY
  #isAbandoned = false

  constructor(options: RelocationOptions) {
    this.#options = options
    this.#next = options.state.entries.first
  }

  /** The entries from `index` on were replaced or discarded, so their copies are obsolete. */
  replaced(index: Index): void {
    this.#replacedFrom = Math.min(this.#replacedFrom, index)
    this.abandon()
  }

  /** Has no effect once the copy is in a batch. */
  abandon(): void {
    this.#isAbandoned = true
  }

  /** Reads the entries and then writes them. It gives up if entries are replaced while it reads. */
  advance(): void {
    const { state, log, cachedFrom, done } = this.#options
    const { first, last, bytes } = state.entries
    const hasChanged = first > this.#next || this.#isAbandoned
    if (hasChanged || state.install !== null || bytes === 0 || bytes > limits.logRelocationBytes)
      return done(false)
    const rest = this.#next > last ? [] : cachedFrom(this.#next)
    if (rest !== null) return this.#write([...this.#chunks, ...rest])
    log.read(this.#next, last + 1, READ_BYTES, (error, entries) => {
      if (error !== null) return done(false)
      this.#chunks.push(Buffer.concat(entries.map(({ frame }) => frame)))
      this.#next += entries.length
      this.advance()
    })
  }

  #write(chunks: readonly Buffer[]): void {
    const { state, batchFor, flush, done } = this.#options
    const { entries } = state
    const { first } = entries
    const sizes = new Uint32Array(entries.last + 1 - first).map((_, at) => entries.size(first + at))
    const batch = batchFor(entries.bytes)
    const position = batch.bytes
    // The first entries may have been compacted since they were read.
    let skipped = chunks.reduce((sum, { length }) => sum + length, -entries.bytes)
    for (const chunk of chunks) {
      if (skipped < chunk.length) batch.records.frames.add(chunk.subarray(Math.max(0, skipped)))
      skipped -= chunk.length
    }
    batch.dones.push(() => {
      const current = sizes.subarray(0, Math.max(0, this.#replacedFrom - first))
      entries.relocate(first, current, batch.segment, batch.offset + position)
      done(true)
    })
    flush()
  }
}
