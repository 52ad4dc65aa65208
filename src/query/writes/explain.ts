/** EXPLAIN for INSERT, UPDATE and DELETE. It plans the statement and does not run it. */

import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementSyntax } from '../../sql/parser/syntax.ts'
import { explainSelect } from '../../sql/planner/explain.ts'
import { explainWrite } from '../../sql/write-plan/explain.ts'
import { evaluateAll } from '../../sql/write-plan/prepared-write.ts'
import type { RunStatement, StatementCall } from '../call.ts'
import { queryEffectsOf } from '../effect.ts'
import { GatewayContext } from '../gateway-context.ts'
import { explainResult } from '../reads/explain.ts'
import { prepare } from '../reads/select.ts'
import { enterHome } from '../routing/enter-home.ts'
import { chooseRoute, declined, isDeclined, routingStateOf } from '../routing/route.ts'
import { explainGeneric } from './explain-generic.ts'
import type { WriteDeps } from './statement-part.ts'
import type { WritePlans } from './write-plans.ts'

/** A SELECT that only reads is delegated to `explainQuery`. */
export function explainWriteRunner(
  deps: WriteDeps,
  plans: WritePlans,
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
    if (statement.kind === 'select' && queryEffectsOf(explained.parsed) === null) {
      if (!isAnalyze) return explainQuery(call, done)
      const { plan } = deps.selects.get(explained).plan
      const home = deps.host.hosts.hasShards ? enterHome(deps, call, plan.uses, done) : { call }
      if (home === null) return
      const route = chooseRoute({ kind: 'query', plan }, routingStateOf(call))
      return isDeclined(route) ? done(declined(route)) : explainQuery(home.call, done)
    }
    if (isAnalyze) {
      const what =
        statement.kind === 'select' ? 'of a query that locks or writes rows' : statement.kind.toUpperCase()
      const hint = 'use EXPLAIN without ANALYZE, or test the statement with BEGIN; …; ROLLBACK'
      throw new SqlFailure('NOT_SUPPORTED', [`EXPLAIN ANALYZE ${what}`, hint], call.parsed.statement.at)
    }
    done(explainResult(call, linesOf(deps, plans, explained)))
  }
}

function linesOf(
  { host, reads, selects }: WriteDeps,
  plans: WritePlans,
  call: StatementCall,
): readonly string[] {
  const queryLines = (statement: StatementSyntax): readonly string[] => {
    const { prepared, frame } = prepare(host, reads, selects, {
      ...call,
      parsed: { ...call.parsed, statement },
    })
    return explainSelect(prepared.plan, frame.values)
  }
  const { statement } = call.parsed
  const planned = statement.kind === 'select' ? null : plans.get(call)
  if (planned === null) return queryLines(statement)
  const { plan, inputs } = planned
  const context = new GatewayContext(host, call)
  const query = plan.computed === null ? [] : queryLines(plan.computed.select)
  return explainWrite({
    plan,
    values: evaluateAll(plan.values, { values: inputs.values, context }),
    query,
    rowsOf: (table) => host.hosts.tables.rowsOf(table),
  })
}
