/**
 * The character classes of regular expressions, as items of a bracket in RE2's syntax. They have only ASCII characters,
 * unless the collation has a locale. The binder then marks the pattern with that locale's provider.
 */

import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { mapList } from '../types/array-shape.ts'
import { isList, type Value } from '../types/value.ts'
import { define, type SqlFunction, specialForm, strict } from './function.ts'

export type ClassProvider = 'libc' | 'icu'

/** No text has a lone surrogate, so no pattern can begin with one of these by itself. */
const MARKS: Readonly<Record<ClassProvider, string>> = { libc: '\ud800', icu: '\ud801' }

export function splitMark(pattern: string): readonly [provider: ClassProvider | null, pattern: string] {
  const first = pattern.codePointAt(0)
  const provider = first === 0xd800 ? 'libc' : first === 0xd801 ? 'icu' : null
  return [provider, provider === null ? pattern : pattern.slice(1)]
}

export function withMark(provider: ClassProvider | null, pattern: string): string {
  return provider === null ? pattern : MARKS[provider] + pattern
}

/** The result is no valid text, so only a function of regular expressions may read it. */
function marked(pattern: Value, provider: ClassProvider): Value {
  if (isList(pattern)) return mapList(pattern, (item) => marked(item, provider))
  return pattern && withMark(provider, pattern as string)
}

export const MARKED_PATTERN = 1785
export const USES_CLASSES = /\\[wWsSdDyYmM]|\[:/

/** Its choice is 0 for a pattern that needs no mark. */
export const markedPattern: SqlFunction = {
  ...define(MARKED_PATTERN, 'locale_pattern', 'any text -> first', strict(marked), {
    ...specialForm,
    isFrozen: false,
  }),
  bindsAs: (pattern, clusterVersion) =>
    clusterVersion >= RELEASE_19_LEVEL && USES_CLASSES.test(pattern ?? '[:') ? MARKED_PATTERN : 0,
}

const VISIBLE = '\\p{L}\\p{M}\\p{N}\\p{P}\\p{S}'
const SPACES = '\\t-\\r \u1680\u2000-\u2006\u2008-\u200a\u2028\u2029\u205f\u3000'

/** These also are classes of JavaScript. The others are the same in every locale. */
const CLASSES: Readonly<Record<ClassProvider, Readonly<Record<string, string>>>> = {
  libc: {
    alpha: '\\p{Alphabetic}',
    alnum: '\\p{Alphabetic}\\p{Nd}',
    word: '\\p{Alphabetic}\\p{Nd}_',
    upper: '\\p{Uppercase}',
    lower: '\\p{Lowercase}',
    space: SPACES,
    punct: '\\p{P}\\p{S}\\p{No}\u00a0',
    graph: `${VISIBLE}\\p{Cf}\\p{Co}\u00a0`,
    print: `${VISIBLE}\\p{Cf}\\p{Co}\\p{Zs}`,
    cntrl: '\\p{Cc}',
  },
  icu: {
    alpha: '\\p{L}',
    alnum: '\\p{L}\\p{Nd}',
    word: '\\p{L}\\p{Nd}_',
    digit: '\\p{Nd}',
    upper: '\\p{Lu}',
    lower: '\\p{Ll}',
    space: `${SPACES}\\x1c-\\x1f\u0085\u00a0\u2007\u202f`,
    punct: '\\p{P}',
    graph: `${VISIBLE}\\p{Co}`,
    print: `${VISIBLE}\\p{Z}`,
    cntrl: '\\p{Cc}',
  },
}

/** Undefined if the class has the same characters as without a locale. */
export function localeClass(name: string, provider: ClassProvider | null): string | undefined {
  return provider === null ? undefined : CLASSES[provider][name]
}

const complements = new Map<string, string>()
/** No class that has a negated escape reaches beyond it. */
const LAST_LETTER = 0x3_ffff

/** A bracket cannot negate only some of its items, so this lists the ranges of all other characters. */
export function complementOf(items: string): string {
  let ranges = complements.get(items)
  if (ranges !== undefined) return ranges
  const member = new RegExp(`[${items}]`, 'u')
  ranges = ''
  let from = 0
  for (let code = 0; code <= LAST_LETTER; code++) {
    if (!member.test(String.fromCodePoint(code))) continue
    if (code > from) ranges += `\\x{${from.toString(16)}}-\\x{${(code - 1).toString(16)}}`
    from = code + 1
  }
  ranges += `\\x{${from.toString(16)}}-\\x{10ffff}`
  complements.set(items, ranges)
  return ranges
}
