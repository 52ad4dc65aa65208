/** The watch API for frontends: the committed changes of a key range, in order and without gaps. */
import type { KvItem } from '../protocol/kv-reply.ts'

/** `after` and `afterSub` are those of the last event that was seen. */
export interface WatchRequest {
  readonly database: number
  /** Inclusive. */
  readonly from: Buffer
  /** Exclusive; null = no bound. One key is the range up to itself with a zero byte. */
  readonly to: Buffer | null
  /**
   * Delivers events with higher revisions. If this node has not applied it yet, the watch waits. To start from now, use
   * the revision of a reply or of position().
   */
  readonly after: number
  /** If given, events of revision `after` with a higher sub-number are delivered too. */
  readonly afterSub?: number
}

/** Buffers are views of the history: encode them at once, and keep none. */
export interface HistoryEvent {
  /** The revision of the command, and the event's index among the command's events. */
  readonly revision: number
  readonly sub: number
  /** `flush` and `swap` concern a whole database. The watchers of both databases get a swap. */
  readonly kind: 'put' | 'delete' | 'expire' | 'flush' | 'swap'
  readonly database: number
  /** The other database of a swap; else the same. */
  readonly other: number
  /** Null for flush and swap. */
  readonly key: Buffer | null
  /** The value that a put stored; else null. */
  readonly item: KvItem | null
}

/**
 * A cursor into this node's change history. Events are not buffered per watcher: all read from the shared history, and
 * one that falls too far behind gets 'compacted'.
 */
export interface WatchCursor {
  /**
   * Returns up to `maxEvents` events, ending with the one that reaches `maxBytes` of keys and values. If there are
   * none, `onReady` is called when there may be more. 'compacted' ends the watch: the history no longer reaches back to
   * its position.
   */
  take(maxEvents: number, maxBytes: number): readonly HistoryEvent[] | 'compacted'
  /** Everything up to this revision was taken or is irrelevant, so it is a safe `after` for resuming. */
  readonly revision: number
  /** Idempotent. */
  close(): void
}
