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
  arabic: 13_152,
  armenian: 13_154,
  basque: 13_156,
  catalan: 13_158,
  danish: 13_160,
  dutch: 13_162,
  english: 13_164,
  french: 13_168,
  german: 13_170,
  hungarian: 13_176,
  irish: 13_180,
  italian: 13_182,
  norwegian: 13_188,
  portuguese: 13_190,
  romanian: 13_192,
  russian: 13_194,
  spanish: 13_198,
  swedish: 13_200,
  tamil: 13_202,
  turkish: 13_204,
}

/** PostgreSQL also has these, but our libraries lack their stemmers or give other stems. */
export const MISSING_LANGUAGES = 'finnish greek hindi indonesian lithuanian nepali serbian yiddish'.split(' ')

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
