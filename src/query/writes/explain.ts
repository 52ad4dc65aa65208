/** EXPLAIN for INSERT, UPDATE and DELETE. It plans the statement and does not run it. */

import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementSyntax } from '../../sql/parser/syntax.ts'
import { explainSelect } from '../../sql/planner/explain.ts'
import { explainWrite } from '../../sql/write-plan/explain.ts'
import { evaluateAll, type PreparedWrite } from '../../sql/write-plan/prepared-write.ts'
import type { RunStatement, StatementCall } from '../host.ts'
import type { PlanCache } from '../plan-cache.ts'
import { explainResult } from '../reads/explain.ts'
import { prepare } from '../reads/select.ts'
import { explainGeneric } from './explain-generic.ts'
import { GatewayContext } from './gateway-context.ts'
import type { WriteDeps } from './statement-part.ts'

/** SELECT is delegated to `explainQuery`. */
export function explainWriteRunner(
  deps: WriteDeps,
  plans: PlanCache<PreparedWrite>,
  explainQuery: RunStatement,
): RunStatement {
  return (call, done) => {
    const { statement, isAnalyze } = call.parsed.statement as Extract<
      StatementSyntax,
      { readonly kind: 'explain' }
    >
    const explained = { ...call, parsed: { ...call.parsed, statement } }
    if (call.parsed.parameters > call.parameters.length)
      return done(explainResult(call, explainGeneric(deps.host, explained)))
    if (statement.kind === 'select') return explainQuery(call, done)
    if (isAnalyze) {
      const hint = 'use EXPLAIN without ANALYZE, or test the statement with BEGIN; …; ROLLBACK'
      throw new SqlFailure(
        'NOT_SUPPORTED',
        [`EXPLAIN ANALYZE ${statement.kind.toUpperCase()}`, hint],
        call.parsed.statement.at,
      )
    }
    done(explainResult(call, linesOf(deps, plans, explained)))
  }
}

function linesOf(
  { host, reads, selects }: WriteDeps,
  plans: PlanCache<PreparedWrite>,
  call: StatementCall,
): readonly string[] {
  const { plan, inputs } = plans.get(call)
  const context = new GatewayContext(host, call)
  const { computed } = plan
  let query: readonly string[] = []
  if (computed !== null) {
    const parsed = { ...call.parsed, statement: computed.select }
    const { prepared, frame } = prepare(host, reads, selects, { ...call, parsed })
    query = explainSelect(prepared.plan, frame.values)
  }
  return explainWrite({
    plan,
    values: evaluateAll(plan.values, { values: inputs.values, context }),
    query,
    rowsOf: (table) => host.group.state.tables.rowsOf(table),
  })
}
