/**
 * Write plan executor: runs the statements of a plan at apply time, in order and atomically. Each statement sees the
 * changes of those before it, but not its own.
 */

import { asSqlFailure } from '../../sql/errors/cost-limit.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { EvalFrame } from '../../sql/expression/expression.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { checkReplicaIdentity } from '../../sql/schema/publications.ts'
import { hasOutdatedRules } from '../../sql/schema/rules-epoch.ts'
import { decodeHeader, decodeInputs } from '../../sql/write-format/codec.ts'
import { doneReply, failedReply, PLAN_AGAIN, type StatementChanges } from '../../sql/write-format/outcome.ts'
import { encodeResultsReply } from '../../sql/write-format/results-reply.ts'
import { rowLimitOf } from '../../sql/write-format/row-limit.ts'
import type { WriteInputs } from '../../sql/write-format/write-plan.ts'
import type { CommandContext } from '../context.ts'
import { KEYED_DRAWS_LEVEL } from '../history/versions.ts'
import { CommandAborted } from '../state/abort.ts'
import { ApplyStatementContext } from './apply-statement-context.ts'
import { chargeStatement, WriteBudget } from './budget.ts'
import { type CompiledWritePlan, compiledWritePlan } from './compiled.ts'
import { checkPolicies, checkRow } from './constraints.ts'
import { insertRows } from './insert.ts'
import { isSame, NewRow } from './new-row.ts'
import { Results } from './results.ts'
import type { Returned, ReturnedRow, RowChange } from './returned-rows.ts'
import type { ChangedRow, StatementEffect, TableRows } from './table-rows.ts'
import { WritePlanTables } from './targets.ts'

export function runWritePlans(context: CommandContext, args: readonly Buffer[]): Buffer {
  const head = decodeHeader(args[0] as Buffer)
  const { epoch, rulesEpoch } = context.tables.definitions
  if ((head.usesGrants && head.rulesEpoch !== rulesEpoch) || epoch > (head.schemaEpoch ?? epoch))
    throw new CommandAborted(PLAN_AGAIN)
  const dialect = head.isPostgres ? 'postgres' : 'classic'
  const budget = new WriteBudget(
    head.isBounded ? 'sqlChangedRows' : rowLimitOf({ dialect, clusterVersion: context.engineLevel }),
  )
  const tables = new WritePlanTables(context, head, budget)
  const statementContext = new ApplyStatementContext(context, head, budget)
  const done: StatementChanges[] = []
  const returned: (readonly ReturnedRow[])[] = []
  const results = new Results(context.meter, statementContext)
  for (let at = 1; at < args.length; at += 2) {
    try {
      chargeStatement(context.meter, args[at] as Buffer, args[at + 1] as Buffer)
      const inputs = decodeInputs(args[at + 1] as Buffer)
      const frame = { values: inputs.values, context: statementContext }
      const plan = compiledWritePlan(args[at] as Buffer)
      if (hasOutdatedRules(plan, head.rulesEpoch ?? 0, context.tables.definitions))
        throw new CommandAborted(PLAN_AGAIN)
      const effect = runStatement(tables, plan, inputs, frame)
      const query = head.results?.queries[done.length] ?? null
      if (query !== null) {
        const { table, version } = plan.kind === 'insert' ? plan : plan.target
        results.add(query, tables.open(table, version), effect.returned)
      }
      if (head.isKept && at + 2 === args.length) tables.keys?.endCommand()
      done.push(changedOf(effect.changed))
      returned.push(effect.returned)
    } catch (thrown) {
      const error = asSqlFailure(budget.blameSize(thrown))
      if (error instanceof SqlFailure) throw new CommandAborted(failedReply(error, done.length))
      throw error
    }
  }
  if (done.some(({ count }) => count > 0)) context.touch()
  const { drawn } = statementContext.sequences
  if (head.rowsFor !== 0 && context.isOwn) {
    const rows: Returned =
      head.results === undefined
        ? { kind: 'stored', rows: returned, drawn }
        : { kind: 'computed', results: results.all, drawn }
    context.returned.keep(head.rowsFor, rows)
  }
  const reply =
    head.results === undefined
      ? doneReply(done)
      : encodeResultsReply({
          counts: done.map(({ count }) => count),
          memo: head.results.memo,
          results: results.all,
          ...(head.results.memo.length > 0 && context.engineLevel >= KEYED_DRAWS_LEVEL && { drawn }),
        })
  if (!head.isKept) throw new CommandAborted(reply)
  return reply
}

/** The effect leaves out what foreign keys have changed. */
export function runStatement(
  tables: WritePlanTables,
  plan: CompiledWritePlan,
  inputs: WriteInputs,
  frame: EvalFrame,
): StatementEffect {
  try {
    const effect = changeRows(tables, plan, inputs, frame)
    tables.keys?.endStatement(frame.context)
    return effect
  } catch (thrown) {
    throw tables.budget.blameSize(thrown, inputs.keys.length + inputs.rows.length)
  }
}

/** Leaves the foreign keys to the caller. */
export function changeRows(
  tables: WritePlanTables,
  plan: CompiledWritePlan,
  inputs: WriteInputs,
  frame: EvalFrame,
): StatementEffect {
  if (plan.kind === 'insert') return insertRows(tables, plan, inputs, frame)
  const { target } = plan
  if (plan.kind === 'select') return { changed: [], returned: tables.find(target, inputs, frame) }
  const rows = tables.open(target.table, target.version)
  checkReplicaIdentity(tables.definitions, rows.shape.table, plan.kind === 'update' ? plan.kind : 'delete')
  rows.lockTable()
  rows.expectRows(inputs.keys.length)
  const found = tables.find(target, inputs, frame)
  // An error that comes from a row counts only if no other transaction is about to replace that row.
  for (const row of found) rows.lock(row.key, plan.kind === 'update' ? 'no key update' : 'update')
  if (plan.kind !== 'update') {
    return { changed: rows.change(found.map((before) => ({ before, after: null }))), returned: found }
  }
  tables.expectCost(found.length * plan.rowCost)
  return updateRows(rows, found, plan, frame)
}

function updateRows(
  rows: TableRows,
  found: readonly ReturnedRow[],
  { assignments, checks, takesOut }: Extract<CompiledWritePlan, { readonly kind: 'update' }>,
  frame: EvalFrame,
): StatementEffect {
  const { meter } = rows
  const row = new StoredRow(meter)
  const { table } = rows.shape
  const changes: RowChange[] = []
  /** The indexes in `found` of the rows that change. */
  const positions: number[] = []
  for (const [position, before] of found.entries()) {
    const held = meter.heldBytes
    row.set(table, rows.keyspace.row(before.key), before.bytes)
    const after = NewRow.updated(rows.shape, row, assignments, row, frame)
    if (checks !== undefined) checkPolicies(after, checks, rows.shape, frame)
    if (!rows.isPostgres && isSame(row, after, assignments, meter)) {
      meter.release(meter.heldBytes - held)
      continue
    }
    checkRow(after, rows, frame.context)
    changes.push({ before, after })
    positions.push(position)
  }
  const changed = takesOut ? rows.takeOut(changes) : rows.change(changes)
  const returned = [...found]
  changed.forEach((one, i) => {
    returned[positions[i] as number] = one
  })
  return { changed, returned, replaced: found }
}

function changedOf(rows: readonly ChangedRow[]): StatementChanges {
  return { count: rows.length, first: rows[0]?.seq ?? 0, last: rows.at(-1)?.seq ?? 0 }
}
