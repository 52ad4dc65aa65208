/** The definitions of text search configurations (F43): finding them by name, and computing their mappings. */

import { notSupported, SqlFailure } from '../errors/failure.ts'
import { dictionariesFor } from '../functions/postgres/text-search/configurations.ts'
import { findConfig, storedConfigNamed } from '../functions/postgres/text-search/find-config.ts'
import { findSearchObject, searchObject } from '../functions/postgres/text-search/search-objects.ts'
import {
  type TextTokenType,
  TOKEN_TYPES,
  tokenNumber,
} from '../functions/postgres/text-search/token-types.ts'
import { UNACCENT_DICTIONARY } from '../functions/postgres/unaccent.ts'
import type { QualifiedName } from '../names/object-name.ts'
import { printName } from '../names/print-name.ts'
import type { Name } from '../parser/query-syntax.ts'
import type { SearchConfigChange } from '../parser/search-config-syntax.ts'
import { installedExtension } from '../schema/extensions.ts'
import type { SearchConfigDefinition, SearchMapping } from '../schema/objects.ts'
import { type NameResolution, searchedFor } from '../schema/resolver.ts'

function textOf({ namespace, name }: QualifiedName): string {
  return `${namespace && `${printName(namespace)}.`}${printName(name)}`
}

/** Undefined if there is none. Throws SqlFailure for a built-in one, which cannot change. */
export function searchConfigIfExists(
  resolution: NameResolution,
  name: QualifiedName,
): SearchConfigDefinition | undefined {
  const found = storedConfigNamed(resolution, textOf(name))
  if (found !== undefined || findSearchObject('configuration', textOf(name)) === undefined) return found
  throw notSupported('changing a built-in text search configuration', 'change a copy of it', name.at)
}

export function searchConfigNamed(resolution: NameResolution, name: QualifiedName): SearchConfigDefinition {
  const found = searchConfigIfExists(resolution, name)
  if (found !== undefined) return found
  throw new SqlFailure('UNKNOWN_OBJECT', ['text search configuration', name.name], name.at)
}

/** Those of a new configuration. Throws SqlFailure. */
export function initialMappings(
  resolution: NameResolution,
  option: 'parser' | 'copy',
  source: QualifiedName,
): readonly SearchMapping[] {
  if (option === 'parser') searchObject('parser', textOf(source))
  const config = option === 'copy' ? findConfig(resolution, textOf(source)) : null
  return TOKEN_TYPES.flatMap((type) => {
    const dictionaries = config === null ? [] : dictionariesFor(config, type).map(({ oid }) => oid)
    return dictionaries.length === 0 ? [] : { token: tokenNumber(type), dictionaries }
  })
}

/** Throws SqlFailure. */
export function changedMappings(
  resolution: NameResolution,
  { mappings }: SearchConfigDefinition,
  change: Extract<SearchConfigChange, { readonly tokens: unknown }>,
): readonly SearchMapping[] {
  const byToken = new Map(mappings.map(({ token, dictionaries }) => [token, dictionaries]))
  const named = new Map(change.tokens.map((name) => [tokenNamed(name), name]))
  if (change.kind === 'replace') {
    const [from, to] = [dictionaryNamed(resolution, change.from), dictionaryNamed(resolution, change.to)]
    for (const [token, list] of byToken)
      if (named.size === 0 || named.has(token))
        byToken.set(
          token,
          list.map((oid) => (oid === from ? to : oid)),
        )
  } else if (change.kind === 'drop') {
    for (const [token, { text, at }] of named)
      if (!byToken.delete(token) && !change.ifExists)
        throw new SqlFailure('UNKNOWN_OBJECT', ['mapping for token type', text], at)
  } else {
    const list = change.dictionaries.map((name) => dictionaryNamed(resolution, name))
    for (const [token, { text, at }] of named) {
      if (change.kind === 'add' && byToken.has(token)) throw new SqlFailure('MAPPING_EXISTS', [text], at)
      byToken.set(token, list)
    }
  }
  return Array.from(byToken, ([token, dictionaries]) => ({ token, dictionaries })).sort(
    (a, b) => a.token - b.token,
  )
}

function tokenNamed({ text, at }: Name): number {
  const number = tokenNumber(text as TextTokenType)
  if (number > 0) return number
  throw new SqlFailure('INVALID_ARGUMENT', [`token type "${text}" does not exist`], at)
}

function dictionaryNamed(resolution: NameResolution, name: QualifiedName): number {
  const { oid } = searchObject('dictionary', textOf(name))
  if (oid !== UNACCENT_DICTIONARY.oid) return oid
  const extension = installedExtension(resolution.definitions, resolution.environment.database, 'unaccent')
  if (searchedFor(resolution, name).some((each) => each.name === extension?.namespace)) return oid
  throw new SqlFailure('UNKNOWN_OBJECT', ['text search dictionary', name.name], name.at)
}
