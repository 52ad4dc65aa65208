/** Grammar of the names, parameters and result types of routines. */

import type { QualifiedName } from '../names/object-name.ts'
import type { ParameterMode } from '../schema/objects.ts'
import { QUOTED_NAME, WORD } from './lexer.ts'
import type { Name } from './query-syntax.ts'
import type { ParameterSyntax, RoutineName, RoutineWord, SignatureTypeSyntax } from './routine-syntax.ts'
import type { TokenReader } from './token-reader.ts'
import { parseType } from './types.ts'

export function parseRoutineName(reader: TokenReader, word: RoutineWord): RoutineName {
  const name = parseFunctionName(reader)
  return { kind: 'routine', word, name, parameters: reader.is('(') ? parseParameters(reader, false) : null }
}

/** Key words such as LEFT can name a function, although they cannot name a table. */
export function parseFunctionName(reader: TokenReader): QualifiedName {
  if (reader.peek() === '.' || !reader.isFunctionName()) return reader.qualified('a function name')
  const { text, at } = reader.anyName()
  return { namespace: '', name: text, at }
}

export function parseParameters(reader: TokenReader, allowsDefaults: boolean): ParameterSyntax[] {
  const parameters: ParameterSyntax[] = []
  reader.expect('(')
  if (reader.take(')')) return parameters
  do {
    const { at } = reader
    let mode = parseMode(reader)
    const name = isParameterNameNext(reader) ? reader.anyName().text : ''
    mode ??= parseMode(reader)
    const type = parseSignatureType(reader)
    const hasDefault = allowsDefaults && (reader.take('default') || reader.take('='))
    parameters.push({ name, mode, type, at, ...(hasDefault && { default: parseExpressionSource(reader) }) })
  } while (reader.take(','))
  reader.expect(')')
  return parameters
}

/** The list after RETURNS TABLE. */
export function parseResultColumns(reader: TokenReader): ParameterSyntax[] {
  const columns: ParameterSyntax[] = []
  reader.expect('(')
  do {
    if (!reader.isFunctionName()) reader.fail('a column name is expected')
    const { text, at } = reader.anyName()
    columns.push({ name: text, mode: 'table', type: parseSignatureType(reader), at })
  } while (reader.take(','))
  reader.expect(')')
  return columns
}

export function parseSignatureType(reader: TokenReader): SignatureTypeSyntax {
  const isQualified = reader.peek(3) === '.'
  if (reader.peek() !== '.' || reader.peek(isQualified ? 5 : 3) !== '%') return parseType(reader)
  const { database = '', namespace, name, at } = reader.qualified()
  reader.expect('%')
  reader.expect('type')
  return { table: { namespace: database, name: namespace, at }, column: { text: name, at } }
}

/** Parses an expression, and returns its text. */
export function parseExpressionSource(reader: TokenReader): Name {
  const { at } = reader
  reader.expression()
  return { text: reader.between(at, reader.at - 1), at }
}

function parseMode(reader: TokenReader): ParameterMode | null {
  if (reader.takeAll('in out')) return 'inout'
  return (['in', 'out', 'inout', 'variadic'] as const).find((mode) => reader.take(mode)) ?? null
}

/** Of the types with several words, only DOUBLE PRECISION starts with a word that can name a parameter. */
function isParameterNameNext(reader: TokenReader): boolean {
  if (!reader.isFunctionName() || (reader.kindAt() !== WORD && reader.kindAt() !== QUOTED_NAME)) return false
  return !['default', 'array', 'precision'].includes(reader.peek())
}
