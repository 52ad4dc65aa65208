/**
 * Row access for one collection (C1). No other code numbers, reads, writes or counts its rows, or builds their keys.
 */
import type { ByteString } from '../../../lib/bytes.ts'
import type { StorageKeyRange } from '../../../sql/rows/storage-keys.ts'
import type { Rows } from '../../state/rows.ts'
import type { Work } from '../../state/work.ts'
import type { CollectionIds } from './collection-ids.ts'
import type { CollectionHead } from './head.ts'
import { scheduleRemoval } from './removal-mark.ts'
import { collectionPrefix, RowKind, rowKey } from './row-keys.ts'

/** What collections need from the engine. */
export interface CollectionHost {
  readonly rows: Rows
  readonly work: Work
  readonly collections: CollectionIds
}

export class CollectionRows {
  readonly #host: CollectionHost
  readonly #physicalDatabase: number
  readonly #head: CollectionHead
  /** Longer texts are stored in their own rows (entries.ts, longText()). */
  readonly inlineBytes: number
  /** The id in the stored record; 0 if it has none. */
  readonly #storedId: number
  /** Empty unless the collection is nested (nested-collection.ts). */
  readonly #path: ByteString
  #prefix: ByteString = ''

  constructor(
    host: CollectionHost,
    physicalDatabase: number,
    head: CollectionHead,
    inlineBytes = 0,
    path = '',
  ) {
    this.#path = path
    this.inlineBytes = inlineBytes
    this.#host = host
    this.#physicalDatabase = physicalDatabase
    this.#head = head
    this.#storedId = head.id
  }

  get work(): Work {
    return this.#host.work
  }

  /** The key range of all its rows. Buckets sort first. */
  get range(): StorageKeyRange {
    const prefix = collectionPrefix(this.#physicalDatabase, this.takeId())
    return { from: prefix, to: `${prefix}\xff` }
  }

  get(kind: RowKind, number: number): Buffer | null {
    this.#host.work.legacy?.rows(1)
    return this.#host.rows.get(this.keyOf(kind, number))
  }

  /** Reads several rows. All that are not in memory cause a single miss. */
  getAll(kind: RowKind, numbers: readonly number[]): (Buffer | null)[] {
    const { rows, work } = this.#host
    work.legacy?.rows(numbers.length)
    const found: (Buffer | null)[] = []
    rows.needEach(numbers, (number) => found.push(rows.get(this.keyOf(kind, number))))
    return found
  }

  /** `existed` says whether a row of that number exists. A null value deletes it. */
  put(kind: RowKind, number: number, value: Buffer | null, existed: boolean): void {
    if (value === null && !existed) return
    this.#head.rows += (value === null ? 0 : 1) - (existed ? 1 : 0)
    this.#host.rows.put(this.keyOf(kind, number), value)
  }

  /** Stores a value that is too long for its entry in a new row, and returns the row's number. */
  addValue(value: Buffer): number {
    const number = this.#head.nextRow++
    this.put(RowKind.value, number, value, false)
    return number
  }

  /** Allocates the number of a new row. */
  takeNumber(): number {
    this.#host.work.legacy?.rows(1)
    return this.#head.nextRow++
  }

  /**
   * Abandons all rows and starts over under a new id. Rows under the stored id are released when the record is
   * replaced. Rows under an id that this command allocated must be released here, since nothing else knows of them.
   */
  renew(): void {
    const { id, rows } = this.#head
    if (id !== this.#storedId && rows > 0)
      scheduleRemoval(this.#host.rows, this.#physicalDatabase, this.#head)
    this.#head.id = 0
    this.#head.rows = 0
    this.#head.nextRow = 1
    this.#prefix = ''
  }

  /** Returns the id, allocating one if the collection has none yet. */
  takeId(): number {
    if (this.#head.id === 0) this.#head.id = this.#host.collections.take()
    return this.#head.id
  }

  /** For readers of a pinned state. All other callers use get() and put(). */
  keyOf(kind: RowKind, number: number): ByteString {
    if (this.#prefix === '')
      this.#prefix = collectionPrefix(this.#physicalDatabase, this.takeId()) + this.#path
    return rowKey(this.#prefix, kind, number)
  }
}
