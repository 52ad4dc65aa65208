/**
 * Unbuilt indexes (Q18): the unique indexes that were still being backfilled when a transaction wrote to their tables.
 * Its entries were compared with only a part of the rows, and may hide entries that were stored later. No statement is
 * planned with such an index before the transaction has derived its entries again.
 */

import type { WriteSet } from '../../../engine/write-plans/write-set.ts'
import type { Definitions } from '../../../sql/schema/definition.ts'

/** By their ids. */
export interface UnbuiltIndex {
  readonly table: number
  readonly index: number
}

/** Adds those that `definitions` has on the tables of the write set. */
export function withUnbuilt(
  known: readonly UnbuiltIndex[],
  writeSet: WriteSet,
  definitions: Definitions,
): readonly UnbuiltIndex[] {
  let all = known
  for (const table of writeSet.tableIds) {
    const pending = definitions.tableById(table)?.pending
    if (pending === undefined || known.some((each) => each.table === table)) continue
    const filling = pending.indexes.filter(({ isUnique, state }) => isUnique && state === 'filling')
    all = all.concat(filling.map(({ id }) => ({ table, index: id })))
  }
  return all
}
