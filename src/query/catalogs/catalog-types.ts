/** The row types of the catalogs. pg_type lists them, because clients expect every table and view to have one. */

import { FIRST_VIEW_OID } from '../../sql/schema/catalog-columns.ts'
import type { NamespaceMember, TableDefinition } from '../../sql/schema/definition.ts'
import { isTypeOwner, typeIdentity } from '../../sql/schema/user-types.ts'
import type { TypeIdentity } from '../../sql/types/sql-type.ts'
import { CATALOGS } from './objects.ts'

/** The types of the tables are folded into OIDs that no other type has. A test checks that they all differ. */
const TABLE_TYPES = { first: 14_000, count: 1_179 }

/** The type of a view has the same OID as in PostgreSQL. */
function catalogRowType({ oid: owner = 0, name }: TableDefinition): TypeIdentity {
  const base = owner >= FIRST_VIEW_OID ? owner : TABLE_TYPES.first + 2 * (owner % TABLE_TYPES.count)
  return { oid: base + 2, arrayOid: base + 1, owner, name }
}

const BY_TYPE = new Map(
  [...CATALOGS.values()].flatMap((catalog) => {
    const { oid, arrayOid } = catalogRowType(catalog)
    return [oid, arrayOid].map((each) => [each, catalog] as const)
  }),
)

/** The catalog whose row type, or an array of it, has this OID. */
export function catalogOfType(oid: number): TableDefinition | null {
  return BY_TYPE.get(oid) ?? null
}

/** The type that a member defines, if any. */
export function listedType(member: NamespaceMember): TypeIdentity | null {
  if (member.kind === 'system') return catalogRowType(member)
  return isTypeOwner(member) ? typeIdentity(member) : null
}
