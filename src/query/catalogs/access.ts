/** The owners and grants that the catalogs show (F29): the ACL columns and pg_default_acl. */

import { isServedAs } from '../../protocol/postgres-versions.ts'
import { aclItem, MAINTAIN } from '../../sql/functions/postgres/acl-items.ts'
import { roleName } from '../../sql/privileges/role-names.ts'
import {
  grantsOnColumn,
  type Securable,
  securableOf,
  securableSchema,
} from '../../sql/privileges/securable.ts'
import { type AccessKind, type DefaultPrivileges, type Grant, PUBLIC_ROLE } from '../../sql/schema/access.ts'
import { canonicalDatabase, databaseOid, PUBLIC_SCHEMA } from '../../sql/schema/namespace-names.ts'
import { ROOT_AUTHOR, SERVICE_AUTHOR } from '../../sql/schema/objects.ts'
import { hasPrivilegesOf, sharesDatabase } from '../privileges/holders.ts'
import type { SystemRow } from '../system/system-row.ts'
import { type CatalogObjects, type CatalogOwner, type CatalogReader, FIRST_DEFAULT_OID } from './objects.ts'

/** The letters of pg_default_acl.defaclobjtype. A database has no default privileges. */
const DEFAULT_KINDS: Readonly<Partial<Record<AccessKind, string>>> = {
  table: 'r',
  sequence: 'S',
  routine: 'f',
  type: 'T',
  schema: 'n',
}

/** The view of a service appears as owned by its author, so that a dump keeps that (F26). */
export function shownOwner(object: CatalogOwner): number {
  if (object.kind === 'routine') return object.author
  if (object.access !== undefined) return object.access.owner ?? ROOT_AUTHOR
  return object.kind === 'view' && object.author === SERVICE_AUTHOR ? SERVICE_AUTHOR : ROOT_AUTHOR
}

export function ownerName({ reader }: CatalogObjects, object: CatalogOwner): string {
  return roleName(reader.definitions, shownOwner(object))
}

/** Null for a schema that has neither an owner nor grants, and is not `public`. */
export function schemaSecurable(objects: CatalogObjects, name: string): Securable | null {
  const namespace = objects.reader.definitions.namespace(name, 'postgres')
  const isPublic = objects.schemaName(name) === PUBLIC_SCHEMA
  if (namespace === null || (namespace.access === undefined && !isPublic)) return null
  const schema = securableSchema(namespace)
  if (!isPublic) return schema
  // PostgreSQL lists the owner first here, and last in the defaults of other objects.
  const rank = ({ grantee }: Grant): number => Number(grantee !== schema.owner)
  return { ...schema, grants: schema.grants.toSorted((a, b) => rank(a) - rank(b)), isDefault: false }
}

/** Outside its own databases, a role sees only the grants that concern it or the owner. */
export function shownGrants(
  { actor }: CatalogReader,
  { database, owner, grants }: Securable,
): readonly Grant[] {
  if (sharesDatabase(actor, database)) return grants
  return grants.filter(({ grantee }) => grantee === owner || hasPrivilegesOf(actor, grantee, database))
}

/** Otherwise a dump of version 17 or later would revoke MAINTAIN from the owner. */
function withMaintain(
  { environment }: CatalogReader,
  { kind, owner }: Pick<Securable, 'kind' | 'owner'>,
  grants: readonly Grant[],
): readonly Grant[] {
  if (kind !== 'table' || !isServedAs(environment, 17)) return grants
  return grants.map((grant) =>
    grant.grantee === owner && grant.grantor === owner
      ? { ...grant, privileges: grant.privileges | MAINTAIN }
      : grant,
  )
}

/** The value of an ACL column. `lacksPublic` says that PostgreSQL's default gives PUBLIC more than ours (F25). */
export function aclOf(reader: CatalogReader, target: Securable, lacksPublic = false): string[] | null {
  const { definitions, environment } = reader
  // pg_dump empties its search path.
  const isForDump = lacksPublic && definitions.hasPrivileges && environment.searchPath.length === 0
  if (target.isDefault && !isForDump) return null
  const nameOf = (role: number): string => roleName(definitions, role)
  // pg_dump omits an item whose text is that of the default. With other quotes, it writes both REVOKE and GRANT.
  return withMaintain(reader, target, shownGrants(reader, target)).map((grant) =>
    aclItem(grant, nameOf, isForDump && grant.grantee === PUBLIC_ROLE),
  )
}

export function aclOfObject({ reader }: CatalogObjects, object: CatalogOwner): string[] | null {
  const isDefiner = object.kind === 'routine' && object.isSecurityDefiner
  if (object.access === undefined && !isDefiner) return null
  return aclOf(reader, securableOf(object), isDefiner)
}

export function aclOfColumn({ reader }: CatalogObjects, relation: CatalogOwner, id: number): string[] | null {
  if (relation.access?.columns === undefined) return null
  const target = securableOf(relation)
  const grants = grantsOnColumn(target, id)
  return aclOf(reader, { ...target, grants, isDefault: grants.length === 0 })
}

/** The default privileges in the current database, each with its role. */
export function shownDefaults(objects: CatalogObjects): (DefaultPrivileges & { readonly role: number })[] {
  const { definitions, environment, actor } = objects.reader
  if (!definitions.hasPrivileges || !sharesDatabase(actor, canonicalDatabase(environment.database))) return []
  const database = databaseOid(definitions, environment.database)
  const schemas = new Set([0, ...Array.from(objects.namespaces(), (name) => objects.namespaceOid(name))])
  return definitions.objects
    .flatMap((role) => (role.kind === 'role' ? role.defaults.map((one) => ({ ...one, role: role.oid })) : []))
    .filter((one) => one.database === database && schemas.has(one.namespace))
}

export function defaultAclRows(objects: CatalogObjects): SystemRow[] {
  const nameOf = (role: number): string => roleName(objects.reader.definitions, role)
  return shownDefaults(objects).map(({ role, namespace, kind, grants }, at) => ({
    oid: FIRST_DEFAULT_OID + at,
    defaclrole: role,
    defaclnamespace: namespace,
    defaclobjtype: DEFAULT_KINDS[kind] ?? '',
    // PostgreSQL sorts these lists.
    defaclacl: (namespace === 0 ? withMaintain(objects.reader, { kind, owner: role }, grants) : grants)
      .toSorted((a, b) => a.grantee - b.grantee)
      .map((grant) => aclItem(grant, nameOf)),
  }))
}
