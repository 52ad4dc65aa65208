/** Parsing of SQL texts within the size limits of a request. */

import type { ParameterizedSql } from '../api/sql.ts'
import { limits } from '../protocol/limits.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import { parse } from '../sql/parser/parse.ts'
import type { ParsedStatement } from '../sql/parser/syntax.ts'

/** Parses the text of a PostgreSQL message. Throws SqlFailure. */
export function parseMessage(text: string): readonly ParsedStatement[] {
  checkSizes([{ text, parameters: [] }])
  return parse(text, 'postgres')
}

export function checkSizes(texts: readonly ParameterizedSql[]): void {
  if (texts.length > limits.sqlStatements)
    throw new SqlFailure('TOO_MANY_STATEMENTS', [`${limits.sqlStatements}`])
  if (texts.reduce((sum, { text }) => sum + Buffer.byteLength(text), 0) > limits.sqlBytes)
    throw new SqlFailure('STATEMENT_TOO_LONG', [`${limits.sqlBytes}`, 'sqlBytes'])
  if (texts.reduce((sum, { parameters }) => sum + parameters.length, 0) > limits.sqlParameters)
    throw new SqlFailure('TOO_MANY_PARAMETERS', [`${limits.sqlParameters}`])
}
