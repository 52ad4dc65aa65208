/** The text search configurations of the schema (F43), by database and by name. */

import type { QualifiedName } from '../names/object-name.ts'
import type { Definitions } from './definition.ts'
import { canonicalDatabase, databaseOf, PG_CATALOG } from './namespace-names.ts'
import type { SearchConfigDefinition } from './objects.ts'
import { type NameResolution, searchedFor } from './resolver.ts'
import { reverseIndex } from './reverse-index.ts'

type Scope = Pick<NameResolution, 'definitions' | 'environment'>

const byDatabase = reverseIndex(
  (object): object is SearchConfigDefinition => object.kind === 'search config',
  ({ namespace }) => [databaseOf(namespace)],
)

export function searchConfigsOf({ definitions, environment }: Scope): readonly SearchConfigDefinition[] {
  return byDatabase(definitions, canonicalDatabase(environment.database))
}

export function searchConfigIn(
  definitions: Definitions,
  namespace: string,
  name: string,
): SearchConfigDefinition | undefined {
  return byDatabase(definitions, databaseOf(namespace)).find(
    (each) => each.namespace === namespace && each.name === name,
  )
}

/** `isBuiltIn` says that pg_catalog has the name, which hides the schemas that are searched after it. */
export function lookUpSearchConfig(
  scope: Scope,
  name: QualifiedName,
  isBuiltIn: boolean,
): SearchConfigDefinition | undefined {
  for (const namespace of searchConfigsOf(scope).length === 0 ? [] : searchedFor(scope, name)) {
    if (isBuiltIn && namespace.name === PG_CATALOG) break
    const found = searchConfigIn(scope.definitions, namespace.name, name.name)
    if (found !== undefined) return found
  }
  return undefined
}
