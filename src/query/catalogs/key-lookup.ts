/**
 * Key lookups in the catalogs (P10). Every row of a large catalog belongs to one table, view, sequence or enum, so a
 * lookup finds those that can have a matching row, and only their rows are built. The scan's filter drops the rest.
 */

import {
  type ColumnDefinition,
  type Definitions,
  isMember,
  type NamespaceMember,
} from '../../sql/schema/definition.ts'
import { extensionOfOid } from '../../sql/schema/extensions.ts'
import { precedesByName, reverseIndex } from '../../sql/schema/reverse-index.ts'
import { typeOwnerOf } from '../../sql/schema/user-types.ts'
import { type BuiltInRoutine, builtInRoutine, builtInRoutinesNamed } from './built-in-objects.ts'
import { catalogOfType } from './catalog-types.ts'
import {
  CATALOGS,
  type CatalogCandidates,
  type CatalogOwner,
  constraintsOf,
  FIRST_DEFAULT_OID,
  relationsOf,
} from './objects.ts'
import { VECTOR_METHOD_OIDS } from './operator-classes.ts'

/** A foreign key belongs to the referencing table, but appears under these keys of the referenced one. */
const OF_PARENT = /^(pg_constraint\.(confrelid|conindid)|constraint_(column|table)_usage\.table_name)$/
/** The name of a NOT NULL constraint contains the OID of its table. */
const NOT_NULL = /^\d+_(\d+)_\d+_not_null$/
/** From version 18 on it does not, and no index has such names. */
const NAMED_NOT_NULL = /_not_null\d*$/

/** The result may contain members that the user must not see. It is undefined if any member may match. */
export function candidatesFor(
  definitions: Definitions,
  catalog: string,
  { name, type }: ColumnDefinition,
  keys: readonly string[],
): CatalogCandidates | undefined {
  // 0 stands for no object, and is in many rows. The OID of a default does not lead to its table, nor that of
  // an object to those that depend on it.
  const isOfColumns = name === 'objid' || (catalog === 'pg_constraint' && name === 'oid')
  const isOpen = (key: string): boolean =>
    key === '0' || name === 'refobjid' || (isOfColumns && Number(key) >= FIRST_DEFAULT_OID)
  if (keys.some(type.kind === 'oid' ? isOpen : (key) => NAMED_NOT_NULL.test(key) && !NOT_NULL.test(key)))
    return undefined
  const found = new Set<CatalogOwner>()
  const builtIns = new Set<BuiltInRoutine>()
  const addOwner = (oid: number): void => {
    const owner =
      (catalog === 'pg_type' && name === 'oid' ? catalogOfType(oid) : CATALOGS.get(oid)) ??
      definitions.tableByOid(oid) ??
      definitions.objectByOid(oid) ??
      typeOwnerOf(definitions, oid)
    if (owner !== null && (isMember(owner) || owner.kind === 'routine')) found.add(owner)
  }
  for (const key of keys) {
    addOwner(Number(type.kind === 'oid' ? key : NOT_NULL.exec(key)?.[1]))
    const extension = VECTOR_METHOD_OIDS.includes(Number(key)) ? 'vector' : extensionOfOid(Number(key))
    if (type.kind === 'oid' && extension !== undefined)
      for (const member of membersNamed(definitions, extension)) found.add(member)
    const builtIn = catalog === 'pg_proc' || catalog === 'pg_depend' ? builtInRoutine(Number(key)) : undefined
    if (builtIn !== undefined) builtIns.add(builtIn)
    if (type.kind === 'oid') continue
    if (name === 'proname' || name === 'routine_name') {
      for (const routine of builtInRoutinesNamed(key)) builtIns.add(routine)
      for (const namespace of definitions.namespaces)
        for (const routine of definitions.routines(namespace.name, key)) found.add(routine)
    }
    // The name of an array type is that of its elements with an underscore.
    for (const each of name === 'typname' ? [key, key.slice(1)] : [key])
      for (const member of [CATALOGS_BY_NAME.get(each) ?? [], membersNamed(definitions, each)].flat())
        found.add(member)
  }
  if (OF_PARENT.test(`${catalog}.${name}`))
    for (const { oid = 0 } of [...found])
      for (const child of definitions.tablesReferencing(oid)) found.add(child)
  return { owners: found, builtIns, keys: new Set(keys) }
}

/** The members by their own names, and by those of their indexes and constraints. */
const membersNamed = reverseIndex(isMember, namesOf, precedesByName)

const CATALOGS_BY_NAME = new Map<string, NamespaceMember[]>()
for (const catalog of CATALOGS.values())
  for (const name of new Set(namesOf(catalog)))
    CATALOGS_BY_NAME.set(name, [...(CATALOGS_BY_NAME.get(name) ?? []), catalog])

function namesOf(member: NamespaceMember): string[] {
  const checks = member.kind === 'domain' ? member.checks : []
  return [member, ...relationsOf(member), ...constraintsOf(member), ...checks].map(({ name }) => name)
}
