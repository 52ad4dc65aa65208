/**
 * Request parsing: turns the text or the batch of a request into statements, and checks the limits of a request. A
 * batch becomes BEGIN, its statements and COMMIT, so it runs as any other transaction does.
 */

import type { ParameterizedSql, ParameterValue, SqlRequest } from '../../api/sql.ts'
import { JsonNumber } from '../../lib/exact-json.ts'
import { limits } from '../../protocol/limits.ts'
import type { Dialect } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { parse, parseCounted } from '../../sql/parser/parse.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import { extentOf } from '../../sql/types/value.ts'
import type { ExecutableStatement } from '../call.ts'
import { withFiles } from '../file-placeholders.ts'
import { isOneTransaction } from '../forwarding/destination.ts'
import { checkSizes } from '../parse-message.ts'
import { atStatement } from '../runtime/outcome.ts'
import { commandOf, isRefusedIn, specOf } from '../statements/table.ts'

/** Throws SqlFailure, or a TransactionFailure for a statement of a batch. */
export function parseRequest(request: SqlRequest): readonly ExecutableStatement[] {
  checkSizes(request.batch ?? [request])
  const { batch, dialect, files } = request
  const statements = batch === undefined ? parseText(request, dialect) : parseBatch(batch, dialect)
  return files === undefined ? statements : withFiles(statements, files, request.transaction !== undefined)
}

function parseText(
  { text, parameters }: ParameterizedSql,
  dialect?: Dialect,
): readonly ExecutableStatement[] {
  const statements = parse(text, dialect)
  if (statements.length > 1 && parameters.length > 0) {
    if (!isOneTransaction(statements)) throw new SqlFailure('PARAMETERS_WITH_BATCH')
    checkShared(statements.length - 2, parameters)
  }
  return statements.map((parsed) => withValues(parsed, parameters))
}

/** Each statement of a transaction converts all the parameters, so the work grows with the product of the two. */
function checkShared(statements: number, parameters: readonly ParameterValue[]): void {
  const bytes = parameters.reduce((sum: number, value) => sum + sizeOf(value), 0)
  if (statements * parameters.length <= limits.sqlParameters && statements * bytes <= limits.requestBytes)
    return
  const values = [statements, parameters.length, bytes, limits.sqlParameters, limits.requestBytes]
  throw new SqlFailure('SHARED_PARAMETERS', values.map(String))
}

function sizeOf(value: ParameterValue): number {
  if (value instanceof JsonNumber) return value.text.length
  if (typeof value === 'string') return Buffer.byteLength(value)
  if (typeof value !== 'object' || value === null) return 0
  return 'json' in value ? Buffer.byteLength(value.json) : extentOf(value.value)
}

/** Each text is parsed alone, so a quote or a comment in one cannot reach into the next. */
function parseBatch(batch: readonly ParameterizedSql[], dialect?: Dialect): readonly ExecutableStatement[] {
  let allTokens = 0
  const inner = batch.map(({ text, parameters }, index) => {
    const { statements, tokens } = atStatement(index, () => parseCounted(text, dialect))
    allTokens += tokens
    if (allTokens >= limits.sqlTokens) throw new SqlFailure('TOO_MANY_TOKENS', [`${limits.sqlTokens}`])
    return atStatement(index, () => withValues(onlyStatement(statements), parameters))
  })
  return [
    ...parseText({ text: 'BEGIN', parameters: [] }),
    ...inner,
    ...parseText({ text: 'COMMIT', parameters: [] }),
  ]
}

function onlyStatement(statements: readonly ParsedStatement[]): ParsedStatement {
  const [parsed, second] = statements
  if (parsed === undefined || second !== undefined)
    throw new SqlFailure('NOT_ONE_STATEMENT', [`${statements.length}`], second?.statement.at)
  const { statement } = parsed
  if (!specOf(statement).fitsBatch) throw new SqlFailure('NOT_IN_BATCH', [nameInBatch(parsed)], statement.at)
  return parsed
}

/** Only PostgreSQL's utility statements go by their tags here, because `classic` has other names for the rest. */
function nameInBatch(parsed: ParsedStatement): string {
  return isRefusedIn('execute', parsed) ? commandOf(parsed) : parsed.statement.kind.toUpperCase()
}

function withValues(parsed: ParsedStatement, values: readonly ParameterValue[]): ExecutableStatement {
  const { statement, text, literals, parameters } = parsed
  const isGeneric = statement.kind === 'explain' && !statement.isAnalyze && values.length === 0
  if (parameters > values.length && !isGeneric)
    throw new SqlFailure('MISSING_PARAMETER', [`${parameters}`, `${values.length}`])
  return { statement, text, literals, parameters, values }
}
