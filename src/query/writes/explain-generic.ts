/** EXPLAIN of a statement whose parameters have no values: its generic plan, and the types inferred for them (P7). */

import type { StatementResult } from '../../api/sql.ts'
import { type GenericPlan, type InferredParameter, planGeneric } from '../../sql/binder/parameters.ts'
import type { PlanContext } from '../../sql/binder/statement.ts'
import { evaluateOnce } from '../../sql/expression/compile.ts'
import type { Expression } from '../../sql/expression/expression.ts'
import { withoutPauses } from '../../sql/expression/pauses.ts'
import type { StatementInputs } from '../../sql/expression-binder/inputs.ts'
import { usesParameter } from '../../sql/expression-binder/inputs.ts'
import type { ExplainOptions } from '../../sql/parser/syntax.ts'
import { queryOf } from '../../sql/parser/walk.ts'
import { explainSelect } from '../../sql/planner/explain.ts'
import { planStatement } from '../../sql/planner/plan-statement.ts'
import { Placeholder, type PrintedValue, printOver } from '../../sql/printer/expression.ts'
import { typeText } from '../../sql/types/print.ts'
import { explainWrite } from '../../sql/write-plan/explain.ts'
import type { StatementCall } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import type { QueryHost } from '../host.ts'
import { policyReaderOf } from '../privileges/row-security.ts'
import { linesResult, planResult } from '../reads/explain.ts'
import { writePlanOrNull } from './write-plans.ts'

/** `call` has the explained statement. Throws SqlFailure. */
export function explainGeneric(
  host: QueryHost,
  call: StatementCall,
  options: ExplainOptions,
): StatementResult {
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
