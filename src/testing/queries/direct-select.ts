/** Direct SELECT: plans and runs a query without the SQL service or scheduler. The test runs its slices. */

import { ROOT } from '../../api/execute.ts'
import { assert } from '../../lib/assert.ts'
import type { Slice } from '../../lib/slice.ts'
import type { StatementCall } from '../../query/call.ts'
import { SelectRun } from '../../query/reads/select-run.ts'
import { storedSource } from '../../query/reads/table-sources.ts'
import { queryMemoryPool } from '../../query/runtime/query-memory.ts'
import type { QueryExecution } from '../../query/scans/query-task.ts'
import { SessionState } from '../../query/session/session-state.ts'
import type { PlanContext } from '../../sql/binder/statement.ts'
import { CLASSIC } from '../../sql/environment.ts'
import { CompiledPlan } from '../../sql/executor/operators/compile-plan.ts'
import type { RowSources } from '../../sql/executor/operators/row-source.ts'
import { evaluateHoisted } from '../../sql/expression-binder/hoist.ts'
import { inputsOf } from '../../sql/expression-binder/inputs.ts'
import { parse } from '../../sql/parser/parse.ts'
import type { AccessPath } from '../../sql/planner/access-path.ts'
import type { QueryPlan } from '../../sql/planner/plan.ts'
import { planStatement } from '../../sql/planner/plan-statement.ts'
import type { Definitions, TableDefinition } from '../../sql/schema/definition.ts'
import type { Value } from '../../sql/types/value.ts'
import type { PinnedState } from '../../storage/lsm/types.ts'
import { fixedStatementContext } from '../sql/expressions.ts'
import { RowList } from './sql-node.ts'

export interface StartedSelect {
  readonly plan: QueryPlan
  /** The values of the plan's inputs. */
  readonly values: readonly Value[]
  /** Filled as `work` runs. */
  readonly rows: Value[][]
  readonly work: QueryExecution
}

/** A definitions in which every name refers to `table`. */
export function definitionsOf(table: TableDefinition): Definitions {
  return { member: () => table, namespace: (name: string) => ({ name }) } as unknown as Definitions
}

/** Plans a SELECT and opens its operators on `sources`. Throws SqlFailure. */
export function startSelect(
  text: string,
  context: Omit<PlanContext, 'inputs'>,
  sources: RowSources,
  environment = CLASSIC,
  counts: SelectRun['counts'] = null,
  temporaryFiles?: SelectRun['temporaryFiles'],
): StartedSelect {
  const [parsed] = parse(text, environment.dialect)
  assert(parsed?.statement.kind === 'select', 'Expected a SELECT')
  const inputs = inputsOf(parsed.literals, [], undefined, environment)
  const plan = planStatement(parsed.statement.query, { ...context, inputs })
  const statementContext = fixedStatementContext()
  const values = evaluateHoisted(plan.taken, { values: inputs.values, context: statementContext })
  const result = new RowList(plan.columns)
  const call = {
    rows: () => result,
    session: new SessionState(ROOT, { logFromMs: -1 }),
    options: { principal: ROOT },
  }
  const prepared = new CompiledPlan(plan, inputs)
  const frame = { values, context: statementContext }
  const run = new SelectRun(call as unknown as StatementCall, prepared, frame, queryMemoryPool())
  run.counts = counts
  run.temporaryFiles = temporaryFiles
  return { plan, values, rows: result.rows, work: run.over(sources, () => {}) }
}

/** A SELECT from one table. */
export class DirectSelect {
  readonly access: AccessPath
  readonly rows: Value[][]
  readonly #work: QueryExecution

  /** `ready` is called when the query can continue after 'waiting'. */
  constructor(
    text: string,
    table: TableDefinition,
    tableRows: number,
    state: PinnedState,
    ready: () => void = () => {},
  ) {
    const { plan, rows, work } = startSelect(
      text,
      { definitions: definitionsOf(table), namespace: 'app', rowsOf: () => tableRows },
      () => storedSource(table, 'root', tableRows, { state, ready }),
    )
    assert(plan.tableQuery !== null, 'Expected a SELECT from one table')
    this.access = plan.tableQuery.access
    this.rows = rows
    this.#work = work
  }

  step(slice: Slice): ReturnType<QueryExecution['step']> {
    return this.#work.step(slice)
  }
}
