/** Deferred checks (P12) ahead of the commit. They are derived from the transaction's net changes. */

import { WriteBudget } from '../../engine/write-plans/budget.ts'
import { linksOf } from '../../engine/write-plans/key-link.ts'
import type { PrivateContext } from '../../engine/write-plans/private-context.ts'
import { WritePlanTables } from '../../engine/write-plans/targets.ts'
import { must } from '../../lib/assert.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { foreignKeysOf, isTable } from '../../sql/schema/definition.ts'
import type { DeferrableConstraint } from '../../sql/schema/definition-parts.ts'
import { isDeferrable } from '../../sql/schema/index-keys.ts'
import { lookUpRelation, type NameResolution } from '../../sql/schema/resolver.ts'
import type { CommittedTable } from '../../sql/write-format/commit-request.ts'
import { checkPrivateKeys } from './private-tables.ts'
import { committedTables } from './send-commit.ts'
import { locally, type TransactionWork } from './work.ts'

export function* checkDeferred(run: TransactionWork, isDue: (key: DeferrableConstraint) => boolean): Pauses {
  const { transaction, actor } = run.call
  const definitions = transaction.schema.newest
  const changed = committedTables(transaction, actor.owner).filter(({ table: id }) => {
    const table = definitions.tableById(id)
    const { outgoing = [], incoming = [] } = table === null ? {} : linksOf(definitions, table)
    const unique = table?.indexes.filter(isDeferrable) ?? []
    return unique.some(isDue) || [...outgoing, ...incoming].some(({ key }) => isDue(key))
  })
  const verify = (context: PrivateContext): void => {
    const tables = new WritePlanTables(context, { owner: actor.owner }, new WriteBudget())
    for (const table of changed) noteChanges(context, tables, table)
    tables.keys?.verify(isDue)
  }
  if (changed.length > 0) yield* locally(run, verify, false)
  yield* checkPrivateKeys(run, isDue)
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
  { table: id, rows, lost }: CommittedTable,
): void {
  const { committed, meter } = context
  const table = must(context.tables.definitions.tableById(id), 'table of a write set')
  const { keyspace, onChange } = tables.open(id, table.version)
  committed.need(rows.filter(({ replacedSeq }) => replacedSeq > 0).map(({ key }) => keyspace.row(key)))
  onChange?.(lost.map((before) => ({ key: '', before, after: null })))
  onChange?.(
    rows.map(({ key, replacedSeq, bytes }) => {
      const old = replacedSeq === 0 ? null : committed.get(keyspace.row(key))
      const after = bytes && new StoredRow(meter).set(table, keyspace.row(key), bytes)
      return { key, before: old && { key, bytes: old }, after }
    }),
  )
}
