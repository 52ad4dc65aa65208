/** Denials (F24): PostgreSQL's errors for a missing privilege, with the statement that would give it. */

import type { Actor } from '../../api/actor.ts'
import type { SqlRole } from '../../engine/accounts/account.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { quoteName } from '../../sql/functions/quotes.ts'
import { OWNERSHIP, type RolePrivileges } from '../../sql/privileges/role-privileges.ts'
import { maskOf } from '../../sql/privileges/securable.ts'
import { PRIVILEGES } from '../../sql/schema/access.ts'
import { isTable, type NamespaceDefinition, type TableDefinition } from '../../sql/schema/definition.ts'
import { databaseOf, schemaName } from '../../sql/schema/namespace-names.ts'
import { objectKindOf } from '../../sql/schema/object-kinds.ts'
import type { SchemaObject } from '../../sql/schema/objects.ts'

/** A role that lacks a privilege, and its name. */
export interface DeniedRole {
  readonly privileges: RolePrivileges
  readonly name: string
}

/** The first holder that allows() has found wanting. Null if the actor has no holders. */
export function deniedRole(
  { user, holders }: Actor,
  byRole: (role: SqlRole) => boolean,
  byGrant: (privileges: RolePrivileges) => boolean,
): DeniedRole | null {
  const { privileges } = holders?.find((one) => !byRole(one.role) && !byGrant(one.privileges)) ?? {}
  return privileges === undefined ? null : { privileges, name: privileges.definition?.name ?? user }
}

/** Any privilege in `needed` would do. `target` is the object as GRANT names it. */
function denial(
  noun: string,
  name: string,
  target: string,
  needed: number,
  role: string,
  at: number,
): SqlFailure {
  if (needed === OWNERSHIP)
    return new SqlFailure('OWNER_ONLY', [`${noun} ${name}`, target, quoteName(role)], at)
  const privilege = PRIVILEGES.find((each) => (maskOf(each) & needed) !== 0) ?? 'all'
  const granted = `${privilege.toUpperCase()} ON ${target.replace(/^VIEW /, 'TABLE ')} TO ${quoteName(role)}`
  return new SqlFailure('PERMISSION_DENIED', [`${noun} ${name}`, granted], at)
}

export function databaseDenial(role: string, database: string, needed: number, at = -1): SqlFailure {
  return denial('database', database, `DATABASE ${quoteName(database)}`, needed, role, at)
}

export function schemaDenial(
  { privileges, name: role }: DeniedRole,
  namespace: Pick<NamespaceDefinition, 'name'>,
  needed: number,
  at = -1,
): SqlFailure {
  const database = databaseOf(namespace.name)
  if (!privileges.mayConnect(database)) return databaseDenial(role, database, maskOf('connect'), at)
  const name = schemaName(privileges.definitions, namespace.name)
  return denial('schema', name, `SCHEMA ${quoteName(name)}`, needed, role, at)
}

/** It names the schema instead, if that is what the role cannot use. */
export function objectDenial(
  role: DeniedRole,
  object: TableDefinition | SchemaObject,
  needed: number,
  at = -1,
): SqlFailure {
  const { privileges } = role
  const { namespace, name } = object
  if (object.kind === 'publication')
    return denial(object.kind, name, `PUBLICATION ${quoteName(name)}`, needed, role.name, at)
  if (!privileges.mayUseSchema(namespace)) return schemaDenial(role, { name: namespace }, maskOf('usage'), at)
  const isProcedure = object.kind === 'routine' && object.isProcedure
  const noun = isTable(object) ? 'table' : isProcedure ? 'procedure' : objectKindOf(object).noun
  const qualified = `${quoteName(schemaName(privileges.definitions, namespace))}.${quoteName(name)}`
  return denial(noun, name, `${noun.toUpperCase()} ${qualified}`, needed, role.name, at)
}
