/** Snowball stemmers (F22). Each language is loaded at its first use. */

import { createRequire } from 'node:module'

export interface Stemmer {
  stem(word: string): string
}

const FIRST_HALF = /[\ud800-\udbff]/g
const SECOND_HALF = /[\udc00-\udfff]/g

export function loadStemmer(language: string): Stemmer {
  const load = createRequire(import.meta.url)
  const stem: Stemmer['stem'] =
    language === 'english'
      ? load('porter2').stem
      : load(`@orama/stemmers/${language === 'hindi' ? 'indian' : language}`).stemmer
  return { stem: (word) => byCharacters(stem, word) }
}

/** The libraries count code units, so they get only the second half of each surrogate pair. */
function byCharacters(stem: Stemmer['stem'], word: string): string {
  const firstHalves = word.match(FIRST_HALF)
  if (firstHalves === null) return stem(word)
  return stem(word.replace(FIRST_HALF, '')).replace(SECOND_HALF, (half) => (firstHalves.shift() ?? '') + half)
}
