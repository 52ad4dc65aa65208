/** Privilege inquiry: what the current account's role allows, under the names of PostgreSQL's privileges. */

import { type AccountRole, isAtLeast } from '../../engine/accounts/account.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { CatalogLookup, PrivilegeKind, PrivilegeQuestion } from '../../sql/expression/catalog-lookup.ts'
import { isOwned, isTable } from '../../sql/schema/definition.ts'
import { DEFAULT_DATABASE_OID, TEMPLATE_DATABASE_OID } from '../../sql/schema/oids.ts'
import { type CatalogObjects, columnsOf } from './objects.ts'
import { roleOid } from './roles.ts'

/** The lowest role that has each privilege on an object that it can see. */
type Holders = Readonly<Record<string, AccountRole>>

const OF_COLUMN: Holders = { SELECT: 'user', INSERT: 'service', UPDATE: 'service', REFERENCES: 'service' }
const HOLDERS: Readonly<Record<PrivilegeKind, Holders>> = {
  table: { ...OF_COLUMN, DELETE: 'service', TRUNCATE: 'dba', TRIGGER: 'dba' },
  any_column: OF_COLUMN,
  column: OF_COLUMN,
  sequence: { USAGE: 'service', SELECT: 'service', UPDATE: 'service' },
  schema: { USAGE: 'user', CREATE: 'service' },
  database: { CONNECT: 'user', CREATE: 'dba', TEMPORARY: 'user', TEMP: 'user' },
  function: { EXECUTE: 'user' },
  role: { MEMBER: 'dba', USAGE: 'dba' },
}
/** In USER and STREAM tables, every account has these for its own rows. It is also a member of its own role. */
const ON_OWN = ['INSERT', 'UPDATE', 'DELETE', 'MEMBER', 'USAGE']
const GRANT_OPTION = ' WITH GRANT OPTION'

export function hasPrivilege(
  question: PrivilegeQuestion,
  objects: CatalogObjects,
  lookup: CatalogLookup,
): boolean | null {
  const { kind, user, privileges } = question
  const { actor } = objects.reader
  if (user !== null && user !== actor.user)
    throw new SqlFailure('NOT_SUPPORTED', ["asking for another user's privileges", 'read system.users'])
  const found = findObject(question, objects, lookup)
  const required = privileges.split(',').flatMap((written): AccountRole | [] => {
    const text = written.trim().toUpperCase()
    const name = text.endsWith(GRANT_OPTION) ? text.slice(0, -GRANT_OPTION.length) : text
    // PostgreSQL 15 still accepts this former privilege, which nobody has.
    if (kind === 'table' && name === 'RULE') return []
    const holder = HOLDERS[kind][name]
    if (holder === undefined)
      throw new SqlFailure('INVALID_ARGUMENT', [`unrecognized privilege type: "${written.trim()}"`])
    return name !== text ? 'dba' : found === 'owned' && ON_OWN.includes(name) ? 'user' : holder
  })
  return found === null ? null : required.some((role) => isAtLeast(actor.role, role))
}

/** As in PostgreSQL, an unknown name is an error, and an unknown number gives null. */
function findObject(
  { kind, object, column }: PrivilegeQuestion,
  objects: CatalogObjects,
  lookup: CatalogLookup,
): 'owned' | 'shared' | null {
  const { definitions, actor } = objects.reader
  if (kind === 'role') {
    const oid =
      typeof object === 'number' ? object : lookup.oidNamed('regrole', `"${object.replaceAll('"', '""')}"`)
    return oid === roleOid(actor.user) ? 'owned' : 'shared'
  }
  if (kind === 'database') {
    if (typeof object === 'number')
      return object === DEFAULT_DATABASE_OID ||
        object === TEMPLATE_DATABASE_OID ||
        definitions.objectByOid(object)?.kind === 'database'
        ? 'shared'
        : null
    if (object === DEFAULT_DATABASE || definitions.database(object) !== null) return 'shared'
    throw new SqlFailure('UNKNOWN_DATABASE', [object])
  }
  if (kind === 'function') {
    const oid = typeof object === 'number' ? object : lookup.oidNamed('regprocedure', object)
    return lookup.nameOf('regproc', oid) === null ? null : 'shared'
  }
  if (kind === 'schema') {
    if (typeof object === 'number') return lookup.nameOf('regnamespace', object) === null ? null : 'shared'
    lookup.oidNamed('regnamespace', `"${object.replaceAll('"', '""')}"`)
    return 'shared'
  }
  const relation = objects.relation(typeof object === 'number' ? object : lookup.oidNamed('regclass', object))
  if (relation === undefined) return null
  if (kind === 'column' && !columnsOf(relation).some(({ id, name }) => id === column || name === column)) {
    if (typeof column === 'number') return null
    throw new SqlFailure('UNKNOWN_COLUMN', [column, ''])
  }
  return isTable(relation.member) && isOwned(relation.member) ? 'owned' : 'shared'
}
