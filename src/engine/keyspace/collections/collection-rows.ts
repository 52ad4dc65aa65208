/** C1: the rows of one collection. Nobody else numbers, reads, writes or counts them, or builds their keys. */
import type { ByteString } from '../../../lib/bytes.ts'
import type { Rows } from '../../state/rows.ts'
import type { Work } from '../../state/work.ts'
import type { KeyRange } from '../keys.ts'
import type { CollectionIds } from './collection-ids.ts'
import type { Head } from './head.ts'
import { leaveAll } from './removal-mark.ts'
import { collectionPrefix, RowKind, rowKey } from './row-keys.ts'

/** What collections take from the engine. */
export interface CollectionHost {
  readonly rows: Rows
  readonly work: Work
  readonly collections: CollectionIds
}

export class CollectionRows {
  readonly #host: CollectionHost
  readonly #physicalDatabase: number
  readonly #head: Head
  /** Longer texts are rows of their own (entries.ts, longText()). */
  readonly inlineBytes: number
  /** 0 = the record names none. */
  readonly #storedId: number
  #prefix: ByteString = ''

  constructor(host: CollectionHost, physicalDatabase: number, head: Head, inlineBytes = 0) {
    this.inlineBytes = inlineBytes
    this.#host = host
    this.#physicalDatabase = physicalDatabase
    this.#head = head
    this.#storedId = head.id
  }

  get work(): Work {
    return this.#host.work
  }

  /** All of them, buckets first. */
  get range(): KeyRange {
    const prefix = collectionPrefix(this.#physicalDatabase, this.takeId())
    return { from: prefix, to: `${prefix}\xff` }
  }

  get(kind: RowKind, number: number): Buffer | null {
    this.#host.work.rows(1)
    return this.#host.rows.get(this.keyOf(kind, number))
  }

  /** All of them; what is not in memory is one miss. */
  getAll(kind: RowKind, numbers: readonly number[]): (Buffer | null)[] {
    const { rows, work } = this.#host
    work.rows(numbers.length)
    const found: (Buffer | null)[] = []
    rows.needEach(numbers, (number) => found.push(rows.get(this.keyOf(kind, number))))
    return found
  }

  /** `existed`: there is a row of that number. Null takes it away. */
  put(kind: RowKind, number: number, value: Buffer | null, existed: boolean): void {
    if (value === null && !existed) return
    this.#head.rows += (value === null ? 0 : 1) - (existed ? 1 : 0)
    this.#host.rows.put(this.keyOf(kind, number), value)
  }

  /** A row for a value that is too long for its entry; its number. */
  addValue(value: Buffer): number {
    const number = this.#head.nextRow++
    this.put(RowKind.value, number, value, false)
    return number
  }

  /** For a row that the collection gets now. */
  takeNumber(): number {
    this.#host.work.rows(1)
    return this.#head.nextRow++
  }

  /**
   * All rows are left, and others come in their place under another id. Those that the record names go when it is
   * replaced; of others, which this command has made, nobody else knows.
   */
  renew(): void {
    const { id, rows } = this.#head
    if (id !== this.#storedId && rows > 0) leaveAll(this.#host.rows, this.#physicalDatabase, this.#head)
    this.#head.id = 0
    this.#head.rows = 0
    this.#head.nextRow = 1
    this.#prefix = ''
  }

  /** The collection has rows, or gets some now. */
  takeId(): number {
    if (this.#head.id === 0) this.#head.id = this.#host.collections.take()
    return this.#head.id
  }

  /** For who reads a pinned state: everybody else asks for rows. */
  keyOf(kind: RowKind, number: number): ByteString {
    if (this.#prefix === '') this.#prefix = collectionPrefix(this.#physicalDatabase, this.takeId())
    return rowKey(this.#prefix, kind, number)
  }
}
