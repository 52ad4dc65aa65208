/** Snowball stemmers (F22). The libraries are loaded at their first use, because one of them has 850 kB of code. */

import { createRequire } from 'node:module'

export interface Stemmer {
  stem(word: string): string
}

export function loadStemmer(language: string): Stemmer {
  const load = createRequire(import.meta.url)
  return language === 'english' ? load('porter2') : load('snowball-stemmers').newStemmer(language)
}
