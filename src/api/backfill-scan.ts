/**
 * Backfill by keys (F18): names rows in commands of a size that replicas accept. The leader's job (Q18) and a
 * transaction (P22) use it for small tables, and for the rows that a faster scan (Q22) cannot settle.
 */

import type { TableJob } from '../engine/tables/maintenance/definitions.ts'
import { batchFailureOf, type TableWork } from '../engine/write-plans/backfill.ts'
import type { ByteString } from '../lib/bytes.ts'
import { lowerBound } from '../lib/lower-bound.ts'
import { limits } from '../protocol/limits.ts'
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

/** A batch that was too large is halved; after each success it grows by this factor. */
const BATCH_GROWTH = 1.25

const PHASES = ['scanning', 'sorting', 'storing'] as const

/** It counts rows while scanning, and entries afterward. */
export interface BackfillProgress {
  readonly phase: (typeof PHASES)[number]
  readonly done: number
  readonly total: number
}

export function progressOfJob({ message, rows, changes }: TableJob): BackfillProgress | null {
  const phase = PHASES.find((each) => each === message)
  return phase === undefined ? null : { phase, done: rows, total: changes }
}

/** A buffer is the reply that a row has caused. After 'abandoned', the work must be done by keys. */
export type ScanOutcome = 'end' | 'abandoned' | Buffer

/** Q22: one pass of the leader's job over a large table, which goes on by itself. */
export interface BackgroundScan {
  readonly outcome: ScanOutcome | null
  /** Calls `done` when it has an outcome, or after a few milliseconds. */
  look(done: () => void): void
  cancel(): void
}

/** Returns null if the work must be done by keys. */
export type StartScan = (table: TableDefinition, work: TableWork) => BackgroundScan | null

/** A job and a statement wait in different ways, and the scan passes on whatever they yield. */
export interface BackfillDriver<Pause, Resumption> {
  /** Like Group.readRange(). */
  read(
    range: StorageKeyRange,
    limit: number,
    valueBytes: number,
  ): Generator<Pause, readonly { readonly key: ByteString }[], Resumption>
  /** `keys` are as in encodeBackfill(). */
  submit(keys: readonly ByteString[]): Generator<Pause, Buffer, Resumption>
  readonly skips?: ((storageKey: ByteString) => boolean) | undefined
}

export class BackfillScan {
  /** What has not been processed yet. In a table with owners, it also has records that `#includes` rejects. */
  #range: StorageKeyRange
  #batchRows: number = limits.sqlBackfillRows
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
    this.#batchRows = Math.min(limits.sqlBackfillRows, Math.ceil(this.#batchRows * BATCH_GROWTH))
    this.#range = { from: `${last}\0`, to: this.#range.to }
    return 'more'
  }
}

/** Processes the rows with these storage keys. Returns the reply of the command that has failed, or null. */
export function* backfillKeys<Pause, Resumption>(
  table: TableDefinition,
  storageKeys: readonly ByteString[],
  submit: BackfillDriver<Pause, Resumption>['submit'],
): Generator<Pause, Buffer | null, Resumption> {
  const sorted = storageKeys.toSorted()
  const scan = new BackfillScan(table)
  const driver: BackfillDriver<Pause, Resumption> = {
    *read({ from }, limit) {
      const at = lowerBound(sorted, from)
      return sorted.slice(at, at + limit).map((key) => ({ key }))
    },
    submit,
  }
  for (;;) {
    const outcome = yield* scan.step(driver)
    if (outcome !== 'more') return outcome === 'end' ? null : outcome
  }
}
