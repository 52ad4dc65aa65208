/** Text search configurations (F22): each assigns a dictionary to the token types that it indexes. */

import { CONFIG_OIDS } from '../../../types/text-search/regconfig.ts'
import type { TextDictionary } from './dictionaries.ts'
import type { TextTokenType } from './token-types.ts'

export type TextSearchConfig = BuiltInConfig | MappedConfig

/** F43: a configuration of the schema. */
export interface MappedConfig {
  readonly oid: number
  /** The dictionaries as they are listed, and what they amount to. */
  readonly listed: ReadonlyMap<TextTokenType, readonly TextDictionary[]>
  readonly effective: ReadonlyMap<TextTokenType, TextDictionary>
}

interface BuiltInConfig {
  readonly oid: number
  readonly name: string
  /** The dictionaries for words that have only ASCII letters, and for other words. */
  readonly asciiWords: TextDictionary
  readonly words: TextDictionary
}

export const CONFIG_SETTING = 'default_text_search_config'
export const DEFAULT_CONFIG = 'pg_catalog.english'

const SIMPLE: TextDictionary = { oid: 3765, name: 'simple', language: null }

/** A language's dictionary has the OID before that of its configuration. */
function stemmerOf(language: string, config: number): TextDictionary {
  return { oid: config - 1, name: `${language}_stem`, language }
}

export const textSearchConfigs: readonly BuiltInConfig[] = Object.entries(CONFIG_OIDS).map(([name, oid]) => {
  const words = name === 'simple' ? SIMPLE : stemmerOf(name, oid)
  return {
    oid,
    name,
    words,
    asciiWords: name === 'russian' || name === 'hindi' ? stemmerOf('english', CONFIG_OIDS.english) : words,
  }
})

/** Returns null for the tokens that are not indexed and take no position. */
export function dictionaryFor(config: TextSearchConfig, type: TextTokenType): TextDictionary | null {
  if ('effective' in config) return config.effective.get(type) ?? null
  switch (type) {
    case 'blank':
    case 'tag':
    case 'protocol':
    case 'entity':
      return null
    case 'asciiword':
    case 'asciihword':
    case 'hword_asciipart':
      return config.asciiWords
    case 'word':
    case 'hword':
    case 'hword_part':
      return config.words
    default:
      return SIMPLE
  }
}

export function dictionariesFor(config: TextSearchConfig, type: TextTokenType): readonly TextDictionary[] {
  return 'listed' in config ? (config.listed.get(type) ?? []) : [dictionaryFor(config, type) ?? []].flat()
}
