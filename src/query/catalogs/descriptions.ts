/** The comments of a schema object and of its parts, as pg_description lists them. */

import type { CatalogName } from '../../sql/schema/catalog-columns.ts'
import { isTable, type NamespaceMember } from '../../sql/schema/definition.ts'
import { PUBLIC_SCHEMA } from '../../sql/schema/namespace-names.ts'
import { isUserType } from '../../sql/schema/objects.ts'
import { policiesOf } from '../../sql/schema/policies.ts'
import { sharesDatabase } from '../privileges/holders.ts'
import { cached } from '../runtime/cached.ts'
import { type CatalogObjects, columnsOf, constraintsOf, relationsOf } from './objects.ts'

export interface ObjectDescription {
  readonly catalog: CatalogName
  readonly oid: number
  /** 0 for the object as a whole. */
  readonly column: number
  readonly text: string
}

/** Without PostgreSQL's comment on `public`, a dump would have a statement that removes it. */
export function schemaDescriptions(objects: CatalogObjects, namespace: string): ObjectDescription[] {
  const { oid = 0, comment } = objects.reader.definitions.namespace(namespace, 'postgres') ?? {}
  const text = comment ?? (objects.schemaName(namespace) === PUBLIC_SCHEMA ? 'standard public schema' : null)
  return text === null ? [] : [{ catalog: 'pg_namespace', oid, column: 0, text }]
}

/** A role that has only grants sees the comments of its own databases. */
export function databaseComment(
  { reader: { definitions, actor } }: CatalogObjects,
  oid: number,
): string | null {
  const database = definitions.objectByOid(oid)
  if (database?.kind !== 'database') return null
  return actor.role !== 'none' || sharesDatabase(actor, database.name) ? (database.comment ?? null) : null
}

export const descriptionsOf = cached((object: NamespaceMember): readonly ObjectDescription[] => {
  const found: ObjectDescription[] = []
  const add = (catalog: CatalogName, oid = 0, text?: string, column = 0): void => {
    if (text !== undefined) found.push({ catalog, oid, column, text })
  }
  if (isUserType(object)) add('pg_type', object.oid, object.comment)
  if (object.kind === 'domain')
    for (const check of object.checks) add('pg_constraint', check.oid, check.comment)
  else {
    for (const { oid, comment } of relationsOf(object)) add('pg_class', oid, comment)
    for (const { id, comment } of columnsOf({ member: object }))
      add('pg_class', relationsOf(object)[0]?.oid, comment, id)
    for (const { oid, comment } of constraintsOf(object)) add('pg_constraint', oid, comment)
  }
  if ('triggers' in object)
    for (const { oid, comment } of object.triggers ?? []) add('pg_trigger', oid, comment)
  if (isTable(object)) for (const { oid, comment } of policiesOf(object)) add('pg_policy', oid, comment)
  return found
})
