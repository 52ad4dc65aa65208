/**
 * The runner of EXPLAIN. Replicas count no rows for a write plan, which is not a tree either. With ANALYZE or in JSON,
 * a write is therefore planned as a query write.
 */

import type { StatementResult } from '../../api/sql.ts'
import { underPolicies } from '../../sql/binder/under-policies.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { StatementSyntax } from '../../sql/parser/syntax.ts'
import { explainSelect } from '../../sql/planner/explain.ts'
import { explainWrite } from '../../sql/write-plan/explain.ts'
import { evaluateAll } from '../../sql/write-plan/prepared-write.ts'
import type { StatementCall, SyntaxOf } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import { estimatesFor } from '../host.ts'
import { analyze, linesResult, planResult } from '../reads/explain.ts'
import { prepare, withValues } from '../reads/select.ts'
import { Restart } from '../runtime/outcome.ts'
import { explainGeneric } from './explain-generic.ts'
import { castLongLiterals, hasLongLiterals } from './long-literals.ts'
import type { WriteDeps } from './statement-part.ts'
import type { WritePlans } from './write-plans.ts'

export function* runExplain(
  deps: WriteDeps,
  plans: WritePlans,
  runQuery: (call: StatementCall) => Pauses<StatementResult>,
  given: StatementCall,
): Pauses<StatementResult> {
  const { host, reads, selects } = deps
  const options = given.parsed.statement as SyntaxOf<'explain'>
  const callOf = (statement: StatementSyntax): StatementCall => ({
    ...given,
    parsed: { ...given.parsed, statement },
  })
  const call = callOf(options.statement)
  // F24: a statement that does not run has nothing else to confirm its schema and privileges.
  if (!options.isAnalyze && !call.hints.hasRecentSchema) {
    const { definitions } = host.hosts.tables
    yield* reads.confirm(reads.optionsOf(call, []))
    call.hints.hasRecentSchema = true
    if (host.hosts.tables.definitions !== definitions) throw new Restart('schema')
  }
  if (call.parsed.parameters > call.parameters.length) return explainGeneric(host, call, options)
  if (options.isAnalyze) {
    const [secured] = selects.get(call).plan.plan.uses.securedTables ?? []
    if (secured !== undefined)
      throw underPolicies('EXPLAIN ANALYZE is', secured, 'use EXPLAIN without ANALYZE')
    return yield* analyze(host.clock, runQuery, call, options)
  }
  const planned = options.statement.kind === 'select' || options.format === 'json' ? null : plans.get(call)
  if (planned === null) {
    const context = new GatewayContext(host, call, reads.ids)
    const bound = selects.get(call, context.meter)
    const { uses } = bound.plan.plan
    if (hasLongLiterals(call, uses, bound.inputs.values))
      yield* castLongLiterals(deps, call, [{ uses, inputs: bound.inputs }])
    const { prepared, frame } = withValues(bound, context)
    return planResult(call, options, prepared.plan, frame.values)
  }
  const { plan, inputs } = planned
  if (hasLongLiterals(call, plan.uses, inputs.values))
    yield* castLongLiterals(deps, call, [{ uses: plan.uses, inputs }])
  const context = new GatewayContext(host, call)
  const source = plan.computed && prepare(host, reads, selects, callOf(plan.computed.select))
  const query = source === null ? [] : explainSelect(source.prepared.plan, source.frame.values)
  const lines = explainWrite({
    plan,
    values: evaluateAll(plan.values, { values: inputs.values, context }),
    query,
    estimates: { ...estimatesFor(host, call), rowsOf: (table) => call.tables.rowsOf(table) },
  })
  return linesResult(call, options, lines)
}
