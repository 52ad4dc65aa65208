/** Grammar of the statements about databases and comments, which the `postgres` dialect adds. */

import { parseExtensionStatement } from './extensions.ts'
import { TEXT } from './lexer.ts'
import type { NameStatementSyntax, ObjectName } from './name-syntax.ts'
import { parseValue } from './options.ts'
import { parsePolicyName } from './policies.ts'
import type { Name } from './query-syntax.ts'
import type { RoleName } from './role-syntax.ts'
import { parseRoleName } from './roles.ts'
import { parseRoutineName } from './routine-signatures.ts'
import { withoutEffect } from './schema-objects.ts'
import type { StatementSyntax } from './syntax.ts'
import type { TokenReader } from './token-reader.ts'
import { parseTriggerName } from './triggers.ts'

/** The values of each option of CREATE DATABASE that describe what every database is. */
const DATABASE_OPTIONS: ReadonlyMap<string, RegExp> = new Map([
  ['encoding', /^(utf-?8|unicode|default)$/i],
  ['strategy', /^(wal_log|file_copy)$/i],
  ['tablespace', /^(pg_)?default$/],
  ['connection limit', /^-1$/],
  ['allow_connections', /^true$/],
  ['is_template', /^false$/],
])
const LOCALE_OPTION = /^(lc_collate|lc_ctype|locale_provider|(icu_|builtin_)?locale)$/
/** No such object can exist, so DROP … IF EXISTS has nothing to do. */
const ABSENT_KINDS = ['rule', 'aggregate', 'statistics', 'event trigger']

/** Returns null if another statement follows. */
export function parseDatabaseStatement(reader: TokenReader): StatementSyntax | null {
  const { at } = reader
  if (reader.dialect !== 'postgres') return null
  if (reader.takeAll('create database')) return parseCreateDatabase(reader, at)
  if (reader.peek() === 'extension' && /^(?:create|alter|drop)$/.test(reader.word))
    return parseExtensionStatement(reader)
  const absent = reader.is('drop') && ABSENT_KINDS.find((kind) => reader.takeAll(`drop ${kind} if`))
  if (absent) {
    while (!reader.isEnd()) reader.advance()
    return withoutEffect(`DROP ${absent.toUpperCase()}`, at)
  }
  if (reader.takeAll('comment on')) {
    const target = parseObjectName(reader)
    reader.expect('is')
    return { kind: 'comment', target, text: reader.take('null') ? '' : reader.quoted(), at }
  }
  if (reader.takeAll('drop database')) {
    const ifExists = reader.takeAll('if exists')
    const name = reader.name('a database name')
    const isForced = reader.take('with') || reader.is('(')
    if (isForced) {
      reader.expect('(')
      do reader.expect('force')
      while (reader.take(','))
      reader.expect(')')
    }
    return { kind: 'drop database', name, ifExists, isForced, at }
  }
  if (reader.is('alter') && reader.peek() === 'schema' && reader.peek(3) === 'rename') {
    reader.moveTo(at + 2)
    const name = reader.namespace()
    reader.advance()
    reader.expect('to')
    return { kind: 'alter schema', name, to: reader.namespace(), at }
  }
  return null
}

function parseCreateDatabase(reader: TokenReader, at: number): NameStatementSyntax {
  const name = reader.name('a database name')
  const locale: Record<string, string> = {}
  let template: Name | null = null
  let owner: RoleName | undefined
  reader.take('with')
  while (!reader.isEnd()) {
    const position = reader.at
    const option = reader.takeAll('connection limit') ? 'connection limit' : reader.anyName('an option').text
    reader.take('=')
    if (option === 'owner') {
      if (reader.kind === TEXT) owner = { at: reader.at, text: reader.quoted() }
      else if (!reader.take('default')) owner = parseRoleName(reader)
      continue
    }
    if (option === 'template') {
      template = reader.take('default')
        ? null
        : reader.isName()
          ? reader.name()
          : { at: reader.at, text: reader.quoted('a database name') }
      continue
    }
    const value = parseValue(reader)
    if (DATABASE_OPTIONS.get(option)?.test(value) === true) continue
    if (LOCALE_OPTION.test(option)) {
      if (!/^default$/i.test(value)) locale[option] = value
      continue
    }
    const hint = 'every database has the encoding UTF8, and can be a template'
    reader.unsupported(`CREATE DATABASE with ${option.toUpperCase()} ${value}`, hint, position)
  }
  return { kind: 'create database', name, locale, template, ...(owner && { owner }), at }
}

/** The rest of ALTER DATABASE name LOCALE 'locale', or null. It takes the place of the options of initdb. */
export function parseDatabaseLocale(reader: TokenReader, name: Name, at: number): NameStatementSyntax | null {
  if (!LOCALE_OPTION.test(reader.word)) return null
  const locale: Record<string, string> = {}
  while (LOCALE_OPTION.test(reader.word)) {
    const option = reader.anyName().text
    reader.take('=')
    locale[option] = parseValue(reader)
  }
  return { kind: 'database locale', name, locale, at }
}

function parseObjectName(reader: TokenReader): ObjectName {
  if (reader.takeAll('text search configuration'))
    return { kind: 'search config', name: reader.qualified('a name') }
  const { word: kind, at } = reader
  reader.advance()
  switch (kind) {
    case 'table':
    case 'view':
    case 'index':
    case 'sequence':
    case 'type':
    case 'domain':
      return { kind, name: reader.qualified('a name') }
    case 'collation':
      return { kind, name: reader.qualified('a name') }
    case 'materialized':
      reader.expect('view')
      return { kind: 'materialized view', name: reader.qualified('a name') }
    case 'schema':
    case 'database':
    case 'extension':
      return { kind, name: reader.namespace() }
    case 'publication':
      return { kind, name: reader.name('a publication name') }
    case 'function':
    case 'procedure':
    case 'routine':
    case 'aggregate':
      return parseRoutineName(reader, kind)
    case 'policy':
    case 'trigger': {
      const { name: part, table: name } = (kind === 'policy' ? parsePolicyName : parseTriggerName)(reader)
      return { kind, name, part }
    }
    case 'column':
      return parseColumnName(reader)
    case 'constraint': {
      const part = reader.name('a constraint name')
      reader.expect('on')
      if (reader.is('domain') && reader.peek() !== 'is' && reader.peek() !== '.') {
        reader.advance()
        return { kind: 'domain constraint', name: reader.qualified(), part }
      }
      return { kind, name: reader.qualified(), part }
    }
    default:
      return reader.unsupported(`COMMENT ON ${kind.toUpperCase()}`, '', at)
  }
}

/** [[database.]schema.]table.column */
function parseColumnName(reader: TokenReader): ObjectName {
  const { at } = reader
  const parts = [reader.namespace()]
  while (parts.length < 4 && reader.take('.')) parts.push(reader.anyName())
  const [part, table, schema, database] = parts.reverse()
  if (part === undefined || table === undefined) return reader.fail('column name must be qualified')
  const name = {
    ...(database && { database: database.text }),
    namespace: schema?.text ?? '',
    name: table.text,
    at,
  }
  return { kind: 'column', name, part }
}
