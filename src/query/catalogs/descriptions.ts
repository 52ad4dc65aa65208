/** The comments of a schema object and of its parts, as pg_description lists them. */

import type { NamespaceDefinition, NamespaceMember } from '../../sql/schema/definition.ts'
import { columnsOf, constraintsOf, relationsOf } from './objects.ts'

export interface ObjectDescription {
  readonly catalog: 'pg_class' | 'pg_constraint' | 'pg_type' | 'pg_namespace'
  readonly oid: number
  /** 0 for the object as a whole. */
  readonly column: number
  readonly text: string
}

export function descriptionsOf(object: NamespaceMember | NamespaceDefinition): ObjectDescription[] {
  const found: ObjectDescription[] = []
  const add = (catalog: ObjectDescription['catalog'], oid = 0, text?: string, column = 0): void => {
    if (text !== undefined) found.push({ catalog, oid, column, text })
  }
  if (!('kind' in object)) add('pg_namespace', object.oid, object.comment)
  else if (object.kind === 'enum') add('pg_type', object.oid, object.comment)
  else {
    for (const { oid, comment } of relationsOf(object)) add('pg_class', oid, comment)
    for (const { id, comment } of columnsOf({ member: object })) add('pg_class', object.oid, comment, id)
    for (const { oid, comment } of constraintsOf(object)) add('pg_constraint', oid, comment)
  }
  return found
}
