/**
 * Case forms (D18): what takes the place of upper(), lower(), initcap() and ILIKE under a collation that has its own
 * rules of case. The plain functions map each letter to one other letter, as glibc does.
 */

import type { Collation } from '../../types/sql-type.ts'
import { isWordCharacter, lowerCase, upperCase } from '../case-mapping.ts'
import { checkLength } from '../characters.ts'
import { type CompileCall, define, type SqlFunction, specialForm, strict } from '../function.ts'
import { FUNCTION } from '../function-numbers.ts'
import { like } from '../like.ts'
import { asciiRegexOperators } from '../regex-functions.ts'

type CaseMapper = (text: string) => string
/** By the number of the plain function. */
export type CaseForms = ReadonlyMap<number, SqlFunction>

const asciiLower: CaseMapper = (text) => text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase())
const asciiUpper: CaseMapper = (text) => text.replace(/[a-z]+/g, (letters) => letters.toUpperCase())
const asciiInitcap: CaseMapper = (text) =>
  text.replace(/[A-Za-z\d]+/g, (word) => word.charAt(0).toUpperCase() + word.slice(1).toLowerCase())

/** Each becomes several capitals. A test pins the runtime's results for them, on which replicas must agree. */
const EXPANDING = new RegExp(
  '[\u00df\u0149\u01f0\u0390\u03b0\u0587\u1e96-\u1e9a\u1f50\u1f52\u1f54\u1f56\u1f80-\u1faf' +
    '\u1fb2-\u1fb4\u1fb6-\u1fb7\u1fbc\u1fc2-\u1fc4\u1fc6-\u1fc7\u1fcc\u1fd2-\u1fd3\u1fd6-\u1fd7\u1fe2-\u1fe4' +
    '\u1fe6-\u1fe7\u1ff2-\u1ff4\u1ff6-\u1ff7\u1ffc\ufb00-\ufb06\ufb13-\ufb17]',
  'g',
)
const CASED = '[A-Za-z\u00c0-\u00d6\u00d8-\u00f6\u00f8-\u02af\u0386\u0388-\u0481\u1e00-\u1ffc]'
/** A sigma that follows a Latin, Greek or Cyrillic letter and precedes none, apart from marks and apostrophes. */
const FINAL_SIGMA = new RegExp(`Σ(?<=${CASED}[\u0300-\u036f]?['.:’]?Σ)(?!['.:’]?${CASED})`, 'g')

const fullUpper: CaseMapper = (text) => upperCase(text.replace(EXPANDING, (letter) => letter.toUpperCase()))
const fullLower: CaseMapper = (text) => lowerCase(text.replace(FINAL_SIGMA, 'ς').replaceAll('İ', 'i\u0307'))

function turkic(lower: CaseMapper, upper: CaseMapper): readonly [CaseMapper, CaseMapper] {
  return [
    (text) => lower(text.replace(/İ|I\u0307/g, 'i').replaceAll('I', 'ı')),
    (text) => upper(text.replaceAll('i', 'İ')),
  ]
}

function ofLanguage(language: string): readonly [CaseMapper, CaseMapper] {
  return [(text) => text.toLocaleLowerCase(language), (text) => text.toLocaleUpperCase(language)]
}

let segmenter: Intl.Segmenter | undefined

/** ICU capitalizes the words of Unicode's segmentation, so O'Neil becomes O'neil. */
function icuInitcap(lower: CaseMapper, upper: CaseMapper): CaseMapper {
  const capitalized = ({ segment }: Intl.SegmentData): string => {
    const [start = '', letter = ''] = /^[^\p{L}\p{N}\p{S}]*(.?)/su.exec(segment) ?? []
    const capital = upper(letter).replace(/(?<=^.).+/su, lower)
    return start.slice(0, start.length - letter.length) + capital + lower(segment).slice(lower(start).length)
  }
  return (text) => {
    segmenter ??= new Intl.Segmenter('und', { granularity: 'word' })
    const words = segmenter
    // The work for each segment grows with the length of the text that it is in.
    return text.replace(/\S{1,1000}/gu, (run) => Array.from(words.segment(run), capitalized).join(''))
  }
}

function libcInitcap(lower: CaseMapper, upper: CaseMapper): CaseMapper {
  return (text) =>
    text.replace(/./gsu, (letter, at) =>
      (at > 0 && isWordCharacter(text.charAt(at - 1)) ? lower : upper)(letter),
    )
}

const STEPS = { call: 1_000, character: 60 }

function form(
  number: number,
  name: string,
  compile: CompileCall,
  isFrozen = true,
  steps = STEPS,
): SqlFunction {
  const types = name === 'ilike' ? 'text text [text] -> boolean' : 'text -> text'
  return define(number, name, types, compile, { ...specialForm, isFrozen, steps })
}

/** The four functions have consecutive numbers. */
function formsOf(
  first: number,
  [lower, upper]: readonly [CaseMapper, CaseMapper],
  initcapOf: typeof icuInitcap,
  isFrozen: boolean,
): Map<number, SqlFunction> {
  const limited = (map: CaseMapper): CompileCall =>
    strict((text: string) => {
      const mapped = map(text)
      checkLength(mapped.length)
      return mapped
    })
  const steps = { call: 1_000, character: 200 }
  return new Map([
    [FUNCTION.upper, form(first, 'upper', limited(upper), isFrozen, steps)],
    [FUNCTION.lower, form(first + 1, 'lower', limited(lower), isFrozen, steps)],
    [
      FUNCTION.initcap,
      form(first + 2, 'initcap', limited(initcapOf(lower, upper)), false, { call: 10_000, character: 3_000 }),
    ],
    [FUNCTION.ilike, form(first + 3, 'ilike', like(lower), isFrozen, steps)],
  ])
}

const ASCII: CaseForms = new Map([
  [FUNCTION.upper, form(7052, 'upper', strict(asciiUpper))],
  [FUNCTION.lower, form(7053, 'lower', strict(asciiLower))],
  [FUNCTION.initcap, form(7054, 'initcap', strict(asciiInitcap))],
  [FUNCTION.ilike, form(7055, 'ilike', like(asciiLower))],
  ...asciiRegexOperators,
])

/** By the start of the name of an order. The first that matches applies. */
const LOCALIZED: readonly (readonly [RegExp, CaseForms])[] = [
  [/^~?icu:(?:tr|az)(?![a-z])/i, formsOf(7060, turkic(fullLower, fullUpper), icuInitcap, true)],
  [/^~?libc:(?:tr|az)(?![a-z])/i, formsOf(7064, turkic(lowerCase, upperCase), libcInitcap, true)],
  [/^~?icu:el(?![a-z])/i, formsOf(7068, ofLanguage('el'), icuInitcap, false)],
  [/^~?icu:lt(?![a-z])/i, formsOf(7072, ofLanguage('lt'), icuInitcap, false)],
  // ILIKE keeps its plain form, which trigram indexes serve. Only İ and a final Σ would match differently.
  [/^~?icu:/, new Map([...formsOf(7076, [fullLower, fullUpper], icuInitcap, true)].slice(0, -1))],
]

export const caseForms: readonly SqlFunction[] = [ASCII, ...LOCALIZED.map(([, forms]) => forms)].flatMap(
  (forms) => [...forms.values()],
)

/** Whether the result of a plain function depends on the rules of case. */
export function mapsCase(number: number): boolean {
  return ASCII.has(number)
}

/** Returns undefined if the plain functions apply. Only ASCII has forms unless `hasLanguages`. */
export function caseFormsOf(collation: Collation | undefined, hasLanguages: boolean): CaseForms | undefined {
  if (collation?.isAscii) return ASCII
  return hasLanguages ? LOCALIZED.find(([names]) => names.test(collation?.order ?? ''))?.[1] : undefined
}
