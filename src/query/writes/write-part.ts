/** Turns INSERT, UPDATE and DELETE into the StatementParts of a write. */

import type { StatementResult } from '../../api/sql.ts'
import type { ReturnedRow } from '../../engine/write-plans/returned-rows.ts'
import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { mapRows } from '../../sql/errors/rows.ts'
import type { EvalFrame } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { Value } from '../../sql/types/value.ts'
import { isLargeCommit, type RowLimitName, rowLimitOf } from '../../sql/write-format/row-limit.ts'
import { projection } from '../../sql/write-plan/encode-result-query.ts'
import { evaluateAll, keysOf, type PreparedWrite } from '../../sql/write-plan/prepared-write.ts'
import type { StatementCall } from '../call.ts'
import { fitsEitherRoute } from '../routing/expensive-writes.ts'
import { planRowLimit } from '../routing/route.ts'
import { bytesOfParameters } from '../runtime/kept-values.ts'
import { InsertSelectFinder } from './insert-select.ts'
import { TargetKeySearch } from './key-search.ts'
import { Returning } from './returning.ts'
import type { RoutedWrite, StatementOutput, StatementPart, WriteDeps, WriteStep } from './statement-part.ts'

export type WritePart = StatementPart & { readonly step: WriteStep }

export function writePart(write: RoutedWrite, rowLimit: RowLimitName = planRowLimit(write.call)): WritePart {
  const { deps, call, context } = write
  const { plan, inputs } = write.planned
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
    answer: (applied) => {
      const { count, rows } = must(applied, 'result of a write statement')
      if (!wantsRows) return { kind: 'changed', verb: plan.verb, count, returned: null }
      if (rows === null) throw new SqlFailure('ROWS_GONE', [`${count}`])
      return evaluateReturning(write, given, count, rows)
    },
  }
}

function* evaluateReturning(
  { deps, call, planned: { plan } }: RoutedWrite,
  frame: EvalFrame,
  count: number,
  rows: readonly ReturnedRow[],
): Pauses<StatementResult> {
  const returning = new Returning(plan, call, frame, rows)
  // The most common case, such as RETURNING id, does not queue behind queries.
  const isPlain = rows.length === 1 && plan.returning.every(({ expression }) => expression.kind === 'column')
  if (isPlain) deps.reads.runNow(call, () => returning)
  else yield* deps.reads.run(call, () => returning)
  return { kind: 'changed', verb: plan.verb, count, returned: returning.result }
}

/** Q11: a write keeps its values while it searches or waits. The meter holds those that have just been evaluated. */
export function holdValues({ deps, call, context }: Omit<RoutedWrite, 'planned'>): void {
  deps.reads.hold(call, Math.max(context.meter.heldBytes, bytesOfParameters(call.parameters)))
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
