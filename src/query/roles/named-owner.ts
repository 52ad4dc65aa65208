/** The owner that CREATE DATABASE, CREATE SCHEMA or one of several actions of ALTER TABLE names (F25). */

import type { StatementResult } from '../../api/sql.ts'
import { ROLES_LEVEL } from '../../protocol/cluster-versions.ts'
import type { MayPause, Pauses } from '../../sql/expression/pauses.ts'
import type { RoleName } from '../../sql/parser/role-syntax.ts'
import { securableOf } from '../../sql/privileges/securable.ts'
import type { Access } from '../../sql/schema/access.ts'
import { isOwned, isTable, type NamespaceMember } from '../../sql/schema/definition.ts'
import { ROOT_AUTHOR } from '../../sql/schema/objects.ts'
import { lookUpRelation } from '../../sql/schema/resolver.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import { isAdministrator } from '../privileges/holders.ts'
import { resultOf } from '../runtime/driver.ts'
import { message } from '../runtime/outcome.ts'
import { warning } from '../runtime/reports.ts'
import { alterTable } from '../schema/alter-table.ts'
import { checkMember, ownRole } from './own-privileges.ts'
import { findAccounts, findRoles, RESERVED_ROLES, roleText } from './role-lookup.ts'

/** `create` gets what the new definition must have. As in released versions, an unknown role is no error. */
export function* withNamedOwner(
  call: StatementCall,
  owner: RoleName | undefined,
  create: (own: { readonly access?: Access }) => MayPause<StatementResult>,
): Pauses<StatementResult> {
  if (owner === undefined) return yield* resultOf(create({}))
  const oid = yield* newOwner(call, owner)
  const result = yield* resultOf(
    create(oid === null || oid === ROOT_AUTHOR ? {} : { access: { owner: oid } }),
  )
  return oid === null ? withIgnoredOwner(result, missingRole(call, owner)) : result
}

/** Null if no such role can own a database or a schema. */
function* newOwner(call: StatementCall, owner: RoleName): Pauses<number | null> {
  if (call.environment.clusterVersion < ROLES_LEVEL) return null
  const own = ownRole(call)
  const role = (yield* findRoles(call, [owner], true)).find(owner)
  if (role === null || (role.oid !== ROOT_AUTHOR && RESERVED_ROLES.get(role.name) === role.oid)) return null
  checkMember(own, role)
  return role.oid
}

/** ALTER TABLE cannot change the owner together with other actions, so it warns of an OWNER TO that would have to. */
export const alterTableKeepingOwner: RunnerOf<'alter table'> = function* (call, statement) {
  const owner = statement.changes
    .flatMap((change) => (change.kind === 'no effect' && change.owner) || [])
    .at(-1)
  const found = owner && lookUpRelation(call, statement.table)
  const reason = owner && found ? yield* whyIgnored(call, found, owner) : null
  const result = yield* resultOf(alterTable(call, statement))
  return reason === null ? result : withIgnoredOwner(result, reason)
}

/** Null if the OWNER TO would change nothing anyway. */
function* whyIgnored(call: StatementCall, member: NamespaceMember, owner: RoleName): Pauses<string | null> {
  const current = securableOf(member).owner
  // The OWNER TO of a service has no effect on what belongs to root, and USER and STREAM tables have no owner.
  const isFixed =
    (call.actor.role === 'service' && current === ROOT_AUTHOR) || (isTable(member) && isOwned(member))
  if (isFixed || call.environment.clusterVersion < ROLES_LEVEL) return null
  const name = roleText(call, owner)
  const account = (yield* findAccounts(call, [owner])).get(name)
  const oid =
    name === 'root' || isAdministrator(account?.role ?? 'none')
      ? ROOT_AUTHOR
      : call.definitions.role(name)?.oid
  if (oid === current) return null
  if (oid === undefined && account === undefined) return missingRole(call, owner)
  return 'OWNER TO takes effect only in an ALTER TABLE of its own'
}

function missingRole(call: StatementCall, owner: RoleName): string {
  return `role "${roleText(call, owner)}" does not exist`
}

function withIgnoredOwner(result: StatementResult, reason: string): StatementResult {
  return result.kind === 'done'
    ? message(result.message, warning('01000', `the owner is ignored: ${reason}`))
    : result
}
