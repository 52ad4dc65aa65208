/** The listing API for frontends: pages through the keyspace on one pinned read snapshot. */
import type { ErrorCode } from '../protocol/errors.ts'
import type { KvItem } from '../protocol/kv-reply.ts'
import type { ExecuteOptions } from './execute.ts'

export interface ListingOptions extends ExecuteOptions {
  readonly database: number
}

/**
 * A range of keys in byte order. A prefix is the range up to the next prefix. A page has as many entries as fit, and at
 * least one unless the range is empty.
 */
export interface PageOptions {
  /** Inclusive. */
  readonly from: Buffer
  /** Exclusive; null = no bound. */
  readonly to: Buffer | null
  /** From the highest key down: `next` is then the new `to`. */
  readonly reverse: boolean
  /** 1 to limits.pageKeys. */
  readonly limit: number
  /** Bytes of keys and values at which the page ends (with the entry that reaches it). */
  readonly maxBytes: number
  /** Omits the values. They are read anyway, because a record is stored in one piece. */
  readonly keysOnly: boolean
  /** Gives each leased key the end of its lease as its expiry time. Every page then scans the keys of all leases. */
  readonly withLeaseEnds?: boolean | undefined
}

export interface ListingEntry {
  readonly key: Buffer
  /** A view of stored bytes: encode it at once, or copy it. */
  readonly item: KvItem
}

export interface ListingPage {
  readonly entries: readonly ListingEntry[]
  /** The bound that continues the listing: `from` of the next page (`to` when in reverse); null = it is complete. */
  readonly next: Buffer | null
}

/**
 * The keyspace of one database at `revision`. It holds memory and files until release(). It can end earlier: when a
 * Raft snapshot replaces this node's state, or when pinned read snapshots hold too much (limits.ts).
 */
export interface Listing {
  readonly revision: number
  /** The cluster's wall-clock time when it was opened. Keys that had expired by then are left out. */
  readonly timeMs: number
  /** 'gone': the listing has ended. 'damaged': its files are unreadable. `done` is called once, asynchronously. */
  page(options: PageOptions, done: (page: ListingPage | 'gone' | 'damaged') => void): void
  /** Idempotent. A page that is being read is still delivered. */
  release(): void
}

/** Receives the listing or an error. */
export type ListingDone = (snapshot: Listing | null, error: ErrorCode | null) => void
