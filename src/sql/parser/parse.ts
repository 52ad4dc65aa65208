/** SQL parser: the entry point that turns text into statements. */

import { isByteValue } from '../../lib/well-formed.ts'
import { SqlFailure } from '../errors/failure.ts'
import { Reader } from './reader.ts'
import { type Shape, Shapes, statementOf } from './shapes.ts'
import { grammar, parseStatement } from './statements.ts'
import type { ParsedStatement } from './syntax.ts'
import { Tokens } from './tokens.ts'

const tokens = new Tokens()
const shapes = new Shapes()

/** Parses the statements of `text`, skipping empty ones. Throws SqlFailure. */
export function parse(text: string): readonly ParsedStatement[] {
  if (!isByteValue(text)) throw new SqlFailure('MALFORMED', ['half a character', '', ''])
  tokens.read(text)
  const key = Shapes.isKept(tokens) ? Shapes.keyOf(tokens) : null
  const known = key === null ? undefined : shapes.find(key)
  if (known !== undefined) return known.map((shape) => statementOf(shape, tokens, false))
  const found = read()
  const inputs = found.reduce((sum, shape) => sum + countInputs(shape), 0)
  if (key !== null && inputs === tokens.literals) shapes.add(key, found)
  return found.map((shape) => statementOf(shape, tokens, true))
}

function countInputs({ literalTokens }: Shape): number {
  return literalTokens.reduce((count, token) => (token < 0 ? count : count + 1), 0)
}

function read(): readonly Shape[] {
  const reader = new Reader(tokens, grammar)
  const found: Shape[] = []
  while (reader.at < tokens.count) {
    if (reader.take(';')) continue
    const first = reader.at
    const statement = parseStatement(reader)
    const { literals, literalTokens, parameters } = reader.startStatement()
    found.push({ statement, first, last: reader.at - 1, literals, literalTokens, parameters })
  }
  return found
}
