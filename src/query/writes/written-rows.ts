/**
 * WrittenRows (F7, L2): tells the rows that a statement has written from those that its nested statements have. It
 * lists the keys of its current batch. For earlier batches, a row's provisional `_seq` says when it was written. A
 * deleted row has none, so it counts as the statement's own once its batch has ended.
 */

import { PROVISIONAL_SEQ } from '../../engine/layers/layer-format.ts'
import type { WriteSet } from '../../engine/write-plans/write-set.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { seqOf } from '../../sql/rows/row-codec.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Transaction } from '../transactions/transaction.ts'

export class WrittenRows {
  /** The storage keys of the current batch. As in PostgreSQL, one statement writes a row only once. */
  readonly keys = new Set<ByteString>()
  readonly #transaction: Transaction
  /** The last numbers before the statement, before its current batch, and of its last run. */
  #beforeStatement = 0
  #beforeBatch = 0
  #afterRun = 0
  /** As the current batch found it, and as the last run left it. */
  #batchWrites: WriteSet
  #runWrites: WriteSet
  #hasNested = false
  /** In ascending order, the two ends of each range of numbers in which nested statements wrote a table in #tables. */
  #nested: number[] = []
  readonly #tables = new Set<number>()
  /** P23: the last `_seq` when all private tables were staged. A higher one there marks a row that it has written. */
  #stagedSeq = Number.POSITIVE_INFINITY
  #isPastFirstBatch = false
  /** P23: for a statement on a copy, whose actions run between its batches. Nothing else may write that table. */
  readonly #isCopy: ((table: TableDefinition) => boolean) | null

  constructor(transaction: Transaction, isCopy: ((table: TableDefinition) => boolean) | null) {
    this.#isCopy = isCopy
    this.#transaction = transaction
    this.#batchWrites = this.#runWrites = transaction.state.writeSet
    this.#beforeStatement = this.#beforeBatch = this.#afterRun = transaction.lastNumber
  }

  get heldBytes(): number {
    return 8 * this.#nested.length
  }

  /** Staging replaces provisional numbers, so a large statement must begin with its private tables staged. */
  beginStaged(): void {
    this.#stagedSeq = this.#transaction.host.group.state.tables.lastSeq
  }

  /** Whether a nested statement may have written any row. */
  get hasNested(): boolean {
    return this.#hasNested || this.#transaction.lastNumber > this.#afterRun
  }

  watch(table: number): void {
    this.#tables.add(table)
  }

  /** F8: an action is a statement of its own, and may write the same rows again. */
  beginAction(): void {
    this.endBatch()
    this.#beforeStatement = this.#beforeBatch
    this.#hasNested = false
    this.#nested = []
    this.#isPastFirstBatch = false
    if (this.#isCopy === null) this.#stagedSeq = Number.POSITIVE_INFINITY
  }

  endBatch(): void {
    this.beforeRun()
    this.afterRun()
    this.keys.clear()
    this.#isPastFirstBatch = true
    this.#batchWrites = this.#runWrites
    this.#beforeBatch = this.#afterRun
  }

  beforeRun(): void {
    const { lastNumber, state } = this.#transaction
    if (lastNumber === this.#afterRun) return
    this.#hasNested = true
    if ([...this.#tables].some((id) => state.writeSet.writesOf(id) !== this.#runWrites.writesOf(id)))
      this.#nested.push(this.#afterRun, lastNumber)
  }

  afterRun(): void {
    this.#afterRun = this.#transaction.lastNumber
    this.#runWrites = this.#transaction.state.writeSet
  }

  /** Whether this version of a row was written during an earlier batch. */
  isEarlier(table: TableDefinition, row: Buffer): boolean {
    if (this.#isCopy !== null) return this.#isCopy(table) && seqOf(row) > this.#stagedSeq
    if (!this.#isPastFirstBatch) return false
    const seq = seqOf(row)
    return seq < PROVISIONAL_SEQ ? seq > this.#stagedSeq && this.#isPrivate(table) : this.#isEarlier(seq)
  }

  /** For a row of the snapshot that is gone: whether an earlier batch has deleted it, and not another transaction. */
  hasDeleted(table: TableDefinition, key: ByteString): boolean {
    if (this.#isCopy !== null) return this.#isCopy(table)
    return this.#isPastFirstBatch && (this.#isPrivate(table) || this.#batchWrites.get(key)?.bytes === null)
  }

  #isPrivate({ id }: TableDefinition): boolean {
    return this.#batchWrites.isPrivate(id)
  }

  #isEarlier(seq: number): boolean {
    return seq > this.#beforeStatement && seq <= this.#beforeBatch
  }

  /** The key must not be in `keys`. */
  hasNestedChange(key: ByteString): boolean {
    const record = this.hasNested ? this.#transaction.state.writeSet.get(key) : undefined
    if (record === undefined) return false
    if (record.bytes === null) return this.#batchWrites.get(key)?.bytes !== null
    const seq = seqOf(record.bytes)
    return this.#isEarlier(seq) ? this.#isInNestedRange(seq) : seq > this.#beforeBatch
  }

  #isInNestedRange(seq: number): boolean {
    let [low, high] = [0, this.#nested.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if ((this.#nested[middle] as number) < seq) low = middle + 1
      else high = middle
    }
    return low % 2 === 1
  }
}
