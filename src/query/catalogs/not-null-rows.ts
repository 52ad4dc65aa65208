/**
 * NOT NULL in pg_constraint (P29): that of domains from version 17 on, and that of columns from version 18 on.
 * pg_dump 18 reads nothing else, so its dumps would silently lose the constraint.
 */

import { isServedAs } from '../../protocol/postgres-versions.ts'
import { defaultName } from '../../sql/ddl/default-names.ts'
import { notNullNames } from '../../sql/ddl/not-null-names.ts'
import { quoteIdentifier } from '../../sql/functions/postgres/strings.ts'
import { liveColumns, type TableDefinition } from '../../sql/schema/definition.ts'
import { parentOf } from '../../sql/schema/partitions.ts'
import type { SystemRow } from '../system/system-row.ts'
import { type CatalogObjects, FIRST_DEFAULT_OID } from './objects.ts'

/** A constraint has the OID of its domain, or that which its column's default would have. */
export function* notNullRows(objects: CatalogObjects): Generator<SystemRow> {
  const { environment, definitions } = objects.reader
  const common = { contype: 'n', convalidated: true }
  if (!isServedAs(environment, 17)) return
  for (const { oid, name, namespace, isNullable, checks } of objects.membersOfKind('domain')) {
    if (isNullable) continue
    const conname = defaultName(name, [], 'not_null', 'postgres', (taken) =>
      checks.some((check) => check.name === taken),
    )
    yield { ...common, oid, conname, connamespace: objects.namespaceOid(namespace), contypid: oid }
  }
  if (!isServedAs(environment, 18)) return
  for (const table of objects.tables()) {
    const parent = parentOf(definitions, table)
    const inherited = requiredColumns(parent)
    for (const [conname, { id, name }] of notNullNames(table, parent))
      yield {
        ...common,
        oid: objects.defaultOid(table, id),
        conname,
        connamespace: objects.namespaceOid(table.namespace),
        conrelid: table.oid ?? 0,
        conkey: [id],
        conislocal: !inherited.has(name),
        coninhcount: Number(inherited.has(name)),
      }
  }
}

function requiredColumns(table: TableDefinition | null): ReadonlySet<string> {
  return new Set(table && liveColumns(table).flatMap(({ name, isNullable }) => (isNullable ? [] : name)))
}

/** For pg_get_constraintdef(). Returns null for the OID of anything else. */
export function notNullText(objects: CatalogObjects, oid: number): string | null {
  const { environment } = objects.reader
  if (oid >= FIRST_DEFAULT_OID) {
    const column = isServedAs(environment, 18) ? objects.columnOfDefaultOid(oid) : undefined
    return column?.isNullable === false ? `NOT NULL ${quoteIdentifier(column.name)}` : null
  }
  const domain = isServedAs(environment, 17) ? objects.owner(oid) : null
  return domain?.kind === 'domain' && domain.oid === oid && !domain.isNullable ? 'NOT NULL' : null
}
