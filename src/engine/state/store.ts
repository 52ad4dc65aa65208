/** The store interface: what the engine requires of the storage layer. */
import type { ByteString } from '../../lib/bytes.ts'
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

/**
 * A record whose key is the first `keyLength` bytes of `key`, and whose value is [start, end) of `value`. A `start` of
 * -1 deletes the key, which only putDecoded() supports.
 */
export interface RecordBytes {
  readonly key: Buffer
  readonly keyLength: number
  readonly value: Buffer
  readonly start: number
  readonly end: number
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
  /** Like put(), for bulk loads: it needs no string and no buffer for each record. */
  putBytes?(record: RecordBytes): void
  dropRange(from: ByteString, to: ByteString): void
  /** A store that has everything in memory needs none. */
  readonly blockingReads?: BlockingReads
}

/** G5: while `leftMs` is positive, the store waits for the disk instead of missing, and subtracts the time. */
export interface BlockingReads {
  leftMs: number
}

/** Does what putBytes() does, through put(). */
export function putDecoded(
  store: Pick<EngineStore, 'put'>,
  { key, keyLength, value, start, end }: RecordBytes,
): void {
  store.put(key.toString('latin1', 0, keyLength), start < 0 ? null : value.subarray(start, end))
}
