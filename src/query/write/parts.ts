/** StatementPart: what the gateway sends for one statement of a command, and how it builds the result. */

import type { ResultColumn, StatementResult } from '../../api/sql.ts'
import type { ReturnedRow } from '../../engine/write-plans/returned-rows.ts'
import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { mapRows } from '../../sql/errors/rows.ts'
import type { CompiledPlan } from '../../sql/executor/operators/compile-plan.ts'
import type { PipelinePlan } from '../../sql/executor/pipeline/pipeline.ts'
import { compileOutput } from '../../sql/expression/compile.ts'
import type { EvalFrame, Evaluate } from '../../sql/expression/expression.ts'
import type { MayPause, Pauses } from '../../sql/expression/pauses.ts'
import { evaluateHoisted } from '../../sql/expression-binder/hoist.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'
import type { RowLimitName } from '../../sql/write-format/row-limit.ts'
import type { WriteTemplate } from '../../sql/write-format/write-plan.ts'
import { projection } from '../../sql/write-plan/encode-result-query.ts'
import { targetOf } from '../../sql/write-plan/plan-target.ts'
import {
  evaluateAll,
  keysOf,
  type PlannedRow,
  type PreparedWrite,
} from '../../sql/write-plan/prepared-write.ts'
import type { StatementCall } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import type { BoundPlan } from '../plan-cache.ts'
import { mayWrite } from '../privileges/object-access.ts'
import { type QueryDeps, runSelect } from '../reads/select.ts'
import { SelectRun } from '../reads/select-run.ts'
import { deliverRows } from '../results/deliver-rows.ts'
import { bytesOfParameters } from '../runtime/kept-values.ts'
import { mayBeLarge } from '../transaction/obstacles.ts'
import { suitsOperators } from './command-fit.ts'
import { type FoundInputs, type InputFinder, insertSelectFinder, keyFinder } from './key-search.ts'

/** A write with a write plan, in its home group. */
export interface RoutedWrite {
  readonly deps: QueryDeps
  readonly call: StatementCall
  readonly planned: BoundPlan<PreparedWrite>
  /** The write plan and its batches share one NOW(). */
  readonly context: GatewayContext
}

/** RETURNING, or a SELECT. */
export interface StatementOutput {
  readonly columns: readonly ResultColumn[]
  readonly plan: PipelinePlan
  readonly frame: EvalFrame
}

export interface WriteStep {
  readonly template: WriteTemplate
  /** The values for the template's expressions. */
  readonly values: readonly Value[]
  /** The remaining inputs, or the finder for them. */
  readonly inputs: FoundInputs | InputFinder
  /** Null if the statement returns no rows. */
  readonly output: StatementOutput | null
  /** The rows that are written out in the statement. */
  readonly rows: readonly PlannedRow[]
  /** Operators would give the same result, so they may take over if its expressions are expensive. */
  readonly suitsOperators: boolean
  /** It must be short, because a transaction can take over. Any other write plan may be as large as a commit. */
  readonly isBounded: boolean
}

export interface AppliedStatement {
  /** The number of changed rows. */
  readonly count: number
  /** Null if the rows were not requested, or are no longer available. */
  readonly rows: readonly ReturnedRow[] | null
}

export interface StatementPart {
  /** Null if the statement needs no write plan. */
  readonly step: WriteStep | null
  /** Makes the result on the gateway: from the stored rows, unless the replicas compute it. Throws SqlFailure. */
  readonly answer: (applied: AppliedStatement | null) => MayPause<StatementResult>
}

export function isFinder(inputs: WriteStep['inputs']): inputs is InputFinder {
  return typeof inputs === 'function'
}

export type WritePart = StatementPart & { readonly step: WriteStep }

/** SET wide_statements = 'batches' holds only outside a transaction. */
export function commitsBatches({ transaction, session }: StatementCall): boolean {
  return transaction === null && session.allowsBatches
}

/**
 * Whether a transaction can do all that the command could. It has no final `_seq` to show. It can also lack locks,
 * because its role may lock only the tables that it may write, whereas foreign keys lock rows in others too.
 */
export function mayLockRows(call: StatementCall, { table, uses, lockedByKeys }: PreparedWrite): boolean {
  const { actor, definitions } = call
  if (!mayBeLarge(call, table) || uses.rowVersions) return false
  return lockedByKeys.every((oid) => {
    const other = definitions.tableByOid(oid)
    return other === null || mayWrite(actor, definitions, other)
  })
}

export function writePart(write: RoutedWrite): WritePart {
  const { call, context } = write
  const { plan, inputs } = write.planned
  const isBounded = call.transaction !== null || (!commitsBatches(call) && mayLockRows(call, plan))
  const rowLimit = isBounded || commitsBatches(call) ? 'sqlChangedRows' : 'sqlCommitRows'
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
      suitsOperators: suitsOperators(plan.uses),
      isBounded,
    },
    answer: (applied) => {
      const { count, rows } = must(applied, 'result of a write statement')
      if (output === null) return { kind: 'changed', verb: plan.verb, count, returned: null }
      if (rows === null) throw new SqlFailure('ROWS_GONE', [`${count}`])
      return evaluateReturning(write, given, count, rows)
    },
  }
}

/** Evaluates RETURNING on the gateway, after a local run, or after a command whose result cannot fail. */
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
  if (access.keys !== null && call.transaction?.snapshot == null)
    return { rows, keys: keysOf(access, frame), found: null }
  return keyFinder(deps, call, access, frame, rowLimit)
}

// SELECT inside a transaction. Its rows are read and filtered at apply, so that it sees the effects of the earlier
// statements.

/** The query must fit a command. */
export function selectPart(
  deps: QueryDeps,
  prepared: CompiledPlan,
  call: StatementCall,
  given: EvalFrame,
): StatementPart {
  const { host, reads } = deps
  const { tableQuery: query, taken } = prepared.plan
  call.resultType?.check(prepared.plan.columns)
  const values = evaluateHoisted(taken, given)
  // NOW() is already among the values, so it remains the transaction's time.
  const frame = {
    values,
    context: query !== null ? given.context : new GatewayContext(host, call, reads.ids),
  }
  if (query === null) return { step: null, answer: () => runSelect(host, reads, call, prepared, frame) }
  const run = new SelectRun(call, prepared, frame, reads.memory)
  const { table, where } = query
  const { access, target } = targetOf(table, where)
  return {
    step: {
      template: { kind: 'select', target },
      values: frame.values,
      inputs:
        access.keys === null
          ? keyFinder(deps, call, access, frame, 'read')
          : { rows: [], keys: keysOf(access, frame), found: null },
      output: { columns: prepared.plan.columns, plan: query, frame },
      rows: [],
      suitsOperators: suitsOperators(prepared.plan.uses),
      isBounded: mayBeLarge(call) && !prepared.plan.uses.rowVersions,
    },
    answer: (applied) => {
      if (applied === null || applied.rows === null) throw new SqlFailure('ROWS_GONE', ['0'])
      const tuples = storedRows(table, call.actor.owner, applied.rows, run.frame)
      return run.complete(() => reads.run(call, () => run.overFound(tuples)))
    },
  }
}

function* storedRows(
  table: TableDefinition,
  owner: string,
  rows: readonly ReturnedRow[],
  frame: EvalFrame,
): Iterable<Tuple> {
  const row = new StoredRow(frame.context.meter)
  const keyspace = TableKeyspace.visibleTo(owner, table)
  for (const { key, bytes } of rows) yield row.set(table, keyspace.row(key), bytes)
}
