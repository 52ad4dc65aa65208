/** Turns INSERT, UPDATE and DELETE into the StatementParts of a write. */

import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { mapRows } from '../../sql/errors/rows.ts'
import type { EvalFrame, StatementContext } from '../../sql/expression/expression.ts'
import type { Value } from '../../sql/types/value.ts'
import { isLargeCommit, type RowLimitName, rowLimitOf } from '../../sql/write-format/row-limit.ts'
import { projection } from '../../sql/write-plan/encode-result-query.ts'
import { evaluateAll, keysOf, type PreparedWrite } from '../../sql/write-plan/prepared-write.ts'
import type { StatementCall } from '../call.ts'
import type { BoundPlan } from '../plan-cache.ts'
import { fitsEitherRoute } from '../routing/expensive-writes.ts'
import { planRowLimit } from '../routing/route.ts'
import type { SqlReadOutcome } from '../scans/reads.ts'
import { InsertSelectFinder } from './insert-select.ts'
import { TargetKeySearch } from './key-search.ts'
import { Returning } from './returning.ts'
import type { StatementOutput, StatementPart, WriteDeps, WriteStep } from './statement-part.ts'

export function writePart(
  deps: WriteDeps,
  { plan, inputs }: BoundPlan<PreparedWrite>,
  call: StatementCall,
  context: StatementContext,
  rowLimit: RowLimitName = planRowLimit(call),
): StatementPart {
  const given = { values: inputs.values, context }
  const wantsRows = plan.returning.length > 0
  const output = wantsRows ? outputOf(plan, given) : null
  if (output !== null) call.resultType?.check(output.columns)
  const values = evaluateAll(plan.values, given)
  return {
    step: {
      template: plan.template,
      values,
      inputs: inputsOf(deps, plan, call, given, values, rowLimit),
      output,
      rows: plan.rows,
      mayBecomeQuery: fitsEitherRoute(plan.uses),
    },
    answer: (applied, done) => {
      const { count, rows } = must(applied, 'result of a write statement')
      const { verb } = plan
      if (!wantsRows)
        return done({ kind: 'result', result: { kind: 'changed', verb, count, returned: null } })
      if (rows === null) throw new SqlFailure('ROWS_GONE', [`${count}`])
      const returning = new Returning(plan, call, given, rows)
      const end = (outcome: SqlReadOutcome): void => {
        if (outcome.kind !== 'done') return done(outcome)
        done({ kind: 'result', result: { kind: 'changed', verb, count, returned: returning.result } })
      }
      // The most common case, such as RETURNING id, does not queue behind queries.
      const isPlain =
        rows.length === 1 && plan.returning.every(({ expression }) => expression.kind === 'column')
      if (isPlain) end(deps.reads.runNowCallback(call, () => returning))
      else deps.reads.runCallback(call, () => returning, end)
    },
  }
}

const outputs = new WeakMap<PreparedWrite, Omit<StatementOutput, 'frame'>>()

function outputOf(write: PreparedWrite, frame: EvalFrame): StatementOutput {
  let known = outputs.get(write)
  if (known === undefined) {
    const { returning } = write
    known = {
      columns: returning.map(({ shown }) => shown),
      plan: projection(returning.map(({ expression }) => expression)),
    }
    outputs.set(write, known)
  }
  return { columns: known.columns, plan: known.plan, frame }
}

/** `given` has the statement's parameters, and `values` are those of its template. */
function inputsOf(
  deps: WriteDeps,
  plan: PreparedWrite,
  call: StatementCall,
  given: EvalFrame,
  values: readonly Value[],
  rowLimit: RowLimitName,
): WriteStep['inputs'] {
  const { access, computed } = plan
  const { context } = given
  if (computed !== null) return new InsertSelectFinder(deps, call, computed, context, rowLimit)
  // P17: with one snapshot, a row that is named by its key may still be invisible.
  if (access !== null && (access.keys === null || call.transaction?.snapshot != null))
    return new TargetKeySearch(deps, call, access, { values, context }, rowLimit)
  const rows = mapRows(plan.rows, (row) => ({ form: row.form, values: evaluateAll(row.values, given) }))
  const keys = access === null ? [] : keysOf(access, { values, context })
  // O16: batches run on different states, so one search must decide which of the listed rows match.
  if (
    access !== null &&
    call.transaction !== null &&
    isLargeCommit(rowLimitOf(call.environment), keys.length)
  )
    return new TargetKeySearch(deps, call, access, { values, context }, rowLimit)
  return { rows, keys, found: null }
}
