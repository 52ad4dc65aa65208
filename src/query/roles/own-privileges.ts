/** The privileges with which a statement changes roles, owners and grants (F24, F26). */

import { SqlFailure } from '../../sql/errors/failure.ts'
import { OWNERSHIP, RolePrivileges } from '../../sql/privileges/role-privileges.ts'
import { maskOf } from '../../sql/privileges/securable.ts'
import { canonicalDatabase } from '../../sql/schema/namespace-names.ts'
import { usesGrantsIn } from '../authorization.ts'
import type { StatementCall } from '../call.ts'
import { type DeniedRole, databaseDenial, objectDenial, schemaDenial } from '../privileges/denials.ts'
import { grantedRole, isAdministrator } from '../privileges/holders.ts'
import type { OwnedObject } from './access-change.ts'
import type { FoundRole } from './role-lookup.ts'

/** Null for an administrator, who may do anything. No other account role helps here. Throws SqlFailure. */
export function ownRole({ actor, environment, definitions }: StatementCall): DeniedRole | null {
  if (isAdministrator(actor.role)) return null
  const privileges = RolePrivileges.of(
    definitions,
    grantedRole(actor, canonicalDatabase(environment.database)),
  )
  return { privileges, name: privileges.definition?.name ?? actor.user }
}

/** The errors of a lookup would show the objects of a database to a role without CONNECT. Throws SqlFailure. */
export function checkConnected({ actor, environment }: StatementCall): void {
  if (!isAdministrator(actor.role) && !usesGrantsIn(actor, environment))
    throw databaseDenial(actor.user, canonicalDatabase(environment.database), maskOf('connect'))
}

export function privilegesOn(privileges: RolePrivileges, target: OwnedObject): number {
  if (typeof target === 'string') return privileges.onDatabase(target)
  return 'kind' in target ? privileges.onNamed(target) : privileges.onSchema(target)
}

export function denialOn(role: DeniedRole, target: OwnedObject, needed = OWNERSHIP): SqlFailure {
  if (typeof target === 'string') return databaseDenial(role.name, target, needed)
  return 'kind' in target ? objectDenial(role, target, needed) : schemaDenial(role, target, needed)
}

/** Throws SqlFailure. */
export function checkMember(own: DeniedRole | null, role: FoundRole): void {
  if (own !== null && !own.privileges.isMemberOf(role.oid))
    throw new SqlFailure('MEMBER_ONLY', [role.name, own.name])
}
