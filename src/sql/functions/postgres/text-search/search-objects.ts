/** Lookup of the built-in text search objects by name or OID. No result depends on the schema. */

import { SqlFailure } from '../../../errors/failure.ts'
import { parseObjectName } from '../../../names/object-name.ts'
import { PG_CATALOG } from '../../../schema/namespace-names.ts'
import type { TypeVariant } from '../../../types/sql-type.ts'
import { MISSING_LANGUAGES } from '../../../types/text-search/regconfig.ts'
import { UNACCENT_DICTIONARY } from '../unaccent.ts'
import { textSearchConfigs } from './configurations.ts'

export const DEFAULT_PARSER = { oid: 3722, name: 'default' }
export const TEMPLATES = { simple: 3727, snowball: 13_150 }

export const searchObjects = {
  configuration: textSearchConfigs,
  dictionary: textSearchConfigs.map(({ words }) => words),
  parser: [DEFAULT_PARSER],
  template: Object.entries(TEMPLATES).map(([name, oid]) => ({ oid, name })),
}

export type SearchObjectKind = keyof typeof searchObjects
type ObjectOf<Kind extends SearchObjectKind> = (typeof searchObjects)[Kind][number]

/** The kind of object that a reg type names, or null if it has nothing to do with text search. */
export function searchKindOf(variant: TypeVariant | null): SearchObjectKind | null {
  return variant === 'regconfig' ? 'configuration' : variant === 'regdictionary' ? 'dictionary' : null
}

/** `key` is an OID, or a name that may be quoted and qualified. Throws SqlFailure if only PostgreSQL has the object. */
export function findSearchObject<Kind extends SearchObjectKind>(
  kind: Kind,
  key: number | string,
): ObjectOf<Kind> | undefined {
  const objects: readonly ObjectOf<Kind>[] = searchObjects[kind]
  const added = kind === 'dictionary' ? (UNACCENT_DICTIONARY as ObjectOf<Kind>) : undefined
  if (typeof key === 'number') return key === added?.oid ? added : objects.find(({ oid }) => oid === key)
  const { namespace, name } = parseObjectName(key)
  if (name === added?.name) return added
  if (namespace !== '' && namespace !== PG_CATALOG) return undefined
  if (MISSING_LANGUAGES.includes(kind === 'dictionary' ? name.replace(/_stem$/, '') : name))
    throw new SqlFailure('NOT_SUPPORTED', [`the text search ${kind} "${name}"`, choices(kind)])
  return objects.find((each) => each.name === name)
}

/** Throws SqlFailure if there is none. */
export function searchObject<Kind extends SearchObjectKind>(
  kind: Kind,
  key: number | string,
): ObjectOf<Kind> {
  const found = findSearchObject(kind, key)
  if (found !== undefined) return found
  const shown = typeof key === 'number' ? `with OID ${key}` : `"${key}"`
  throw new SqlFailure('UNKNOWN_SEARCH_OBJECT', [`${kind} ${shown}`, choices(kind)])
}

function choices(kind: SearchObjectKind): string {
  return `use one of ${searchObjects[kind].map(({ name }) => name).join(', ')}`
}
