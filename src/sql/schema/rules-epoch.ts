/**
 * The rules epoch (F2). The version of a table does not cover the functions of its triggers, or the tables that its
 * cascades reach. Both decide whether a write may be a write plan, so such a plan also carries this epoch.
 * Neither does the version cover the roles, schema and database by which a statement was authorized.
 */

import type { WriteTemplate } from '../write-format/write-plan.ts'
import { changesAccess } from './access-changes.ts'
import { type Definitions, type TableDefinition, triggersOf } from './definition.ts'
import { gatewayExpressionsOf } from './gateway-expressions.ts'
import { isSameRowSecurity } from './policy-codec.ts'
import type { SchemaChange } from './schema-change.ts'

/** Without routines or gateway expressions the epoch stays 0, as it must before cluster version 17. */
export function changesRules(
  { tables, objects = [] }: SchemaChange,
  before: Definitions,
  after: Definitions,
): boolean {
  if (!before.hasRoutines && !after.hasRoutines)
    return tables.some(
      ({ after: table }) =>
        (table?.pending ?? table)?.foreignKeys && table && reachesGatewayExpressions(table, after),
    )
  return (
    objects.some(({ oid }) => before.objectByOid(oid)?.kind === 'routine') ||
    tables.some((table) => hasRules(before.tableById(table.id)) || hasRules(table.after))
  )
}

/** Without roles, owners, grants and policies it is false, as it must be before cluster version 17. */
export function changesPrivileges(
  { namespaces, tables, objects = [] }: SchemaChange,
  before: Definitions,
): boolean {
  return (
    namespaces.some(({ name, after }) => changesAccess(before.namespace(name, 'postgres'), after)) ||
    tables.some(({ id, after }) => changesAccess(before.tableById(id), after)) ||
    changesPolicies(tables, before) ||
    objects.some(({ oid, after }) => changesAccess(before.objectByOid(oid), after))
  )
}

/** Whether it changes the row-level security of an existing table. */
export function changesPolicies(tables: SchemaChange['tables'], before: Definitions): boolean {
  return tables.some(
    ({ id, after }) =>
      id !== 0 && after !== null && !isSameRowSecurity(before.tableById(id)?.rowSecurity, after.rowSecurity),
  )
}

function reachesGatewayExpressions(table: TableDefinition, definitions: Definitions): boolean {
  return [...withDescendants(table, definitions)].some((each) => gatewayExpressionsOf(each).length > 0)
}

/** The table, and those that reference it, directly or not. */
function withDescendants(table: TableDefinition, definitions: Definitions): ReadonlySet<TableDefinition> {
  // The loop also visits the tables that it adds.
  const reached = new Set([table])
  for (const each of reached)
    for (const child of definitions.tablesReferencing(each.oid ?? 0)) reached.add(child)
  return reached
}

function hasRules(table: TableDefinition | null): boolean {
  return (table?.triggers ?? table?.foreignKeys) !== undefined
}

/** What matters here of a write plan, before or after its compilation. */
type RuledWrite =
  | {
      readonly kind: 'insert'
      readonly table: number
      readonly conflict: { readonly assignments: unknown } | null
    }
  | { readonly kind: Exclude<WriteTemplate['kind'], 'insert'>; readonly target: { readonly table: number } }

/** Whether a write that was planned at `rulesEpoch` could miss a trigger, although its table's version is current. */
export function hasOutdatedRules(write: RuledWrite, rulesEpoch: number, definitions: Definitions): boolean {
  if (rulesEpoch === definitions.rulesEpoch) return false
  if (write.kind === 'select' || (write.kind === 'insert' && !write.conflict?.assignments)) return false
  const table = definitions.tableById(write.kind === 'insert' ? write.table : write.target.table)
  return table?.triggers !== undefined || definitions.tablesReferencing(table?.oid ?? 0).length > 0
}

/** Whether nothing that a write to `table` relied on in `planned` differs in `newest`, whatever their epochs are. */
export function hasSameRules(table: TableDefinition, planned: Definitions, newest: Definitions): boolean {
  for (const { id } of withDescendants(table, newest))
    if (planned.tableById(id) !== newest.tableById(id)) return false
  return triggersOf(table).every(
    ({ routine }) => planned.objectByOid(routine) === newest.objectByOid(routine),
  )
}
