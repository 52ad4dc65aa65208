/** Grammar of table and index statements. */

import { SqlFailure } from '../errors/failure.ts'
import type { QualifiedName } from '../names/object-name.ts'
import { isConstraintNext, parseColumn, parseConstraint, parseNotNull } from './columns.ts'
import { parseLegacyClause, parseTableSettings, takeTablespace } from './options.ts'
import { parsePartitionKey, parsePartitionOf } from './partitions.ts'
import type { Name, QueryBody, QuerySyntax } from './query-syntax.ts'
import type {
  ColumnSyntax,
  ConstraintSyntax,
  CreateTableSyntax,
  LikeSyntax,
  OptionSyntax,
  StatementSyntax,
} from './syntax.ts'
import { parseTableTarget } from './table-target.ts'
import { parseOnCommit, temporaryName } from './temporary.ts'
import type { TokenReader } from './token-reader.ts'

const KINDS = ['user', 'shared', 'stream'] as const
const LIKE_OPTIONS =
  'comments compression constraints defaults generated identity indexes statistics storage'.split(' ')

/** Called after CREATE. */
export function parseCreateTable(reader: TokenReader, at: number, isTemporary = false): CreateTableSyntax {
  const tableKind = KINDS.find((kind) => reader.take(kind)) ?? ''
  reader.expect('table')
  const ifNotExists = reader.takeAll('if not exists')
  const table = isTemporary ? temporaryName(reader.qualified()) : reader.qualified()
  const columns: ColumnSyntax[] = []
  const constraints: ConstraintSyntax[] = []
  if (['as', 'with', 'without', 'using', 'tablespace', 'on'].includes(reader.word) || isNameListNext(reader))
    return {
      kind: 'create table',
      table,
      tableKind,
      ifNotExists,
      columns,
      constraints,
      ...parseContents(reader),
      at,
    }
  if (reader.is('of')) reader.unsupported('a typed table')
  if (reader.dialect === 'postgres' && reader.takeAll('partition of')) {
    const own = { partitionOf: parsePartitionOf(reader), options: parseTableOptions(reader) }
    return { kind: 'create table', table, tableKind, ifNotExists, columns, constraints, ...own, at }
  }
  if (reader.is('partition')) reader.unsupported('PARTITION in CREATE TABLE', 'use the postgres dialect')
  if (reader.word !== '(')
    reader.fail('a column list in parentheses is expected, such as (id BIGINT PRIMARY KEY, …)')
  reader.advance()
  const likes: LikeSyntax[] = []
  const required: Name[] = []
  if (!reader.take(')')) {
    do {
      const notNull = parseNotNull(reader)
      if (notNull !== null) required.push(notNull)
      else if (reader.dialect === 'postgres' && reader.is('like')) likes.push(parseLike(reader, at))
      else if (isConstraintNext(reader)) constraints.push(parseConstraint(reader))
      else columns.push(parseColumn(reader))
    } while (reader.take(','))
    reader.expect(')')
  }
  requireColumns(reader, columns, required, likes.length > 0)
  const adopting = constraints.find((constraint) => 'index' in constraint)
  if (adopting !== undefined)
    reader.unsupported('USING INDEX in CREATE TABLE', 'name the columns instead', adopting.at)
  const partitionBy = parsePartitionKey(reader)
  const options = parseTableOptions(reader)
  return {
    kind: 'create table',
    table,
    tableKind,
    ifNotExists,
    columns,
    constraints,
    options,
    ...(likes.length > 0 && { likes }),
    ...(partitionBy && { partitionBy }),
    at,
  }
}

/** Applies the table constraints NOT NULL to their columns. */
function requireColumns(
  reader: TokenReader,
  columns: ColumnSyntax[],
  names: readonly Name[],
  hasLike: boolean,
): void {
  const positions = new Map(
    names.length === 0 ? [] : columns.map(({ name }, position) => [name.text, position]),
  )
  for (const { text, at } of names) {
    const position = positions.get(text) ?? -1
    const column = columns[position]
    if (column === undefined && hasLike)
      reader.unsupported('NOT NULL for a column of LIKE', 'use ALTER TABLE', at)
    if (column === undefined) throw new SqlFailure('UNKNOWN_COLUMN', [text, '', '', ''], at)
    if (column.isNullable) reader.fail('a column cannot be both NULL and NOT NULL')
    columns[position] = { ...column, isNullable: false }
  }
}

function parseLike(reader: TokenReader, statementAt: number): LikeSyntax {
  const { starts, ends } = reader.tokens
  const base = starts[statementAt] as number
  const start = (starts[reader.at] as number) - base
  reader.expect('like')
  const table = reader.qualified()
  let included: readonly string[] = []
  while (reader.is('including') || reader.is('excluding')) {
    const isIncluding = reader.expectOne(['including', 'excluding']) === 'including'
    const words = reader.take('all') ? LIKE_OPTIONS : [reader.expectOne(LIKE_OPTIONS)]
    included = [...included.filter((word) => !words.includes(word)), ...(isIncluding ? words : [])]
  }
  return { table, included, start, end: (ends[reader.at - 1] as number) - base }
}

/** A column definition has a type after its name. */
function isNameListNext(reader: TokenReader): boolean {
  return reader.word === '(' && reader.peek() !== ')' && [',', ')'].includes(reader.peek(2))
}

/** [(column, …)] [WITH (…)] AS query [WITH [NO] DATA] */
function parseContents(reader: TokenReader): Pick<CreateTableSyntax, 'options' | 'contents'> {
  const names = reader.word === '(' ? reader.names() : []
  const options = parseTableOptions(reader)
  if (!reader.take('as')) reader.fail('each column needs a type, unless AS and a query follow')
  if (reader.word === 'execute') reader.unsupported('CREATE TABLE … AS EXECUTE', 'repeat the query')
  const query = reader.grammar.query(reader)
  return { options, contents: { query, names, hasData: parseHasData(reader) } }
}

export function parseHasData(reader: TokenReader): boolean {
  return reader.takeAll('with data') || !reader.takeAll('with no data')
}

/** Turns SELECT … INTO table into CREATE TABLE AS. Returns null for any other query. */
export function selectInto(query: QuerySyntax): CreateTableSyntax | null {
  let first = query.body
  while (first.kind === 'set') first = first.left
  if (first.kind !== 'select' || first.into === undefined) return null
  const { into: table, ...select } = first
  const without = (body: QueryBody): QueryBody =>
    body.kind === 'set' ? { ...body, left: without(body.left) } : select
  const contents = { query: { ...query, body: without(query.body) }, names: [], hasData: true }
  const empty = { columns: [], constraints: [], options: [] }
  return { kind: 'create table', table, tableKind: '', ifNotExists: false, ...empty, contents, at: query.at }
}

export function parseTableOptions(reader: TokenReader): OptionSyntax[] {
  const options: OptionSyntax[] = []
  while (!reader.isEnd()) {
    if (reader.take('with')) options.push(...parseTableSettings(reader))
    else if (
      reader.dialect === 'postgres' &&
      (reader.takeAll('without oids') || reader.takeAll('using heap') || takeTablespace(reader))
    )
      continue
    else {
      const option = parseOnCommit(reader) ?? parseLegacyClause(reader)
      if (option === null) break
      options.push(option)
    }
  }
  for (const word of ['inherits', 'partition', 'tablespace', 'using', 'on']) {
    if (reader.word === word) reader.unsupported(`${word.toUpperCase()} in CREATE TABLE`)
  }
  return options
}

/** Called after DROP. */
export function parseDropTable(reader: TokenReader, at: number): StatementSyntax {
  const tableKind = KINDS.find((kind) => reader.take(kind)) ?? ''
  reader.expect('table')
  const ifExists = reader.takeAll('if exists')
  const tables = parseTables(reader)
  return { kind: 'drop table', tableKind, tables, ifExists, isCascade: parseCascade(reader), at }
}

export function parseTables(reader: TokenReader): QualifiedName[] {
  const tables = [reader.qualified()]
  while (reader.take(',')) tables.push(reader.qualified())
  return tables
}

export function parseCascade(reader: TokenReader): boolean {
  return reader.take('cascade') || (reader.take('restrict') && false)
}

export function parseTruncate(reader: TokenReader): StatementSyntax {
  const { at } = reader
  reader.expect('truncate')
  reader.take('table')
  const tables = [parseTableTarget(reader)]
  while (reader.take(',')) tables.push(parseTableTarget(reader))
  const restartsIdentity = reader.takeAll('restart identity')
  if (restartsIdentity && reader.dialect === 'classic')
    reader.unsupported('RESTART IDENTITY', 'generated ids are never reused')
  reader.takeAll('continue identity')
  return { kind: 'truncate', tables, restartsIdentity, isCascade: parseCascade(reader), at }
}

/** Called after DROP. */
export function parseDropIndex(reader: TokenReader, at: number): StatementSyntax {
  reader.expect('index')
  const concurrency = reader.take('concurrently') && { isConcurrent: true }
  const ifExists = reader.takeAll('if exists')
  const indexes = reader.dialect === 'postgres' ? parseTables(reader) : [reader.qualified('an index name')]
  if (reader.word === ',')
    reader.unsupported('dropping several indexes at once', 'use one DROP INDEX statement for each index')
  return { kind: 'drop index', indexes, ifExists, ...concurrency, isCascade: parseCascade(reader), at }
}
