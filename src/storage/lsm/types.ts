/**
 * Interface of the store, the LSM tree under the replica and the engine: an ordered map from bytes to bytes for one
 * shard. Its write-ahead log is the Raft log. Keys are ByteStrings (one code unit per byte, compared as bytes).
 */

import type { BlockingReads, FetchPlan, Row, RowRange } from '../../engine/state/store.ts'
import type { ValuePrefix } from '../../engine/state/value-prefix.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Clock } from '../../lib/clock.ts'
import type { LogFields } from '../../lib/logger.ts'
import type { Random } from '../../lib/random.ts'
import type { RowSpan } from '../../lib/row-span.ts'
import type { Priority, Scheduler } from '../../lib/scheduler.ts'
import type { Slice } from '../../lib/slice.ts'
import type { OnDamage } from '../damage.ts'
import type { Callback, Disk } from '../disk.ts'
import type { Jobs } from '../jobs.ts'

export type { Row, RowRange } from '../../engine/state/store.ts'

/**
 * Thrown by StateView.get() and range() when they need a block that is not known to be in memory. It is a singleton
 * without a stack trace.
 */
export class MissError extends Error {
  override readonly name = 'MissError'
}
MissError.prototype.stack = ''
export const MISS = new MissError('Record is not in memory')

/** Synchronous reads of the newest state. A returned buffer stays valid and unchanged. */
export interface StateView {
  /** The value, or null when absent; throws MISS. */
  get(key: ByteString): Buffer | null
  /**
   * Returns at most `limit` rows with from <= key < to (a null `to` means no bound), in order. Throws MISS, also if
   * there are too many tombstones to skip in one time slice. Values may be truncated to `valueBytes`.
   */
  range(from: ByteString, to: ByteString | null, limit: number, valueBytes?: number): Row[]
}

/** Keeps what fetch() loaded in memory until it is released, so nothing is evicted before the retry. */
export interface Pin {
  release(): void
}

/** The result of seek(): the sample should be drawn from about `rows` rows starting at `from`. */
export interface SamplePoint {
  readonly from: ByteString
  readonly rows: number
}

/**
 * Receives a sample of sizeOf(): the record before `bound` stands for `bytes`. The bound is that record's key and a
 * zero byte, or the next key up to the first byte in which it differs.
 */
export type SizeSample = (bound: ByteString, bytes: number) => void

/** The key range [from, to); a null `to` means no bound. */
export interface ScanBounds {
  readonly from: ByteString
  readonly to: ByteString | null
}

/** Whether the four bounds are in order, so that `b` may follow `a` in a scan. */
export function ascends(a: ScanBounds, b: ScanBounds): boolean {
  return a.to !== null && a.from <= a.to && a.to <= b.from && (b.to === null || b.from <= b.to)
}

export interface ScanRange extends ScanBounds {
  /** Scans from the highest key down. */
  readonly reverse: boolean
  /**
   * Further ranges of a forward scan, each at or above the end of the one before. The scan seeks from one to the next,
   * which is several times faster than starting another.
   */
  readonly following?: readonly ScanBounds[]
  /** G10: other scans will soon read the same blocks, so they are cached however many there are. */
  readonly isHot?: boolean | undefined
}

/** Receives each row of a scan, and returns false to stop. A value stays valid and unchanged. */
export type VisitRow = (row: Row) => boolean

/** A zero-copy row. The object is reused for the next row, but `value` stays valid and unchanged. */
export interface BorrowedRow extends Row {
  /** The buffer that holds the value from `start` to `end`. */
  readonly bytes: Buffer
  readonly start: number
  readonly end: number
  /** The offset of the key in `bytes`, where reading it creates no string. Absent or -1 if it is not there. */
  readonly keyStart?: number
  readonly keyEnd?: number
}

/** Receives each row of a walk(), and returns false to stop. */
export interface VisitBorrowedRow {
  (row: BorrowedRow): boolean
  /**
   * A faster way to receive rows, which a walk may use for any of them. It consumes the first rows of the span, perhaps
   * none, and returns their number. The span is valid only during the call, which must not step another walk.
   */
  span?: ((rows: RowSpan) => number) | undefined
}

/** Receives each key's value (null if absent), and returns false to stop. A value stays valid and unchanged. */
export interface VisitValue {
  (value: Buffer | null, index: number): boolean
  /** A faster way to receive a value, which a lookup may use instead. The row is valid only during the call. */
  borrowed?: (row: BorrowedRow) => boolean
  /** G10: the rows are not worth caching, and the visitor keeps none of their bytes, which may then be overwritten. */
  isTransient?: boolean
}

/** A read whose time slices are scheduled by the caller. */
export interface SlicedRead {
  /**
   * Runs one time slice. 'waiting' means that blocks are being loaded and `ready` will be called. An error (GONE or
   * CORRUPT) ends the read.
   */
  step(slice: Slice): 'done' | 'again' | 'waiting' | Error
}

/** Disjoint ranges, which hold each row with the probability `fraction`. */
export interface RangeSample {
  readonly fraction: number
  readonly ranges: Iterable<ScanRange>
}

/**
 * When pins hold too much memory, plain ones are evicted before protected ones. Lasting ones are never evicted for
 * another pin's sake, as long as they leave room for a query (D6).
 */
export type PinRank = 'plain' | 'protected' | 'lasting'

/** A read snapshot as of one entry. It is evicted when the state is replaced or pins hold too much memory. */
export interface PinnedState {
  /** Also true once the store has ended it. */
  readonly isReleased: boolean
  walk(range: ScanRange, visit: VisitBorrowedRow, ready: () => void): SlicedRead
  /** Reads the values of `keys`, in the given order. */
  get(keys: readonly ByteString[], visit: VisitValue, ready: () => void): SlicedRead
  /** Chooses random parts of a range that have about `bytes` on disk, or all of a range that is not much larger. */
  sample(
    range: { readonly from: ByteString; readonly to: ByteString },
    bytes: number,
    random: Random,
  ): RangeSample
  /** Runs walk() as a task of the scheduler. `done` gets null at the end, or GONE or CORRUPT. */
  scan(range: ScanRange, visit: VisitRow, done: Callback, priority?: Priority): void
  /** Runs get() in the same way. */
  lookUp(keys: readonly ByteString[], visit: VisitValue, done: Callback, priority?: Priority): void
  /** Idempotent. */
  release(): void
}

export interface SnapshotFile {
  readonly name: string
  readonly size: number
}

/** A retained manifest version. Its files are not removed until release(). */
export interface StoreSnapshot {
  readonly index: number
  readonly term: number
  /** Manifest bytes, to be installed verbatim by a receiver. */
  readonly manifest: Buffer
  readonly files: readonly SnapshotFile[]
  release(): void
}

export interface StoreStatus {
  readonly memtableBytes: number
  readonly sealedMemtables: number
  readonly tables: number
  readonly tableBytes: number
  readonly tableEntries: number
  readonly sortedRuns: number
  /** This and the next four fields are those of the node, whose stores share one cache. */
  readonly cacheBytes: number
  /** Block cache lookups. */
  readonly cacheHits: number
  readonly cacheMisses: number
  /** Blocks that get() read synchronously, and how many of those reads were slow. */
  readonly warmReads: number
  readonly coldReads: number
  readonly indexBytes: number
  /** Completed flushes and compactions. */
  readonly flushes: number
  readonly compactions: number
  readonly bytesFlushed: number
  readonly bytesCompacted: number
  readonly jobFailures: number
  /** Files of a snapshot that was fully or partly received but is not installed. */
  readonly receivedFiles: number
  /** Pinned states, and the memory that only they still hold. */
  readonly pins: number
  readonly pinnedBytes: number
}

export interface Store extends StateView {
  /**
   * Applied index and term of the durable manifest (0, 0 for a new store), and the replica's meta stored with
   * it.
   */
  readonly manifestIndex: number
  readonly manifestTerm: number
  readonly manifestMeta: Buffer

  /** Like get(), but may return just the value's prefix if only that is in memory. */
  getPrefix(key: ByteString): Buffer | ValuePrefix | null
  /** Like get(), but never reads a file or throws: it returns undefined instead. */
  getCached(key: ByteString): Buffer | null | undefined

  /** A null value writes a tombstone. The write belongs to the current entry and is visible immediately. */
  put(key: ByteString, value: Buffer | null): void
  /**
   * C4: like put(), for a row that the entry is likely to write again. The store copies only its last value, so `value`
   * must never change. Every read sees it at once, as after put().
   */
  putHot(key: ByteString, value: Buffer): void
  /** Like put(), for each record of a record block (lib/record-block.ts). Their keys may be in any order. */
  putBlock(block: Buffer): void
  /** Writes a range tombstone for [from, to). Compaction removes the keys; the caller must never read them again. */
  dropRange(from: ByteString, to: ByteString): void
  /** Completes the current entry, so the state is consistent as of `index`. Seals happen only at such a boundary. */
  endEntry(index: number, term: number): void

  /** G5: lets get() and range() wait for the disk instead of missing. */
  readonly blockingReads: BlockingReads

  /** Reads are going to the disk rather than the page cache, so expect() is worthwhile. */
  readonly isCold: boolean
  /**
   * Hints that get() will read `key` soon. It changes no result and holds no memory (G7). Returns false if no
   * read-ahead was requested.
   */
  expect(key: ByteString): boolean
  /** Calls `done` when all read-ahead requested so far has finished. Returns false if there is none. */
  whenExpected(done: () => void): boolean

  /**
   * Loads what get() and range() need for these keys and ranges, so that neither throws until the pin is released.
   * Later writes still take precedence over what was loaded (R2). With a `plan`, this holds only for its needed keys.
   */
  fetch(keys: readonly ByteString[], ranges: readonly RowRange[], done: Callback<Pin>, plan?: FetchPlan): void
  /** An asynchronous range read. The result is consistent as of the time at which `done` is called. */
  fetchRange(
    from: ByteString,
    to: ByteString | null,
    limit: number,
    done: Callback<Row[]>,
    valueBytes?: number,
  ): void

  /**
   * Picks the position at `fraction`, in [0, 1), of the rows in [from, to). Returns null if the range is empty. The
   * rows at that position may be deleted.
   */
  seek(from: ByteString, to: ByteString, fraction: number): SamplePoint | null

  /** Estimates the disk space of [from, to) without I/O. In each run, it may be wrong by a block at either end. */
  sizeOf(from: ByteString, to: ByteString, onSample?: SizeSample): number

  /** Pins the state as of the last completed entry. Must not be called inside an entry. */
  pin(rank?: PinRank): PinnedState
  /** False inside an entry. */
  readonly canPin: boolean
  /** If false, another pin may evict an older one. If true, there is room for one in each store of the node (M15). */
  readonly hasPinRoom: boolean

  /**
   * Whether the memtable should be sealed because of its size, the `logBytes` of log since the manifest, or the
   * `appliedMs` spent applying its entries (R9).
   */
  shouldSeal(logBytes: number, appliedMs?: number): boolean
  /** Write stall: sealed memtables are waiting for their flush, so the caller must stop applying and sealing. */
  readonly stalled: boolean
  /** Seals the memtable at the last completed entry. `meta` is stored in the manifest that follows its flush. */
  seal(meta: Buffer): void
  /** R6: while on (disk space is short), deleted data is compacted away immediately, at the cost of more writes. */
  reclaim(on: boolean): void
  /**
   * G12: called periodically. Starts a compaction if much of the data is deleted and deletion has settled. Returns true
   * if the caller should seal first, because the tombstones are still in the memtable.
   */
  reviewGarbage(): boolean
  /**
   * Called whenever a durable manifest has a new applied index, so the log up to there, minus the retained window, may
   * be compacted (R9). It is not called for install(), which has its own callback.
   */
  onManifest(handler: (index: number) => void): void

  /** Called when other stores of the node have changed what shouldSeal() or `stalled` say (M4). */
  onBudget(handler: () => void): void

  /** Retains the newest durable manifest and its files. */
  snapshot(): StoreSnapshot
  /** Reads and verifies `length` bytes of a retained file. Fails with CORRUPT if they are damaged. */
  readFile(name: string, offset: number, length: number, done: Callback<Buffer>): void
  /**
   * Begins or resumes a snapshot transfer, and lists the snapshot's files that are already complete here. They are kept
   * until install() or the next call. Files received for another snapshot are removed.
   */
  filesPresent(manifest: Buffer, done: Callback<readonly SnapshotFile[]>): void
  /** How many leading bytes of a file have been received. */
  receivedBytes(name: string): number
  /** Appends a received chunk to a file. `offset` must be the file's current size, or 0 to start over. */
  receive(name: string, offset: number, bytes: Buffer, done: Callback): void
  /** R10 step 1: verifies sizes and checksums, and syncs the received files and the directory. */
  receiveComplete(manifest: Buffer, done: Callback): void
  /** Removes the received files. Must not be called while receiveComplete() is running. */
  discardReceived(): void
  /**
   * R10 step 3: replaces the manifest and the whole in-memory state, then deletes the old files. All pins end, and
   * nothing may be put until `done`. After an error the old state remains valid, and the install may be retried.
   */
  install(manifest: Buffer, done: Callback): void

  status(): StoreStatus
  close(done: () => void): void
}

/** The limits for all stores of a node together. Defaults: protocol/limits.ts. */
export interface StoreSizes {
  readonly memtableBytes?: number | undefined
  readonly memtableLogBytes?: number | undefined
  readonly blockCacheBytes?: number | undefined
  /** The memory that pinned states may retain. */
  readonly pinnedBytes?: number | undefined
}

export interface StoreOptions extends StoreSizes {
  readonly folder: string
  readonly disk: Disk
  /** Must be able to run storeJobs (compaction.ts). */
  readonly jobs: Jobs
  /** Schedules the time slices of long scans and the retries of failed jobs. */
  readonly clock: Clock
  /** The node's, for scans of pinned states. A store that is opened outside a node creates its own. */
  readonly scheduler?: Scheduler
  /** The prefix of this node's file names, unique across nodes (peer id and incarnation as hex). */
  readonly filePrefix: string
  /** The manifest of an unfinished install record (R10). Its files are kept, and it is installed first. */
  readonly pendingInstall: Buffer | null
  /**
   * Called when it is unknown whether a manifest is durable; the process must exit. The next startup finds either
   * manifest, with all its files.
   */
  readonly onFatal: (error: Error) => void
  /** R23: makes the applied entries durable in the log, which a manifest must never be ahead of. */
  readonly syncLog?: (done: () => void) => void
  /** Called for each damaged location in the store's files. Intact data is still served. */
  readonly onDamage: OnDamage
  readonly log?: (level: 'info' | 'warn', message: string, fields: LogFields) => void
  /** The target size of an SSTable. The default is half a memtable, and at least 1 MiB. */
  readonly tableBytes?: number | undefined
  /** How long a transfer may be idle before the received files are removed; Infinity for no limit. */
  readonly transferIdleMs?: number | undefined
}
