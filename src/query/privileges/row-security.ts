/** Row-level security (F28): who bypasses the policies of a table, and whose policies apply. */

import type { Actor, PrivilegeHolder } from '../../api/actor.ts'
import { must } from '../../lib/assert.ts'
import { underPolicies } from '../../sql/binder/under-policies.ts'
import type { StatementUses } from '../../sql/binder/uses.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { GatewaySession } from '../../sql/expression/gateway-state.ts'
import type { PolicyReader } from '../../sql/expression-binder/inputs.ts'
import { OWNERSHIP, RolePrivileges } from '../../sql/privileges/role-privileges.ts'
import { PUBLIC_ROLE } from '../../sql/schema/access.ts'
import { type Definitions, isTable, type TableDefinition } from '../../sql/schema/definition.ts'
import { databaseOf } from '../../sql/schema/namespace-names.ts'
import type { ViewDefinition } from '../../sql/schema/objects.ts'
import { policiesOf } from '../../sql/schema/policies.ts'
import { isSameRowSecurity } from '../../sql/schema/policy-codec.ts'
import { holderOfAuthor, isService } from './holders.ts'
import { authorsOfViews, isReadAsAuthor, mayRead } from './object-access.ts'

/** The part of a StatementCall that matters here. */
interface SecuredCall {
  readonly actor: Actor
  readonly definitions: Definitions
  readonly transaction?: { readonly schema: { readonly newest: Definitions } } | null
  readonly session?: Pick<GatewaySession, 'setting'>
}

/** F2: the schema that privileges come from. */
function newestSchemaOf({ definitions, transaction }: SecuredCall): Definitions {
  return transaction?.schema.newest ?? definitions
}

/**
 * The one schema that decides whose policies a plan has, and by which the plan is cached. The actor's is older than
 * newestSchemaOf() after a pause, and newer in a routine that keeps the snapshot of its caller.
 */
export function readersSchemaOf(call: SecuredCall): Definitions {
  return call.actor.holders?.[0]?.privileges.definitions ?? newestSchemaOf(call)
}

/** An account without holders has only the policies of PUBLIC. */
function holdersOf({ role, holders }: Actor, definitions: Definitions): readonly PrivilegeHolder[] {
  return holders ?? [{ role, privileges: RolePrivileges.of(definitions, PUBLIC_ROLE) }]
}

function owns({ privileges }: PrivilegeHolder, table: TableDefinition): boolean {
  return (privileges.on(table) & OWNERSHIP) !== 0
}

function isBound(holder: PrivilegeHolder, table: TableDefinition): boolean {
  const { rowSecurity } = table
  if (!rowSecurity?.isEnabled || isService(holder.role)) return false
  if (holder.privileges.definition?.bypassesRowSecurity) return false
  return rowSecurity.isForced || !owns(holder, table)
}

/** Whether the policies keep the current role, or an author of enclosing code, from some of the table's rows. */
export function isUnderPolicies(actor: Actor, definitions: Definitions, table: TableDefinition): boolean {
  return (
    table.rowSecurity !== undefined && holdersOf(actor, definitions).some((holder) => isBound(holder, table))
  )
}

/** F29: what statistics and errors may show of a table. */
export function mayReadAllRows(actor: Actor, definitions: Definitions, table: TableDefinition): boolean {
  return mayRead(actor, definitions, table) && !isUnderPolicies(actor, definitions, table)
}

/** F29: for whatever does not go through the binder. Throws SqlFailure. */
export function refuseUnderPolicies(
  { actor, definitions }: SecuredCall,
  table: TableDefinition,
  what: string,
  hint?: string,
): void {
  if (isUnderPolicies(actor, definitions, table)) throw underPolicies(what, table, hint)
}

/** F26: a view that is read through a grant has only the policies of its author. Any other view has both. */
function readersOf(
  call: SecuredCall,
  views: readonly ViewDefinition[] | undefined,
): readonly PrivilegeHolder[] {
  const schema = readersSchemaOf(call)
  const current = must(holdersOf(call.actor, schema)[0], 'current role')
  const authors = authorsOfViews(views).map((author) => holderOfAuthor(author, schema))
  return isReadAsAuthor(call.actor, call.definitions, views) ? authors : [current, ...authors]
}

/** checkPolicies() must follow the binding. */
export function policyReaderOf(call: SecuredCall): PolicyReader {
  return (table, views) =>
    readersOf(call, views)
      .filter((reader) => isBound(reader, table))
      .map(({ privileges }) =>
        policiesOf(table).filter(({ roles }) =>
          roles.some((role) => privileges.hasPrivilegesOf(role, databaseOf(table.namespace))),
        ),
      )
}

/** For each execution of a bound statement. Throws SqlFailure. */
export function checkPolicies(call: SecuredCall, { relations, securedTables }: StatementUses): void {
  const newest = newestSchemaOf(call)
  const { actor, definitions } = call
  for (const { relation: table, views, inPolicies = [] } of relations) {
    if (!isTable(table)) continue
    // F2: the snapshot of a transaction may have policies that no longer hold.
    const now = newest === definitions ? table : (newest.tableByOid(table.oid ?? 0) ?? table)
    if (!isSameRowSecurity(table.rowSecurity, now.rowSecurity))
      throw new SqlFailure('CONCURRENT_UPDATE', ['change of policies'])
    if (!table.rowSecurity?.isEnabled) continue
    const authors = [
      ...(isReadAsAuthor(actor, definitions, views) ? [] : (actor.holders?.slice(1) ?? [])),
      ...inPolicies.flatMap(({ author, depth }) =>
        depth < (views?.length ?? 0) ? [] : holderOfAuthor(author, newest),
      ),
    ]
    // F26: code must not see through its caller the rows that are hidden from its author.
    for (const author of authors.filter((one) => isBound(one, table) && !owns(one, table)))
      if (!readersOf(call, views).some(({ privileges }) => privileges.oid === author.privileges.oid))
        throw new SqlFailure('AUTHOR_UNDER_POLICIES', [table.name])
  }
  const [secured] = securedTables ?? []
  if (secured !== undefined && call.session?.setting('row_security') === 'off')
    throw new SqlFailure('ROW_SECURITY_OFF', [secured.name])
}
