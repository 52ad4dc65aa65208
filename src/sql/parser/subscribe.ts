/**
 * Grammar of SUBSCRIBE TO [ns.]t [WHERE …] [OPTIONS (…)], or TO a SELECT. The live query validates the SELECT later.
 */

import { parseOptions } from './options.ts'
import type { StatementSyntax } from './syntax.ts'
import type { TokenReader } from './token-reader.ts'

export function parseSubscribe(reader: TokenReader): StatementSyntax {
  const { at } = reader
  reader.expect('subscribe')
  reader.expect('to')
  const isQuery = reader.word === 'select'
  const first = reader.at
  if (!isQuery) reader.qualified()
  while (!reader.isEnd() && !(reader.is('options') && reader.peek() === '(')) reader.advance()
  const text = reader.between(first, reader.at - 1)
  const options = reader.take('options') ? parseOptions(reader) : []
  return { kind: 'subscribe', sql: isQuery ? text : `SELECT * FROM ${text}`, options, at }
}
