/** Text search configurations (F22): each assigns a dictionary to the token types that it indexes. All are built in. */

import type { TextDictionary } from './dictionaries.ts'
import type { TextTokenType } from './token-types.ts'

export interface TextSearchConfig {
  readonly oid: number
  readonly name: string
  /** The dictionaries for words that have only ASCII letters, and for other words. */
  readonly asciiWords: TextDictionary
  readonly words: TextDictionary
}

/** Columns store these OIDs, so they must never change. A language's dictionary has the OID before. */
const LANGUAGES: Readonly<Record<string, number>> = {
  english: 13_164,
}

/** PostgreSQL also has these, but no library for Node.js 20 gives the same stems. */
export const MISSING_LANGUAGES = 'greek'.split(' ')

export const CONFIG_SETTING = 'default_text_search_config'
export const DEFAULT_CONFIG = 'pg_catalog.english'

const SIMPLE: TextDictionary = { oid: 3765, name: 'simple', language: null }

function stemmerOf(language: string): TextDictionary {
  return { oid: (LANGUAGES[language] as number) - 1, name: `${language}_stem`, language }
}

export const textSearchConfigs: readonly TextSearchConfig[] = [
  { oid: 3748, name: 'simple', asciiWords: SIMPLE, words: SIMPLE },
  ...Object.entries(LANGUAGES).map(([name, oid]) => ({
    oid,
    name,
    asciiWords: stemmerOf(name === 'russian' ? 'english' : name),
    words: stemmerOf(name),
  })),
]

/** Returns null for the tokens that are not indexed and take no position. */
export function dictionaryFor(config: TextSearchConfig, type: TextTokenType): TextDictionary | null {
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
