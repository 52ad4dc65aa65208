/**
 * Unbuilt indexes (Q18): the unique indexes that were still being backfilled when a transaction wrote to their tables.
 * Its entries were compared with only a part of the rows, and may hide entries that were stored later. No statement is
 * planned with such an index before the transaction has derived its entries again.
 */

import { WriteBudget } from '../../engine/write-plans/budget.ts'
import { indexEntryOf } from '../../engine/write-plans/index-entries.ts'
import type { PrivateContext } from '../../engine/write-plans/private-context.ts'
import { WritePlanTables } from '../../engine/write-plans/targets.ts'
import type { WriteSet } from '../../engine/write-plans/write-set.ts'
import { must } from '../../lib/assert.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { keySuffix, kinds } from '../../sql/rows/storage-keys.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { StatementCall } from '../call.ts'
import type { StatementOutcome } from '../runtime/outcome.ts'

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

/**
 * Returns false if the statement can be planned now. Otherwise `done` is told to plan again, or gets the violation of a
 * row that the transaction wrote earlier. The table's lock keeps a second job from starting.
 */
export function catchesUp(
  call: StatementCall,
  done: (outcome: Exclude<StatementOutcome, { readonly kind: 'result' }>) => void,
): boolean {
  const { transaction } = call
  if (transaction === null || transaction.state.unbuilt.length === 0) return false
  const { state, schema } = transaction
  const ended = state.unbuilt.filter(({ table }) => schema.newest.tableById(table)?.pending === undefined)
  if (ended.length === 0) return false
  const writeSet = ended.reduce((set, { table, index }) => set.withoutIndex(table, index), state.writeSet)
  transaction.update({ writeSet, unbuilt: state.unbuilt.filter((each) => !ended.includes(each)) })
  transaction.runLocally(
    call,
    (context) => {
      for (const each of ended) deriveEntries(context, call, writeSet, each)
    },
    (outcome) => {
      if (outcome.kind !== 'done') transaction.restore(state)
      done(outcome.kind === 'done' ? { kind: 'again' } : outcome)
    },
    true,
  )
  return true
}

/** The writes have already locked every value that their rows gave up or took. Throws SqlFailure. */
function deriveEntries(
  context: PrivateContext,
  { actor: { owner }, environment }: StatementCall,
  writeSet: WriteSet,
  unbuilt: UnbuiltIndex,
): void {
  const { committed, meter } = context
  const table = context.tables.definitions.tableById(unbuilt.table)
  if (!table?.indexes.some(({ id, state }) => id === unbuilt.index && state === 'ready')) return
  const header = { owner, isPostgres: environment.dialect === 'postgres' }
  const rows = new WritePlanTables(context, header, new WriteBudget()).open(table.id, table.version)
  const index = must(
    rows.shape.indexes.find(({ definition }) => definition.id === unbuilt.index),
    'new index',
  )
  const { from, to } = rows.keyspace.range(kinds.row)
  const written = [...writeSet.range(from, to)]
  committed.need(written.flatMap(({ key, value }) => (value.replacedSeq > 0 ? key : [])))
  const changed = written.flatMap(({ key: storageKey, value: { replacedSeq, bytes } }) => {
    const key = keySuffix(storageKey)
    const [before, row] = [replacedSeq > 0 ? committed.get(storageKey) : null, bytes].map(
      (version) => version && new StoredRow(meter).set(table, storageKey, version),
    )
    const [left, entered] = [before, row].map(
      (it) => it && indexEntryOf(rows.keyspace, index, it, key, meter),
    )
    if (left?.key === entered?.key) return []
    if (left) context.rows.putIndex(left.key, null)
    return row ? { key, row } : []
  })
  rows.backfillIndex(index, changed)
}
