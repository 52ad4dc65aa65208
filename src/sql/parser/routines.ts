/** Grammar of DO and of temporary functions (P26). Their bodies are parsed when the statement runs. */

import { SqlFailure } from '../errors/failure.ts'
import { TEXT } from './lexer.ts'
import { parseProcedureCall } from './queries.ts'
import type { OutParameter, SessionAction } from './session-syntax.ts'
import type { TokenReader } from './token-reader.ts'

/** The start of the name of a function in FROM that is written with this schema. */
export const TEMPORARY_PREFIX = 'pg_temp.'

export function misplacedFunction(at: number): SqlFailure {
  const hint = 'send SELECT … FROM pg_temp.name() without other tables, as a simple query'
  return new SqlFailure('NOT_SUPPORTED', ['this call of a temporary function', hint], at)
}

/** Returns null, and consumes nothing, if the next statement is not one of these. */
export function parseRoutineAction(reader: TokenReader): SessionAction | null {
  if (reader.take('call')) return { kind: 'call', query: parseProcedureCall(reader) }
  if (reader.take('do')) return { kind: 'do', body: parseBody(reader, true) }
  if (!reader.is('create') && !reader.is('drop')) return null
  const isReplace = reader.takeAll('create or replace function pg_temp .')
  if (isReplace || reader.takeAll('create function pg_temp .')) {
    const name = reader.anyName('a function name').text
    const outputs = parseOutputs(reader)
    if (reader.take('returns') && !(outputs.length > 1 && reader.take('record')))
      reader.unsupported('this RETURNS clause', 'declare OUT parameters instead')
    if (outputs.length === 0) reader.unsupported('a function without OUT parameters', 'use DO')
    return { kind: 'create function', name, isReplace, outputs, body: parseBody(reader, false) }
  }
  const ifExists = reader.takeAll('drop function if exists pg_temp .')
  if (!ifExists && !reader.takeAll('drop function pg_temp .')) return null
  const name = reader.anyName('a function name').text
  if (reader.is('(')) parseOutputs(reader)
  if (!reader.take('cascade')) reader.take('restrict')
  return { kind: 'drop function', name, ifExists }
}

function parseOutputs(reader: TokenReader): OutParameter[] {
  const outputs: OutParameter[] = []
  reader.expect('(')
  while (!reader.take(')')) {
    if (outputs.length > 0) reader.expect(',')
    if (!reader.take('out')) reader.unsupported('an input parameter of a function')
    const name = reader.anyName('a parameter name').text
    const { at } = reader
    reader.anyName('a type')
    for (let depth = 0; depth > 0 || !(reader.is(',') || reader.is(')')); reader.advance()) {
      if (reader.isEnd()) reader.fail()
      depth += Number(reader.is('(')) - Number(reader.is(')'))
    }
    outputs.push({ name, type: reader.between(at, reader.at - 1) })
  }
  return outputs
}

/** The body and the language, in either order. */
function parseBody(reader: TokenReader, isInline: boolean): string {
  let body: string | null = null
  let hasLanguage = false
  while (body === null || !reader.isEnd()) {
    if (!hasLanguage && reader.take('language')) {
      const language = reader.kind === TEXT ? reader.quoted() : reader.anyName('a language').text
      if (language !== 'plpgsql') reader.unsupported(`the language ${language}`, 'use plpgsql')
      hasLanguage = true
    } else if (body === null && (isInline || reader.take('as'))) body = reader.quoted()
    else if (isInline || reader.isEnd()) reader.fail()
    else if (!reader.take('volatile')) reader.unsupported(`the function option ${reader.word.toUpperCase()}`)
  }
  if (!isInline && !hasLanguage) reader.fail('LANGUAGE plpgsql is expected')
  return body
}
