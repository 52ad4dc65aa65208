/** Index catch-up (Q18): derives a transaction's entries again once the backfill of an unbuilt index has ended. */

import { WriteBudget } from '../../engine/write-plans/budget.ts'
import { entriesOf } from '../../engine/write-plans/index-entries.ts'
import type { PrivateContext } from '../../engine/write-plans/private-context.ts'
import { WritePlanTables } from '../../engine/write-plans/targets.ts'
import type { WriteSet } from '../../engine/write-plans/write-set.ts'
import { must } from '../../lib/assert.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { keySuffix, kinds } from '../../sql/rows/storage-keys.ts'
import type { StatementCall } from '../call.ts'
import { fromRunner } from '../runtime/bridges.ts'
import { Restart, type StatementOutcome } from '../runtime/outcome.ts'
import type { UnbuiltIndex } from '../transactions/unbuilt-indexes.ts'
import { runLocallyCallback } from './local-run.ts'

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
  runLocallyCallback(
    { ...call, transaction },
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
      (it) => it && entriesOf(rows.keyspace, index, it, key, meter)[0],
    )
    if (left?.key === entered?.key) return []
    if (left) context.rows.putIndex(left.key, null)
    return row ? { key, row } : []
  })
  rows.backfillIndex(index, changed)
}

/** Whether catchUp() must run before the statement is planned. */
export function needsCatchUp({ transaction }: StatementCall): boolean {
  if (transaction === null) return false
  return transaction.state.unbuilt.some(
    ({ table }) => transaction.schema.newest.tableById(table)?.pending === undefined,
  )
}

/** Always throws: Restart, or the violation of a row that the transaction wrote earlier. */
export function* catchUp(call: StatementCall): Pauses<never> {
  yield* fromRunner((done) => catchesUp(call, done))
  throw new Restart('schema')
}
