/**
 * `npm run tool -- collation-check DIRECTORY`: runs Unicode's two conformance files, which are in uca/ of CLDR 48's
 * directory `common`. It then compares every tailoring and setting with the runtime's ICU, which should have CLDR 48.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { SeededRandom } from '../lib/random.ts'
import { type CollatorOptions, collatorOf, optionsOfLocale } from '../sql/collation/collator.ts'
import { TAILORINGS } from '../sql/collation/tables/tailorings.ts'
import { sampleTexts } from '../testing/collation/sample-texts.ts'

const SETTINGS: readonly (readonly [keywords: string, options: Intl.CollatorOptions])[] = [
  ['', {}],
  ['-ks-level1', { sensitivity: 'base' }],
  ['-ks-level2', { sensitivity: 'accent' }],
  ['-ks-level1-kc', { sensitivity: 'case' }],
  ['-kn', { numeric: true }],
  ['-kf-upper', { caseFirst: 'upper' }],
  ['-kf-lower', { caseFirst: 'lower' }],
  ['-ka-shifted', { ignorePunctuation: true }],
]
const SAMPLES = 3000
/** ICU splits a number after a common prefix if its digits are not ASCII, and has its own rules for the middle dot. */
const UNLIKE_ICU = /[٣𝟗·]/u

/** Checks that each text has the expected sign when compared with the next, directly and by its key. */
function check(locale: string, texts: readonly string[], expected: (a: string, b: string) => number): void {
  const { compare, sortKey } = collatorOf(optionsOfLocale(locale, 'icu') as CollatorOptions)
  const wrong = texts.slice(1).flatMap((b, at) => {
    const a = texts[at] ?? ''
    const sign = Math.sign(expected(a, b))
    const isRight = Math.sign(compare(a, b)) === sign && Buffer.compare(sortKey(a), sortKey(b)) === sign
    return isRight
      ? []
      : [[a, b].map((text) => [...text].map((c) => c.codePointAt(0)?.toString(16)).join(' '))]
  })
  if (wrong.length > 0) process.exitCode = 1
  if (wrong.length > 0 || texts.length > SAMPLES)
    console.log(
      `${locale}: ${wrong.length} of ${texts.length} are out of order`,
      wrong.slice(0, 3).join(' | '),
    )
}

const [, , common] = process.argv
if (common === undefined) throw new Error("name CLDR's directory `common`")
for (const [file, alternate] of [
  ['NON_IGNORABLE', 'noignore'],
  ['SHIFTED', 'shifted'],
]) {
  const lines = readFileSync(join(common, `uca/CollationTest_CLDR_${file}_SHORT.txt`), 'utf8').match(
    /^[\dA-F ]+/gm,
  )
  const texts = (lines ?? []).map((line) =>
    String.fromCodePoint(...line.split(' ').map((hex) => Number.parseInt(hex, 16))),
  )
  check(`und-u-ks-identic-ka-${alternate}`, texts, (a, b) =>
    a.normalize('NFD') === b.normalize('NFD') ? 0 : -1,
  )
}

let compared = 0
for (const tailoring of Object.keys(TAILORINGS)) {
  const [, language, type] = /^(.*?)(?:-(phonebk|trad))?$/.exec(tailoring || 'en') ?? []
  const locale = `${language}-u-co-${type ?? 'standard'}`
  if (Intl.Collator.supportedLocalesOf(locale).length === 0) continue
  compared++
  for (const [keywords, options] of SETTINGS) {
    const icu = new Intl.Collator(locale, options)
    const compare = (a: string, b: string): number => icu.compare(a.normalize('NFD'), b.normalize('NFD'))
    const texts = sampleTexts(tailoring, new SeededRandom(compared), SAMPLES).filter(
      (text) => !UNLIKE_ICU.test(text),
    )
    check(locale + keywords, texts.sort(compare), compare)
  }
}
console.log(
  `Compared ${compared} of ${Object.keys(TAILORINGS).length} tailorings with ICU ${process.versions.icu}`,
)
