/** Parsers for parts of statements: the type names that catalog functions take, and stored expressions. */

import { SqlFailure } from '../errors/failure.ts'
import type { TypeSyntax } from '../types/type-syntax.ts'
import { SqlTokens } from './lexer.ts'
import type { ExpressionSyntax, Literal } from './query-syntax.ts'
import { grammar } from './statements.ts'
import { TokenReader } from './token-reader.ts'
import { parseType } from './types.ts'

const TEXT_MAX = 1_000
const SIGNATURE_LENGTH_MAX = 16_000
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

/** Token numbers start at 0. Throws SqlFailure. */
export function parseExpressionText(text: string): {
  readonly expression: ExpressionSyntax
  readonly literals: readonly Literal[]
} {
  tokens.read(text, 'postgres')
  const reader = new TokenReader(tokens, grammar, 'postgres')
  reader.isStored = true
  const expression = reader.expression()
  if (reader.at < tokens.count) reader.fail()
  return { expression, literals: reader.startStatement().literals }
}

/** Splits `name(type, …)`. Quoted names and type modifiers can contain commas and parentheses. */
export function splitSignature(text: string): {
  readonly written: string
  readonly types: readonly string[]
} {
  const [, written, list] =
    (text.length <= SIGNATURE_LENGTH_MAX && /^((?:"[^"]*"|[^"(])*)\((.*)\)$/s.exec(text.trim())) || []
  if (written === undefined || list === undefined) throw new SqlFailure('MALFORMED_SIGNATURE')
  return { written, types: list.trim().match(/(?:"[^"]*"|\([^()]*\)|[^,])+/g) ?? [] }
}
