/** SQL statements, EXECUTE and PERFORM in PL/pgSQL: what they assign to their targets, FOUND and ROW_COUNT. */

import { bindStatement } from '../../../sql/binder/bind-query.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import { inputsOf, type StatementInputs } from '../../../sql/expression-binder/inputs.ts'
import type { ExpressionSyntax } from '../../../sql/parser/query-syntax.ts'
import type { ParsedStatement } from '../../../sql/parser/syntax.ts'
import { DATA_STATEMENTS } from '../../../sql/plpgsql/embedded-sql.ts'
import type { EmbeddedSql, PlQuery, PlReference, PlSql } from '../../../sql/plpgsql/syntax.ts'
import { printText } from '../../../sql/printer/expression.ts'
import { isOutput } from '../../../sql/schema/routines.ts'
import { shortened } from '../../../sql/types/value.ts'
import type { Routine } from '../routine-run.ts'
import { type Evaluator, type PlResult, rowTypeOf } from './evaluator.ts'

export function* runSql(evaluator: Evaluator, { kind, query, targets, isStrict }: PlSql): Routine {
  const { conversions, variables } = evaluator
  const outputs = query.kind === 'static' ? callTargets(evaluator, query.sql) : []
  const result = yield* evaluator.query(query, targets.length + outputs.length > 0 ? 1 : 0)
  if (outputs.length > 0)
    return yield* conversions.finish(() =>
      variables.setEach(outputs, rowTypeOf(result, 'CALL'), result.rows[0]),
    )
  const { columns, rows, count } = result
  const command = query.kind === 'static' ? (query.sql.parsed as ParsedStatement).statement.kind : null
  evaluator.rowCount = command === 'select' && targets.length > 0 ? Math.min(count, 1) : count
  if (command !== null && DATA_STATEMENTS.has(command)) evaluator.setFound(count > 0)
  if (targets.length === 0) {
    if (columns === null || kind === 'perform' || command === null) return
    throw new SqlFailure('ROUTINE_SYNTAX', ['query has no destination for result data'])
  }
  const type = rowTypeOf(result, 'INTO')
  const isWrite = command !== null && command !== 'select' && DATA_STATEMENTS.has(command)
  if (count === 0 ? isStrict : count > 1 && (isStrict || isWrite))
    throw new SqlFailure(count === 0 ? 'NO_DATA_FOUND' : 'SEVERAL_ROWS_FOUND', [
      parameterDetail(evaluator, query, result),
    ])
  yield* conversions.finish(() => variables.setRow(targets, type, rows[0]))
}

function parameterDetail(
  { program, run, conversions }: Evaluator,
  query: PlQuery,
  { parameters }: PlResult,
): string {
  const isWanted = program.printsParameters ?? run.session.setting('plpgsql.print_strict_params') === 'on'
  if (!isWanted || parameters.length === 0) return ''
  const shown = parameters.slice(0, SHOWN_PARAMETERS).map(({ type, value }, at) => {
    const name = query.kind === 'static' ? query.sql.references[at]?.variable.name : `$${at + 1}`
    return `${name} = ${value === null ? 'NULL' : printText(shortened(conversions.print(value, type)))}`
  })
  return `parameters: ${shown.join(', ')}`
}

const SHOWN_PARAMETERS = 32

/** The variables that a CALL passes for output parameters, in the order of its result. Throws SqlFailure. */
function callTargets(evaluator: Evaluator, sql: EmbeddedSql): readonly PlReference[] {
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
