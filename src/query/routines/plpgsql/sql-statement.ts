/** SQL statements, EXECUTE and PERFORM in PL/pgSQL: what they assign to their targets, FOUND and ROW_COUNT. */

import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { ParsedStatement } from '../../../sql/parser/syntax.ts'
import { DATA_STATEMENTS } from '../../../sql/plpgsql/embedded-sql.ts'
import type { PlQuery, PlSql } from '../../../sql/plpgsql/syntax.ts'
import { printText } from '../../../sql/printer/expression.ts'
import { shortened } from '../../../sql/types/value.ts'
import type { Routine } from '../routine-run.ts'
import { callTargets } from './call-targets.ts'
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
