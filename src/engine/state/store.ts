/** The store interface: what the engine requires of the storage layer. */
import type { ByteString } from '../../lib/bytes.ts'
import { RecordBatch } from '../../lib/record-batch.ts'
import { RecordBlockCursor } from '../../lib/record-block.ts'
import type { ValuePrefix } from './value-prefix.ts'

export interface Row {
  readonly key: ByteString
  readonly value: Buffer
}

/** A range read that a command requested. */
export interface RowRange {
  readonly from: ByteString
  readonly to: ByteString
  readonly limit: number
  /** Longer values may be truncated to this many bytes. */
  readonly valueBytes: number
}

/** How much of each key a fetch needs. The first two fields are positions in the list of keys. */
export interface FetchPlan {
  /** The keys before this position are needed only as prefixes. */
  readonly prefixes: number
  /** The keys before this position must be fetched; the others are fetched as far as memory allows. */
  readonly needed: number
  /** The prefixes of those others are useful, even where there is no memory for their values. */
  readonly wantsPrefixes: boolean
  /** Identifies the read that fetches, across its attempts. Left out for a write, which never waits for memory. */
  readonly reader?: object
}

/** Implemented by storage/store. `get` may throw the store's MISS, which the engine propagates. */
export interface EngineStore {
  get(key: ByteString): Buffer | null
  /** Like get(), but may give only the prefix of the value. A store that has everything in memory needs none. */
  getPrefix?(key: ByteString): Buffer | ValuePrefix | null
  /** Like get(), but gives undefined instead of reading a file or missing. Only prefetching needs it. */
  getCached?(key: ByteString): Buffer | null | undefined
  /** At most `limit` rows with from <= key < to, in order, each with at least `valueBytes` of its value. */
  range(from: ByteString, to: ByteString, limit: number, valueBytes: number): readonly Row[]
  /** Copies the value. Null deletes the row. */
  put(key: ByteString, value: Buffer | null): void
  /** C4: like put(), for a row that the entry is likely to write again. `value` is kept, so it must never change. */
  putHot?(key: ByteString, value: Buffer): void
  /** Like put(), for each record of a record block (lib/record-block.ts). Their keys may be in any order. */
  putBlock?(block: Buffer): void
  dropRange(from: ByteString, to: ByteString): void
  /** A store that has everything in memory needs none. */
  readonly blockingReads?: BlockingReads
}

/** G5: while `leftMs` is positive, the store waits for the disk instead of missing, and subtracts the time. */
export interface BlockingReads {
  leftMs: number
}

/** Does what putBlock() does, through put(). */
export function putDecoded(store: Pick<EngineStore, 'put'>, block: Buffer): void {
  for (const record = new RecordBlockCursor(block); record.next();) store.put(record.key, record.value)
}

/** A new buffer for each command of a load would cause many full garbage collections. A larger one is not kept. */
const KEPT_BATCH_BYTES = 2 * 1024 * 1024
let keptBatch = new RecordBatch()

/** Passes the records that `write` adds to a batch to `put`, which must copy them. */
export function putBatched(put: (block: Buffer) => void, write: (out: RecordBatch) => void): void {
  keptBatch.clear()
  write(keptBatch)
  put(keptBatch.written)
  if (keptBatch.bytes.length > KEPT_BATCH_BYTES) keptBatch = new RecordBatch()
}
