/** Grammar of CREATE, ALTER and DROP ROLE, and of role names. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { TEXT } from './lexer.ts'
import { parseValue } from './options.ts'
import type { Name } from './query-syntax.ts'
import type { RoleName, RoleOptions } from './role-syntax.ts'
import { parseSetting } from './routine-statements.ts'
import type { SettingClause } from './routine-syntax.ts'
import type { StatementSyntax } from './syntax.ts'
import type { TokenReader } from './token-reader.ts'

const KEYWORDS: Readonly<Record<string, RoleName['keyword']>> = {
  current_user: 'current',
  current_role: 'current',
  session_user: 'session',
}
const FLAGS = {
  login: 'canLogIn',
  inherit: 'inherits',
  createdb: 'createsDatabases',
  bypassrls: 'bypassesRowSecurity',
  replication: 'replicates',
} as const
const REFUSED: Readonly<Record<string, string>> = {
  superuser: "run CREATE USER … PASSWORD '…' ROLE dba, or ALTER USER … SET ROLE dba",
  createrole: "only administrators create roles; run CREATE USER … PASSWORD '…' ROLE dba",
}
/** With one of these words, CREATE USER and ALTER USER are about a role too. */
const ROLE_OPTION =
  /^(?:(?:no)?(?:superuser|createdb|createrole|inherit|login|replication|bypassrls)|valid|connection|in)$/

export function parseRoleName(reader: TokenReader): RoleName {
  const keyword = Object.hasOwn(KEYWORDS, reader.word) ? KEYWORDS[reader.word] : undefined
  return { ...reader.anyName('a role name'), ...(keyword && { keyword }) }
}

export function parseRoleNames(reader: TokenReader): RoleName[] {
  const names: RoleName[] = []
  do {
    if (names.length === limits.sqlNamedRoles)
      throw new SqlFailure(
        'SCHEMA_LIMIT',
        ['roles in one list', `${limits.sqlNamedRoles}`, 'sqlNamedRoles'],
        reader.at,
      )
    if (reader.is('group') && reader.peek() !== ',') reader.advance()
    names.push(parseRoleName(reader))
  } while (reader.take(','))
  return names
}

/** Returns null if another statement follows. */
export function parseRoleStatement(reader: TokenReader): StatementSyntax | null {
  const { at, word } = reader
  const noun = reader.peek()
  const isUser =
    noun === 'user' && (word === 'drop' ? dropsRole(reader) : hasRoleOption(reader) || hasSetting(reader))
  if (!['create', 'alter', 'drop'].includes(word) || (noun !== 'role' && !isUser)) return null
  reader.moveTo(at + 2)
  if (word === 'drop')
    return { kind: 'drop role', ifExists: reader.takeAll('if exists'), names: parseRoleNames(reader), at }
  if (word === 'alter' && reader.take('all'))
    return { kind: 'set default', role: null, isRoleAll: true, ...parseRoleSetting(reader), at }
  const name = parseRoleName(reader)
  if (word === 'alter' && reader.is('rename')) reader.unsupported('ALTER ROLE … RENAME')
  if (word === 'alter' && ['set', 'reset', 'in'].includes(reader.word))
    return { kind: 'set default', role: name, ...parseRoleSetting(reader), at }
  reader.take('with')
  const options = parseRoleOptions(reader, word === 'create')
  const { password, ...others } = options
  if (word === 'alter') {
    // Every account may change its own password.
    if (password && name.keyword === undefined && Object.keys(others).length === 0)
      return {
        kind: 'alter user',
        name,
        changes: [{ kind: 'password', value: password.text, at: password.at }],
        at,
      }
    return { kind: 'alter role', name, options, at }
  }
  const canLogIn = options.canLogIn ?? isUser
  if (!canLogIn && !password) return { kind: 'create role', name, options, at }
  return { kind: 'create login', name, options: { ...options, canLogIn }, isUser, at }
}

function parseRoleSetting(reader: TokenReader): { database: Name | null; setting: SettingClause } {
  const database = reader.takeAll('in database') ? reader.namespace() : null
  if (!reader.is('reset') && !reader.is('set')) reader.expect('set')
  return { database, setting: parseSetting(reader) }
}

/** In `postgres`, DROP USER is DROP ROLE, unless it has PURGE or a name in single quotes, which PostgreSQL lacks. */
function dropsRole(reader: TokenReader): boolean {
  const { at } = reader
  reader.moveTo(at + 2)
  reader.takeAll('if exists')
  const isRole =
    reader.kind !== TEXT && !['table', 'mapping'].includes(reader.word) && reader.peek() !== 'purge'
  reader.moveTo(at)
  return isRole && reader.dialect === 'postgres'
}

/** It looks past CREATE USER name. ROLE and EMAIL make the statement one about an account alone. */
function hasRoleOption(reader: TokenReader): boolean {
  if (['table', 'mapping', 'if'].includes(reader.peek(2)) || reader.peek(3) === '(') return false
  // No valid statement has more tokens.
  const words = Array.from({ length: 24 }, (_, distance) => reader.peek(3 + distance))
  const own = words.slice(0, words.includes(';') ? words.indexOf(';') : words.length)
  // As in PostgreSQL, a new user needs no password, and cannot log in with one until it is set.
  if (reader.is('create') && own.every((word) => word === '' || word === 'with')) return true
  const first = own.findIndex((word) => ROLE_OPTION.test(word))
  return first >= 0 && !own.slice(0, first).some((word) => ['role', 'email', 'set'].includes(word))
}

/** It looks past ALTER USER name. SET PASSWORD, SET ROLE and SET EMAIL have a value right after their word. */
function hasSetting(reader: TokenReader): boolean {
  const [verb, name, next] = [reader.peek(3), reader.peek(4), reader.peek(5)]
  if (!reader.is('alter') || name === 'password') return false
  return verb === 'reset' || (verb === 'set' && (name === 'time' || ['=', 'to', '.', 'from'].includes(next)))
}

function parseRoleOptions(reader: TokenReader, isNew: boolean): RoleOptions {
  const options: RoleOptions = {}
  while (!reader.isEnd()) {
    const { at } = reader
    const option = parseRoleOption(reader, isNew)
    if (Object.keys(option).some((key) => key in options))
      throw new SqlFailure('REDUNDANT_ROLE_OPTION', [], at)
    Object.assign(options, option)
  }
  return options
}

function parseRoleOption(reader: TokenReader, isNew: boolean): RoleOptions {
  const { word, at } = reader
  const positive = word.replace(/^no/, '')
  if (Object.hasOwn(REFUSED, word)) reader.unsupported(`the role option ${word.toUpperCase()}`, REFUSED[word])
  if (Object.hasOwn(FLAGS, positive) || Object.hasOwn(REFUSED, positive)) {
    reader.advance()
    if (positive === 'superuser') return { isNoSuperuser: true }
    return Object.hasOwn(FLAGS, positive) ? { [FLAGS[positive as 'login']]: word === positive } : {}
  }
  if (reader.takeAll('encrypted password') || reader.take('password'))
    return {
      password: reader.take('null')
        ? null
        : { at: reader.at, text: reader.quoted('a password in single quotes') },
    }
  if (reader.takeAll('valid until'))
    return /^infinity$/i.test(reader.quoted())
      ? {}
      : reader.unsupported('a password that expires', 'omit VALID UNTIL', at)
  if (reader.takeAll('connection limit'))
    return parseValue(reader) === '-1'
      ? {}
      : reader.unsupported('a connection limit for a role', 'omit it', at)
  if (isNew && (reader.takeAll('in role') || reader.takeAll('in group')))
    return { memberOf: parseRoleNames(reader) }
  if (isNew && (reader.take('role') || reader.take('user'))) return { members: parseRoleNames(reader) }
  if (isNew && reader.take('admin')) return { admins: parseRoleNames(reader) }
  return reader.fail('a role option such as LOGIN, PASSWORD or CREATEDB is expected')
}
