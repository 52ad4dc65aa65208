/** The extension `vector`, which a database installs in one of its schemas. */

import { VECTOR_TYPE } from '../types/postgres/builtin-types.ts'
import type { Definitions } from './definition.ts'
import { canonicalDatabase, databaseOf } from './namespace-names.ts'
import type { ExtensionDefinition } from './objects.ts'

/** The only extension that is stored, because it adds a type name. */
export const VECTOR_EXTENSION = 'vector'
/** The version of pgvector whose behavior it follows. */
export const VECTOR_VERSION = '0.8.1'

export function vectorExtension({ objects }: Definitions, database: string): ExtensionDefinition | null {
  const wanted = canonicalDatabase(database)
  for (const object of objects)
    if (object.kind === 'extension' && databaseOf(object.namespace) === wanted) return object
  return null
}

/** The OID of the object that a dependency on `oid` requires: for the type `vector`, that is its extension. */
export function definingOid(definitions: Definitions, database: string, oid: number): number {
  return (oid === VECTOR_TYPE.oid ? vectorExtension(definitions, database)?.oid : undefined) ?? oid
}
