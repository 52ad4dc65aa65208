/**
 * Stagings (P23): what a transaction has moved from its write set to the store. That cannot be undone, so an earlier
 * version of the write set is of use only if it had exactly the records that were moved.
 */

import { NO_WRITES, type TableWrites, type WriteSet } from '../../engine/write-plans/write-set.ts'

export class Stagings {
  /** The number of stagings that have begun, by table id. */
  readonly #counts = new Map<number, number>()
  readonly #finished = new WeakSet<TableWrites>()

  /** Returns what to call once all of `writes` is stored. */
  begin(table: number, writes: TableWrites): () => void {
    this.#counts.set(table, (this.#counts.get(table) ?? 0) + 1)
    return () => void this.#finished.add(writes)
  }

  /** Like current(), but a version that is of no use loses its private records too, and remains of no use. */
  withoutStaged(given: WriteSet): WriteSet {
    const emptied = (writeSet: WriteSet, table: number): WriteSet => {
      const writes = writeSet.writesOf(table)
      return writes.heldBytes === 0
        ? writeSet
        : writeSet.withWrites(table, { ...writes, records: NO_WRITES.records, heldBytes: 0 })
    }
    return this.current(given) ?? given.privateIds.reduce(emptied, given)
  }

  /** The same changes without the records that are stored by now. Null if the store has other changes too. */
  current(given: WriteSet): WriteSet | null {
    let writeSet = given
    for (const [table, count] of this.#counts) {
      const writes = given.writesOf(table)
      const { stagings, addedRows, hasReplaced } = writes
      if (stagings === null || stagings === count) continue
      if (stagings !== count - 1 || !this.#finished.has(writes)) return null
      writeSet = writeSet.withWrites(table, { ...NO_WRITES, addedRows, hasReplaced, stagings: count })
    }
    return writeSet
  }
}
