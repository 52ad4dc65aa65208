/** Text search dictionaries: each turns a token into its lexeme, or drops it as a stop word. */

import type { Meter } from '../../../../protocol/cost-meter.ts'
import { lowerCase } from '../../case-mapping.ts'
import { detachedText } from '../../characters.ts'
import { unaccent } from '../unaccent.ts'
import { loadStemmer, type Stemmer } from './stemmers.ts'
import { STOP_WORDS } from './stop-words.ts'

export interface TextDictionary {
  readonly oid: number
  readonly name: string
  /** Null for `simple`, which only converts to lower case. */
  readonly language: string | null
  /** F43: its tokens first pass through the dictionary `unaccent`. */
  readonly followsUnaccent?: boolean
}

interface LoadedLanguage {
  readonly stemmer: Stemmer
  readonly stopWords: ReadonlySet<string>
  readonly cost: typeof LOOKUP_COST
  /** The lexemes of recent tokens. */
  readonly cache: Map<string, string | null>
}

/** PostgreSQL leaves longer tokens unstemmed. */
const STEMMED_BYTES = 1000
/** The limit is for all languages together. */
const CACHED_TOKENS = 30_000
const CACHED_LENGTH = 24
/** Units of the cost meter, for a token and for each of its characters. */
const LOOKUP_COST = { token: 150, character: 15 }
const UNACCENT_COST = 60
const ENGLISH_COST = { token: 2000, character: 100 }
const SNOWBALL_COST = { token: 15_000, character: 2000 }

const languages = new Map<string, LoadedLanguage>()
let cachedTokens = 0

function loadLanguage(language: string): LoadedLanguage {
  const stopWords = new Set(STOP_WORDS[language]?.split(/\s+/))
  const cost = language === 'english' ? ENGLISH_COST : SNOWBALL_COST
  const loaded = { stemmer: loadStemmer(language), stopWords, cost, cache: new Map() }
  languages.set(language, loaded)
  return loaded
}

/** Returns null for a stop word. */
export function lexize(
  { language, followsUnaccent }: TextDictionary,
  given: string,
  meter: Meter | undefined,
): string | null {
  if (followsUnaccent) meter?.charge(UNACCENT_COST * given.length)
  const token = followsUnaccent ? unaccent(given) : given
  if (followsUnaccent && token === '') return null
  meter?.charge(LOOKUP_COST.token + LOOKUP_COST.character * token.length)
  if (language === null) return lowerCase(token)
  const loaded = languages.get(language) ?? loadLanguage(language)
  if (token.length > CACHED_LENGTH)
    return Buffer.byteLength(token) > STEMMED_BYTES ? lowerCase(token) : stem(loaded, token, meter)
  const cached = loaded.cache.get(token)
  if (cached !== undefined) return cached
  if (++cachedTokens % CACHED_TOKENS === 0) for (const { cache } of languages.values()) cache.clear()
  const key = detachedText(token)
  const lexeme = stem(loaded, key, meter)
  loaded.cache.set(key, lexeme)
  return lexeme
}

function stem(
  { stemmer, stopWords, cost }: LoadedLanguage,
  token: string,
  meter: Meter | undefined,
): string | null {
  meter?.charge(cost.token + cost.character * token.length)
  const word = lowerCase(token)
  return stopWords.has(word) ? null : stemmer.stem(word) || word
}
