/**
 * Log writer with group commit: one batch is in flight while the next one accumulates, and each ends with a commit
 * frame. It rotates segments. A new segment begins with a checkpoint of all groups, so older segments are needed only
 * for entries. After any error, nothing more is written or acknowledged (R6).
 */

import { must } from '../../lib/assert.ts'
import { viewOf } from '../../lib/bytes.ts'
import type { Clock } from '../../lib/clock.ts'
import { crc32 } from '../../lib/crc32.ts'
import { Histogram } from '../../lib/histogram.ts'
import { limits } from '../../protocol/limits.ts'
import { LogBatch } from './batch.ts'
import { COMMIT_SIZE, SEGMENT_HEADER_SIZE, writeCommit } from './format.ts'
import { type FrameBuffer, SlabPool } from './frame-buffer.ts'
import type { GroupCheckpoint, LogGroupState } from './group-state.ts'
import { RecordWriter } from './records.ts'
import type { RecoveredLog } from './recovery.ts'
import type { Segment } from './segment.ts'
import type { SegmentPool } from './segment-pool.ts'

/** The space that the largest batch leaves free in a segment, for the checkpoint at its start. */
const OPENING_BYTES = 512
/** Entries are deferred only while their batch is smaller, because they stay in memory until it is written. */
const DEFERRED_BYTES = 64 * 1024

export interface WalWriterOptions {
  readonly pool: SegmentPool
  readonly clock: Clock
  readonly segmentBytes: number
  readonly batchBytes: number
  readonly recovered: RecoveredLog
  readonly onDurable: (batch: LogBatch) => void
  readonly onFatal: (error: Error) => void
}

export class WalWriter {
  readonly #options: WalWriterOptions
  readonly #slabs = new SlabPool()
  readonly #batchBytesMax: number
  /** Segments with valid batches, oldest first. */
  readonly #used: Segment[]
  /** The segment being written to; null if the next batch opens a new one. */
  #current: Segment | null
  /** The state of each group as written so far, which a new segment repeats. */
  readonly #checkpoints = new Map<LogGroupState, GroupCheckpoint>()
  #keptEngineLevel: number
  #sequence: number
  #durableSequence: number
  #previousCrc: number
  readonly #queue: LogBatch[] = []
  /** False while the queue has only deferred entries, for which no write starts. */
  #isDue = false
  /** The newest batch with deferred entries, until it is durable. */
  #deferred: LogBatch | null = null
  #inFlight: LogBatch | null = null
  #opening: RecordWriter | null = null
  #isWaiting = false
  #hasFailed = false
  /** When the write in flight began. */
  #sinceMs = 0
  #inFlightBytes = 0
  /** Seconds per write and sync of a batch. */
  readonly syncDurations = new Histogram()
  #syncs = 0
  #bytesWritten = 0
  #onDrained: (() => void) | null = null

  constructor(options: WalWriterOptions) {
    const { recovered, segmentBytes } = options
    this.#options = options
    const smallest = Math.min(segmentBytes, limits.firstSegmentBytes)
    const room = smallest - SEGMENT_HEADER_SIZE - COMMIT_SIZE - OPENING_BYTES
    this.#batchBytesMax = Math.min(options.batchBytes, room)
    this.#used = recovered.used
    this.#current = recovered.continues ? must(recovered.used.at(-1), 'last segment') : null
    for (const group of recovered.groups.values()) this.#checkpoints.set(group, group.kept())
    this.#keptEngineLevel = recovered.engineLevel
    this.#sequence = recovered.lastSequence
    this.#durableSequence = recovered.lastSequence
    this.#previousCrc = recovered.lastCrc
  }

  /** True while a batch is being written or waits for a segment. */
  get busy(): boolean {
    return this.#inFlight !== null || this.#isWaiting
  }

  get syncAgeMs(): number {
    return this.#inFlight === null ? 0 : this.#options.clock.monotonicMs() - this.#sinceMs
  }

  get syncBytes(): number {
    return this.#inFlightBytes
  }

  get pendingBytes(): number {
    let bytes = 0
    for (const batch of this.#queue) bytes += batch.bytes
    return bytes
  }

  get syncs(): number {
    return this.#syncs
  }

  get bytesWritten(): number {
    return this.#bytesWritten
  }

  /** The sequence of the newest batch that would survive a power loss. */
  get durableSequence(): number {
    return this.#durableSequence
  }

  get used(): readonly Segment[] {
    return this.#used
  }

  /** Returns the pending batch that takes `bytes` more. Whatever is added before the next call is written together. */
  batchFor(bytes: number): LogBatch {
    this.#isDue = true
    return this.#pendingBatch(bytes)
  }

  /**
   * Like batchFor(), but the batch need not be written yet. Returns null unless it is sure to get a segment: a flush
   * waits for it, and on a full disk only that flush may be able to free the space for one.
   */
  deferredBatchFor(bytes: number): LogBatch | null {
    const fits = this.pendingBytes + bytes <= Math.min(DEFERRED_BYTES, this.#batchBytesMax)
    if (!fits || this.#hasFailed || this.#options.pool.readyBytes === 0) return null
    this.#deferred = this.#pendingBatch(bytes)
    return this.#deferred
  }

  /** See Log.syncDeferred(). */
  syncDeferred(done: () => void): void {
    if (this.#deferred === null) return done()
    this.#deferred.dones.push(done)
    this.#isDue ||= this.#deferred !== this.#inFlight
    this.start()
  }

  #pendingBatch(bytes: number): LogBatch {
    const last = this.#queue.at(-1)
    if (last !== undefined && (last.bytes === 0 || last.bytes + bytes <= this.#batchBytesMax)) return last
    const batch = new LogBatch(this.#slabs)
    this.#queue.push(batch)
    return batch
  }

  /** Starts the next write unless one is in flight. */
  start(): void {
    const batch = this.#queue[0]
    if (this.#inFlight !== null || this.#hasFailed || batch === undefined || !this.#isDue) return
    const segment = this.#segmentFor(batch)
    this.#isWaiting = segment === null
    if (segment === null) return
    this.#queue.shift()
    this.#isDue = this.#queue.length > 0
    this.#write(batch, segment)
  }

  /** A segment became ready. */
  segmentReady(): void {
    if (this.#isWaiting) this.start()
  }

  /** Takes segments below `number` out of use, oldest first. */
  retireBelow(number: number): void {
    while (this.#used.length > 1 && must(this.#used[0], 'segment').number < number) {
      this.#options.pool.retire(must(this.#used.shift(), 'segment'))
    }
  }

  /** Writes the pending batches and calls `done` when none is in flight. Those waiting for a segment are abandoned. */
  drain(done: () => void): void {
    this.#onDrained = done
    this.#isDue = true
    this.start()
    this.#checkDrained()
  }

  #checkDrained(): void {
    if (this.#onDrained === null || this.#inFlight !== null) return
    const done = this.#onDrained
    this.#onDrained = null
    this.#hasFailed = true
    done()
  }

  #segmentFor(batch: LogBatch): Segment | null {
    if (this.#current?.hasRoom(batch.bytes + COMMIT_SIZE)) return this.#current
    const next = this.#options.pool.take()
    if (next === null) return null
    this.#current = next
    this.#used.push(next)
    this.#opening = this.#writeOpening()
    return next
  }

  /** Checkpoints the state before this batch. The batch's own records then change it in order. */
  #writeOpening(): RecordWriter {
    const opening = new RecordWriter(this.#slabs)
    opening.engineLevel(this.#keptEngineLevel)
    for (const [group, kept] of this.#checkpoints) opening.checkpoint(group.id, kept)
    return opening
  }

  #write(batch: LogBatch, segment: Segment): void {
    const openingBytes = this.#opening?.frames.bytes ?? 0
    const frames = batch.records.frames
    const chunks = [...(this.#opening?.frames.chunks() ?? []), ...frames.chunks()]
    batch.locateEntries(segment.number, segment.offset + openingBytes)
    chunks.push(this.#commit(frames, chunks, segment, openingBytes + batch.bytes))
    for (const [group, kept] of batch.kept) this.#checkpoints.set(group, kept)
    if (batch.engineLevel > 0) this.#keptEngineLevel = batch.engineLevel
    this.#inFlight = batch
    this.#sinceMs = this.#options.clock.monotonicMs()
    this.#inFlightBytes = openingBytes + batch.bytes
    const padding = segment.paddingAfter(this.#inFlightBytes)
    if (padding !== null) chunks.push(padding)
    const { offset } = segment
    segment.offset += this.#inFlightBytes
    batch.segment = segment.number
    segment.file.writeSync(offset, chunks, this.#written)
  }

  /** Builds the commit frame for `chunks`, which total `bytes`, in memory from `frames`. */
  #commit(frames: FrameBuffer, chunks: readonly Buffer[], segment: Segment, bytes: number): Buffer {
    let batchCrc = segment.salt
    for (const chunk of chunks) batchCrc = crc32(chunk, batchCrc)
    const at = frames.reserve(COMMIT_SIZE)
    const commit = {
      segment: segment.number,
      sequence: ++this.#sequence,
      offset: segment.offset + bytes,
      batchBytes: bytes,
      batchCrc,
      previousCrc: this.#previousCrc,
    }
    this.#previousCrc = writeCommit(frames.slab, at, commit, segment.salt)
    return viewOf(frames.slab, at, at + COMMIT_SIZE)
  }

  readonly #written = (error: Error | null): void => {
    const batch = must(this.#inFlight, 'batch in flight')
    if (error !== null) {
      this.#hasFailed = true
      this.#options.onFatal(error)
      return
    }
    this.#syncs++
    this.#durableSequence = this.#sequence
    this.syncDurations.record(this.syncAgeMs / 1000)
    this.#bytesWritten += this.#inFlightBytes
    batch.records.frames.release()
    this.#opening?.frames.release()
    this.#opening = null
    if (this.#deferred === batch) this.#deferred = null
    this.#inFlight = null
    this.#inFlightBytes = 0
    // Start the next write before running the callbacks, which may take a while.
    this.start()
    this.#options.onDurable(batch)
    this.#checkDrained()
  }
}
