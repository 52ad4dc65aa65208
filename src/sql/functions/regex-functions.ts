/** Regular expression operators and functions. They run only at the gateway node (P5). */

import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { SqlFailure } from '../errors/failure.ts'
import { checkElements } from '../types/postgres/array-text.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { characterCount, checkLength, sliceOf } from './characters.ts'
import {
  type CompileCall,
  define,
  type FunctionChoice,
  type FunctionSignature,
  type SqlFunction,
  signature,
  specialForm,
} from './function.ts'
import { type RegexMatch, regexOf } from './regex.ts'
import { mayDifferInRe2 } from './regex-captures.ts'
import { markedPattern } from './regex-classes.ts'
import { similarToRegex } from './regex-syntax.ts'
import { defineSet, type SetCall, type SetFunction, type SetRows, type Spend } from './set-function.ts'

/** The successor of each function that can show groups or the end of a match. The first keeps the choices of RE2. */
const SUCCESSORS: ReadonlyMap<number, number> = new Map([
  [1765, 1775],
  [1766, 1776],
  [1767, 1777],
  [1768, 1778],
  [1769, 1779],
  [1771, 1781],
  [1772, 1782],
  [1773, 1783],
  [1774, 1784],
  [4700, 4720],
  [4701, 4721],
  [4702, 4722],
])
const OF_SIMILAR_PATTERN = 1772

/** Adds the successors. A call keeps the first function if both must agree, so that its index still matches. */
export function withSuccessors(functions: readonly SqlFunction[]): SqlFunction[] {
  return functions.flatMap((released) => {
    const number = SUCCESSORS.get(released.number)
    if (number === undefined) return released
    const mayDiffer = (pattern: string | null): boolean =>
      pattern === null || released.number === OF_SIMILAR_PATTERN || mayDifferInRe2(pattern)
    const bindsAs: FunctionChoice = (pattern, clusterVersion) =>
      clusterVersion >= RELEASE_19_LEVEL && mayDiffer(pattern) ? number : released.number
    return [
      { ...released, bindsAs },
      { ...released, number, names: [] },
    ]
  })
}

interface RegexCall {
  readonly spend: Spend
  readonly keepsRe2Groups: boolean
}

/** Compiles a strict function that is charged for its matching. */
function matching(evaluate: (call: RegexCall, ...args: never[]) => Value): CompileCall {
  return (call, args) => {
    const keepsRe2Groups = SUCCESSORS.has(call.function)
    return (row, frame) => {
      const values = args.map((arg) => arg(row, frame))
      if (values.includes(null)) return null
      return evaluate(
        { spend: (steps) => frame.context.spend?.(steps), keepsRe2Groups },
        ...(values as never[]),
      )
    }
  }
}

function operator(flags: string, isNegated: boolean, isAscii = false): CompileCall {
  return matching(
    ({ spend }, text: string, pattern: string) =>
      regexOf(pattern, flags, spend, isAscii).test(text, spend) !== isNegated,
  )
}

function withoutGlobal(flags: string, name: string): string {
  if (!flags.includes('g')) return flags
  throw new SqlFailure('INVALID_ARGUMENT', [`${name}() does not support the "global" option`])
}

function atLeast(least: number, value: number, parameter: string): number {
  if (value >= least) return value
  throw new SqlFailure('INVALID_ARGUMENT', [`invalid value for parameter "${parameter}": ${value}`])
}

/** `start` counts characters from 1. */
function matchesFrom(
  { spend, keepsRe2Groups }: RegexCall,
  text: string,
  pattern: string,
  flags: string,
  start = 1,
): Iterable<RegexMatch> {
  const regex = regexOf(pattern, flags, spend)
  if (atLeast(1, start, 'start') === 1) return regex.matches(text, spend, { keepsRe2Groups })
  if (start > characterCount(text) + 1) return []
  return regex.matches(text, spend, { from: sliceOf(text, 0, start - 1).length, keepsRe2Groups })
}

function nthOf(matches: Iterable<RegexMatch>, n = 1): RegexMatch | null {
  let left = atLeast(1, n, 'n')
  for (const match of matches) if (--left === 0) return match
  return null
}

function textOf(text: string, span: RegexMatch[number] | undefined): string | null {
  return span === undefined || span[0] < 0 ? null : text.slice(span[0], span[1])
}

/** The texts of the groups, or that of the whole match if there are none. */
function captured(text: string, match: RegexMatch): (string | null)[] {
  const spans = match.length > 1 ? match.slice(1) : match
  checkLength(spans.reduce((sum, [start, end]) => sum + end - start, 0))
  return spans.map((span) => textOf(text, span))
}

function substring(call: RegexCall, text: string, pattern: string): string | null {
  const match = nthOf(matchesFrom(call, text, pattern, ''))
  return match === null ? null : textOf(text, match[1] ?? match[0])
}

/** Replaces match `n`, or all matches if it is 0. Without `n`, the flag `g` decides. */
function replace(
  call: RegexCall,
  [text, pattern, replacement]: Texts,
  flags: string,
  start = 1,
  n?: number,
): string {
  const wanted = atLeast(0, n ?? (flags.includes('g') ? 0 : 1), 'n')
  // Escapes are at the odd positions.
  const template = replacement.split(/\\([1-9&\\])/)
  let [result, copied, count] = ['', 0, 0]
  for (const match of matchesFrom(call, text, pattern, flags.replaceAll('g', ''), start)) {
    if (++count < wanted) continue
    const [from, to] = match[0] as RegexMatch[number]
    call.spend(TEMPLATE_STEPS * template.length)
    const parts = template.map((part, at) =>
      at % 2 === 0 || part === '\\' ? part : (textOf(text, match[part === '&' ? 0 : Number(part)]) ?? ''),
    )
    checkLength(parts.reduce((sum, part) => sum + part.length, result.length))
    result += text.slice(copied, from) + parts.join('')
    copied = to
    if (wanted !== 0) break
  }
  return result + text.slice(copied)
}

type Texts = readonly [text: string, pattern: string, replacement: string]
const TEMPLATE_STEPS = 50

/** An empty match does not split at either end of the text, or directly after another match. */
function* fieldsBetween(text: string, matches: Iterable<RegexMatch>): Generator<string> {
  let from = 0
  for (const match of matches) {
    const [start, end] = match[0] as RegexMatch[number]
    if (start === text.length || end === from) continue
    yield text.slice(from, start)
    from = end
  }
  yield text.slice(from)
}

const replaceByFlags = matching((call, text: string, pattern: string, by: string, flags = '') =>
  replace(call, [text, pattern, by], flags),
)
const replaceFrom = matching(
  (call, text: string, pattern: string, by: string, start: number, n?: number, flags = '') =>
    replace(call, [text, pattern, by], flags, start, n),
)
const like = matching(({ spend }, text: string, pattern: string, flags = '') =>
  regexOf(pattern, withoutGlobal(flags, 'regexp_like'), spend).test(text, spend),
)
const count = matching((call, text: string, pattern: string, start = 1, flags = '') => {
  let found = 0
  for (const _match of matchesFrom(call, text, pattern, withoutGlobal(flags, 'regexp_count'), start)) found++
  return found
})

/** Without groups, group 1 means the whole match. */
function spanOf(match: RegexMatch | null, group: number): RegexMatch[number] | undefined {
  return match?.[atLeast(0, group, 'subexpr') === 1 && match.length === 1 ? 0 : group]
}

const substr = matching((call, text: string, pattern: string, start = 1, n = 1, flags = '', group = 0) => {
  const matches = matchesFrom(call, text, pattern, withoutGlobal(flags, 'regexp_substr'), start)
  return textOf(text, spanOf(nthOf(matches, n), group))
})
const instr = matching(
  (call, text: string, pattern: string, start = 1, n = 1, end = 0, flags = '', group = 0) => {
    if (end !== 0 && end !== 1) atLeast(Number.POSITIVE_INFINITY, end, 'endoption')
    const matches = matchesFrom(call, text, pattern, withoutGlobal(flags, 'regexp_instr'), start)
    const at = spanOf(nthOf(matches, n), group)?.[end] ?? -1
    return at < 0 ? 0 : characterCount(text.slice(0, at)) + 1
  },
)
const substringSimilar = matching((call, text: string, pattern: string, escapeChar: string) =>
  substring(call, text, similarToRegex(pattern, escapeChar)),
)
const similarEscape = matching((_call, pattern: string, escapeChar?: string) =>
  similarToRegex(pattern, escapeChar),
)
const firstMatch = matching((call, text: string, pattern: string, flags = '') => {
  const match = nthOf(matchesFrom(call, text, pattern, withoutGlobal(flags, 'regexp_match')))
  return match === null ? null : captured(text, match)
})
const splitToArray = matching((call, text: string, pattern: string, flags = '') => {
  const matches = matchesFrom(call, text, pattern, withoutGlobal(flags, 'regexp_split_to_array'))
  const fields = [...fieldsBetween(text, matches)]
  checkElements(fields.length)
  return fields
})

const GATEWAY = { isFrozen: false, steps: { call: 1000, character: 10 } } as const
const TEST = 'text text -> boolean'

/** The functions of both dialects. */
export const regexFunctions: readonly SqlFunction[] = withSuccessors([
  define(1760, '~', TEST, operator('', false), GATEWAY),
  define(1761, '~*', TEST, operator('i', false), GATEWAY),
  define(1762, '!~', TEST, operator('', true), GATEWAY),
  define(1763, '!~*', TEST, operator('i', true), GATEWAY),
  define(1764, 'regexp_like', 'text text [text] -> boolean', like, GATEWAY),
  define(1765, 'regexp_replace', 'text text text [text] -> text', replaceByFlags, GATEWAY),
  define(1766, 'regexp_replace', 'text text text int [int] [text] -> text', replaceFrom, GATEWAY),
  define(1767, 'regexp_count', 'text text [int] [text] -> int', count, GATEWAY),
  define(1768, 'regexp_substr', 'text text [int] [int] [text] [int] -> text', substr, GATEWAY),
  define(1769, 'regexp_instr', 'text text [int] [int] [int] [text] [int] -> int', instr, GATEWAY),
  define(1770, 'similar_to_escape', 'text [text] -> text', similarEscape, {
    ...GATEWAY,
    steps: { character: 100 },
  }),
])

const ASCII_GATEWAY = { ...GATEWAY, ...specialForm }

/** What takes the place of `~*` and `!~*`, by their numbers, where only ASCII letters have a case (D18). */
export const asciiRegexOperators: ReadonlyMap<number, SqlFunction> = new Map([
  [1761, define(7057, '~*', TEST, operator('i', false, true), ASCII_GATEWAY)],
  [1763, define(7058, '!~*', TEST, operator('i', true, true), ASCII_GATEWAY)],
])

const TEXT_ARRAY: SqlType = { kind: 'array', element: { kind: 'text' } }
const TO_ARRAY: readonly FunctionSignature[] = [signature('text text [text] -> text[]', () => TEXT_ARRAY)]

/** `classic` has no arrays, and takes a string as the second argument of SUBSTRING for a position. */
export const postgresRegexFunctions: readonly SqlFunction[] = withSuccessors([
  define(1771, 'substring', 'text text -> text', matching(substring), GATEWAY),
  define(1772, 'substring', 'text text text -> text', substringSimilar, GATEWAY),
  define(1773, 'regexp_match', TO_ARRAY, firstMatch, GATEWAY),
  define(1774, 'regexp_split_to_array', TO_ARRAY, splitToArray, GATEWAY),
  markedPattern,
])

type SetArguments = readonly [text: string, pattern: string, flags?: string]

function* allMatches([text, pattern, flags = '']: SetArguments, _call: SetCall, spend: Spend): SetRows {
  for (const match of regexOf(pattern, flags.replaceAll('g', ''), spend).matches(text, spend, {
    isLazy: true,
  })) {
    yield [captured(text, match)]
    if (!flags.includes('g')) return
  }
}

function* splitToTable([text, pattern, flags = '']: SetArguments, _call: SetCall, spend: Spend): SetRows {
  const regex = regexOf(pattern, withoutGlobal(flags, 'regexp_split_to_table'), spend)
  for (const field of fieldsBetween(text, regex.matches(text, spend, { isLazy: true }))) yield [field]
}

export const regexSetFunctions: readonly SetFunction[] = [
  defineSet('regexp_matches', TO_ARRAY, allMatches),
  defineSet('regexp_split_to_table', 'text text [text] -> text', splitToTable),
]
