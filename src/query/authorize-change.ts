/** The one check that every schema change passes (F24, F25): by the account role, or else by ownership and grants. */

import { SqlFailure } from '../sql/errors/failure.ts'
import { maskOf } from '../sql/privileges/securable.ts'
import { type Definitions, isOwned } from '../sql/schema/definition.ts'
import { canonicalDatabase } from '../sql/schema/namespace-names.ts'
import { ROOT_AUTHOR, SERVICE_AUTHOR } from '../sql/schema/objects.ts'
import type { SchemaChange } from '../sql/schema/schema-change.ts'
import { isTemporaryChange } from '../sql/schema/temporary-changes.ts'
import { usesGrantsIn } from './authorization.ts'
import type { StatementCall } from './call.ts'
import { authorizeChangeByGrants } from './privileges/granted-changes.ts'
import {
  accountRoleOid,
  actingRole,
  grantedRole,
  isAdministrator,
  isService,
  withoutGrants,
} from './privileges/holders.ts'
import { withFirstAccess } from './privileges/new-objects.ts'
import { authorizeChangeByRole, authorizeOwnedTables } from './privileges/schema-changes.ts'
import { changeQuotaFailure } from './privileges/schema-quota.ts'
import { removedNames } from './privileges/temporary-access.ts'

export interface ProposedChange extends SchemaChange {
  /** For statements on privileges, whose rules are their own: the runner has authorized all of it. */
  readonly isAuthorized?: true
}

/** The privileges with which a statement may change a table of another owner. */
const ON_TABLES: Readonly<Record<string, number>> = {
  truncate: maskOf('truncate'),
  'create trigger': maskOf('trigger'),
}

/** F26: the author of the code that the statement writes. Throws SqlFailure. */
export function authorOf({ actor, environment }: Pick<StatementCall, 'actor' | 'environment'>): number {
  // The role `user` writes code only into its own tables, where it can call no routine.
  const hasNoGrants =
    actor.role === 'user' &&
    !actor.holders?.[0]?.privileges.mayConnect(canonicalDatabase(environment.database))
  return actingRole(
    hasNoGrants ? { ...actor, role: 'service' } : actor,
    canonicalDatabase(environment.database),
  )
}

/**
 * Returns the change with the owners and grants of its new objects. `committed` is null outside a transaction. Throws
 * SqlFailure.
 */
export function authorizedChange<Change extends Partial<ProposedChange>>(
  call: StatementCall,
  change: Change,
  committed: Definitions | null,
): Change {
  const { actor, definitions, environment, parsed } = call
  const { kind, at } = parsed.statement
  // A REVOKE can enlarge a definition, and must work in a full schema.
  if (change.isAuthorized && !isTemporaryChange(change, definitions)) return change
  const overQuota = changeQuotaFailure(actor, definitions, change, at)
  if (overQuota !== null) throw overQuota
  if (change.isAuthorized) return change
  if (isAllowedByRole(call, change, committed)) {
    authorizeOwnedTables(actor, change, definitions, at)
    // F11: a temporary object belongs to its creator.
    const owner =
      !isAdministrator(actor.role) && isTemporaryChange(change, definitions) ? SERVICE_AUTHOR : ROOT_AUTHOR
    if (owner === ROOT_AUTHOR && !definitions.hasPrivileges) return change
    const role = actor.holders?.[0]?.privileges.oid ?? accountRoleOid(actor, definitions)
    return withFirstAccess(change, definitions, { owner, role })
  }
  authorizeChangeByGrants(actor, change, definitions, ON_TABLES[kind] ?? 0, at)
  const { namespaces = [], tables = [], objects = [] } = change
  const creates =
    namespaces.some(({ before }) => before === 0) ||
    tables.some(({ id }) => id === 0) ||
    objects.some(({ oid }) => definitions.objectByOid(oid) === null)
  if (!creates) return change
  const owner = grantedRole(actor, canonicalDatabase(environment.database))
  return withFirstAccess(change, definitions, { owner, role: owner })
}

/** Throws SqlFailure if the account role does not allow it, and no grant could. */
function isAllowedByRole(
  call: StatementCall,
  change: Partial<SchemaChange>,
  committed: Definitions | null,
): boolean {
  const { actor, definitions, parsed, executor } = call
  if (isAdministrator(actor.role)) return true
  const mayUseGrants = actor.holders !== undefined
  if (mayUseGrants) {
    const { namespaces = [], tables = [] } = change
    // The role `user` changes only USER and STREAM tables, with their sequences.
    const isOfUser =
      actor.role === 'user' &&
      namespaces.length === 0 &&
      tables.length > 0 &&
      tables.every(({ after }) => after !== null && isOwned(after))
    if (!isService(actor.role) && !isOfUser) return false
  }
  try {
    const byRole = withoutGrants(actor)
    // F11: whether a service may drop something depends on what its name means in the newest schema.
    if (mayUseGrants || removedNames(parsed.statement) !== null)
      executor.authorizeCall({ actor: byRole, parsed }, call)
    if (mayUseGrants && parsed.statement.kind === 'drop extension') return false
    authorizeChangeByRole(byRole, change, definitions, committed, parsed.statement.at)
    return true
  } catch (error) {
    if (error instanceof SqlFailure && mayUseGrants && isService(actor.role) && usesGrants(call)) return false
    throw error
  }
}

function usesGrants({ actor, environment, parsed }: StatementCall): boolean {
  return parsed.statement.kind.endsWith(' database') || usesGrantsIn(actor, environment)
}
