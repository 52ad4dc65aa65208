/** Statement grammar: dispatches on the first keywords of a statement. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { parseAlterUser, parseCreateUser, parseDropUser } from './accounts.ts'
import { parseAlterTable } from './alter-table.ts'
import { parseCollationStatement } from './collations.ts'
import { parseConnectionAction } from './connection-statements.ts'
import { parseConsumerStatement } from './consumers.ts'
import { parseDatabaseStatement } from './databases.ts'
import { parseInnerWrite, parseWrite } from './dml.ts'
import { parseExpression } from './expressions.ts'
import { parseSetConstraints } from './foreign-keys.ts'
import { parsePrivilegeStatement } from './grants.ts'
import { parseCreateIndex } from './indexes.ts'
import { parseLockTable } from './lock-table.ts'
import { parseMaintenance } from './maintenance.ts'
import { parseMaterializedViewStatement } from './materialized-views.ts'
import { parseAlterNamespace, parseCreateNamespace, parseDropNamespace } from './namespaces.ts'
import { parseOptions, UNLOGGED } from './options.ts'
import { parsePolicyStatement } from './policies.ts'
import { parseSessionStatement } from './postgres-sessions.ts'
import { parsePublicationStatement } from './publications.ts'
import { isWriteNext, parseOrder, parseQuery, parseQueryAfter, parseQueryRest, parseWith } from './queries.ts'
import { parseRoleStatement } from './roles.ts'
import { parseRoutineStatement } from './routine-statements.ts'
import { inSessionIfTemporary } from './routines.ts'
import { parseObjectStatement } from './schema-objects.ts'
import { parseSearchConfigStatement } from './search-configs.ts'
import { parseActor, parseDescribe, parseSet, parseShow, parseTransaction, parseUse } from './sessions.ts'
import { checkDefinitionAhead, checkStatementSize, needsJoinedLists } from './statement-size.ts'
import {
  parseDropStorage,
  parseExport,
  parseFlush,
  parseKill,
  parseStorage,
  parseStorageWork,
} from './storages.ts'
import type { ExplainOptions, StatementSyntax } from './syntax.ts'
import { parseCreateTable, parseDropIndex, parseDropTable, parseTruncate, selectInto } from './tables.ts'
import { takeTemporary } from './temporary.ts'
import type { Grammar, TokenReader } from './token-reader.ts'
import { parseTopicStatement } from './topics.ts'
import { parseTriggerStatement } from './triggers.ts'
import { parseUnsupported, unlessForeign } from './unsupported.ts'
import { parseTypeStatement } from './user-types.ts'
import { parseViewStatement } from './views.ts'
import { depthOfSyntax } from './walk.ts'

type Read = (reader: TokenReader) => StatementSyntax

export const grammar: Grammar = {
  expression: parseExpression,
  query: parseQuery,
  queryRest: parseQueryRest,
  order: parseOrder,
  write: parseInnerWrite,
}

const STATEMENTS: ReadonlyMap<string, Read> = new Map<string, Read>([
  ['select', parseSelect],
  ['values', parseSelect],
  ['table', parseSelect],
  ['with', parseSelect],
  ['(', parseSelect],
  ['insert', parseWrite],
  ['update', parseWrite],
  ['delete', parseWrite],
  ['merge', parseWrite],
  ['begin', parseBegin],
  ['start', parseBegin],
  ['commit', parseTransaction],
  ['end', parseTransaction],
  ['rollback', parseTransaction],
  ['abort', parseTransaction],
  ['create', parseCreate],
  ['alter', parseAlter],
  ['drop', parseDrop],
  ['truncate', parseTruncate],
  ['lock', parseLockTable],
  ['explain', parseExplain],
  ['describe', parseDescribe],
  ['desc', parseDescribe],
  ['show', parseShow],
  ['set', parseSet],
  ['reset', parseSet],
  ['use', parseUse],
  ['flush', parseFlush],
  ['storage', parseStorageWork],
  ['kill', parseKill],
  ['export', parseExport],
  ['subscribe', parseSubscribe],
  ['execute', parseExecuteAs],
])
const EXPLAINED = new Set(['select', 'values', 'table', 'with', '(', 'insert', 'update', 'delete', 'merge'])
/** One level of nesting takes up to four nodes of the tree. */
const TREE_DEPTH = 4 * limits.sqlNesting
const TABLE_WORDS = ['table', 'user', 'shared', 'stream']

/** Parses the next statement to its end. Throws SqlFailure. */
export function parseStatement(reader: TokenReader): StatementSyntax {
  const isActing = reader.word === 'execute' && reader.peek() === 'as'
  const isKnown = isActing || EXPLAINED.has(reader.word)
  const first = reader.at
  checkDefinitionAhead(reader)
  reader.links = 0
  reader.joinsLists = needsJoinedLists(reader)
  if (
    reader.dialect === 'postgres' &&
    reader.is('alter') &&
    reader.peek(2) === 'all' &&
    reader.peek(4) === 'tablespace'
  )
    reader.unsupported('ALL IN TABLESPACE')
  const session =
    reader.dialect === 'postgres'
      ? (parseSessionStatement(reader) ??
        parseRoleStatement(reader) ??
        parsePrivilegeStatement(reader) ??
        unlessForeign(reader, () => inSessionIfTemporary(parseRoutineStatement(reader))) ??
        parseSearchConfigStatement(reader) ??
        parseCollationStatement(reader) ??
        parsePublicationStatement(reader) ??
        parseMaterializedViewStatement(reader) ??
        parseObjectStatement(reader) ??
        parseTypeStatement(reader))
      : parseSavepoint(reader)
  const statement =
    session ??
    (isKnown
      ? null
      : (parseSetConstraints(reader) ??
        parseMaintenance(reader) ??
        parseDatabaseStatement(reader) ??
        parseViewStatement(reader) ??
        parseConsumerStatement(reader) ??
        parseTopicStatement(reader) ??
        parseTriggerStatement(reader) ??
        parsePolicyStatement(reader) ??
        parseUnsupported(reader))) ??
    parseKnown(reader)
  if (!reader.isEnd()) reader.fail()
  checkStatementSize(reader, statement, first)
  // In (a + b + …) + c + …, the second chain makes the first one deeper after its nesting has been checked.
  if (reader.links > limits.sqlNesting && depthOfSyntax(statement) > TREE_DEPTH)
    throw new SqlFailure('TOO_DEEP', [`${limits.sqlNesting}`], statement.at)
  return statement
}

/** `classic` shares the grammar of BEGIN and of savepoints with `postgres`. */
function parseBegin(reader: TokenReader): StatementSyntax {
  return parseSessionStatement(reader) ?? reader.fail()
}

function parseSavepoint(reader: TokenReader): StatementSyntax | null {
  const { at, word } = reader
  const parsed = ['savepoint', 'release', 'rollback'].includes(word) ? parseSessionStatement(reader) : null
  if (parsed?.kind !== 'rollback and chain') return parsed
  reader.moveTo(at)
  return null
}

function parseKnown(reader: TokenReader): StatementSyntax {
  const read = STATEMENTS.get(reader.word)
  if (read !== undefined) return read(reader)
  const known = [...STATEMENTS.keys()].map((word) => word.toUpperCase())
  return reader.fail(`unknown statement${reader.suggestion(known)}`)
}

function parseSelect(reader: TokenReader): StatementSyntax {
  const { at } = reader
  const tables = parseWith(reader)
  if (isWriteNext(reader)) return parseWrite(reader, tables)
  const query = parseQueryAfter(reader, tables, at)
  return selectInto(query) ?? { kind: 'select', query: { ...query, isStatement: true }, at }
}

/** CREATE USER TABLE creates a table, not a user. */
function isUserNext(reader: TokenReader): boolean {
  return reader.word === 'user' && reader.peek() !== 'table'
}

function parseCreate(reader: TokenReader): StatementSyntax {
  const { at } = reader
  reader.advance()
  if (takeTemporary(reader)) return parseCreateTable(reader, at, true)
  // P26: UNLOGGED is a storage option. Every table is logged and replicated.
  if (reader.take('unlogged') && reader.dialect === 'postgres') {
    const table = parseCreateTable(reader, at)
    return { ...table, options: [...table.options, { name: UNLOGGED, value: '', at }] }
  }
  if (isUserNext(reader)) return parseCreateUser(reader, at)
  if (TABLE_WORDS.includes(reader.word)) return parseCreateTable(reader, at)
  switch (reader.word) {
    case 'unique':
    case 'index':
      return parseCreateIndex(reader, at)
    case 'namespace':
    case 'schema':
      return parseCreateNamespace(reader, at)
    case 'storage':
      return parseStorage(reader, 'create storage', at)
  }
  reader.expectOne(['table', 'namespace', 'index', 'storage', 'user'])
  return reader.fail()
}

function parseAlter(reader: TokenReader): StatementSyntax {
  const { at } = reader
  reader.advance()
  if (isUserNext(reader)) return parseAlterUser(reader, at)
  if (TABLE_WORDS.includes(reader.word)) return parseAlterTable(reader, at)
  switch (reader.word) {
    case 'namespace':
    case 'schema':
      return parseAlterNamespace(reader, at)
    case 'storage':
      return parseStorage(reader, 'alter storage', at)
    case 'index':
      return reader.unsupported('ALTER INDEX', 'use DROP INDEX, then CREATE INDEX', at)
  }
  reader.expectOne(['table', 'namespace', 'storage', 'user'])
  return reader.fail()
}

function parseDrop(reader: TokenReader): StatementSyntax {
  const { at } = reader
  reader.advance()
  if (isUserNext(reader)) return parseDropUser(reader, at)
  if (TABLE_WORDS.includes(reader.word)) return parseDropTable(reader, at)
  switch (reader.word) {
    case 'index':
      return parseDropIndex(reader, at)
    case 'namespace':
    case 'schema':
      return parseDropNamespace(reader, at)
    case 'storage':
      return parseDropStorage(reader, at)
  }
  reader.expectOne(['table', 'namespace', 'index', 'storage', 'user'])
  return reader.fail()
}

/** EXECUTE AS [USER] 'alice' (one statement) */
function parseExecuteAs(reader: TokenReader): StatementSyntax {
  const { at } = reader
  reader.advance()
  reader.expect('as')
  if (reader.peek() !== '(') reader.take('user')
  const user = parseActor(reader)
  reader.expect('(')
  const statement = EXPLAINED.has(reader.word) ? parseKnown(reader) : null
  switch (statement?.kind) {
    case 'select':
    case 'insert':
    case 'update':
    case 'delete':
    case 'merge':
      reader.expect(')')
      return { kind: 'execute as', user, statement, at }
    default:
      return reader.unsupported(
        'EXECUTE AS USER with this statement',
        'only SELECT, INSERT, UPDATE and DELETE can run as another user',
        at,
      )
  }
}

/** EXPLAIN [ANALYZE] [VERBOSE] …, EXPLAIN (ANALYZE, …) … */
function parseExplain(reader: TokenReader): StatementSyntax {
  const { at } = reader
  reader.expect('explain')
  const options = parseExplainOptions(reader)
  if (reader.dialect === 'postgres' && reader.is('execute')) {
    const explain = { text: reader.between(at, reader.at - 1), format: options.format }
    const action = parseConnectionAction(reader)
    if (action?.kind === 'execute') return { ...action, explain, at }
  }
  if (reader.dialect === 'postgres' && ['execute', 'declare', 'create', 'refresh'].includes(reader.word))
    reader.unsupported(`EXPLAIN ${reader.word.toUpperCase()}`, 'explain the statement itself')
  if (!EXPLAINED.has(reader.word)) reader.fail('only SELECT, INSERT, UPDATE and DELETE can be explained')
  const statement = parseKnown(reader)
  if (statement.kind === 'create table') reader.unsupported('EXPLAIN of SELECT INTO', 'explain its query', at)
  if (statement.kind === 'execute as') reader.unsupported('EXPLAIN with AS USER', '', at)
  return { kind: 'explain', statement, ...options, at }
}

/** The other options, such as VERBOSE and BUFFERS, have no effect. */
function parseExplainOptions(reader: TokenReader): ExplainOptions {
  const given = new Map<string, string>()
  if (reader.word === '(' && !['select', 'with', 'values', '('].includes(reader.peek())) {
    for (const { name, value } of parseOptions(reader))
      given.set(name === 'analyse' ? 'analyze' : name, value.toLowerCase())
  } else {
    if (reader.take('analyze') || reader.take('analyse')) given.set('analyze', 'on')
    reader.take('verbose')
  }
  const isOn = (name: string, initial: string): boolean => {
    const value = given.get(name) ?? initial
    if (['false', 'off', '0'].includes(value)) return false
    return ['true', 'on', '1'].includes(value) || reader.fail(`${name} requires a Boolean value`)
  }
  const format = given.get('format') ?? 'text'
  if (format !== 'text' && format !== 'json')
    return reader.unsupported(`EXPLAIN format ${format.toUpperCase()}`, 'use TEXT or JSON')
  return {
    format,
    isAnalyze: isOn('analyze', 'off'),
    showsCosts: isOn('costs', 'on'),
    showsSummary: isOn('summary', 'on'),
  }
}

/** SUBSCRIBE TO [ns.]t [WHERE …] [OPTIONS (…)], or TO a SELECT. The live query validates the SELECT later. */
function parseSubscribe(reader: TokenReader): StatementSyntax {
  const { at } = reader
  reader.expect('subscribe')
  reader.expect('to')
  const isQuery = reader.word === 'select'
  const first = reader.at
  if (!isQuery) reader.qualified()
  while (!reader.isEnd() && !(reader.is('options') && reader.peek() === '(')) reader.advance()
  const text = reader.between(first, reader.at - 1)
  const options = reader.take('options') ? parseOptions(reader) : []
  return { kind: 'subscribe', sql: isQuery ? text : `SELECT * FROM ${text}`, options, at }
}
