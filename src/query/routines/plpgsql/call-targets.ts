/** The targets of CALL in PL/pgSQL: the variables that are passed for the output parameters of a procedure. */

import { bindStatement } from '../../../sql/binder/bind-query.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import { inputsOf, type StatementInputs } from '../../../sql/expression-binder/inputs.ts'
import type { ExpressionSyntax } from '../../../sql/parser/query-syntax.ts'
import type { EmbeddedSql, PlReference } from '../../../sql/plpgsql/syntax.ts'
import { isOutput } from '../../../sql/schema/routines.ts'
import type { Evaluator } from './evaluator.ts'

/** They are in the order of the procedure's result. Other statements have none. Throws SqlFailure. */
export function callTargets(evaluator: Evaluator, sql: EmbeddedSql): readonly PlReference[] {
  return outputArguments(evaluator, sql).map(([name, argument]) => {
    const target = argument?.kind === 'parameter' ? sql.references[argument.number - 1] : undefined
    if (target === undefined)
      throw new SqlFailure('ROUTINE_SYNTAX', [
        `procedure parameter ${name} is an output parameter but corresponding argument is not writable`,
      ])
    if (target.variable.isConstant) throw new SqlFailure('CONSTANT_ASSIGNED', [target.variable.name])
    return target
  })
}

type OutputArgument = readonly [parameter: string, argument: ExpressionSyntax | undefined]

/** Only the binder knows which overload is called. */
function outputArguments(
  { run, variables }: Evaluator,
  { parsed, references }: EmbeddedSql,
): readonly OutputArgument[] {
  if (parsed instanceof SqlFailure || parsed.statement.kind !== 'call') return []
  const found: OutputArgument[] = []
  const onRoutine: StatementInputs['onRoutine'] = (syntax, { definition, parameters: passed }) => {
    if (syntax.kind !== 'call' || !definition.isProcedure) return
    const { args } = syntax
    for (const [at, parameter] of definition.parameters.entries()) {
      const { name } = parameter
      if (!isOutput(parameter)) continue
      found.push(
        name === ''
          ? [`${at + 1}`, args[at]]
          : [`"${name}"`, args[passed.findIndex((each) => each.name === name)]],
      )
    }
  }
  const values = references.map((reference) => variables.get(reference))
  try {
    const { definitions, environment, namespace } = run.executor.callOf({ ...parsed, values })
    const inputs = { ...inputsOf(parsed.literals, values, undefined, environment, definitions), onRoutine }
    bindStatement(parsed.statement.query, { definitions, namespace, inputs, rowsOf: () => 0 })
  } catch (error) {
    // The statement itself reports this, in the form that the account may see.
    if (!(error instanceof SqlFailure)) throw error
  }
  return found
}
