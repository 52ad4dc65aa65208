/** Deferred checks (P12) ahead of the commit. They are derived from the transaction's net changes. */

import { WriteBudget } from '../../engine/write-plans/budget.ts'
import { linksOf } from '../../engine/write-plans/key-link.ts'
import { lostRowsIn, type PrivateContext } from '../../engine/write-plans/private-context.ts'
import { WritePlanTables } from '../../engine/write-plans/targets.ts'
import type { WriteSet, WrittenEntry } from '../../engine/write-plans/write-set.ts'
import { must } from '../../lib/assert.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { keySuffix, kindAt, kinds, TableKeyspace, tableAt } from '../../sql/rows/storage-keys.ts'
import { foreignKeysOf, isTable, type TableDefinition } from '../../sql/schema/definition.ts'
import type { DeferrableConstraint } from '../../sql/schema/definition-parts.ts'
import { isCheckedAfterWrites } from '../../sql/schema/index-keys.ts'
import { lookUpRelation, type NameResolution } from '../../sql/schema/resolver.ts'
import { checkPrivateKeys } from './private-tables.ts'
import { eachWrittenBatch, writtenRows } from './table-walk.ts'
import { locally, type TransactionWork } from './work.ts'

/** Each check sees the whole write set, so the changes can be checked in any parts. */
export function* checkDeferred(run: TransactionWork, isDue: (key: DeferrableConstraint) => boolean): Pauses {
  const { transaction, actor } = run.call
  const { writeSet, draft } = transaction.state
  const definitions = transaction.schema.newest
  const changed = [...writeSet.tableIds]
    .flatMap((id) => (writeSet.isPrivate(id) ? [] : (definitions.tableById(id) ?? [])))
    .filter((table) => {
      const { outgoing, incoming } = linksOf(definitions, table)
      const links = writeSet.writesOf(table.id).hasReplaced ? [...outgoing, ...incoming] : outgoing
      return table.indexes.filter(isCheckedAfterWrites).some(isDue) || links.some(({ key }) => isDue(key))
    })
  const verify = (batch: readonly WrittenEntry[]): Pauses =>
    locally(
      run,
      (context) => {
        const tables = new WritePlanTables(context, { owner: actor.owner }, new WriteBudget())
        context.committed.need(batch.filter(({ value }) => value.replacedSeq > 0).map(({ key }) => key))
        for (const { id } of changed) {
          const own = batch.filter(({ key }) => tableAt(key) === id)
          if (own.length > 0) noteChanges(context, tables, id, own)
        }
        tables.keys?.verify(isDue)
      },
      false,
    )
  if (changed.length > 0)
    yield* eachWrittenBatch(run, changed, changesOf(writeSet, changed, actor.owner, !draft.isEmpty), verify)
  yield* checkPrivateKeys(run, isDue)
}

function* changesOf(
  writeSet: WriteSet,
  tables: readonly TableDefinition[],
  owner: string,
  mayHaveLostRows: boolean,
): Generator<WrittenEntry> {
  for (const table of tables) {
    const { from, to } = TableKeyspace.visibleTo(owner, table).changes(0)
    if (mayHaveLostRows) yield* writeSet.range(from, to)
    yield* writtenRows(writeSet, table, owner)
  }
}

/** Whether the error is the violation of a constraint that is INITIALLY DEFERRED. */
export function violatesDeferred(resolution: NameResolution, report: ErrorReport): boolean {
  const { schema, table: name, constraint } = report
  if (!schema || !name) return false
  const table = lookUpRelation(resolution, { namespace: schema, name, at: -1 })
  if (table === null || !isTable(table)) return false
  return [...foreignKeysOf(table), ...table.indexes].some(
    (key) => key.name === constraint && key.timing === 'deferred',
  )
}

function noteChanges(
  context: PrivateContext,
  tables: WritePlanTables,
  id: number,
  entries: readonly WrittenEntry[],
): void {
  const { committed, meter } = context
  const table = must(context.tables.definitions.tableById(id), 'table of a write set')
  const { keyspace, onChange } = tables.open(id, table.version)
  const lost = entries.filter(({ key }) => kindAt(key) === kinds.change)
  onChange?.(lostRowsIn(lost, keyspace).map((before) => ({ key: '', before, after: null })))
  onChange?.(
    entries.slice(lost.length).map(({ key: storageKey, value: { replacedSeq, bytes } }) => {
      const key = keySuffix(storageKey)
      const old = replacedSeq === 0 ? null : committed.get(storageKey)
      const after = bytes && new StoredRow(meter).set(table, storageKey, bytes)
      return { key, before: old && { key, bytes: old }, after }
    }),
  )
}
