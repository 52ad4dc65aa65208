/** Live queries as doors see them: the rows of a SELECT, and then every change of them, in the order of `_seq`. */

import type { Value } from '../sql/types/value.ts'
import type { ExecuteOptions } from './execute.ts'
import type { ParameterValue, ResultColumn } from './sql.ts'

export interface LiveRequest {
  /** Of the subscription, as its client names it, and of what carries it: `system.live` shows both. */
  readonly id: string
  readonly connection: string
  readonly sql: string
  /** For $1, $2 and so on, and the size of the text in which they came. */
  readonly parameters?: { readonly values: readonly ParameterValue[]; readonly bytes: number } | undefined
  /**
   * Goes on behind this `_seq`: only what has changed since is told, as changes. Null: begins with the rows; 0: with
   * all of them, whatever `lastRows` says.
   */
  readonly from: number | null
  /** Begins with so many rows, the newest ones; null: with all. */
  readonly lastRows: number | null
  /** Rows of a batch at most. */
  readonly batchRows: number
}

/** What the rows of a subscription are made of: the columns that were asked for, the primary key and `_seq`. */
export interface LiveShape {
  readonly columns: readonly ResultColumn[]
  /** Places of the primary key's columns among them, in the order of the key; without one rows are known by `_seq`. */
  readonly keyAt: readonly number[]
  readonly seqAt: number
}

export type LiveRow = readonly Value[]

export interface LiveChange {
  /** What became of the row for this query: one that enters its condition is an insert, one that leaves it a delete. */
  readonly kind: 'insert' | 'update' | 'delete'
  readonly shape: LiveShape
  /** Of the row. */
  readonly key: LiveRow
  /**
   * Null where there was none; of an update or a delete: nobody knows any more, for it was while the client was away.
   */
  readonly before: LiveRow | null
  /** Null: the row is gone. */
  readonly after: LiveRow | null
  /** Of this change, and where to go on behind it. */
  readonly seq: number
  /** What doors made of it, by names of theirs: all who get the change share it. */
  readonly bodies: Map<string, Buffer>
}

export type LiveError =
  | 'INVALID_SQL'
  | 'NOT_FOUND'
  | 'UNAUTHORIZED'
  | 'UNSUPPORTED'
  /** What happened since then is not known any more: begin anew, without `from`. */
  | 'RESUME_TOO_OLD'
  | 'SLOW_CLIENT'
  | 'SUBSCRIPTION_LIMIT_EXCEEDED'
  | 'SUBSCRIPTION_FAILED'
  | 'KILLED'

export interface LiveBatch {
  /** From 0. */
  readonly number: number
  readonly isLast: boolean
  /** Where to go on behind it. */
  readonly seq: number
}

/**
 * The door's side of a subscription. Called in turns of their own, and never throws; encodes at once, keeps nothing.
 */
export interface LiveSink {
  /** False: nothing more is made for it until hasRoomAgain(). */
  readonly hasRoom: boolean
  /**
   * Once, before all else. `total`: rows that come in batches, 0 when none do; of very many at least so many.
   * `checkpoint`: where to go on from now on, null while there are rows to come.
   */
  opened(shape: LiveShape, total: number, checkpoint: number | null): void
  batch(rows: readonly LiveRow[], batch: LiveBatch): void
  change(change: LiveChange): void
  /** All changes up to this `_seq` were told: once it has begun, and whenever it had to catch up. */
  settled(seq: number): void
  /** The last call. */
  ended(code: LiveError, text: string): void
}

export interface LiveSubscription {
  hasRoomAgain(): void
  /** Idempotent; nothing is told any more. */
  close(): void
}

/** For `system.live`. */
export interface LiveFacts {
  readonly request: LiveRequest
  readonly user: string
  readonly namespace: string
  readonly table: string
  /** It was told everything up to now, and is told each change as it comes; else it is reading what it has missed. */
  readonly isCurrent: boolean
  /** Log time. */
  readonly createdMs: number
  /** Changes that were told, and when the last one was; 0: none was. */
  readonly changes: number
  readonly updatedMs: number
}

export interface LiveQueries {
  open(request: LiveRequest, options: ExecuteOptions, sink: LiveSink): LiveSubscription
  list(): readonly LiveFacts[]
  /** Those that list() has. */
  readonly count: number
}
