/** Index catch-up (Q18): derives a transaction's entries again once the backfill of an unbuilt index has ended. */

import { entriesOf } from '../../engine/write-plans/index-entries.ts'
import type { PrivateContext } from '../../engine/write-plans/private-context.ts'
import type { WriteSet, WrittenEntry } from '../../engine/write-plans/write-set.ts'
import { must } from '../../lib/assert.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { keySuffix } from '../../sql/rows/storage-keys.ts'
import type { StatementCall, TransactionCall } from '../call.ts'
import { Restart } from '../runtime/outcome.ts'
import { runLocally } from './local-run.ts'
import type { Transaction } from './state/transaction.ts'
import type { UnbuiltIndex } from './state/unbuilt-indexes.ts'
import { eachWrittenBatch, writtenRows } from './table-walk.ts'
import { planTables } from './work.ts'

const PASSES = ['remove', 'add'] as const

/** Whether catchUp() must run before the statement is planned. */
export function needsCatchUp({ transaction }: StatementCall): boolean {
  return transaction !== null && transaction.state.unbuilt.length > 0 && endedBuilds(transaction).length > 0
}

/** The table's lock keeps a second job from starting. */
function endedBuilds({ state, schema }: Transaction): readonly UnbuiltIndex[] {
  return state.unbuilt.filter(({ table }) => schema.newest.tableById(table)?.pending === undefined)
}

/** Always throws: Restart, or the violation of a row that the transaction wrote earlier. */
export function* catchUp(call: StatementCall): Pauses<never> {
  const transaction = must(call.transaction, 'transaction with unbuilt indexes')
  const { state } = transaction
  const ended = endedBuilds(transaction)
  const writeSet = ended.reduce((set, { table, index }) => set.withoutIndex(table, index), state.writeSet)
  transaction.update({ writeSet, unbuilt: state.unbuilt.filter((each) => !ended.includes(each)) })
  try {
    for (const each of ended) yield* deriveEntries({ ...call, transaction }, writeSet, each)
  } catch (thrown) {
    transaction.restore(state)
    throw thrown
  }
  throw new Restart('transaction')
}

/**
 * The writes have already locked every value that their rows gave up or took. A row may take the value of a later one,
 * so all old entries are removed before any new one is added.
 */
function* deriveEntries(call: TransactionCall, writeSet: WriteSet, unbuilt: UnbuiltIndex): Pauses {
  const table = call.transaction.schema.newest.tableById(unbuilt.table)
  if (table === null) return
  for (const pass of writeSet.writesOf(table.id).hasReplaced ? PASSES : PASSES.slice(1))
    yield* eachWrittenBatch({ call }, [table], writtenRows(writeSet, table, call.actor.owner), (batch) =>
      runLocally(call, (context) => deriveBatch(context, call, unbuilt, batch, pass), { isFresh: true }),
    )
}

/** Throws SqlFailure. */
function deriveBatch(
  context: PrivateContext,
  call: StatementCall,
  unbuilt: UnbuiltIndex,
  written: readonly WrittenEntry[],
  pass: (typeof PASSES)[number],
): void {
  const { committed, meter } = context
  const table = context.tables.definitions.tableById(unbuilt.table)
  if (!table?.indexes.some(({ id, state }) => id === unbuilt.index && state === 'ready')) return
  const rows = planTables(context, call).open(table.id, table.version)
  const index = must(
    rows.shape.indexes.find(({ definition }) => definition.id === unbuilt.index),
    'new index',
  )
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
    if (left && pass === 'remove') context.rows.putIndex(left.key, null)
    return row ? { key, row } : []
  })
  if (pass === 'add') rows.backfillIndex(index, changed)
}
