/**
 * Backfill scan (F18): reads a table's keys from this node's store, and names them in commands of a size that replicas
 * accept. Both the leader's job (Q18) and a transaction (P22) build indexes with it.
 */

import type { Row } from '../engine/state/store.ts'
import { batchFailureOf } from '../engine/write-plans/backfill.ts'
import type { ByteString } from '../lib/bytes.ts'
import { isErrorReply, OK_REPLY } from '../protocol/reply.ts'
import {
  indexAt,
  keySuffix,
  kindAt,
  kinds,
  type StorageKeyRange,
  stripTablePrefix,
  TableKeyspace,
  tableRange,
} from '../sql/rows/storage-keys.ts'
import { isOwned, type TableDefinition } from '../sql/schema/definition.ts'

/** Each row takes a few microseconds on every replica. */
const BATCH_ROWS = 1_000
/** A batch that was too large is halved; after each success it grows by this factor. */
const BATCH_GROWTH = 1.25

/** A job and a statement wait in different ways, and the scan passes on whatever they yield. */
export interface BackfillDriver<Pause, Resumption> {
  /** Like Group.readRange(). */
  read(range: StorageKeyRange, limit: number, valueBytes: number): Generator<Pause, Row[], Resumption>
  /** `keys` are as in encodeBackfill(). */
  submit(keys: readonly ByteString[]): Generator<Pause, Buffer, Resumption>
  skips?(storageKey: ByteString): boolean
}

export class BackfillScan {
  /** What has not been processed yet. In a table with owners, it also has records that `#includes` rejects. */
  #range: StorageKeyRange
  #batchRows = BATCH_ROWS
  readonly #includes: (storageKey: ByteString) => boolean
  readonly #nameOf: (storageKey: ByteString) => ByteString

  /** Scans the rows, or the entries of the index with the id `index`. */
  constructor(table: TableDefinition, index?: number) {
    this.#includes = (key) => (index === undefined ? kindAt(key) === kinds.row : indexAt(key) === index)
    if (isOwned(table)) {
      this.#range = tableRange(table.id)
      this.#nameOf = stripTablePrefix
      return
    }
    const keyspace = TableKeyspace.of(table, '')
    this.#range =
      index === undefined
        ? keyspace.range(kinds.row)
        : { from: keyspace.index(index), to: keyspace.index(index + 1) }
    const { length } = this.#range.from
    this.#nameOf = index === undefined ? keySuffix : (key) => key.slice(length)
  }

  /** Processes one batch. If that fails for another reason than its size, it returns the reply and does not advance. */
  *step<Pause, Resumption>(
    driver: BackfillDriver<Pause, Resumption>,
  ): Generator<Pause, 'more' | 'end' | Buffer, Resumption> {
    const scanned = (yield* driver.read(this.#range, this.#batchRows, 1)).map(({ key }) => key)
    if (scanned.length === 0) return 'end'
    const keys = scanned.filter((key) => this.#includes(key) && !driver.skips?.(key))
    const reply = keys.length === 0 ? OK_REPLY : yield* driver.submit(keys.map(this.#nameOf))
    if (isErrorReply(reply)) {
      if (keys.length === 1 || !batchFailureOf(reply)?.isOfBatch) return reply
      this.#batchRows = scanned.length >> 1
      return 'more'
    }
    const count = reply.equals(OK_REPLY) ? keys.length : Number(reply.toString('latin1', 1))
    const last = (count < keys.length ? keys[count - 1] : scanned.at(-1)) as ByteString
    if (count < keys.length) this.#batchRows = scanned.indexOf(last) + 1
    this.#batchRows = Math.min(BATCH_ROWS, Math.ceil(this.#batchRows * BATCH_GROWTH))
    this.#range = { from: `${last}\0`, to: this.#range.to }
    return 'more'
  }
}
