/** Lookup of a text search configuration, which is built in or belongs to the schema (F43). */

import type { StatementContext } from '../../../expression/expression.ts'
import { gatewayOf } from '../../../expression/gateway-state.ts'
import { parseObjectName } from '../../../names/object-name.ts'
import type { SearchConfigDefinition } from '../../../schema/objects.ts'
import { FIRST_OID } from '../../../schema/oids.ts'
import type { NameResolution } from '../../../schema/resolver.ts'
import { lookUpSearchConfig } from '../../../schema/search-configs.ts'
import { CONFIG_OIDS } from '../../../types/text-search/regconfig.ts'
import { UNACCENT_DICTIONARY } from '../unaccent.ts'
import type { MappedConfig, TextSearchConfig } from './configurations.ts'
import type { TextDictionary } from './dictionaries.ts'
import { searchObject } from './search-objects.ts'
import { type TextTokenType, TOKEN_TYPES } from './token-types.ts'

type Scope = Pick<NameResolution, 'definitions' | 'environment'>

const mapped = new WeakMap<SearchConfigDefinition, MappedConfig>()

/** Undefined if the name means a built-in configuration, or none. Throws SqlFailure if it is no valid name. */
export function storedConfigNamed(scope: Scope, text: string): SearchConfigDefinition | undefined {
  if (/^(\d+|-)$/.test(text)) return undefined
  const name = parseObjectName(text)
  return lookUpSearchConfig(scope, name, Object.hasOwn(CONFIG_OIDS, name.name))
}

/** `key` is an OID or a name. Throws SqlFailure. */
export function findConfig(scope: Scope | undefined, key: number | string): TextSearchConfig {
  const found =
    typeof key === 'string' ? scope && storedConfigNamed(scope, key) : scope?.definitions.objectByOid(key)
  return found?.kind === 'search config' ? configOf(found) : searchObject('configuration', key)
}

/** Only a statement has a schema, so a constant that needs one is not folded when a stored text is bound. */
export function configWithOid(context: StatementContext, oid: number): TextSearchConfig {
  return findConfig(oid < FIRST_OID ? undefined : gatewayOf(context, 'to_tsvector'), oid)
}

/** Every dictionary but `unaccent` recognizes all tokens, so those after it are never asked. */
export function configOf(definition: SearchConfigDefinition): MappedConfig {
  const known = mapped.get(definition)
  if (known !== undefined) return known
  const listed = new Map<TextTokenType, readonly TextDictionary[]>()
  const effective = new Map<TextTokenType, TextDictionary>()
  for (const { token, dictionaries } of definition.mappings) {
    const type = TOKEN_TYPES[token - 1] as TextTokenType
    const list = dictionaries.map((oid) => searchObject('dictionary', oid))
    const last = list.find((each) => each !== UNACCENT_DICTIONARY)
    listed.set(type, list)
    if (last !== undefined) effective.set(type, { ...last, followsUnaccent: last !== list[0] })
  }
  const config = { oid: definition.oid, listed, effective }
  mapped.set(definition, config)
  return config
}
