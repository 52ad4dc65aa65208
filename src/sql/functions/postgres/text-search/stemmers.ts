/** Snowball stemmers (F22). The libraries are loaded at their first use, because one of them has 850 kB of code. */

import { createRequire } from 'node:module'

export interface Stemmer {
  stem(word: string): string
}

const FIRST_HALF = /[\ud800-\udbff]/g
const SECOND_HALF = /[\udc00-\udfff]/g

/** The endings of the second conjugation, which are not removed if their i has a diaeresis. */
const FRENCH_ENDINGS =
  'es?|[st]|r(as?|ai(s|t|ent)?|ent|ont|i?(ez|ons))?|ss(ai(s|t|ent)|ante?s?|es?|ent|i?(ez|ons))'
const FRENCH_VERB_ENDING = new RegExp(`Hi(?!ssement)(?=(${FRENCH_ENDINGS})?(ments?)?$)`)

/** The library predates Snowball 2, which PostgreSQL 15 has. They differ in these letters with a diaeresis. */
const CORRECTIONS: Readonly<Record<string, (stemmer: Stemmer, word: string) => string>> = {
  russian: (stemmer, word) => stemmer.stem(word.replaceAll('ё', 'е')),
  // The diaeresis counts as a consonant before its vowel. No word has an H, because words are in lower case.
  french: (stemmer, word) =>
    stemmer
      .stem(word.replaceAll('ë', 'He').replaceAll('ï', 'Hi').replace(FRENCH_VERB_ENDING, 'Hï'))
      .replaceAll('He', 'ë')
      .replaceAll('Hi', 'ï')
      .replaceAll('H', ''),
}

export function loadStemmer(language: string): Stemmer {
  const load = createRequire(import.meta.url)
  const stemmer: Stemmer =
    language === 'english' ? load('porter2') : load('snowball-stemmers').newStemmer(language)
  const correct = CORRECTIONS[language]
  const stem = (word: string): string => (correct === undefined ? stemmer.stem(word) : correct(stemmer, word))
  return { stem: (word) => byCharacters(stem, word) }
}

/** The libraries count code units, so they get only the second half of each surrogate pair. */
function byCharacters(stem: Stemmer['stem'], word: string): string {
  const firstHalves = word.match(FIRST_HALF)
  if (firstHalves === null) return stem(word)
  return stem(word.replace(FIRST_HALF, '')).replace(SECOND_HALF, (half) => (firstHalves.shift() ?? '') + half)
}
