/** Grammar of column definitions and table constraints, for CREATE TABLE and ALTER TABLE. */

import type { ExpressionSyntax, QualifiedName } from './query-syntax.ts'
import type { ColumnSyntax, ConstraintSyntax } from './syntax.ts'
import type { TokenReader } from './token-reader.ts'
import { parseCollation, parseType } from './types.ts'

type Writable<T> = { -readonly [K in keyof T]: T[K] }

const SERIALS = new Set(['serial', 'serial2', 'serial4', 'serial8', 'smallserial', 'bigserial'])

export function parseColumn(reader: TokenReader): ColumnSyntax {
  const { at } = reader
  const name = reader.newName('the name of a column')
  const type = parseType(reader)
  const checks: ConstraintSyntax[] = []
  const column: Writable<ColumnSyntax> = {
    name,
    type,
    isNullable: null,
    default: null,
    isPrimaryKey: false,
    isUnique: false,
    isGenerated: SERIALS.has(type.name),
    isAlwaysGenerated: false,
    checks,
    references: null,
    at,
  }
  while (parseColumnPart(reader, column, checks)) {}
  return column
}

/** Parses one column constraint, such as NOT NULL or DEFAULT. Returns false if none follows. */
function parseColumnPart(
  reader: TokenReader,
  column: Writable<ColumnSyntax>,
  checks: ConstraintSyntax[],
): boolean {
  const { at } = reader
  const name = reader.take('constraint') ? reader.name('the name of a constraint').text : ''
  const { word } = reader
  switch (word) {
    case 'not':
    case 'null': {
      const isNullable = !reader.take('not')
      if (column.isNullable === !isNullable) reader.fail('the column is both NULL and NOT NULL')
      reader.expect('null')
      column.isNullable = isNullable
      return true
    }
    case 'default':
      if (column.default !== null) reader.fail('the column has a default already')
      reader.advance()
      column.default = parseDefault(reader)
      return true
    case 'primary':
      reader.advance()
      reader.expect('key')
      column.isPrimaryKey = true
      return true
    case 'unique':
      reader.advance()
      parseNulls(reader)
      column.isUnique = true
      return true
    case 'auto_increment':
    case 'autoincrement':
      reader.advance()
      column.isGenerated = true
      return true
    case 'generated':
      column.isAlwaysGenerated = parseIdentity(reader)
      column.isGenerated = true
      return true
    case 'check':
      checks.push(parseCheck(reader, name, at))
      return true
    case 'references':
      column.references = parseReferences(reader)
      return true
    case 'collate':
      parseCollation(reader)
      return true
  }
  if (name !== '')
    reader.fail('PRIMARY KEY, UNIQUE, CHECK or NOT NULL is expected behind the name of a constraint')
  return false
}

/** Parses an expression without keyword operators, so that NOT NULL may follow it. */
export function parseDefault(reader: TokenReader): ExpressionSyntax {
  return reader.grammar.expression(reader, 0, true)
}

function parseNulls(reader: TokenReader): void {
  if (reader.takeAll('nulls not distinct')) reader.unsupported('NULLS NOT DISTINCT')
  reader.takeAll('nulls distinct')
}

/** GENERATED … AS IDENTITY; true when it is ALWAYS. */
function parseIdentity(reader: TokenReader): boolean {
  reader.expect('generated')
  const isAlways = reader.take('always')
  if (!isAlways) {
    reader.expect('by')
    reader.expect('default')
  }
  reader.expect('as')
  if (reader.word === '(') reader.unsupported('a computed column')
  reader.expect('identity')
  if (reader.word === '(')
    reader.unsupported('an IDENTITY with options', 'its numbers are those of SNOWFLAKE_ID()')
  return isAlways
}

function parseCheck(reader: TokenReader, name: string, at: number): ConstraintSyntax {
  reader.expect('check')
  reader.expect('(')
  const first = reader.at
  const condition = reader.expression()
  const text = reader.between(first, reader.at - 1)
  reader.expect(')')
  reader.takeAll('no inherit')
  return { kind: 'check', name, condition, text, at }
}

/** REFERENCES t [(a)] [ON DELETE …] is parsed in full, so that it can be reported as unsupported. */
function parseReferences(reader: TokenReader): QualifiedName {
  reader.expect('references')
  const table = reader.qualified()
  if (reader.word === '(') reader.names()
  for (;;) {
    if (reader.take('match')) reader.expectOne(['full', 'partial', 'simple'])
    else if (reader.take('on')) {
      reader.expectOne(['delete', 'update'])
      if (reader.take('no')) reader.expect('action')
      else if (reader.take('set')) {
        reader.expectOne(['null', 'default'])
        if (reader.word === '(') reader.names()
      } else reader.expectOne(['cascade', 'restrict'])
    } else if (!parseTiming(reader)) return table
  }
}

function parseTiming(reader: TokenReader): boolean {
  return (
    reader.take('deferrable') ||
    reader.takeAll('not deferrable') ||
    reader.takeAll('initially deferred') ||
    reader.takeAll('initially immediate')
  )
}

const CONSTRAINT_WORDS = new Set(['constraint', 'primary', 'unique', 'check', 'foreign', 'exclude', 'like'])

/** Whether a table constraint follows, rather than a column definition. */
export function isConstraintNext(reader: TokenReader): boolean {
  return CONSTRAINT_WORDS.has(reader.word)
}

export function parseConstraint(reader: TokenReader): ConstraintSyntax {
  const { at } = reader
  const name = reader.take('constraint') ? reader.name('the name of a constraint').text : ''
  const constraint = parseConstraintBody(reader, name, at)
  const timing = reader.at
  if (parseTiming(reader))
    reader.unsupported('DEFERRABLE', 'constraints hold at the end of each statement', timing)
  return constraint
}

function parseConstraintBody(reader: TokenReader, name: string, at: number): ConstraintSyntax {
  switch (reader.word) {
    case 'primary':
      reader.advance()
      reader.expect('key')
      return { kind: 'primary key', name, columns: reader.names(), at }
    case 'unique':
      reader.advance()
      parseNulls(reader)
      return { kind: 'unique', name, columns: reader.names(), at }
    case 'check':
      return parseCheck(reader, name, at)
    case 'foreign': {
      reader.advance()
      reader.expect('key')
      const columns = reader.names()
      return { kind: 'foreign key', name, columns, references: parseReferences(reader), at }
    }
    case 'exclude':
      return reader.unsupported('EXCLUDE')
    case 'like':
      return reader.unsupported('LIKE in CREATE TABLE')
    default:
      return reader.fail('PRIMARY KEY, UNIQUE, CHECK or FOREIGN KEY is expected')
  }
}
