/** Grammar of GRANT, REVOKE, default privileges and the statements about owners. */

import { SqlFailure } from '../errors/failure.ts'
import { ALL_OF_COLUMN, maskOf } from '../privileges/securable.ts'
import { type AccessKind, PRIVILEGES, type Privilege } from '../schema/access.ts'
import { parseDatabaseLocale } from './databases.ts'
import type { ObjectName } from './name-syntax.ts'
import type { Name } from './query-syntax.ts'
import type { GrantAction, GrantTarget, RoleName } from './role-syntax.ts'
import { parseRoleName, parseRoleNames } from './roles.ts'
import { parseRoutineName } from './routine-signatures.ts'
import { parseSetting } from './routine-statements.ts'
import { checkList } from './statement-size.ts'
import type { StatementSyntax } from './syntax.ts'
import { parseTableTarget } from './table-target.ts'
import { parseCascade } from './tables.ts'
import type { TokenReader } from './token-reader.ts'

const ROUTINE_WORDS = ['function', 'procedure', 'routine'] as const
const DEFAULT_KINDS: Readonly<Record<string, AccessKind>> = {
  tables: 'table',
  sequences: 'sequence',
  functions: 'routine',
  routines: 'routine',
  types: 'type',
  schemas: 'schema',
}
const OTHER_OBJECTS = ['foreign', 'language', 'large', 'parameter', 'tablespace']

/** Returns null if another statement follows. */
export function parsePrivilegeStatement(reader: TokenReader): StatementSyntax | null {
  const { at } = reader
  if (reader.is('grant') || reader.is('revoke')) return parseGrant(reader)
  if (reader.takeAll('alter default privileges')) return parseDefaultPrivileges(reader, at)
  if (reader.takeAll('drop owned by'))
    return { kind: 'drop owned', roles: parseRoleNames(reader), isCascade: parseCascade(reader), at }
  if (!reader.takeAll('reassign owned by')) return reader.is('alter') ? parseOwner(reader) : null
  const roles = parseRoleNames(reader)
  reader.expect('to')
  return { kind: 'reassign owned', roles, to: parseRoleName(reader), at }
}

function listOf<Item>(reader: TokenReader, parse: () => Item): Item[] {
  const items = [parse()]
  while (reader.take(',')) checkList(reader, 'grant', items.push(parse()))
  return items
}

function parseGrant(reader: TokenReader): StatementSyntax {
  const { at } = reader
  const isRevoke = reader.expectOne(['grant', 'revoke']) === 'revoke'
  const isAdminOption = isRevoke && reader.takeAll('admin option for')
  const isOption = isRevoke && !isAdminOption && reader.takeAll('grant option for')
  const start = reader.at
  const roles = reader.is('all') ? [] : parseRoleNames(reader)
  if (isAdminOption || reader.is(isRevoke ? 'from' : 'to')) {
    reader.expect(isRevoke ? 'from' : 'to')
    const members = parseRoleNames(reader)
    const options = !isRevoke && reader.take('with') ? parseMembershipOptions(reader) : {}
    // A dump names the grantor of a membership, which gives no privilege.
    if (reader.takeAll('granted by')) parseRoleName(reader)
    if (isRevoke) parseCascade(reader)
    const { admin = isAdminOption, inherit: inherits } = options
    const kind = isRevoke ? 'revoke role' : 'grant role'
    return { kind, roles, members, isOption: admin, endsOption: options.admin === false, inherits, at }
  }
  reader.moveTo(start)
  const privileges = parsePrivileges(reader)
  const target = parseTarget(reader)
  return {
    kind: isRevoke ? 'revoke' : 'grant',
    target,
    action: parseGrantees(reader, isRevoke, isOption, privileges),
    at,
  }
}

function parseMembershipOptions(reader: TokenReader): Partial<Record<string, boolean>> {
  const options = listOf(reader, () => {
    const { at } = reader
    const name = reader.expectOne(['admin', 'inherit', 'set'])
    const isOn = reader.expectOne(['option', 'true', 'false']) !== 'false'
    if (name === 'set' && !isOn) reader.unsupported('a membership with SET FALSE', 'omit the option', at)
    return [name, isOn] as const
  })
  return Object.fromEntries(options)
}

type PrivilegeList = Pick<GrantAction, 'privileges' | 'hasMaintain' | 'onColumns'>

/** Consumes the ON that follows them. */
function parsePrivileges(reader: TokenReader): PrivilegeList {
  const withColumns = <Word>(privilege: Word) => ({
    privilege,
    columns: reader.is('(') ? reader.names() : [],
  })
  const isAll = reader.takeAll('all privileges') || reader.take('all')
  const items = isAll ? [withColumns(null)] : listOf(reader, () => withColumns(parsePrivilege(reader)))
  reader.expect('on')
  const whole = items.flatMap(({ privilege, columns }) => (columns.length === 0 ? [privilege] : []))
  return {
    privileges: whole.includes(null) ? null : PRIVILEGES.filter((each) => whole.includes(each)),
    hasMaintain: whole.includes('maintain'),
    onColumns: items.flatMap(({ privilege, columns }) => {
      if (columns.length === 0) return []
      if (privilege === null || (privilege !== 'maintain' && (maskOf(privilege) & ALL_OF_COLUMN) !== 0))
        return { privilege, columns }
      throw new SqlFailure('INVALID_GRANT', [`invalid privilege type ${privilege.toUpperCase()} for column`])
    }),
  }
}

function parsePrivilege(reader: TokenReader): Privilege | 'maintain' {
  const { text, at } = reader.anyName('a privilege')
  if (text === 'maintain') return text
  const privilege = PRIVILEGES.find((each) => each === (text === 'temp' ? 'temporary' : text))
  if (privilege === undefined && !['set', 'alter'].includes(text))
    throw new SqlFailure('UNKNOWN_PRIVILEGE', [text], at)
  return privilege ?? reader.unsupported('a privilege on a parameter', '', at)
}

function parseTarget(reader: TokenReader): GrantTarget {
  const schemas = (): Name[] => listOf(reader, () => reader.namespace())
  if (reader.is('all') && reader.peek(2) === 'in') {
    reader.advance()
    const of = reader
      .expectOne(['tables', 'sequences', ...ROUTINE_WORDS.map((word) => `${word}s`)])
      .slice(0, -1) as 'table'
    reader.expect('in')
    reader.expect('schema')
    return { kind: 'all', of, names: schemas() }
  }
  // Each of these words can also be the name of a table.
  const word = ['to', 'from', ',', '.'].includes(reader.peek()) ? '' : reader.word
  const routineWord = ROUTINE_WORDS.find((each) => each === word)
  if (OTHER_OBJECTS.includes(word)) reader.unsupported(`a privilege on a ${word.toUpperCase()} object`)
  if (
    routineWord !== undefined ||
    ['schema', 'database', 'sequence', 'type', 'domain', 'table'].includes(word)
  )
    reader.advance()
  if (routineWord !== undefined)
    return { kind: 'routine', names: listOf(reader, () => parseRoutineName(reader, routineWord)) }
  if (word === 'schema' || word === 'database') return { kind: word, names: schemas() }
  const kind = word === 'sequence' ? word : word === 'type' || word === 'domain' ? 'type' : 'table'
  return { kind, names: listOf(reader, () => reader.qualified()) }
}

function parseGrantees(
  reader: TokenReader,
  isRevoke: boolean,
  isOptionFor: boolean,
  privileges: PrivilegeList,
): GrantAction {
  reader.expect(isRevoke ? 'from' : 'to')
  const grantees = parseRoleNames(reader)
  const isOption = isOptionFor || (!isRevoke && reader.takeAll('with grant option'))
  if (reader.takeAll('granted by') && parseRoleName(reader).keyword !== 'current')
    reader.unsupported('GRANTED BY another role', 'run SET ROLE first', reader.at - 1)
  return { isRevoke, ...privileges, grantees, isOption, isCascade: isRevoke && parseCascade(reader) }
}

function parseDefaultPrivileges(reader: TokenReader, at: number): StatementSyntax {
  let roles: RoleName[] = []
  let schemas: Name[] = []
  for (;;) {
    if (reader.takeAll('for role') || reader.takeAll('for user')) roles = parseRoleNames(reader)
    else if (reader.takeAll('in schema')) schemas = listOf(reader, () => reader.namespace())
    else break
  }
  const isRevoke = reader.expectOne(['grant', 'revoke']) === 'revoke'
  const isOption = isRevoke && reader.takeAll('grant option for')
  const privileges = parsePrivileges(reader)
  if (privileges.onColumns.length > 0)
    throw new SqlFailure('INVALID_GRANT', ['default privileges cannot be set for columns'])
  const of = DEFAULT_KINDS[reader.expectOne(Object.keys(DEFAULT_KINDS))] as AccessKind
  return {
    kind: 'default privileges',
    roles,
    schemas,
    of,
    action: parseGrantees(reader, isRevoke, isOption, privileges),
    at,
  }
}

/** ALTER kind name OWNER TO role, and ALTER DATABASE. Returns null, and consumes nothing, for any other action. */
function parseOwner(reader: TokenReader): StatementSyntax | null {
  const { at } = reader
  const isMaterialized = reader.peek() === 'materialized' && reader.peek(2) === 'view'
  const kind = isMaterialized ? 'table' : reader.peek()
  const literals = reader.literals.length
  const routineWord = kind === 'aggregate' ? kind : ROUTINE_WORDS.find((each) => each === kind)
  const isRelation = ['table', 'view', 'sequence', 'type', 'domain'].includes(kind)
  if (routineWord === undefined && !isRelation && kind !== 'schema' && kind !== 'database') return null
  reader.moveTo(at + (isMaterialized ? 3 : 2))
  const ifExists = reader.takeAll('if exists')
  if (reader.is('all')) {
    reader.moveTo(at)
    return null
  }
  const target: ObjectName = routineWord
    ? parseRoutineName(reader, routineWord)
    : isRelation
      ? { kind: kind as 'table', name: parseTableTarget(reader) }
      : { kind: kind as 'schema', name: reader.namespace() }
  if (reader.takeAll('owner to') && reader.peek() !== ',')
    return { kind: 'owner', target, ifExists, to: parseRoleName(reader), at }
  if (
    target.kind === 'database' &&
    (reader.is('set') || reader.is('reset')) &&
    reader.peek() !== 'tablespace'
  )
    return { kind: 'set default', role: null, database: target.name, setting: parseSetting(reader), at }
  if (target.kind === 'database')
    return (
      parseDatabaseLocale(reader, target.name, at) ??
      reader.unsupported(`ALTER DATABASE … ${reader.word.toUpperCase()}`)
    )
  reader.literals.length = literals
  reader.literalTokens.length = literals
  reader.moveTo(at)
  return null
}
