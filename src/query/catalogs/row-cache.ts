/**
 * CatalogCache (P10): the rows of the catalogs that were last read in full or by many keys. They depend only on the
 * schema, the reader's privileges and the environment, so an entry is never stale, and never serves a role that
 * may see less.
 */

import { systemRowCount } from '../../sql/planner/catalog-estimator.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { extentOf, type Value } from '../../sql/types/value.ts'
import { type CatalogReader, isSameReader, type ReaderKey, readerKey } from './objects.ts'

type Values = readonly Value[]

interface Entry {
  readonly table: TableDefinition
  readonly key: ReaderKey
  rows: Values[]
  bytes: number
  isComplete: boolean
  /** The rows by the text of their value, for the positions of the columns that lookups have used. */
  readonly indexes: Map<number, ReadonlyMap<string, readonly Values[]>>
  /** How many rows lookups have built while the entry was incomplete. */
  builtRows: number
}

export interface CatalogKeys {
  readonly position: number
  readonly keys: ReadonlySet<string>
  /** Builds some rows that include all with these keys. It returns undefined if any row may have one. */
  readonly build: () => Iterable<Values> | undefined
}

/** An entry keeps its schema in memory too, so their number is limited as well. */
const ENTRIES_MAX = 32
const [ROW_BYTES, VALUE_BYTES, KEY_BYTES] = [64, 8, 128]

export class CatalogCache {
  readonly #maxBytes: number
  /** The most recently used one is last. */
  readonly #entries = new Set<Entry>()
  #bytes = 0

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  /** Unless the rows are cached, `build` makes them one at a time, and they are kept as they pass. */
  rows(table: TableDefinition, reader: CatalogReader, build: () => Iterable<Values>): Iterable<Values> {
    const entry = this.#entryOf(table, reader)
    return entry.isComplete ? entry.rows : this.#fill(this.#renew(entry, reader), build)
  }

  /**
   * Yields the rows with the keys, and null for other work, so that the query can pause. The whole catalog is built
   * only when lookups have cost about as much, because each step of a migration has a new schema.
   */
  *lookUp(
    table: TableDefinition,
    reader: CatalogReader,
    build: () => Iterable<Values>,
    { position, keys, build: buildSome }: CatalogKeys,
  ): Generator<Values | null> {
    const entry = this.#entryOf(table, reader)
    if (entry.isComplete) {
      const index = entry.indexes.get(position) ?? (yield* this.#index(entry, position))
      for (const key of keys) yield* index.get(key) ?? [null]
      return
    }
    const some = entry.builtRows < systemRowCount(table, reader.definitions) ? buildSome() : undefined
    const filled = some ? null : this.#renew(entry, reader)
    const found: Values[] = []
    for (const row of filled === null ? (some ?? []) : this.#fill(filled, build)) {
      entry.builtRows++
      if (keys.has(`${row[position]}`)) found.push(row)
      // A reader that needs only one row would abandon the entry, which has the rows in memory anyway.
      if (filled === null || !this.#entries.has(filled)) yield* found.splice(0)
      yield null
    }
    yield* found
  }

  #entryOf(table: TableDefinition, reader: CatalogReader): Entry {
    const key = readerKey(reader)
    const known = [...this.#entries].findLast((each) => each.table === table && isSameReader(each.key, key))
    const entry = known ?? {
      table,
      key,
      rows: [],
      bytes: 0,
      isComplete: false,
      indexes: new Map(),
      builtRows: 0,
    }
    this.#entries.delete(entry)
    this.#entries.add(entry)
    this.#shrink()
    return entry
  }

  /** The scan that began the entry may have stopped early, or may still be adding rows. */
  #renew(entry: Entry, reader: CatalogReader): Entry {
    this.#evict(entry)
    return this.#entryOf(entry.table, reader)
  }

  *#fill(entry: Entry, build: () => Iterable<Values>): Generator<Values> {
    for (const row of build()) {
      if (this.#entries.has(entry)) this.#add(entry, row)
      yield row
    }
    entry.isComplete = true
  }

  *#index(entry: Entry, position: number): Generator<null, ReadonlyMap<string, readonly Values[]>> {
    const index = new Map<string, Values[]>()
    for (const row of entry.rows) {
      const key = `${row[position]}`
      if (!index.get(key)?.push(row)) index.set(key, [row])
      yield null
    }
    if (this.#entries.has(entry) && !entry.indexes.has(position)) {
      entry.indexes.set(position, index)
      this.#grow(entry, KEY_BYTES * index.size + VALUE_BYTES * entry.rows.length)
    }
    return index
  }

  #add(entry: Entry, row: Values): void {
    const bytes = row.reduce<number>((sum, value) => sum + VALUE_BYTES + extentOf(value), ROW_BYTES)
    entry.rows.push(row)
    this.#grow(entry, bytes)
  }

  #grow(entry: Entry, bytes: number): void {
    entry.bytes += bytes
    this.#bytes += bytes
    this.#shrink()
  }

  #shrink(): void {
    for (const oldest of this.#entries) {
      if (this.#bytes <= this.#maxBytes && this.#entries.size <= ENTRIES_MAX) return
      this.#evict(oldest)
    }
  }

  #evict(entry: Entry): void {
    this.#entries.delete(entry)
    this.#bytes -= entry.bytes
    entry.rows = []
  }
}
