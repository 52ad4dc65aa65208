/** User-defined types (F10): the types that enums, composite types, domains, tables and views have in a schema. */

import { declaredOid, typeOfOid } from '../types/postgres/builtin-types.ts'
import {
  declaredCollation,
  isComposite,
  type RowType,
  type SqlType,
  type TypeIdentity,
  withCollation,
} from '../types/sql-type.ts'
import { checkWeight, tooManyFields } from '../types/type-weight.ts'
import {
  columnType,
  type Definitions,
  isTable,
  liveColumns,
  type NamespaceMember,
  type TableDefinition,
} from './definition.ts'
import {
  type DomainDefinition,
  isUserType,
  type SchemaObject,
  type SourceColumn,
  type UserTypeDefinition,
  type ViewDefinition,
} from './objects.ts'
import { FIRST_OID, TABLE_OIDS } from './oids.ts'

export type TypeOwner = UserTypeDefinition | TableDefinition | ViewDefinition

/**
 * A view has no OID for its row type, and no relation has one for the array of it, so those are offsets from its own.
 * They stay below 2^31, because some drivers read OIDs as signed numbers.
 */
const VIEW_ROW_OFFSET = 0x4000_0000
const ROW_ARRAY_OFFSET = 0x6000_0000

/** The most types that may be defined in terms of each other in a chain. */
export const DEEPEST_TYPE = 32

/** System tables have no row types. */
export function isTypeOwner(member: NamespaceMember | SchemaObject): member is TypeOwner {
  return isTable(member) ? member.kind !== 'system' : member.kind === 'view' || isUserType(member)
}

export function typeIdentity(member: TypeOwner): TypeIdentity {
  const { oid: owner = 0, name } = member
  if (isUserType(member)) return { oid: owner, arrayOid: owner + 1, owner, name }
  const oid = owner + (member.kind === 'view' ? VIEW_ROW_OFFSET : TABLE_OIDS.rowType)
  const parent = member.kind === 'view' ? undefined : member.partitionOf?.parent
  return { oid, arrayOid: owner + ROW_ARRAY_OFFSET, owner, name, ...(parent && { parent }) }
}

/** Undefined if the relation's rows are anonymous records. */
export function rowIdentityOf(relation: TableDefinition | ViewDefinition): TypeIdentity | undefined {
  return isTypeOwner(relation) ? typeIdentity(relation) : undefined
}

/** What defines the type or array type with this OID. */
export function typeOwnerOf(definitions: Definitions, oid: number): TypeOwner | null {
  for (const own of [oid, oid - VIEW_ROW_OFFSET, oid - ROW_ARRAY_OFFSET]) {
    const found = own > 0 ? (definitions.tableByOid(own) ?? definitions.objectByOid(own)) : null
    if (found === null || !isTypeOwner(found)) continue
    const identity = typeIdentity(found)
    if (oid === identity.oid || oid === identity.arrayOid) return found
  }
  return null
}

/** The reverse of declaredOid(). */
export function typeByOid(definitions: Definitions, oid: number): SqlType | null {
  const owner = oid < FIRST_OID ? null : typeOwnerOf(definitions, oid)
  if (owner === null) return typeOfOid(oid)
  const element = definedType(owner, definitions)
  return oid === declaredOid(element) ? element : { kind: 'array', element }
}

export function rowTypeOfRelation(
  relation: TableDefinition | ViewDefinition,
  definitions: Definitions,
): RowType {
  return definedType(relation, definitions) as RowType
}

const definedTypes = new WeakMap<Definitions, WeakMap<TypeOwner, SqlType>>()

/** Throws SqlFailure if the type is too large. */
export function definedType(owner: TypeOwner, definitions: Definitions, depth = 0): SqlType {
  const known = definedTypes.get(definitions) ?? new WeakMap<TypeOwner, SqlType>()
  let type = known.get(owner)
  if (type !== undefined) return type
  if (depth > DEEPEST_TYPE) throw tooManyFields()
  type = buildType(owner, definitions, depth + 1)
  checkWeight(type)
  definedTypes.set(definitions, known.set(owner, type))
  return type
}

function buildType(owner: TypeOwner, definitions: Definitions, depth: number): SqlType {
  if (owner.kind === 'enum') return { kind: 'enum', oid: owner.oid, name: owner.name, labels: owner.labels }
  if (owner.kind === 'domain')
    return { ...currentCollatedType(owner.base, definitions, depth), domain: typeIdentity(owner) }
  const fields = isTable(owner)
    ? liveColumns(owner).map((column) => ({ name: column.name, type: columnType(column) }))
    : owner.columns.map(({ name, type }) => ({ name, type: currentCollatedType(type, definitions, depth) }))
  return { kind: 'record', fields, ...(owner.kind !== 'system' && { named: typeIdentity(owner) }) }
}

/** The fields of the composite type, table or view with this OID. Their ids survive renames. */
export function numberedFields(definitions: Definitions, oid: number): readonly SourceColumn[] {
  const owner = definitions.tableByOid(oid) ?? definitions.objectByOid(oid)
  if (owner === null || !('columns' in owner)) return []
  if (owner.kind === 'view') return owner.columns.map(({ name }, at) => ({ id: at + 1, name }))
  return (isTable(owner) ? liveColumns(owner) : owner.columns).map(({ id, name }) => ({ id, name }))
}

/** A stored type with the names, fields and labels that its parts have now. */
export function currentType(type: SqlType, definitions: Definitions, depth = 0): SqlType {
  if (type.kind === 'array' && type.domain === undefined)
    return { ...type, element: currentType(type.element, definitions, depth) }
  const owner = typeOwnerOf(definitions, declaredOid(type))
  return owner === null ? type : definedType(owner, definitions, depth)
}

/** Like currentType(), for a declaration whose COLLATE overrides that of its domain. */
function currentCollatedType(type: SqlType, definitions: Definitions, depth: number): SqlType {
  return withCollation(currentType(type, definitions, depth), declaredCollation(type))
}

/** The type without the fields and labels that currentType() supplies. */
export function typeReference(type: SqlType): SqlType {
  if (type.kind === 'array') return { ...type, element: typeReference(type.element) }
  if (type.kind === 'enum') return { ...type, labels: [] }
  return isComposite(type) ? { ...type, fields: [] } : type
}

/** The domain with this OID, after the domains that it is based on. */
export function domainChain(definitions: Definitions, oid: number | undefined): readonly DomainDefinition[] {
  const domain = oid === undefined ? null : definitions.objectByOid(oid)
  return domain?.kind === 'domain' ? [...domainChain(definitions, domain.base.domain?.oid), domain] : []
}
