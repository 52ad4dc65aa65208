/** The owner that CREATE DATABASE, CREATE SCHEMA or one of several actions of ALTER TABLE names (F25). */

import { ROLES_LEVEL } from '../../protocol/cluster-versions.ts'
import type { RoleName } from '../../sql/parser/role-syntax.ts'
import { securableOf } from '../../sql/privileges/securable.ts'
import type { Access } from '../../sql/schema/access.ts'
import { isOwned, isTable, type NamespaceMember } from '../../sql/schema/definition.ts'
import { ROOT_AUTHOR } from '../../sql/schema/objects.ts'
import { lookUpRelation } from '../../sql/schema/resolver.ts'
import type { CallbackRunnerOf, StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { isAdministrator } from '../privileges/holders.ts'
import { messageResult, type StatementCallback } from '../runtime/outcome.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { alterTableCallback } from '../schema/alter-table.ts'
import { warning } from './access-change.ts'
import { checkMember, ownRole } from './own-privileges.ts'
import { RESERVED_ROLES, roleText, withAccounts, withRoles } from './role-lookup.ts'

/** `create` gets what the new definition must have. As in released versions, an unknown role is no error. */
export function withNamedOwner(
  host: QueryHost,
  call: StatementCall,
  owner: RoleName | undefined,
  done: StatementCallback,
  create: (own: { readonly access?: Access }, done: StatementCallback) => void,
): void {
  if (owner === undefined) return create({}, done)
  const ignore = (): void => create({}, ignoring(call, owner, done))
  if (call.environment.clusterVersion < ROLES_LEVEL) return ignore()
  const own = ownRole(call)
  withRoles(
    host,
    call,
    [owner],
    done,
    (roles) => {
      const role = roles.find(owner)
      if (role === null || (role.oid !== ROOT_AUTHOR && RESERVED_ROLES.get(role.name) === role.oid))
        return ignore()
      checkMember(own, role)
      create(role.oid === ROOT_AUTHOR ? {} : { access: { owner: role.oid } }, done)
    },
    true,
  )
}

/** ALTER TABLE cannot change the owner together with other actions, so it warns of an OWNER TO that would have to. */
export const alterTableKeepingOwner: CallbackRunnerOf<'alter table', ReadDeps> = (
  host,
  call,
  statement,
  done,
  deps,
) => {
  const owner = statement.changes
    .flatMap((change) => (change.kind === 'no effect' && change.owner) || [])
    .at(-1)
  const found = owner === undefined ? null : lookUpRelation(call, statement.table)
  const alter = (end: StatementCallback): void => alterTableCallback(host, call, statement, end, deps)
  if (owner === undefined || found === null) alter(done)
  else withUnchangedOwner(host, call, found, owner, done, alter)
}

function withUnchangedOwner(
  host: QueryHost,
  call: StatementCall,
  member: NamespaceMember,
  owner: RoleName,
  done: StatementCallback,
  alter: (done: StatementCallback) => void,
): void {
  const current = securableOf(member).owner
  // The OWNER TO of a service has no effect on what belongs to root, and USER and STREAM tables have no owner.
  const isFixed =
    (call.actor.role === 'service' && current === ROOT_AUTHOR) || (isTable(member) && isOwned(member))
  if (isFixed || call.environment.clusterVersion < ROLES_LEVEL) return alter(done)
  withAccounts(host, call, [owner], done, (accounts) => {
    const name = roleText(call, owner)
    const account = accounts.get(name)
    const oid =
      name === 'root' || isAdministrator(account?.role ?? 'none')
        ? ROOT_AUTHOR
        : call.definitions.role(name)?.oid
    if (oid === current) return alter(done)
    if (oid === undefined && account === undefined) return alter(ignoring(call, owner, done))
    alter(ignoring(call, owner, done, 'OWNER TO takes effect only in an ALTER TABLE of its own'))
  })
}

function ignoring(
  call: StatementCall,
  owner: RoleName,
  done: StatementCallback,
  reason = `role "${roleText(call, owner)}" does not exist`,
): StatementCallback {
  const notice = warning(`the owner is ignored: ${reason}`)
  return (outcome) =>
    done(
      outcome.kind === 'result' && outcome.result.kind === 'done'
        ? messageResult(outcome.result.message, notice)
        : outcome,
    )
}
