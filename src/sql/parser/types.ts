/** Grammar of type names, in column definitions and casts. */

import { isReserved, STANDARD_FUNCTIONS } from '../names/keywords.ts'
import type { QualifiedName } from '../names/object-name.ts'
import { isByteCollation } from '../schema/collations.ts'
import { FIELD_BITS } from '../types/postgres/interval-fields.ts'
import type { TypeSyntax } from '../types/type-syntax.ts'
import { QUOTED_NAME, WORD } from './lexer.ts'
import type { ExpressionSyntax } from './query-syntax.ts'
import type { TokenReader } from './token-reader.ts'

const PARAMETERS_MAX = 8

export function parseType(reader: TokenReader): TypeSyntax {
  const { at } = reader
  if (reader.word === 'setof') reader.unsupported('SETOF')
  if (reader.kind !== QUOTED_NAME && (reader.kind !== WORD || isReserved(reader.word)))
    reader.fail('a type is expected')
  const isPostgres = reader.dialect === 'postgres'
  let exact: Pick<TypeSyntax, 'namespace' | 'isExact'> = reader.kind === QUOTED_NAME ? { isExact: true } : {}
  let name = reader.anyName().text
  while (reader.take('.')) {
    exact = { namespace: name, isExact: true }
    name = reader.anyName().text
  }
  name = parseRest(reader, name)
  const unit = name === 'interval' ? parseUnit(reader) : ''
  if (isPostgres && unit !== '') {
    if (!FIELD_BITS.has(unit) || exact.isExact) reader.fail()
    const parameters = parsePrecision(reader, unit)
    return { name, fields: unit, parameters, ...parseArray(reader), at }
  }
  parsePrecision(reader, unit)
  const parameters: number[] = []
  if (reader.take('(')) {
    do {
      if (parameters.length === PARAMETERS_MAX) reader.fail()
      const sign = reader.take('-') ? -1 : 1
      parameters.push(sign * reader.integer())
    } while (reader.take(','))
    reader.expect(')')
  }
  // TIMESTAMP(3) WITH TIME ZONE
  if (name === 'timestamp' || name === 'time') name += parseZone(reader)
  return { name, ...(isPostgres ? exact : {}), parameters, ...parseArray(reader), at }
}

/** Parses the rest of a multi-word type name. */
function parseRest(reader: TokenReader, name: string): string {
  if (name === 'double' && reader.take('precision')) return 'double precision'
  if (
    (name === 'character' || name === 'char' || name === 'national' || name === 'nchar' || name === 'bit') &&
    reader.kind === WORD
  ) {
    let whole = name
    if (name === 'national') whole += ` ${reader.expectOne(['character', 'char'])}`
    return reader.take('varying') ? `${whole} varying` : whole
  }
  return name
}

function parseZone(reader: TokenReader): string {
  if (reader.takeAll('with time zone')) return ' with time zone'
  if (reader.takeAll('without time zone')) return ' without time zone'
  return ''
}

/** [], [3], ARRAY. */
function parseArray(reader: TokenReader): Pick<TypeSyntax, 'isArray' | 'dimensions'> {
  if (reader.take('array')) {
    if (reader.take('[')) {
      reader.integer()
      reader.expect(']')
    }
    return { isArray: true }
  }
  let dimensions = 0
  while (reader.take('[')) {
    if (reader.word !== ']') reader.integer()
    reader.expect(']')
    dimensions++
  }
  return dimensions > 1 ? { isArray: true, dimensions } : { isArray: dimensions > 0 }
}

const UNITS = ['year', 'month', 'day', 'hour', 'minute', 'second']

/** Parses DAY, HOURS or DAY TO SECOND. Returns '' if no unit follows. */
export function parseUnit(reader: TokenReader): string {
  const isPostgres = reader.dialect === 'postgres'
  // To PostgreSQL, a plural is an alias.
  const first = reader.kind !== WORD ? '' : isPostgres ? reader.word : reader.word.replace(/s$/, '')
  if (!UNITS.includes(first)) return ''
  reader.advance()
  return reader.take('to') ? `${first} to ${reader.expectOne(UNITS)}` : first
}

/** Parses the precision that may follow SECOND. */
export function parsePrecision(reader: TokenReader, unit: string): readonly number[] {
  if (!unit.endsWith('second') || !reader.take('(')) return []
  const precision = reader.integer()
  reader.expect(')')
  return [precision]
}

/** COLLATE name. Returns null in `classic`, which accepts only the order of bytes. */
export function parseCollation(reader: TokenReader): QualifiedName | null {
  const start = reader.at
  reader.expect('collate')
  const { at } = reader
  const namespace = reader.peek() === '.' ? reader.anyName().text : ''
  if (namespace !== '') reader.advance()
  const name = reader.anyName('a collation name').text
  if (reader.dialect === 'postgres') return { namespace, name, at }
  if (isByteCollation(name) && ['', STANDARD_FUNCTIONS].includes(namespace)) return null
  const hint = 'in this dialect, strings are always sorted by their bytes; use the dialect postgres'
  return reader.unsupported(`COLLATE "${name}"`, hint, start)
}

/** D16: removes the clauses that earlier releases ignored, in a position where no collation can apply. */
export function withoutByteCollation(syntax: ExpressionSyntax): ExpressionSyntax {
  return syntax.kind === 'collate' && isByteCollation(syntax.collation.name)
    ? withoutByteCollation(syntax.operand)
    : syntax
}

/** Adds the COLLATE clause that may follow a type. */
export function withCollateClause(reader: TokenReader, type: TypeSyntax): TypeSyntax {
  const collation = reader.is('collate') ? parseCollation(reader) : null
  return collation === null ? type : { ...type, collation }
}
