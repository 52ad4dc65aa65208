/** Parser for the type names that regtype and catalog functions take as text. */

import { SqlFailure } from '../errors/failure.ts'
import { SqlTokens } from './lexer.ts'
import type { TypeSyntax } from './query-syntax.ts'
import { grammar } from './statements.ts'
import { TokenReader } from './token-reader.ts'
import { parseType } from './types.ts'

const TEXT_MAX = 1_000
const tokens = new SqlTokens()

/** Throws SqlFailure. */
export function parseTypeName(text: string): TypeSyntax {
  if (text.length > TEXT_MAX) throw new SqlFailure('INVALID_NAME', ['invalid name syntax'])
  tokens.read(text, 'postgres')
  const reader = new TokenReader(tokens, grammar, 'postgres')
  const type = parseType(reader)
  if (reader.at < tokens.count) reader.fail()
  return type
}
