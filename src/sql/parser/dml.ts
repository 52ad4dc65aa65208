/** Grammar of INSERT, UPDATE and DELETE. */

import { parseRestoredUser } from './accounts.ts'
import { parseAssignments, parseTargets, withWholeColumns } from './assignments.ts'
import { parseSources } from './from-clause.ts'
import { parseIndexKeys } from './indexes.ts'
import { parseMerge } from './merge.ts'
import { NO_TABLES } from './queries.ts'
import type { ConflictSyntax, QuerySyntax, UpdateSyntax, WithClause, WriteSyntax } from './query-syntax.ts'
import { parseReturning } from './returning.ts'
import { parseActor } from './sessions.ts'
import type { StatementSyntax } from './syntax.ts'
import { parseTableTarget } from './table-target.ts'
import type { TokenReader } from './token-reader.ts'

/** `tables` is the WITH before the statement. */
export function parseWrite(reader: TokenReader, tables: WithClause = NO_TABLES): StatementSyntax {
  if (reader.word === 'merge') return parseMerge(reader, tables)
  if (reader.word === 'insert') return parseInsert(reader, tables)
  return reader.word === 'update' ? parseUpdate(reader, tables) : parseDelete(reader, tables)
}

/** Parses a write that is a query of WITH. */
export function parseInnerWrite(reader: TokenReader, tables: WithClause): WriteSyntax {
  const statement = parseWrite(reader, tables)
  const { kind, at } = statement
  if (kind === 'insert' || kind === 'update' || kind === 'delete' || kind === 'merge') return statement
  return reader.unsupported('this statement within WITH', '', at)
}

function parseInsert(reader: TokenReader, tables: WithClause): StatementSyntax {
  const { at } = reader
  reader.expect('insert')
  reader.expect('into')
  const table = reader.qualified()
  const alias = reader.take('as') ? reader.name('an alias').text : ''
  const targets = reader.word === '(' && !reader.isQueryNext() ? parseTargets(reader) : []
  const isOverriding = reader.takeAll('overriding system value')
  if (reader.word === 'overriding') reader.unsupported('OVERRIDING USER VALUE', 'omit the column')
  const given = reader.takeAll('default values') ? 'default' : parseSource(reader)
  const rows = withWholeColumns(reader, targets, given)
  const user = parseUser(reader)
  const conflict = reader.word === 'on' ? parseConflict(reader) : null
  const returning = parseReturning(reader)
  const parts = {
    kind: 'insert',
    ...tables,
    table,
    alias,
    ...rows,
    isOverriding,
    conflict,
    ...returning,
    at,
  } as const
  return actingAs(user ?? parseUser(reader), parts)
}

function parseSource(reader: TokenReader): QuerySyntax {
  if (!reader.isQueryNext()) reader.fail('VALUES (…) or a query is expected')
  return reader.grammar.query(reader)
}

/** AS USER 'alice', KalamDB's older form of EXECUTE AS USER. */
function parseUser(reader: TokenReader): number | null {
  return reader.takeAll('as user') ? parseActor(reader) : null
}

function actingAs(user: number | null, statement: WriteSyntax): StatementSyntax {
  return user === null ? statement : { kind: 'execute as', user, statement, at: statement.at }
}

function parseConflict(reader: TokenReader): ConflictSyntax {
  const { at } = reader
  reader.expect('on')
  reader.expect('conflict')
  const target = parseConflictTarget(reader)
  reader.expect('do')
  if (reader.take('nothing')) return { ...target, assignments: null, where: null, at }
  if (target === ANY_CONFLICT && reader.dialect === 'postgres')
    reader.fail('ON CONFLICT DO UPDATE requires inference specification or constraint name')
  reader.expect('update')
  const assignments = parseAssignments(reader)
  return { ...target, assignments, where: reader.take('where') ? reader.expression() : null, at }
}

type ConflictTarget = Pick<ConflictSyntax, 'columns' | 'expressions' | 'indexWhere' | 'constraint'>

const ANY_CONFLICT: ConflictTarget = { columns: [], expressions: [], indexWhere: null, constraint: '' }

function parseConflictTarget(reader: TokenReader): ConflictTarget {
  if (reader.takeAll('on constraint'))
    return { ...ANY_CONFLICT, constraint: reader.name('a constraint name').text }
  if (!reader.is('(')) return ANY_CONFLICT
  if (reader.dialect === 'classic') {
    const columns = reader.names()
    if (reader.is('where')) reader.unsupported('ON CONFLICT (…) WHERE')
    return { ...ANY_CONFLICT, columns }
  }
  const keys = parseIndexKeys(reader).map(({ expression }) => expression)
  return {
    columns: keys.flatMap((key) => (key.kind === 'column' ? [{ text: key.name, at: key.at }] : [])),
    expressions: keys.filter(({ kind }) => kind !== 'column'),
    indexWhere: reader.take('where') ? reader.expression() : null,
    constraint: '',
  }
}

function parseUpdate(reader: TokenReader, tables: WithClause): StatementSyntax {
  const { at } = reader
  reader.expect('update')
  const table = parseTableTarget(reader)
  const isUsers = table.namespace === 'system' && table.name === 'users'
  const restored = isUsers && tables.with.length === 0 ? parseRestoredUser(reader, at) : null
  if (restored !== null) return restored
  const alias = parseAlias(reader, 'set')
  const assignments = parseAssignments(reader)
  const from = reader.take('from') ? parseSources(reader) : null
  const where = parseWhere(reader)
  const user = parseUser(reader)
  const returning = parseReturning(reader)
  return actingAs(user, {
    kind: 'update',
    ...tables,
    table,
    alias,
    assignments,
    from,
    where,
    ...returning,
    at,
  })
}

function parseDelete(reader: TokenReader, tables: WithClause): StatementSyntax {
  const { at } = reader
  reader.expect('delete')
  reader.expect('from')
  const table = parseTableTarget(reader)
  const alias = parseAlias(reader, 'using')
  const using = reader.take('using') ? parseSources(reader) : null
  const where = parseWhere(reader)
  const user = parseUser(reader)
  return actingAs(user, {
    kind: 'delete',
    ...tables,
    table,
    alias,
    using,
    where,
    ...parseReturning(reader),
    at,
  })
}

function parseAlias(reader: TokenReader, next: string): string {
  if (reader.peek() === 'user') return ''
  return reader.take('as') || (reader.word !== next && reader.isName()) ? reader.name('an alias').text : ''
}

function parseWhere(reader: TokenReader): UpdateSyntax['where'] {
  if (!reader.take('where')) return null
  if (reader.takeAll('current of')) reader.unsupported('WHERE CURRENT OF')
  return reader.expression()
}
