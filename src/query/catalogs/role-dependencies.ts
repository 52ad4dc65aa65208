/**
 * The rows of pg_shdepend: the objects that a role owns ('o'), has privileges on ('a') or has a policy on ('r'). They
 * cover the databases, and what the reader may see in the current one. As in PostgreSQL, built-in roles have no rows.
 */

import { type Securable, securableDatabase, securableOf } from '../../sql/privileges/securable.ts'
import { CATALOG_OIDS, type CatalogName } from '../../sql/schema/catalog-columns.ts'
import { isTable } from '../../sql/schema/definition.ts'
import { canonicalDatabase, databaseOid } from '../../sql/schema/namespace-names.ts'
import { isUserType } from '../../sql/schema/objects.ts'
import { FIRST_OID } from '../../sql/schema/oids.ts'
import { policiesOf } from '../../sql/schema/policies.ts'
import type { SystemRow } from '../system/system-row.ts'
import { schemaSecurable, shownDefaults, shownGrants, shownOwner } from './access.ts'
import { type CatalogObjects, databasesOf, FIRST_DEFAULT_OID } from './objects.ts'

export function* roleDependencyRows(objects: CatalogObjects): Generator<SystemRow> {
  const { reader } = objects
  const { definitions, environment } = reader
  const current = databaseOid(definitions, environment.database)
  const rows = (
    catalog: CatalogName,
    objid: number,
    roles: readonly number[],
    deptype: string,
  ): SystemRow[] => {
    const object = { dbid: catalog === 'pg_database' ? 0 : current, classid: CATALOG_OIDS[catalog], objid }
    return [...new Set(roles)]
      .filter((role) => role >= FIRST_OID)
      .map((refobjid) => ({ ...object, refclassid: CATALOG_OIDS.pg_authid, refobjid, deptype }))
  }
  const ofSecurable = (catalog: CatalogName, oid: number, securable: Securable): SystemRow[] => {
    const named = shownGrants(reader, securable).flatMap(({ grantee, grantor }) => [grantee, grantor])
    const others = named.filter((role) => role !== securable.owner)
    return [...rows(catalog, oid, [securable.owner], 'o'), ...rows(catalog, oid, others, 'a')]
  }

  for (const { oid, name } of databasesOf(reader))
    yield* ofSecurable('pg_database', oid, securableDatabase(definitions, canonicalDatabase(name)))
  for (const name of objects.namespaces()) {
    const schema = schemaSecurable(objects, name)
    if (schema !== null) yield* ofSecurable('pg_namespace', objects.namespaceOid(name), schema)
  }
  for (const routine of objects.routines()) yield* ofSecurable('pg_proc', routine.oid, securableOf(routine))
  for (const member of objects.members()) {
    const { oid = 0 } = member
    if (member.kind === 'extension') yield* rows('pg_extension', oid, [shownOwner(member)], 'o')
    else if (member.kind !== 'system')
      yield* ofSecurable(isUserType(member) ? 'pg_type' : 'pg_class', oid, securableOf(member))
    for (const policy of isTable(member) ? policiesOf(member) : [])
      yield* rows('pg_policy', policy.oid ?? 0, policy.roles, 'r')
  }
  for (const [at, { role, grants }] of shownDefaults(objects).entries()) {
    const others = grants.map(({ grantee }) => grantee).filter((grantee) => grantee !== role)
    yield* rows('pg_default_acl', FIRST_DEFAULT_OID + at, [role], 'o')
    yield* rows('pg_default_acl', FIRST_DEFAULT_OID + at, others, 'a')
  }
}
