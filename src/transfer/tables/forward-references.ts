/**
 * ForwardReferenceSink: wraps a sink of rows, for tables with foreign keys to themselves. From a row whose parent is
 * missing on, it collects the table's rows until none of them waits for a later one, and then stores them together.
 */

import type { InputRecord } from '../bad-input.ts'
import type { ImportSink, Loader, SendResult } from '../loader.ts'
import { UnknownOutcome } from '../retry-policy.ts'
import type { TransferTask } from '../task.ts'
import { SqlState } from './sql-requests.ts'
import {
  foreignKeysOf,
  StagedInsert,
  type StagedRow,
  type StagedTable,
  violatedKey,
} from './staged-insert.ts'

/** How the records of an import become staged rows. */
export interface StageableRecords<T> {
  /** The same object for the rows of one table. Null for any other record. */
  groupOf(record: T): object | null
  tableOf(record: T): StagedTable
  valuesOf(record: T): StagedRow['values']
  /** The table has taken `written` of `count` rows. */
  onCommit(written: number, count: number, record: T): void
}

/** Whether the rows are complete is checked when they have reached this number, and again whenever it has doubled. */
const FIRST_CHECK = 1_000

interface OpenInsert<T> {
  readonly first: T
  readonly insert: StagedInsert
  checkAt: number
}

export class ForwardReferenceSink<T extends InputRecord> implements ImportSink<T> {
  readonly recordsMax: number
  unfinishedAt: number | null = null
  readonly #task: TransferTask
  readonly #loader: Loader
  readonly #inner: ImportSink<T>
  readonly #source: StageableRecords<T>
  #open: OpenInsert<T> | null = null

  constructor(task: TransferTask, loader: Loader, inner: ImportSink<T>, source: StageableRecords<T>) {
    this.recordsMax = inner.recordsMax
    this.#task = task
    this.#loader = loader
    this.#inner = inner
    this.#source = source
  }

  fitting(records: readonly T[]): number {
    return this.#inner.fitting(records)
  }

  async send(records: readonly T[]): Promise<SendResult> {
    const [first] = records as [T]
    const source = this.#source
    if (this.#open !== null && source.groupOf(first) !== source.groupOf(this.#open.first)) await this.finish()
    if (this.#open === null) {
      const sent = await this.#inner.send(records)
      // The loader narrows a refusal down to one row, and writes all rows before it.
      if (sent.refusal?.state !== SqlState.foreignKey || records.length > 1) return sent
      this.#open = await this.#begin(first, sent.refusal.message)
      if (this.#open === null) return sent
    }
    const open = this.#open
    const refusal = await open.insert.add(
      records.map((row) => ({ position: row.position, values: source.valuesOf(row) })),
    )
    if (refusal !== null)
      return { done: 0, refusal: { message: refusal.message, remedy: refusal.hint }, of: 'any' }
    this.unfinishedAt ??= first.position
    if (open.insert.positions.length >= open.checkAt) {
      open.checkAt *= 2
      if (await open.insert.isComplete()) await this.finish()
    }
    return { done: records.length, refusal: null }
  }

  /** Returns null if the refusal stands. */
  async #begin(first: T, message: string): Promise<OpenInsert<T> | null> {
    if (this.#source.groupOf(first) === null) return null
    const table = this.#source.tableOf(first)
    const keys = await foreignKeysOf(this.#task, table)
    if (violatedKey(keys, message)?.isToItself !== true) return null
    const insert = new StagedInsert(this.#task, table, keys)
    this.#open = { first, insert, checkAt: FIRST_CHECK }
    const refusal = await insert.begin()
    if (refusal === null) return this.#open
    this.#task.tally.warn(`Rows cannot reference later rows in this import: ${refusal.message}`)
    await this.close()
    return null
  }

  async finish(): Promise<void> {
    if (this.#open === null) return
    const { first, insert } = this.#open
    const loader = this.#loader
    const { next } = loader
    const last = insert.positions.at(-1)
    if (last !== undefined) {
      const written = await insert.insert((error) => loader.skip(error))
      await insert.commit().catch((error: unknown) => {
        if (error instanceof UnknownOutcome) loader.unknownTo = last
        throw error
      })
      this.#source.onCommit(written, insert.positions.length, first)
      loader.next = Math.max(next, last + 1)
    }
    this.unfinishedAt = null
    await this.close()
  }

  async close(): Promise<void> {
    await this.#open?.insert.close()
    this.#open = null
  }
}
