/** Turns INSERT, UPDATE and DELETE into the StatementParts of a write. */

import type { StatementResult } from '../../api/sql.ts'
import type { ReturnedRow } from '../../engine/write-plans/returned-rows.ts'
import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { mapRows } from '../../sql/errors/rows.ts'
import { compileOutput } from '../../sql/expression/compile.ts'
import type { EvalFrame, Evaluate } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { Value } from '../../sql/types/value.ts'
import type { RowLimitName } from '../../sql/write-format/row-limit.ts'
import { projection } from '../../sql/write-plan/encode-result-query.ts'
import { evaluateAll, keysOf, type PreparedWrite } from '../../sql/write-plan/prepared-write.ts'
import { deliverRows } from '../results/deliver-rows.ts'
import { fitsEitherRoute } from '../routing/expensive-writes.ts'
import { isBounded, planRowLimit } from '../routing/route.ts'
import { bytesOfParameters } from '../runtime/kept-values.ts'
import { insertSelectFinder } from './insert-select.ts'
import { keyFinder } from './key-search.ts'
import { needsBatches } from './plan-batches.ts'
import type { RoutedWrite, StatementOutput, StatementPart, WriteStep } from './statement-part.ts'

export type WritePart = StatementPart & { readonly step: WriteStep }

export function writePart(
  write: RoutedWrite,
  rowLimit: RowLimitName = planRowLimit(write.call, write.planned.plan),
): WritePart {
  const { call, context } = write
  const { plan, inputs } = write.planned
  const given = { values: inputs.values, context }
  const compiled = plan.returning.length > 0 ? compiledOutput(plan) : null
  const output = compiled && { columns: compiled.columns, plan: compiled.plan, frame: given }
  if (output !== null) call.resultType?.check(output.columns)
  const values = evaluateAll(plan.values, given)
  return {
    step: {
      template: plan.template,
      values,
      inputs: inputsOf(write, given, values, rowLimit),
      output,
      rows: plan.rows,
      mayBecomeQuery: fitsEitherRoute(plan.uses),
      isBounded: isBounded(call, plan),
    },
    answer: (applied) => {
      const { count, rows } = must(applied, 'result of a write statement')
      if (output === null) return { kind: 'changed', verb: plan.verb, count, returned: null }
      if (rows === null) throw new SqlFailure('ROWS_GONE', [`${count}`])
      return evaluateReturning(write, given, count, rows)
    },
  }
}

/**
 * Evaluates RETURNING on the gateway, after the write. For a command, this is needed only below cluster version 10, and
 * it is the cheaper way for a result that cannot fail.
 */
function evaluateReturning(
  { deps, call, planned: { plan } }: RoutedWrite,
  frame: EvalFrame,
  count: number,
  rows: readonly ReturnedRow[],
): Pauses<StatementResult> {
  const { table, returning, verb } = plan
  const { context } = frame
  const output = compiledOutput(plan)
  output.evaluates ??= returning.map(({ expression }) => compileOutput(expression))
  const { columns, evaluates } = output
  const keyspace = TableKeyspace.visibleTo(call.actor.owner, table)
  const row = new StoredRow(context.meter)
  const rowAt = (at: number): readonly Value[] => {
    const { key, bytes } = rows[at] as ReturnedRow
    row.set(table, keyspace.row(key), bytes)
    return evaluates.map((evaluate) => evaluate(row, frame))
  }
  // This is the most common case, as in RETURNING id.
  const isSmall = rows.length === 1 && returning.every(({ expression }) => expression.kind === 'column')
  return deliverRows(
    deps.reads,
    call,
    { columns, count: rows.length, rowAt, isSmall, context },
    { verb, count },
  )
}

/** Q11: a write keeps its values while it searches or waits. The meter holds those that have just been evaluated. */
export function holdValues({ deps, call, context }: Omit<RoutedWrite, 'planned'>): void {
  deps.reads.hold(call, Math.max(context.meter.heldBytes, bytesOfParameters(call.parameters)))
}

type CompiledOutput = Omit<StatementOutput, 'frame'> & { evaluates?: readonly Evaluate[] }

/** Frontends cache their row formats by the list of columns. */
const outputs = new WeakMap<PreparedWrite, CompiledOutput>()

function compiledOutput(write: PreparedWrite): CompiledOutput {
  let known = outputs.get(write)
  if (known === undefined) {
    const { returning } = write
    known = {
      columns: returning.map(({ shown }) => shown),
      plan: projection(returning.map(({ expression }) => expression)),
    }
    outputs.set(write, known)
  }
  return known
}

/** `given` has the statement's parameters, and `values` are those of its template. */
function inputsOf(
  { deps, call, planned: { plan }, context }: RoutedWrite,
  given: EvalFrame,
  values: readonly Value[],
  rowLimit: RowLimitName,
): WriteStep['inputs'] {
  const { access, computed } = plan
  if (computed !== null) return insertSelectFinder({ deps, call, computed, context, limit: rowLimit })
  const rows = mapRows(plan.rows, (row) => ({ form: row.form, values: evaluateAll(row.values, given) }))
  if (access === null) return { rows, keys: [], found: null }
  const frame = { values, context }
  // P17: with one snapshot, a row that is named by its key may still be invisible.
  if (access.keys !== null && call.transaction?.snapshot == null) {
    const keys = keysOf(access, frame)
    // O16: batches run on different states, so one search must decide which of the listed rows match.
    if (call.transaction === null || !needsBatches(call, keys.length)) return { rows, keys, found: null }
  }
  return keyFinder(deps, call, access, frame, rowLimit)
}
