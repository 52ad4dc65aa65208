/** Direct SELECT over one table of a pinned state, without the SQL service or scheduler. The test runs its slices. */

import { assert } from '../../lib/assert.ts'
import type { Slice } from '../../lib/slice.ts'
import type { StatementCall } from '../../query/host.ts'
import { QueryMemoryPool } from '../../query/reads/query-memory.ts'
import type { QueryExecution } from '../../query/reads/query-task.ts'
import { SelectRun } from '../../query/reads/select-run.ts'
import { storedSource } from '../../query/reads/table-sources.ts'
import { CompiledPlan } from '../../sql/executor/operators/compile-plan.ts'
import { evaluateHoisted } from '../../sql/expression/hoist.ts'
import { inputsOf } from '../../sql/expression/inputs.ts'
import { parse } from '../../sql/parser/parse.ts'
import type { AccessPath } from '../../sql/planner/access-path.ts'
import { planSelect } from '../../sql/planner/select.ts'
import type { Catalogue, TableDefinition } from '../../sql/schema/definition.ts'
import type { Value } from '../../sql/types/value.ts'
import type { PinnedState } from '../../storage/lsm/types.ts'
import { fixedStatementContext } from '../sql/expressions.ts'

export class DirectSelect {
  readonly access: AccessPath
  readonly rows: Value[][] = []
  readonly #work: QueryExecution

  /** `ready` is called when the query can continue after 'waiting'. */
  constructor(
    text: string,
    table: TableDefinition,
    tableRows: number,
    state: PinnedState,
    ready: () => void = () => {},
  ) {
    const [parsed] = parse(text)
    assert(parsed?.statement.kind === 'select', 'A SELECT is wanted')
    const catalogue = { table: () => table, namespace: () => null } as unknown as Catalogue
    const inputs = inputsOf(parsed.literals, [])
    const context = { catalogue, namespace: 'app', inputs, rowsOf: () => tableRows }
    const plan = planSelect(parsed.statement.query, context)
    const statementContext = fixedStatementContext()
    const frame = {
      values: evaluateHoisted(plan.taken, { values: inputs.values, context: statementContext }),
      context: statementContext,
    }
    const rows = () => ({ add: (row: readonly Value[]) => this.rows.push([...row]) })
    const call = { rows, actor: { owner: 'root' } }
    const prepared = new CompiledPlan(plan, inputs.meter)
    const run = new SelectRun(call as unknown as StatementCall, prepared, frame, new QueryMemoryPool())
    assert(plan.tableQuery !== null, 'A SELECT from a table is wanted')
    this.access = plan.tableQuery.access
    this.#work = run.over(() => storedSource(table, 'root', tableRows, { state, ready }))
  }

  step(slice: Slice): ReturnType<QueryExecution['step']> {
    return this.#work.step(slice)
  }
}
