/** GinWriter (F19): maintains the GIN indexes of one table for TableRows. Its methods throw SqlFailure. */

import type { ByteString } from '../../lib/bytes.ts'
import { PROGRESS_TOKENS } from '../../protocol/cost-meter.ts'
import { mapRows } from '../../sql/errors/rows.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import type { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { Tuple } from '../../sql/types/value.ts'
import type { WriteBudget } from './budget.ts'
import { EXCLUSION_POSITION } from './exclusion-entries.ts'
import { checkedTokens, hasSameTokens, NO_VALUE, type RowTokens, storedTokens } from './gin-entries.ts'
import type { RowChange } from './returned-rows.ts'
import type { IndexShape, TableShape } from './table-shape.ts'
import type { WriteContext } from './write-context.ts'

const NO_TOKENS: RowTokens = { entries: [], count: 0 }
/** The memory of an entry's key, apart from its bytes. */
const ENTRY_MEMORY = 64
/** P18: adding an entry to the write set blocks the node too, so a long local run must announce that cost. */
const WRITE_SET_COST = 2_000
/** O15: a local run that is this small is likely to be reused once it has its locks, so it must be complete. */
const REUSED_BYTES = 16 * 1024

export class GinWriter {
  readonly #context: WriteContext
  readonly #shape: TableShape
  readonly #keyspace: TableKeyspace
  readonly #budget: WriteBudget

  constructor(context: WriteContext, shape: TableShape, keyspace: TableKeyspace, budget: WriteBudget) {
    this.#context = context
    this.#shape = shape
    this.#keyspace = keyspace
    this.#budget = budget
  }

  backfill(index: IndexShape, found: readonly { readonly key: ByteString; readonly row: Tuple }[]): void {
    const prefix = this.#keyspace.index(index.definition.id)
    const entered: ByteString[] = []
    for (const { key, row } of found) {
      const { entries, count } = checkedTokens(
        this.#keyspace,
        this.#shape.gins,
        row,
        key,
        this.#context.meter,
      )
      this.#count(key, 0, count)
      for (const entry of entries) if (entry.startsWith(prefix)) entered.push(entry)
    }
    this.#put(entered, true)
  }

  /** Writes the difference. `key` is that of `after`, and the old rows have no entries in `cleared`. */
  change(
    changes: readonly (RowChange & { readonly key: ByteString })[],
    cleared: readonly IndexShape[],
  ): void {
    const keyspace = this.#keyspace
    const { table, gins } = this.#shape
    const { meter, locks } = this.#context
    if (meter.heldBytes > REUSED_BYTES && locks.isMissingSome === true) return
    const filled = gins.filter((index) => !cleared.includes(index))
    // The commit of a new index extracts the tokens of every changed row, so a local run must count them too.
    const hasNewIndex = gins.some(
      (index) => cleared.includes(index) || this.#context.isUncommitted?.(table, index),
    )
    const old = new StoredRow(meter)
    const left: ByteString[] = []
    const entered: ByteString[] = []
    mapRows(changes, ({ before, after, key }) => {
      if (before !== null) old.set(table, keyspace.row(before.key), before.bytes)
      const mayStay = after !== null && before?.key === key && !hasNewIndex
      if (mayStay && hasSameTokens(gins, old, after, meter)) return
      const from = before ? storedTokens(keyspace, filled, old, before.key, meter) : NO_TOKENS
      const to = after ? checkedTokens(keyspace, gins, after, key, meter) : NO_TOKENS
      const shared = addDifference(from.entries, to.entries, left, entered)
      if (before !== null) this.#count(before.key, from.count, 0)
      if (after !== null) this.#count(key, 0, to.count, hasNewIndex ? 0 : shared)
    })
    // All removals come first, because a row may take the key that another one vacates.
    this.#put(left, false)
    this.#put(entered, true)
  }

  #count(key: ByteString, removed: number, added: number, kept = 0): void {
    this.#budget.takeTokens(removed + added - kept)
    this.#context.noteTokens?.(this.#keyspace.row(key), removed, added, kept)
    this.#context.meter.progress(removed + added)
  }

  #put(all: readonly ByteString[], areAdded: boolean): void {
    const { entries, rows, meter } = this.#context
    const keys = this.#putExclusionEntries(all, areAdded)
    if (entries === undefined) return rows.putBlind(keys, areAdded ? NO_VALUE : null)
    meter.charge(WRITE_SET_COST * keys.length)
    for (const { length } of keys) meter.hold(ENTRY_MEMORY + length)
    for (let at = 0; at < keys.length; at += PROGRESS_TOKENS)
      entries.push({ keys: keys.slice(at, at + PROGRESS_TOKENS), areAdded })
  }

  /** F36: a check reads these entries, so they cannot bypass the overlay. Returns the other keys. */
  #putExclusionEntries(keys: readonly ByteString[], areAdded: boolean): readonly ByteString[] {
    if (this.#shape.gins.every(({ definition }) => definition.exclusionOperators === undefined)) return keys
    const start = this.#keyspace.index(0).length
    const others: ByteString[] = []
    for (const key of keys) {
      if (key.charCodeAt(start) !== EXCLUSION_POSITION) others.push(key)
      else this.#context.rows.putIndex(key, areAdded ? NO_VALUE : null)
    }
    return others
  }
}

/** Merges two sorted lists: adds what only one of them has to `left` or `entered`, and returns how many both have. */
function addDifference(
  from: readonly ByteString[],
  to: readonly ByteString[],
  left: ByteString[],
  entered: ByteString[],
): number {
  let [at, shared] = [0, 0]
  for (const entry of to) {
    while (at < from.length && (from[at] as ByteString) < entry) left.push(from[at++] as ByteString)
    if (at < from.length && from[at] === entry) {
      at++
      shared++
    } else entered.push(entry)
  }
  while (at < from.length) left.push(from[at++] as ByteString)
  return shared
}
