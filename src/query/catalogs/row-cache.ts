/**
 * CatalogCache (P10): the rows of the catalogs that were last read in full. They depend only on the schema, the
 * reader's role and the environment, so an entry is never stale, and never serves a role that may see less.
 */

import { isSameEnvironment } from '../../sql/environment.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { extentOf, type Value } from '../../sql/types/value.ts'
import type { CatalogReader } from './objects.ts'

type Values = readonly Value[]

interface Entry extends Pick<CatalogReader, 'definitions' | 'environment'> {
  readonly table: TableDefinition
  readonly role: string
  rows: Values[]
  bytes: number
  isComplete: boolean
}

/** An entry keeps its schema in memory too, so their number is limited as well. */
const ENTRIES_MAX = 32
const [ROW_BYTES, VALUE_BYTES] = [64, 8]

export class CatalogCache {
  readonly #maxBytes: number
  /** The most recently used one is last. */
  readonly #entries = new Set<Entry>()
  #bytes = 0

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  /** Unless the rows are cached, `build` makes them one at a time, and they are kept as they pass. */
  *rows(
    table: TableDefinition,
    { definitions, environment, actor: { role } }: CatalogReader,
    build: () => Iterable<Values>,
  ): Generator<Values> {
    const known = [...this.#entries].find(
      (each) =>
        each.table === table &&
        each.definitions === definitions &&
        each.role === role &&
        isSameEnvironment(each.environment, environment),
    )
    if (known?.isComplete === true) {
      this.#entries.delete(known)
      this.#entries.add(known)
      return yield* known.rows
    }
    // The scan that began the entry may have stopped early.
    if (known !== undefined) this.#evict(known)
    const entry: Entry = { table, definitions, environment, role, rows: [], bytes: 0, isComplete: false }
    this.#entries.add(entry)
    for (const row of build()) {
      if (this.#entries.has(entry)) this.#add(entry, row)
      yield row
    }
    entry.isComplete = true
    this.#shrink()
  }

  #add(entry: Entry, row: Values): void {
    const bytes = row.reduce<number>((sum, value) => sum + VALUE_BYTES + extentOf(value), ROW_BYTES)
    entry.rows.push(row)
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
