/**
 * Regular expression matching with RE2, in time linear in the text (P5). A call cannot pause, so its work is bounded by
 * the size of the expression times the characters that it reads.
 */

import { type Matcher, RE2JS, RE2JSSyntaxException } from 're2js'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { detachedText, isSurrogatePair } from './characters.ts'
import { mayDifferInRe2, RegexCaptures, type RegexSpan } from './regex-captures.ts'
import { invalidRegex, type TranslatedRegex, translateRegex } from './regex-syntax.ts'
import type { Spend } from './set-function.ts'

/** Steps (costs.ts) for each instruction and character, for starting a search, and for compiling an instruction. */
const READ_STEPS = 12
const SEARCH_STEPS = 1500
const COMPILE_STEPS = 6000
/** The limits on cached expressions, on their instructions together, and on the automaton that each builds lazily. */
const CACHED_EXPRESSIONS = 64
const CACHED_INSTRUCTIONS = 50_000
const AUTOMATON_BYTES = 256 * 1024
/** RegexCaptures that have more edges than this for each instruction are not cached. */
const CACHED_EDGES = 6

/** The start and end of the match and of each group, in code units. A group that took no part has -1 for both. */
export type RegexMatch = readonly RegexSpan[]

export interface RegexSearch {
  /** The code unit at which it starts. */
  readonly from?: number
  /** The caller may pause between two matches, so each has the limit. */
  readonly isLazy?: boolean
  /** The groups are those that RE2 chooses, which the stored expressions of cluster version 18 rely on. */
  readonly keepsRe2Groups?: boolean
}

/** RE2's engine reads a text only through these methods. */
type ReadText = Pick<string, 'charCodeAt' | 'indexOf'>

/** Each search reads what `read` returns for its text. The library's public methods accept only plain strings. */
function compiled(source: string, flags: number, read: (text: string) => ReadText): RE2JS {
  try {
    const program = RE2JS.compile(source, flags | RE2JS.LOOKBEHINDS)
    const engine = program.re2()
    const { dfa, executeEngine } = engine
    dfa.stateBudget = AUTOMATON_BYTES
    dfa.memBudget = AUTOMATON_BYTES
    engine.executeEngine = (input, ...rest) => {
      input.charSequence = read(input.charSequence)
      return executeEngine.call(engine, input, ...rest)
    }
    return program
  } catch (error) {
    if (!(error instanceof RE2JSSyntaxException)) throw error
    if (/lookbehind/i.test(error.message))
      throw new SqlFailure('NOT_SUPPORTED', [
        'this lookbehind in a regular expression',
        'use (?:…) for its groups',
      ])
    throw invalidRegex('regular expression is too complex')
  }
}

/** The steps of one call. */
class RegexBudget {
  #steps = 0

  charge(steps: number): void {
    this.#steps += steps
    if (this.#steps > limits.sqlCallSteps) throw new SqlFailure('REGEX_TOO_SLOW', [`${limits.sqlCallSteps}`])
  }

  /** Passes on the steps so far, and starts again. */
  settle(spend: Spend): void {
    spend(this.#steps)
    this.#steps = 0
  }
}

/**
 * A search can read far beyond its match, so finding all matches can take quadratic time. This text charges `steps` for
 * each character that is read.
 */
function meteredText(text: string, budget: RegexBudget, steps: number): ReadText {
  return {
    charCodeAt(at: number): number {
      budget.charge(steps)
      return text.charCodeAt(at)
    },
    indexOf(part: string, from = 0): number {
      const found = text.indexOf(part, from)
      budget.charge((found === -1 ? text.length : found) - from)
      return found
    },
  }
}

export class Regex {
  readonly size: number
  readonly groups: number
  /** Like `size`, for what it takes to compile and to keep. */
  readonly weight: number
  readonly #syntax: TranslatedRegex
  readonly #longest: RE2JS
  readonly #shortest: RE2JS | null
  /** For each character. Every thread of the matcher copies the positions of the groups. */
  readonly #steps: number
  /** That of the search that is running. Null if it has been charged in advance. */
  #budget: RegexBudget | null = null
  readonly #mayDiffer: boolean
  #captures: RegexCaptures | null = null

  constructor(pattern: string, flags: string, isAscii: boolean) {
    const syntax = translateRegex(pattern, flags, isAscii)
    this.#mayDiffer = mayDifferInRe2(pattern)
    this.#syntax = syntax
    const read = (text: string): ReadText =>
      this.#budget === null ? text : meteredText(text, this.#budget, this.#steps)
    this.#longest = compiled(syntax.source, RE2JS.LONGEST_MATCH, read)
    this.#shortest = syntax.prefersShortest ? compiled(syntax.lazySource, 0, read) : null
    this.size = this.#longest.programSize()
    this.weight = this.size + syntax.classSize
    this.groups = this.#longest.groupCount()
    this.#steps = this.size * (READ_STEPS + (this.groups >> 1))
  }

  test(text: string, spend: Spend): boolean {
    if (this.#syntax.hasLocaleWords) return this.matches(text, spend).some(() => true)
    const budget = new RegexBudget()
    budget.charge(this.size * READ_STEPS * text.length)
    budget.settle(spend)
    this.#budget = null
    return this.#longest.test(text)
  }

  *matches(text: string, spend: Spend, search: RegexSearch = {}): Generator<RegexMatch> {
    const { from = 0, isLazy = false, keepsRe2Groups = false } = search
    const budget = new RegexBudget()
    const subject = { text, charge: (steps: number) => budget.charge(steps) }
    try {
      const { hasLocaleWords } = this.#syntax
      const captures =
        hasLocaleWords || (this.#mayDiffer && !keepsRe2Groups) ? this.#capturesFor(budget) : null
      const find = hasLocaleWords ? captures?.finder(from, subject) : undefined
      const shortest = captures?.prefersShortest === false ? null : this.#shortest
      const matcher = (shortest ?? this.#longest).matcher(text)
      for (let at = from, next = -1; at <= text.length;) {
        // Other calls may use this expression between two matches.
        this.#budget = budget
        budget.charge(SEARCH_STEPS + this.#steps)
        // A search that continues where RE2 stopped keeps what it knows about lookbehinds.
        const found: RegexSpan | null =
          find === undefined
            ? matcher.find(at === next ? null : at)
              ? [matcher.start(), matcher.end()]
              : null
            : find(at)
        if (found === null) return
        const match =
          captures?.match(found, this.groups, subject) ??
          (shortest === null ? this.#groupsOf(matcher, 0) : this.#shortened(matcher, text))
        if (isLazy) budget.settle(spend)
        yield match
        const [start, end] = match[0] as RegexMatch[number]
        at = end > start ? end : end + (isSurrogatePair(text, end) ? 2 : 1)
        next = end === found[1] ? at : -1
      }
    } finally {
      budget.settle(spend)
    }
  }

  #capturesFor(budget: RegexBudget): RegexCaptures {
    const captures = this.#captures ?? new RegexCaptures(this.#syntax, (steps) => budget.charge(steps))
    if (captures.size <= CACHED_EDGES * this.size) this.#captures = captures
    return captures
  }

  /**
   * With only non-greedy quantifiers, RE2 finds the shortest match, except that it takes the first alternative that
   * fits. The groups then divide that match as their own quantifiers prefer.
   */
  #shortened(found: Matcher, text: string): RegexMatch {
    const { needsContext, hasAlternatives } = this.#syntax
    const start = found.start()
    let end = found.end()
    while (hasAlternatives && !needsContext && end > start) {
      const shorter = found.pattern().matcher(text.slice(start, end - 1))
      if (!shorter.lookingAt()) break
      end = start + shorter.end()
    }
    if (this.groups === 0) return [[start, end]]
    const exact = this.#longest.matcher(text.slice(start, end))
    return exact.matches() ? this.#groupsOf(exact, start) : this.#groupsOf(found, 0)
  }

  #groupsOf(matcher: Matcher, offset: number): RegexMatch {
    return Array.from({ length: this.groups + 1 }, (_none, group) => {
      const start = matcher.start(group)
      return start < 0 ? [-1, -1] : [offset + start, offset + matcher.end(group)]
    })
  }
}

const cache = new Map<string, Regex>()
let cachedInstructions = 0

/** `flags` are PostgreSQL's option letters, without `g`. */
export function regexOf(pattern: string, flags: string, spend: Spend, isAscii = false): Regex {
  const key = `${flags.length}${isAscii ? 'C' : ' '}${flags}${pattern}`
  const known = cache.get(key)
  if (known !== undefined) return known
  const regex = new Regex(detachedText(pattern), flags, isAscii)
  const size = regex.weight + key.length
  if (cache.size >= CACHED_EXPRESSIONS || cachedInstructions + size > CACHED_INSTRUCTIONS) {
    cache.clear()
    cachedInstructions = 0
  }
  cache.set(detachedText(key), regex)
  cachedInstructions += size
  spend(COMPILE_STEPS * size)
  return regex
}
