/** The store interface: what the engine requires of the storage layer. */
import type { ByteString } from '../../lib/bytes.ts'
import type { ValuePrefix } from './value-prefix.ts'

export interface Row {
  readonly key: ByteString
  readonly value: Buffer
}

/** A read of a range, as a command asks for it. */
export interface RowRange {
  readonly from: ByteString
  readonly to: ByteString
  readonly limit: number
  /** Longer values may be cut to as many bytes. */
  readonly valueBytes: number
}

/** How much of the keys of a fetch is wanted. The first two fields are positions in the list of keys. */
export interface FetchPlan {
  /** The keys before this position are wanted as prefixes only. */
  readonly prefixes: number
  /** The keys before this position must be fetched; the others are fetched as far as memory allows. */
  readonly needed: number
  /** The prefixes of those others are useful, even where there is no memory for their values. */
  readonly wantsPrefixes: boolean
  /** Identifies the read that fetches, across its attempts. Left out for a write, which never waits for memory. */
  readonly reader?: object
}

/**
 * The store as the engine sees it (storage/store implements it). `get` may throw the store's MISS: the engine lets it
 * pass.
 */
export interface EngineStore {
  get(key: ByteString): Buffer | null
  /** Like get(), but may give only the prefix of the value. A store that has everything in memory needs none. */
  getPrefix?(key: ByteString): Buffer | ValuePrefix | null
  /** Rows with from <= key < to, in order, at most `limit`; of values at least the first `valueBytes`. */
  range(from: ByteString, to: ByteString, limit: number, valueBytes: number): readonly Row[]
  /** Copies the value; null takes the row away. */
  put(key: ByteString, value: Buffer | null): void
  dropRange(from: ByteString, to: ByteString): void
  /** A store that has everything in memory needs none. */
  readonly blockingReads?: BlockingReads
}

/** G5: while `leftMs` is positive, the store waits for the disk instead of missing, and subtracts the time. */
export interface BlockingReads {
  leftMs: number
}
