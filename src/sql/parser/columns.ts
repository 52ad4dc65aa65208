/** Grammar of column definitions and table constraints, for CREATE TABLE and ALTER TABLE. */

import { SqlFailure } from '../errors/failure.ts'
import { COLUMN_COMPRESSIONS, type ColumnTuning, type KeyTiming } from '../schema/definition-parts.ts'
import { plainCall } from './calls.ts'
import { parseReferences, parseTiming } from './foreign-keys.ts'
import { parseExclusion, parseIndexOptions, parseNulls, parseWritten } from './indexes.ts'
import { END, SYMBOL } from './lexer.ts'
import type { SequenceOptions } from './object-syntax.ts'
import type { Name } from './query-syntax.ts'
import { parseSequenceOptions } from './sequence-options.ts'
import type { ColumnSyntax, ConstraintSyntax, OptionSyntax, WrittenExpression } from './syntax.ts'
import type { TokenReader } from './token-reader.ts'
import { parseType, withCollateClause } from './types.ts'

type Writable<T> = { -readonly [K in keyof T]: T[K] }

const SERIALS = new Set(['serial', 'serial2', 'serial4', 'serial8', 'smallserial', 'bigserial'])

export function parseColumn(reader: TokenReader, name = reader.newName('a column name')): ColumnSyntax {
  const type = parseType(reader)
  // P26: a compression method has no effect.
  if (reader.dialect === 'classic' || !reader.take('compression')) return parseColumnParts(reader, name, type)
  const tuning = parseCompression(reader)
  return { ...parseColumnParts(reader, name, type), tuning }
}

export function parseCompression(reader: TokenReader): ColumnTuning {
  const word = reader.expectOne([...COLUMN_COMPRESSIONS, 'default'])
  return { compression: COLUMN_COMPRESSIONS.find((each) => each === word) }
}

/** Parses what follows the type of a column. */
export function parseColumnParts(
  reader: TokenReader,
  name: ColumnSyntax['name'],
  type: ColumnSyntax['type'],
): ColumnSyntax {
  const checks: ConstraintSyntax[] = []
  const uniqueKeys: ConstraintSyntax[] = []
  const column: Writable<ColumnSyntax> = {
    ...plainColumn(name, type),
    uniqueKeys,
    isGenerated: SERIALS.has(type.name),
    checks,
  }
  while (parseColumnPart(reader, column, checks, uniqueKeys)) {}
  return column
}

/** A column without constraints or a default. */
export function plainColumn(name: ColumnSyntax['name'], type: ColumnSyntax['type']): ColumnSyntax {
  return {
    name,
    type,
    isNullable: null,
    default: null,
    defaultText: '',
    isPrimaryKey: false,
    primaryKeyName: '',
    uniqueKeys: [],
    identity: null,
    computed: null,
    isGenerated: false,
    isAlwaysGenerated: false,
    checks: [],
    at: name.at,
  }
}

/** Parses one column constraint, such as NOT NULL or DEFAULT. Returns false if none follows. */
function parseColumnPart(
  reader: TokenReader,
  column: Writable<ColumnSyntax>,
  checks: ConstraintSyntax[],
  uniqueKeys: ConstraintSyntax[],
): boolean {
  const { at } = reader
  const name = reader.take('constraint') ? reader.name('a constraint name').text : ''
  if (reader.takeAll('not enforced')) reader.unsupported('NOT ENFORCED', '', at)
  const { word } = reader
  switch (word) {
    case 'not':
    case 'null': {
      const isNullable = !reader.take('not')
      if (column.isNullable === !isNullable) reader.fail('a column cannot be both NULL and NOT NULL')
      reader.expect('null')
      column.isNullable = isNullable
      if (reader.dialect === 'postgres') reader.takeAll('no inherit')
      return true
    }
    case 'default': {
      if (column.default !== null) reader.fail('the column already has a default')
      reader.advance()
      const { expression, text } = parseWrittenDefault(reader)
      column.default = expression
      column.defaultText = text
      return true
    }
    case 'primary':
      reader.advance()
      reader.expect('key')
      column.isPrimaryKey = true
      column.primaryKeyName = name
      if (reader.dialect === 'postgres')
        column.primaryKeyParameters = parseColumnKeyOptions(reader, false).parameters
      return true
    case 'unique': {
      reader.advance()
      const key = { kind: 'unique', columns: [column.name], ...parseNulls(reader), at: column.at } as const
      if (reader.dialect === 'classic') uniqueKeys[0] = { ...key, name: '' }
      else uniqueKeys.push({ ...key, name, ...parseColumnKeyOptions(reader, true) })
      return true
    }
    case 'auto_increment':
    case 'autoincrement':
      reader.advance()
      column.isGenerated = true
      return true
    case 'generated':
      parseGenerated(reader, column)
      return true
    case 'check':
      checks.push(parseCheck(reader, name, at))
      return true
    case 'references':
      checks.push({
        kind: 'foreign key',
        name,
        columns: [column.name],
        references: parseReferences(reader, false),
        at,
      })
      return true
    case 'collate':
      column.type = withCollateClause(reader, column.type)
      return true
  }
  if (name !== '') reader.fail('PRIMARY KEY, UNIQUE, CHECK or NOT NULL is expected after the constraint name')
  return false
}

/** Parses an expression without keyword operators, so that NOT NULL may follow it. */
export function parseWrittenDefault(reader: TokenReader): WrittenExpression {
  const written = parseWritten(reader, () => reader.grammar.expression(reader, 0, true))
  // A database that was created before PostgreSQL 10 keeps CURRENT_DATE in this form.
  if (reader.dialect === 'classic' || written.text.replaceAll('"', '') !== "('now'::text)::date")
    return written
  return { expression: plainCall('current_date', [], written.expression.at), text: 'CURRENT_DATE' }
}

/** GENERATED … AS IDENTITY, or GENERATED ALWAYS AS (…) [STORED | VIRTUAL]. */
function parseGenerated(reader: TokenReader, column: Writable<ColumnSyntax>): void {
  const isPostgres = reader.dialect === 'postgres'
  if (isPostgres && (column.isGenerated || column.computed !== null)) {
    const text = `column "${column.name.text}" is already generated`
    throw new SqlFailure('CONFLICTING_CLAUSES', [text], reader.at)
  }
  column.isAlwaysGenerated = parseWhenGenerated(reader)
  reader.expect('as')
  if (!reader.is('(')) {
    column.identity = parseIdentity(reader)
    column.isGenerated = true
    return
  }
  if (!isPostgres) reader.unsupported('a computed column')
  if (!column.isAlwaysGenerated) reader.fail('for a generated column, GENERATED ALWAYS must be specified')
  reader.expect('(')
  column.computed = parseWritten(reader)
  reader.expect(')')
  if (reader.take('stored')) return
  reader.take('virtual')
  column.isVirtual = true
}

/** True for GENERATED ALWAYS, and false for GENERATED BY DEFAULT. */
export function parseWhenGenerated(reader: TokenReader): boolean {
  reader.expect('generated')
  if (reader.take('always')) return true
  reader.expect('by')
  reader.expect('default')
  return false
}

/** IDENTITY [(options)] */
export function parseIdentity(reader: TokenReader): SequenceOptions {
  reader.expect('identity')
  if (!reader.is('(')) return {}
  if (reader.dialect === 'classic')
    reader.unsupported('IDENTITY with sequence options', 'identity values are generated by SNOWFLAKE_ID()')
  reader.advance()
  const options = parseSequenceOptions(reader)
  reader.expect(')')
  return options
}

function parseCheck(reader: TokenReader, name: string, at: number): ConstraintSyntax {
  reader.expect('check')
  reader.expect('(')
  const { expression: condition, text } = parseWritten(reader)
  reader.expect(')')
  reader.takeAll('no inherit')
  return { kind: 'check', name, condition, text, at }
}

const CONSTRAINT_WORDS = new Set(['constraint', 'primary', 'unique', 'check', 'foreign', 'exclude', 'like'])

/** Whether a table constraint follows, rather than a column definition. */
export function isConstraintNext(reader: TokenReader): boolean {
  // EXCLUDE is not reserved in PostgreSQL, so it can also name a column.
  if (reader.dialect === 'postgres' && reader.is('exclude')) return ['using', '('].includes(reader.peek(1))
  return CONSTRAINT_WORDS.has(reader.word)
}

/** [CONSTRAINT name] NOT NULL column. Returns that column, or null if something else follows. The name is not kept. */
export function parseNotNull(reader: TokenReader): Name | null {
  const start = reader.is('constraint') ? 2 : 0
  if (reader.dialect === 'classic' || reader.peek(start) !== 'not' || reader.peek(start + 1) !== 'null')
    return null
  if (reader.take('constraint')) reader.name('a constraint name')
  reader.takeAll('not null')
  const column = reader.name('a column name')
  if (reader.is('not') && reader.peek() === 'valid')
    reader.unsupported('NOT NULL … NOT VALID', 'use a check constraint')
  reader.takeAll('no inherit')
  return column
}

export function parseConstraint(reader: TokenReader): ConstraintSyntax {
  const { at } = reader
  const name = reader.take('constraint') ? reader.name('a constraint name').text : ''
  const body = parseConstraintBody(reader, name, at)
  const isDeferrable = body.kind === 'unique' || body.kind === 'exclusion'
  const timing = parseKeyTiming(reader, isDeferrable)
  const constraint = isDeferrable && timing !== 'immediate' ? { ...body, timing } : body
  if (reader.dialect === 'classic' || !reader.takeAll('not valid')) return constraint
  if (constraint.kind !== 'check')
    return reader.unsupported(`${constraint.kind.toUpperCase()} … NOT VALID`, '', at)
  reader.takeAll('no inherit')
  return { ...constraint, isNotValid: true }
}

function parseColumnKeyOptions(
  reader: TokenReader,
  isUnique: boolean,
): { readonly parameters: readonly OptionSyntax[]; readonly timing: KeyTiming } {
  const parameters = reader.is('with') || reader.is('using') ? parseIndexOptions(reader).parameters : []
  return { parameters, timing: parseKeyTiming(reader, isUnique) }
}

/** A foreign key has parsed its own timing by now. */
function parseKeyTiming(reader: TokenReader, isUnique: boolean): KeyTiming {
  const { at } = reader
  const timing = parseTiming(reader)
  if (reader.takeAll('not enforced')) reader.unsupported('NOT ENFORCED', '', at)
  if (reader.dialect === 'classic' && timing !== null)
    reader.unsupported('DEFERRABLE', 'only foreign keys can be deferred', at)
  if (timing !== null && timing !== 'immediate' && !isUnique)
    reader.unsupported('DEFERRABLE', 'only foreign keys and unique constraints can be deferred', at)
  return timing ?? 'immediate'
}

/** Looks ahead into the column list of a key for the forms that PostgreSQL 18 added. */
function refuseTemporal(reader: TokenReader): void {
  for (let next = 1; reader.kindAt(next) !== END && reader.peek(next) !== ')'; next++) {
    if (
      reader.peek(next + 1) === 'overlaps' ||
      (reader.peek(next) === 'period' && reader.kindAt(next + 1) !== SYMBOL)
    )
      reader.unsupported('a temporal constraint')
  }
}

function parseKeyColumns(reader: TokenReader): {
  readonly columns: Name[]
  readonly included: readonly Name[]
  readonly parameters?: readonly OptionSyntax[]
  readonly index?: Name
} {
  if (reader.dialect === 'postgres' && reader.takeAll('using index'))
    return { columns: [], included: [], index: reader.name('an index name') }
  if (reader.is('using')) reader.unsupported('a constraint USING INDEX', 'name the columns instead')
  refuseTemporal(reader)
  const columns = reader.names()
  const { included, parameters, isNullUnique } = parseIndexOptions(reader)
  if (isNullUnique) reader.fail('NULLS NOT DISTINCT must follow UNIQUE')
  return { columns, included, parameters }
}

function parseConstraintBody(reader: TokenReader, name: string, at: number): ConstraintSyntax {
  switch (reader.word) {
    case 'primary':
      reader.advance()
      reader.expect('key')
      return { kind: 'primary key', name, ...parseKeyColumns(reader), at }
    case 'unique': {
      reader.advance()
      const nulls = parseNulls(reader)
      if (nulls.isNullUnique && reader.is('using'))
        reader.fail('NULLS NOT DISTINCT requires a list of columns')
      return { kind: 'unique', name, ...nulls, ...parseKeyColumns(reader), at }
    }
    case 'check':
      return parseCheck(reader, name, at)
    case 'foreign': {
      reader.advance()
      reader.expect('key')
      refuseTemporal(reader)
      const columns = reader.names()
      return { kind: 'foreign key', name, columns, references: parseReferences(reader, true), at }
    }
    case 'exclude':
      return parseExclusion(reader, name, at)
    case 'not':
      return reader.unsupported('NOT NULL as a table constraint', 'declare it with its column')
    case 'like':
      return reader.unsupported('LIKE in CREATE TABLE')
    default:
      return reader.fail('PRIMARY KEY, UNIQUE, CHECK or FOREIGN KEY is expected')
  }
}
