/** Grammar of table and index statements. */

import { isConstraintNext, parseColumn, parseConstraint } from './columns.ts'
import { parseLegacyClause, parseOptions } from './options.ts'
import { parseOrderItem } from './queries.ts'
import type { OrderSyntax, QualifiedName } from './query-syntax.ts'
import type {
  ColumnSyntax,
  ConstraintSyntax,
  CreateTableSyntax,
  OptionSyntax,
  StatementSyntax,
} from './syntax.ts'
import type { TokenReader } from './token-reader.ts'

const KINDS = ['user', 'shared', 'stream'] as const

/** Called after CREATE. */
export function parseCreateTable(reader: TokenReader, at: number): CreateTableSyntax {
  const tableKind = KINDS.find((kind) => reader.take(kind)) ?? ''
  reader.expect('table')
  const ifNotExists = reader.takeAll('if not exists')
  const table = reader.qualified()
  const columns: ColumnSyntax[] = []
  const constraints: ConstraintSyntax[] = []
  if (reader.word === 'as') refuseAs(reader)
  if (reader.word !== '(')
    reader.fail('a column list in parentheses is expected, such as (id BIGINT PRIMARY KEY, …)')
  reader.advance()
  if (!reader.take(')')) {
    do {
      if (isConstraintNext(reader)) constraints.push(parseConstraint(reader))
      else columns.push(parseColumn(reader))
    } while (reader.take(','))
    reader.expect(')')
  }
  const options = parseTableOptions(reader)
  return { kind: 'create table', table, tableKind, ifNotExists, columns, constraints, options, at }
}

function refuseAs(reader: TokenReader): never {
  return reader.unsupported('CREATE TABLE … AS', 'use CREATE TABLE, then INSERT … SELECT')
}

function parseTableOptions(reader: TokenReader): OptionSyntax[] {
  const options: OptionSyntax[] = []
  while (!reader.isEnd()) {
    if (reader.take('with')) options.push(...parseOptions(reader))
    else {
      const option = parseLegacyClause(reader)
      if (option === null) break
      options.push(option)
    }
  }
  if (reader.word === 'as') refuseAs(reader)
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

function parseTables(reader: TokenReader): QualifiedName[] {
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
  reader.take('only')
  const tables = parseTables(reader)
  if (reader.takeAll('restart identity'))
    reader.unsupported('RESTART IDENTITY', 'generated ids are never reused')
  reader.takeAll('continue identity')
  parseCascade(reader)
  return { kind: 'truncate', tables, at }
}

/** Called after CREATE. */
export function parseCreateIndex(reader: TokenReader, at: number): StatementSyntax {
  const isUnique = reader.take('unique')
  reader.expect('index')
  reader.take('concurrently')
  const ifNotExists = reader.takeAll('if not exists')
  const name = reader.word === 'on' ? '' : reader.name('an index name').text
  reader.expect('on')
  reader.take('only')
  const table = reader.qualified()
  if (reader.take('using') && reader.word !== 'btree')
    reader.unsupported(`index method ${reader.word.toUpperCase()}`)
  reader.take('btree')
  reader.expect('(')
  const columns: OrderSyntax[] = []
  do columns.push(parseOrderItem(reader, reader.expression()))
  while (reader.take(','))
  reader.expect(')')
  for (const word of ['include', 'nulls', 'with', 'tablespace', 'where']) {
    if (reader.word === word) reader.unsupported(`${word.toUpperCase()} in CREATE INDEX`)
  }
  return { kind: 'create index', name, table, columns, isUnique, ifNotExists, at }
}

/** Called after DROP. */
export function parseDropIndex(reader: TokenReader, at: number): StatementSyntax {
  reader.expect('index')
  reader.take('concurrently')
  const ifExists = reader.takeAll('if exists')
  const index = reader.qualified('an index name')
  if (reader.word === ',')
    reader.unsupported('dropping several indexes at once', 'use one DROP INDEX statement for each index')
  parseCascade(reader)
  return { kind: 'drop index', index, ifExists, at }
}
