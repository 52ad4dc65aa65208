/** SET SCHEMA for relations. Stored definitions refer to them by OID, so a move is a change of name like any other. */

import { SqlFailure } from '../errors/failure.ts'
import type { Named } from '../names/name-match.ts'
import type { Name } from '../parser/query-syntax.ts'
import { isTable, type NamespaceMember, primaryKeyName } from '../schema/definition.ts'
import { databaseOf } from '../schema/namespace-names.ts'
import { creationNamespace, type NameResolution } from '../schema/resolver.ts'
import { isRelationName } from './default-names.ts'

/** The relation in the schema `to`, where its name and those of its indexes must be free. Throws SqlFailure. */
export function movedRelation<Relation extends NamespaceMember>(
  resolution: NameResolution,
  relation: Relation,
  to: Name,
): Relation {
  const { definitions } = resolution
  const { name: namespace } = creationNamespace(resolution, {
    namespace: to.text,
    name: relation.name,
    at: to.at,
  })
  if (databaseOf(namespace) !== databaseOf(relation.namespace))
    throw new SqlFailure('OTHER_DATABASE', [namespace], to.at)
  if (namespace === relation.namespace) return relation
  const taken = namesOf(relation).find(
    (named) =>
      definitions.isTaken(namespace, named) ||
      definitions.indexNamed(namespace, named.name, named.dialect) !== null ||
      isRelationName(definitions, namespace, named.name),
  )
  if (taken !== undefined) throw new SqlFailure('NAME_TAKEN', [taken.name], to.at)
  return { ...relation, namespace }
}

function namesOf(relation: NamespaceMember): readonly Named[] {
  if (!isTable(relation)) return [relation]
  const key = relation.primaryKey.length === 0 ? [] : [{ ...relation, name: primaryKeyName(relation) }]
  return [relation, ...key, ...relation.indexes.filter(({ name }) => name !== '')]
}
