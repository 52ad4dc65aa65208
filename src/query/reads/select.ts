/** Planning and execution of SELECT and VALUES. */

import type { Row } from '../../engine/state/store.ts'
import { assert } from '../../lib/assert.ts'
import { ComputedRow } from '../../sql/executor/operator.ts'
import { QueryPipeline } from '../../sql/executor/pipeline.ts'
import { evaluateOnce } from '../../sql/expression/compile.ts'
import type { EvalFrame, Expression } from '../../sql/expression/expression.ts'
import { evaluateHoisted } from '../../sql/expression/hoist.ts'
import { fitsTableSize } from '../../sql/planner/access-path.ts'
import type { TableSource } from '../../sql/planner/plan.ts'
import { planSelect } from '../../sql/planner/select.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import type { Tuple } from '../../sql/types/value.ts'
import { storedTables } from '../accounts/stored-tables.ts'
import type { QueryHost, RunStatement, StatementCall, StatementOutcome } from '../host.ts'
import { PlanCache } from '../plan-cache.ts'
import { systemTuples, tupleOf } from '../system/rows.ts'
import { GatewayContext } from '../writes/gateway-context.ts'
import { pointRead, pointReadArgs } from './point-read.ts'
import { isCurrent, type SqlReadOutcome, type SqlReads } from './reads.ts'
import { type PreparedSelect, SelectRun } from './select-run.ts'

export type SelectPlans = PlanCache<PreparedSelect>

/** Creates the plan cache for SELECT statements. */
export function selectPlans(host: QueryHost): SelectPlans {
  const rowsOf = (table: number): number => host.group.state.tables.rowsOf(table)
  return new PlanCache(
    ({ parsed: { statement }, catalogue, namespace }, inputs) => {
      assert(statement.kind === 'select', () => `Expected SELECT, got ${statement.kind}`)
      const plan = planSelect(statement.query, { catalogue, namespace, inputs, rowsOf })
      return { plan, pipeline: new QueryPipeline(plan) }
    },
    ({ plan: { source } }) =>
      source.kind !== 'table' || fitsTableSize(source.access, rowsOf(source.table.id)),
  )
}

/** Returns the plan for a call and the values for this execution. Throws SqlFailure. */
export function prepare(
  host: QueryHost,
  reads: SqlReads,
  plans: SelectPlans,
  call: StatementCall,
): { readonly prepared: PreparedSelect; readonly frame: EvalFrame } {
  const context = new GatewayContext(host, call.actor.user, reads.ids)
  const { plan: prepared, inputs } = plans.get(call, context.meter)
  const values = evaluateHoisted(prepared.plan.taken, { values: inputs.values, context })
  return { prepared, frame: { values, context } }
}

export function selectRunner(host: QueryHost, reads: SqlReads, plans: SelectPlans): RunStatement {
  return (call, done) => {
    const { prepared, frame } = prepare(host, reads, plans, call)
    runSelect(host, reads, call, prepared, frame, done)
  }
}

/** Executes a plan with the values of `frame`. */
export function runSelect(
  host: QueryHost,
  reads: SqlReads,
  call: StatementCall,
  prepared: PreparedSelect,
  frame: EvalFrame,
  done: (outcome: StatementOutcome) => void,
): void {
  executeSelect(host, reads, new SelectRun(call, prepared, frame, reads.memory.open()), done)
}

export function executeSelect(
  host: QueryHost,
  reads: SqlReads,
  run: SelectRun,
  done: (outcome: StatementOutcome) => void,
): void {
  if (!run.plan.isVolatile) return readSource(host, reads, run, done)
  reads.ids.prepare(run.call.options, (error) => {
    if (error === null) readSource(host, reads, run, done)
    else done({ kind: 'error', error })
  })
}

function readSource(
  host: QueryHost,
  reads: SqlReads,
  run: SelectRun,
  done: (outcome: StatementOutcome) => void,
): void {
  const { call, frame } = run
  const { source } = run.plan
  const end = (outcome: SqlReadOutcome): void => done(run.end(outcome))
  if (source.kind === 'none') return reads.run(call, () => run.over([NO_COLUMNS]), end)
  if (source.kind === 'values') return reads.run(call, () => run.over(valuesRows(source.rows, frame)), end)
  const { table } = source
  const stored = source.kind === 'system' ? storedTables[table.name as keyof typeof storedTables] : undefined
  if (stored !== undefined) {
    const first = stored.first(host).map((row) => tupleOf(table, row))
    const tuple = (row: Row): Tuple => tupleOf(table, stored.rowOf(host, row))
    return reads.pinned(
      call,
      null,
      (state, ready) => run.overStored(first, stored.range, tuple, state, ready),
      end,
    )
  }
  if (source.kind === 'system') {
    return reads.confirm(call.options, (error) => {
      if (error !== null) end({ kind: 'error', error })
      else reads.run(call, () => run.over(systemTuples(table, host, call.actor)), end)
    })
  }
  const { tables } = host.group.state
  if (source.isCounted) {
    return reads.confirm(call.options, (error) => {
      if (error !== null) end({ kind: 'error', error })
      else if (!isCurrent(table, tables.catalogue)) end({ kind: 'again' })
      else reads.runAtOnce(call, () => run.overCount(tables.rowsOf(table.id)), end)
    })
  }
  const tableRows = tables.rowsOf(table.id)
  const readAll = (): void =>
    reads.pinned(call, table, (state, ready) => run.overTable(source, tableRows, state, ready), end)
  const pointArgs = pointReadArgs(source, call.actor.owner, tableRows, frame)
  if (pointArgs === null) return readAll()
  pointRead(host, source, pointArgs, call.options, (outcome) => {
    if (outcome.kind === 'many') readAll()
    else if (outcome.kind === 'rows') {
      reads.runAtOnce(call, () => run.over(storedRows(source, outcome.rows, frame), true), end)
    } else end(outcome)
  })
}

const NO_COLUMNS = new ComputedRow()

function* valuesRows(rows: readonly (readonly Expression[])[], frame: EvalFrame): Iterable<Tuple> {
  for (const row of rows) yield new ComputedRow(row.map((item) => evaluateOnce(item, frame)))
}

function* storedRows(
  { table, access }: TableSource,
  rows: readonly Row[],
  frame: EvalFrame,
): Iterable<Tuple> {
  const stored = new StoredRow(frame.context.meter)
  for (const { key, value } of access.isReverse ? rows.toReversed() : rows) {
    yield stored.set(table, key, value)
  }
}
