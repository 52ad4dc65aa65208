/** GRANT and REVOKE of roles (F24). */

import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import { PREDEFINED_ROLES } from '../../sql/privileges/role-names.ts'
import { roleByOid } from '../../sql/privileges/role-privileges.ts'
import type { RoleMembership } from '../../sql/schema/access.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { ROOT_AUTHOR, type RoleDefinition } from '../../sql/schema/objects.ts'
import type { RunnerOf } from '../call.ts'
import { message } from '../runtime/outcome.ts'
import { warning } from '../runtime/reports.ts'
import { AccessChange } from './access-change.ts'
import { ownRole } from './own-privileges.ts'
import { type FoundRole, findRoles, RESERVED_ROLES } from './role-lookup.ts'

type NamedRole = Pick<FoundRole, 'name' | 'oid'>

/** Throws SqlFailure. */
export function grantRole(
  change: AccessChange,
  role: NamedRole,
  member: NamedRole,
  grantor: number,
  isAdmin: boolean,
): void {
  // Root and kvorum_service stand for account roles, which no membership conveys.
  if (!PREDEFINED_ROLES.includes(role.oid) && RESERVED_ROLES.get(role.name) === role.oid)
    throw new SqlFailure('INVALID_GRANT', [`role "${role.name}" cannot have explicit members`])
  // Root needs no membership.
  if (member.oid === ROOT_AUTHOR) return
  const definition = change.role(member.oid)
  if (definition === null)
    throw new SqlFailure('INVALID_GRANT', [`role "${member.name}" cannot be a member of any role`])
  if (reachedFrom(change, role.oid).has(member.oid))
    throw new SqlFailure('INVALID_GRANT', [`role "${role.name}" is a member of role "${member.name}"`])
  const old = definition.memberships.find((one) => one.role === role.oid)
  if (old === undefined || (isAdmin && !old.isAdmin))
    change.put(withMembership(definition, role.oid, { role: role.oid, grantor, isAdmin }))
}

/** Returns false if it is no direct member. */
export function revokeRole(change: AccessChange, role: number, member: number, isOption: boolean): boolean {
  const definition = change.role(member)
  const old = definition?.memberships.find((one) => one.role === role)
  if (definition !== null && old !== undefined)
    change.put(withMembership(definition, role, isOption ? { ...old, isAdmin: false } : null))
  return old !== undefined
}

function hasAdminOption(change: AccessChange, member: number, role: number): boolean {
  return [...reachedFrom(change, member)].some((oid) =>
    change.role(oid)?.memberships.some((one) => one.role === role && one.isAdmin),
  )
}

function withMembership(member: RoleDefinition, role: number, added: RoleMembership | null): RoleDefinition {
  const others = member.memberships.filter((one) => one.role !== role)
  return { ...member, memberships: added === null ? others : [...others, added] }
}

function reachedFrom(change: AccessChange, oid: number): ReadonlySet<number> {
  // The loop also visits the roles that it adds.
  const reached = new Set([oid])
  for (const each of reached) for (const { role } of change.role(each)?.memberships ?? []) reached.add(role)
  return reached
}

/** As in PostgreSQL 15, a role inherits from all of its roles or from none, so a grant can only confirm that. */
function checkInheritance(definitions: Definitions, member: NamedRole, inherits: boolean | undefined): void {
  if (inherits === undefined || inherits === (roleByOid(definitions, member.oid)?.inherits ?? inherits))
    return
  throw notSupported(
    `INHERIT ${`${inherits}`.toUpperCase()} for a member with ${inherits ? 'NOINHERIT' : 'INHERIT'}`,
    `run ALTER ROLE "${member.name}" ${inherits ? 'INHERIT' : 'NOINHERIT'}, which affects all of its memberships`,
  )
}

export const grantOrRevokeRole: RunnerOf<'grant role' | 'revoke role'> = function* (call, statement) {
  const { kind, isOption } = statement
  const own = ownRole(call)
  const change = new AccessChange(call)
  const grantor = own?.privileges.oid ?? ROOT_AUTHOR
  // This comes first, so that no other role learns which accounts exist.
  for (const { text } of statement.roles)
    if (
      own !== null &&
      !hasAdminOption(change, grantor, call.definitions.role(text)?.oid ?? RESERVED_ROLES.get(text) ?? 0)
    )
      throw new SqlFailure('ADMIN_OPTION_ONLY', [text, own.name])
  const roles = yield* findRoles(call, [...statement.roles, ...statement.members])
  let missing = ''
  for (const role of statement.roles.map((name) => roles.get(name))) {
    if (own !== null && !hasAdminOption(change, grantor, role.oid))
      throw new SqlFailure('ADMIN_OPTION_ONLY', [role.name, own.name])
    for (const member of statement.members.map((name) => roles.get(name))) {
      checkInheritance(call.definitions, member, statement.inherits)
      if (statement.endsOption === true) revokeRole(change, role.oid, member.oid, true)
      if (kind === 'grant role') grantRole(change, role, member, grantor, isOption)
      else if (!revokeRole(change, role.oid, member.oid, isOption))
        missing ||= `role "${member.name}" is not a member of role "${role.name}"`
    }
  }
  const notice = missing === '' ? undefined : warning('01000', missing)
  return yield* change.propose(message(kind.toUpperCase(), notice))
}
