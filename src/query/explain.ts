/**
 * The runner of EXPLAIN. Replicas count no rows for a write plan, which is not a tree either. With ANALYZE or in JSON,
 * a write is therefore planned as a query write.
 */

import type { StatementResult } from '../api/sql.ts'
import { type GenericPlan, type InferredParameter, planGeneric } from '../sql/binder/parameters.ts'
import type { PlanContext } from '../sql/binder/statement.ts'
import { underPolicies } from '../sql/binder/under-policies.ts'
import { evaluateOnce } from '../sql/expression/compile.ts'
import type { Expression } from '../sql/expression/expression.ts'
import { type Pauses, withoutPauses } from '../sql/expression/pauses.ts'
import { type StatementInputs, usesParameter } from '../sql/expression-binder/inputs.ts'
import type { ExplainOptions, StatementSyntax } from '../sql/parser/syntax.ts'
import { queryOf } from '../sql/parser/walk.ts'
import { explainSelect } from '../sql/planner/explain.ts'
import { planStatement } from '../sql/planner/plan-statement.ts'
import { Placeholder, type PrintedValue, printOver } from '../sql/printer/expression.ts'
import { typeText } from '../sql/types/print.ts'
import { explainWrite } from '../sql/write-plan/explain.ts'
import { evaluateAll } from '../sql/write-plan/prepared-write.ts'
import type { StatementCall, SyntaxOf } from './call.ts'
import { GatewayContext } from './gateway-context.ts'
import { estimatesFor, type QueryHost } from './host.ts'
import { castLongLiterals, hasLongLiterals } from './long-values/long-literals.ts'
import { policyReaderOf } from './privileges/row-security.ts'
import { analyze, linesResult, planResult } from './reads/explain.ts'
import { prepare, type QueryDeps, withValues } from './reads/select.ts'
import { Restart } from './runtime/outcome.ts'
import { type WritePlans, writePlanOrNull } from './write/write-plans.ts'

export function* runExplain(
  deps: QueryDeps,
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

/** `call` has the explained statement. Throws SqlFailure. */
function explainGeneric(host: QueryHost, call: StatementCall, options: ExplainOptions): StatementResult {
  const { parsed, definitions, namespace } = call
  const { statement } = parsed
  const contextOf = (inputs: StatementInputs): PlanContext => ({
    definitions,
    namespace,
    inputs: { ...inputs, policyReader: policyReaderOf(call) },
    ...host.hosts.estimates,
  })
  const context = new GatewayContext(host, call)
  /** Hoisted expressions are evaluated, unless they depend on a parameter. */
  const valuesOf = (
    taken: readonly Expression[],
    { inputs, parameters }: GenericPlan<unknown>,
  ): PrintedValue[] => {
    const given = [...inputs.values.slice(0, inputs.literals), ...parameters.map(placeholderOf)]
    return taken.map((expression) =>
      usesParameter(expression, inputs)
        ? new Placeholder(printOver(expression, given, String))
        : evaluateOnce(expression, { values: inputs.values, context }),
    )
  }
  const generic = withoutPauses(
    planGeneric(
      parsed,
      (inputs) =>
        (options.format === 'text' ? withoutPauses(writePlanOrNull(statement, contextOf(inputs))) : null) ??
        planStatement(queryOf(statement), contextOf(inputs)),
    ),
  )
  const { plan, inputs } = generic
  const types = generic.parameters.map(parameterText)
  const line = `Parameters: ${types.join(', ')}`
  if ('root' in plan)
    return planResult(call, options, plan, valuesOf(plan.taken, generic), {
      line,
      properties: { Parameters: types },
    })
  const select = plan.computed && planStatement(plan.computed.select.query, contextOf(inputs))
  const query = select === null ? [] : explainSelect(select, valuesOf(select.taken, generic))
  return linesResult(call, options, [
    ...explainWrite({ plan, values: valuesOf(plan.taken, generic), query, estimates: host.hosts.estimates }),
    line,
  ])
}

function placeholderOf({ isList }: InferredParameter, at: number): Placeholder {
  return new Placeholder(`$${at + 1}${isList ? '[*]' : ''}`)
}

function parameterText({ type, isList }: InferredParameter, at: number): string {
  return `$${at + 1} ${type.kind === 'decimal' ? 'DECIMAL' : typeText(type)}${isList ? '[]' : ''}`
}
