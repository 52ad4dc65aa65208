/** Grammar of DO, CALL and temporary functions (P26). The body of DO is parsed when it runs. */

import { SqlFailure } from '../errors/failure.ts'
import { TEXT } from './lexer.ts'
import { parseProcedureCall } from './queries.ts'
import type { RoutineStatementSyntax } from './routine-syntax.ts'
import type { SessionAction } from './session-syntax.ts'
import type { StatementSyntax } from './syntax.ts'
import type { TokenReader } from './token-reader.ts'

/** Returns null, and consumes nothing, if the next statement is not one of these. */
export function parseRoutineAction(reader: TokenReader): SessionAction | null {
  if (reader.take('call')) return { kind: 'call', query: parseProcedureCall(reader) }
  if (reader.take('do')) return { kind: 'do', body: parseBody(reader) }
  return null
}

/** The routines in pg_temp belong to the connection, so a statement about them changes no schema. */
export function inSessionIfTemporary(change: RoutineStatementSyntax | null): StatementSyntax | null {
  if (change === null) return null
  const named =
    change.kind === 'drop routine'
      ? change.targets
      : [change.kind === 'alter routine' ? change.target : change]
  const temporary = named.filter(({ name }) => name.namespace === 'pg_temp')
  if (temporary.length === 0) return change
  if (temporary.length === named.length) return { kind: 'temporary routine', change, at: change.at }
  throw new SqlFailure('NOT_SUPPORTED', ['dropping temporary and other functions together', ''], change.at)
}

/** The body and the language, in either order. */
function parseBody(reader: TokenReader): string {
  let body: string | null = null
  let hasLanguage = false
  while (body === null || !reader.isEnd()) {
    if (!hasLanguage && reader.take('language')) {
      const language = reader.kind === TEXT ? reader.quoted() : reader.anyName('a language').text
      if (language !== 'plpgsql') reader.unsupported(`the language ${language}`, 'use plpgsql')
      hasLanguage = true
    } else if (body === null) body = reader.quoted()
    else reader.fail()
  }
  return body
}
