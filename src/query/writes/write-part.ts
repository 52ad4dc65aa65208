/** Turns INSERT, UPDATE and DELETE into the StatementParts of a write. */

import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { mapRows } from '../../sql/errors/rows.ts'
import type { Frame, Moment } from '../../sql/expression/expression.ts'
import type { Inputs } from '../../sql/expression/inputs.ts'
import type { StatementSyntax } from '../../sql/parser/syntax.ts'
import type { PlanContext } from '../../sql/planner/relation.ts'
import { evaluateAll, keysOf, type WritePlan } from '../../sql/write-plan/plan.ts'
import { planDelete, planUpdate } from '../../sql/write-plan/plan-change.ts'
import { planInsert } from '../../sql/write-plan/plan-insert.ts'
import { projection } from '../../sql/write-plan/result-query.ts'
import type { QueryHost, StatementCall } from '../host.ts'
import { PlanCache, type Planned } from '../plan-cache.ts'
import type { ReadOutcome } from '../reads/reads.ts'
import { ComputedFinder } from './computed-rows.ts'
import type { Output, Part, Step, Tools } from './part.ts'
import { Returning } from './returning.ts'
import { Search } from './search.ts'

export function writePlans({ group }: QueryHost): PlanCache<WritePlan> {
  const rowsOf = (table: number): number => group.state.tables.rowsOf(table)
  return new PlanCache(({ parsed: { statement }, catalogue, namespace }, inputs) =>
    planWrite(statement, { catalogue, namespace, inputs, rowsOf }),
  )
}

function planWrite(statement: StatementSyntax, context: PlanContext): WritePlan {
  switch (statement.kind) {
    case 'insert':
      return planInsert(statement, context)
    case 'update':
      return planUpdate(statement, context)
    case 'delete':
      return planDelete(statement, context)
    default:
      throw new SqlFailure('NOT_IN_TRANSACTION', [statement.kind.toUpperCase()], statement.at)
  }
}

export function writePart(
  tools: Tools,
  { plan, inputs }: Planned<WritePlan>,
  call: StatementCall,
  moment: Moment,
): Part {
  const given = { values: inputs.values, moment }
  const wantsRows = plan.returning.length > 0
  const output = wantsRows ? outputOf(plan, given) : null
  const step = { template: plan.template, output, rows: plan.rows }
  return {
    step: { ...step, ...inputsOf(tools, plan, call, inputs, moment) },
    answer: (applied, done) => {
      const { count, rows } = must(applied, 'what a statement did')
      const { verb } = plan
      if (!wantsRows)
        return done({ kind: 'result', result: { kind: 'changed', verb, count, returned: null } })
      if (rows === null) throw new SqlFailure('ROWS_GONE', [`${count}`])
      const returning = new Returning(plan, call, given, rows)
      const end = (outcome: ReadOutcome): void => {
        if (outcome.kind !== 'done') return done(outcome)
        done({ kind: 'result', result: { kind: 'changed', verb, count, returned: returning.result } })
      }
      // The most common case, such as RETURNING id, does not queue behind queries.
      const isPlain =
        rows.length === 1 && plan.returning.every(({ expression }) => expression.kind === 'column')
      if (isPlain) end(tools.reads.runNow(call, () => returning))
      else tools.reads.run(call, () => returning, end)
    },
  }
}

const outputs = new WeakMap<WritePlan, Omit<Output, 'frame'>>()

function outputOf(write: WritePlan, frame: Frame): Output {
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

function inputsOf(
  tools: Tools,
  plan: WritePlan,
  call: StatementCall,
  inputs: Inputs,
  moment: Moment,
): Pick<Step, 'values' | 'inputs'> {
  const { access, computed } = plan
  const given = { values: inputs.values, moment }
  const values = evaluateAll(plan.values, given)
  if (computed !== null) {
    return { values, inputs: new ComputedFinder(tools, call, computed, moment) }
  }
  if (access !== null && access.keys === null) {
    return { values, inputs: new Search(tools, call, access, { values, moment }) }
  }
  const rows = mapRows(plan.rows, (row) => ({ form: row.form, values: evaluateAll(row.values, given) }))
  const keys = access === null ? [] : keysOf(access, { values, moment })
  return { values, inputs: { rows, keys, found: null } }
}
