/** Authorization of a planned schema change (F25), which shows what its statement's names do not. */

import type { Actor } from '../../api/actor.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { columnsOf } from '../../sql/expression/expression.ts'
import { sequencesIn } from '../../sql/expression-binder/bind-sequence-call.ts'
import { quoteName } from '../../sql/functions/quotes.ts'
import { DATABASE_OWNER_ROLE } from '../../sql/privileges/securable.ts'
import {
  changedTriggers,
  type Definitions,
  foreignKeysOf,
  isOwned,
  liveColumns,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { gatewayExpressionsOf, routinesUsedBy } from '../../sql/schema/gateway-expressions.ts'
import { schemaName } from '../../sql/schema/namespace-names.ts'
import { ROOT_AUTHOR, type RoutineDefinition, SERVICE_AUTHOR } from '../../sql/schema/objects.ts'
import { routineOf } from '../../sql/schema/routines.ts'
import type { SchemaChange } from '../../sql/schema/schema-change.ts'
import { tableOfView } from '../../sql/schema/view-table.ts'
import { allows, isAdministrator, isService, withoutGrants } from './holders.ts'
import { authorizeAccess, mayDrawFrom, mayExecute, mayWrite } from './object-access.ts'
import { authorizeTemporaryRename } from './temporary-access.ts'

/** The rules for account roles. `committed` is null outside a transaction. Throws SqlFailure. */
export function authorizeChangeByRole(
  actor: Actor,
  { tables = [], objects = [] }: Partial<SchemaChange>,
  definitions: Definitions,
  committed: Definitions | null,
  at: number,
): void {
  const { role } = actor
  if (isAdministrator(role)) return
  // CASCADE drops the sources whose filters use a column.
  if (objects.some(({ after }) => after?.kind === 'topic'))
    throw new SqlFailure('ADMIN_ONLY', ['ALTER TOPIC'], at)
  // F25: services change only their own routines, also through CASCADE.
  for (const { oid, after } of objects) {
    const old = definitions.objectByOid(oid)
    if ((old ?? after)?.kind === 'publication')
      throw new SqlFailure('ADMIN_ONLY', ['changing publications'], at)
    if (old?.kind === 'routine' && (old.author !== SERVICE_AUTHOR || !isService(role)))
      throw new SqlFailure('NOT_OWNER', [`${old.isProcedure ? 'procedure' : 'function'} ${old.name}`], at)
    if (after?.kind === 'routine') authorizeOverload(definitions, after, at)
    if (old?.kind === 'view' && after?.kind === 'view')
      authorizeTriggers(actor, definitions, tableOfView(old), tableOfView(after), at)
    authorizeTemporaryRename(old, after, at)
  }
  for (const { id, after } of tables) {
    const table = definitions.tableById(id)
    if (after !== null) authorizeDefaults(actor, definitions, table, after, at)
    if (after !== null && isOwned(after)) authorizeOwnedExpressions(definitions, table, after, at)
    if (table === null) continue
    authorizeTemporaryRename(table, after?.pending ?? after, at)
    if (after !== null) authorizeTriggers(actor, definitions, table, after, at)
    // CASCADE drops the foreign keys of tables that the statement does not name.
    if (after !== null && foreignKeysOf(after).length < foreignKeysOf(table).length)
      authorizeAccess(actor, definitions, table, { use: 'alter' }, at)
    // P13: the lock would keep all other users from writing until the transaction ends.
    if (!isService(role) && committed?.tableById(id) != null)
      throw new SqlFailure(
        'NOT_PERMITTED',
        [`alter table '${table.namespace}.${table.name}' inside a transaction`],
        at,
      )
  }
}

/**
 * F27: a new USER or STREAM table could hide another table on a search path, so it needs CREATE in a schema that a
 * role owns, or that was created in `postgres` and has grants. Throws SqlFailure.
 */
export function authorizeOwnedTables(
  actor: Actor,
  { tables = [] }: Partial<SchemaChange>,
  definitions: Definitions,
  at: number,
): void {
  for (const { id, after } of tables) {
    const schema =
      id === 0 && after && isOwned(after) ? definitions.namespace(after.namespace, 'postgres') : null
    if (schema === null) continue
    const { owner = ROOT_AUTHOR, grants } = schema.access ?? {}
    const isOfRole = ![ROOT_AUTHOR, SERVICE_AUTHOR, DATABASE_OWNER_ROLE].includes(owner)
    const needsGrant = isOfRole || (schema.dialect === 'postgres' && grants !== undefined)
    if (!needsGrant || allows(actor, isService, (privileges) => privileges.mayCreateIn(schema.name))) continue
    const name = schemaName(definitions, schema.name)
    const grant = `CREATE ON SCHEMA ${quoteName(name)} TO ${quoteName(actor.user)}`
    throw new SqlFailure('PERMISSION_DENIED', [`schema ${name}`, grant], at)
  }
}

/** F26: a new overload could capture even the qualified calls of an administrator's routine. */
export function authorizeOverload(
  definitions: Definitions,
  { oid, namespace, name, author }: RoutineDefinition,
  at: number,
): void {
  const overloads = definitions.routines(namespace, name)
  const higher = overloads.find(
    (one) => one.author !== author && [ROOT_AUTHOR, SERVICE_AUTHOR].includes(one.author),
  )
  if (higher === undefined || overloads.some((one) => one.oid === oid)) return
  const creator = higher.author === ROOT_AUTHOR ? 'an administrator' : 'a service'
  throw new SqlFailure('NOT_PERMITTED', [`overload '${name}', which ${creator} created`], at)
}

/** F25: a service changes only the triggers of services, and only on shared tables that it may alter. */
function authorizeTriggers(
  actor: Actor,
  definitions: Definitions,
  table: TableDefinition,
  after: TableDefinition,
  at: number,
): void {
  for (const trigger of changedTriggers(table, after)) {
    authorizeAccess(actor, definitions, table, { use: 'alter' }, at)
    if (isOwned(table)) throw new SqlFailure('ADMIN_ONLY', ['triggers on USER and STREAM tables'], at)
    if (trigger.author !== SERVICE_AUTHOR)
      throw new SqlFailure(
        'NOT_PERMITTED',
        [`change trigger '${trigger.name}', which an administrator created`],
        at,
      )
    const routine = after.triggers?.includes(trigger) ? routineOf(definitions, trigger.routine) : null
    if (routine !== null && !mayExecute(actor, routine))
      throw new SqlFailure('NOT_PERMITTED', [`execute function '${routine.name}'`], at)
  }
}

/** F26: a routine could pass on the rows of all users, so only an administrator may attach one. */
function authorizeOwnedExpressions(
  definitions: Definitions,
  before: TableDefinition | null,
  after: TableDefinition,
  at: number,
): void {
  const callsOf = (table: TableDefinition): string[] =>
    gatewayExpressionsOf(table.pending ?? table).flatMap((stored) =>
      routinesUsedBy(stored, definitions).map(({ oid }) =>
        [oid, stored.gateway.author, ...columnsOf(stored.expression), stored.source].join(),
      ),
    )
  const known = new Set(before && callsOf(before))
  if (callsOf(after).some((call) => !known.has(call)))
    throw new SqlFailure('ADMIN_ONLY', ['stored functions in the definitions of USER and STREAM tables'], at)
}

/** P6: a default draws values without a privilege, so a new one must not open a sequence to the role. */
export function authorizeDefaults(
  actor: Actor,
  definitions: Definitions,
  before: TableDefinition | null,
  after: TableDefinition,
  at: number,
): void {
  // An OID that is computed, or not yet in use, can become that of a sequence in another database.
  const isUnbound = (oid: number | null): boolean =>
    oid === null ||
    (definitions.objectByOid(oid) === null &&
      !after.columns.some((column) => column.default?.dependsOn?.some((each) => each.oid === oid)))
  const closed = new Set(
    defaultSequences(after).filter(
      (oid) => !mayDrawFrom(actor, definitions, oid) || (!isService(actor.role) && isUnbound(oid)),
    ),
  )
  if (closed.size === 0) return
  for (const table of definitions.tables) {
    const shared = defaultSequences(table).filter((oid) => closed.has(oid))
    if (shared.length > 0 && (table === before || mayWrite(withoutGrants(actor), definitions, table)))
      for (const oid of shared) closed.delete(oid)
  }
  if (closed.size > 0)
    throw new SqlFailure('NOT_PERMITTED', ["use another table's sequence in a column default"], at)
}

function defaultSequences(table: TableDefinition): (number | null)[] {
  return liveColumns(table).flatMap(({ default: stored }) =>
    stored === null ? [] : sequencesIn(stored.expression, stored.values),
  )
}
