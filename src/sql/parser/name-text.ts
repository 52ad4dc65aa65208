/** Parsers for the names that reg types and catalog functions take as text, such as 'public."My table"'. */

import { SqlFailure } from '../errors/failure.ts'
import { foldName } from '../schema/name-match.ts'
import { truncateName } from '../schema/names.ts'
import { SqlTokens } from './lexer.ts'
import type { QualifiedName, TypeSyntax } from './query-syntax.ts'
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

const PART = /\s*(?:"((?:[^"]|"")+)"|([^\s".]+))\s*(\.|$)/y

/** Unlike in a statement, keywords need no quotes. Throws SqlFailure. */
export function parseObjectName(text: string): QualifiedName {
  const parts: string[] = []
  PART.lastIndex = 0
  while (text.length <= TEXT_MAX && parts.length < 3) {
    const [, quoted, plain = '', dot] = PART.exec(text) ?? []
    if (dot === undefined) break
    const name = truncateName(quoted?.replaceAll('""', '"') ?? foldName(plain))
    const [namespace = '', database] = parts
    if (dot === '') return { ...(database === undefined ? {} : { database }), namespace, name, at: -1 }
    parts.unshift(name)
  }
  throw new SqlFailure('INVALID_NAME', ['invalid name syntax'])
}
