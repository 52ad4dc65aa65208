/**
 * Glob matcher, compatible with that of Redis: `*`, `?`, `[a-z]`, `[^x]`, `\` before a literal. Its corner cases are
 * kept: ranges compare signed bytes and may be written backwards, an unclosed class ends with the pattern, and nothing
 * but an empty pattern matches an empty text.
 */

import type { CostMeter } from './cost-meter.ts'

const STAR = 0x2a
const QUESTION = 0x3f
const OPEN = 0x5b
const CLOSE = 0x5d
const CARET = 0x5e
const BACKSLASH = 0x5c
const MINUS = 0x2d
/** The maximum recursion depth of stars. Beyond it nothing matches. */
const NESTING_MAX = 1000

/** Steps are charged in groups of about this many, and each costs this much. */
const STEPS_PER_CHARGE = 4_096
const STEP_PRICE = 8
/** What starting a match costs, in steps. */
const FIRST_STEPS = 4

/** Throws to abort a match that costs too much. Matching time grows with the product of both lengths. */
export type MatchMeter = Pick<CostMeter, 'charge'>

interface Search {
  readonly meter: MatchMeter | null
  /** Bytes of the pattern that were visited and not charged yet. */
  steps: number
  readonly pattern: Buffer
  readonly text: Buffer
  /**
   * An inner star failed on every suffix: an outer one need not try shorter ones. Keeps the search quadratic.
   */
  exhausted: boolean
}

/** Whether all of `text` matches; upper and lower case differ. */
export function globMatches(pattern: Buffer, text: Buffer, meter: MatchMeter | null = null): boolean {
  const search = { meter, steps: FIRST_STEPS, pattern, text, exhausted: false }
  const matches = matchFrom(search, 0, 0, 0)
  charge(search)
  return matches
}

function charge(search: Search): void {
  search.meter?.charge(search.steps * STEP_PRICE)
  search.steps = 0
}

function matchFrom(search: Search, patternStart: number, textStart: number, nesting: number): boolean {
  if (nesting > NESTING_MAX) return false
  const { pattern, text } = search
  let p = patternStart
  let t = textStart
  while (p < pattern.length && t < text.length) {
    if (++search.steps > STEPS_PER_CHARGE) charge(search)
    const byte = pattern[p] as number
    if (byte === STAR) return matchStar(search, p, t, nesting)
    if (byte === OPEN) {
      const end = matchClass(search, p, text[t] as number)
      if (end < 0) return false
      p = end
    } else if (byte === QUESTION) {
      p++
    } else {
      if (byte === BACKSLASH && p + 1 < pattern.length) p++
      if (pattern[p] !== text[t]) return false
      p++
    }
    t++
    if (t === text.length) for (; pattern[p] === STAR; p++) search.steps++
  }
  return p >= pattern.length && t === text.length
}

/**
 * The star at `star`: the rest of the pattern must match some suffix of the text that is not empty, or be
 * empty.
 */
function matchStar(search: Search, star: number, textStart: number, nesting: number): boolean {
  const { pattern, text } = search
  let p = star
  for (; pattern[p + 1] === STAR; p++) search.steps++
  if (p + 1 === pattern.length) return true
  for (let t = textStart; t < text.length; t++) {
    if (matchFrom(search, p + 1, t, nesting + 1)) return true
    if (search.exhausted) return false
  }
  search.exhausted = true
  return false
}

/** Matches one byte against the class that starts at `open`. Returns the offset after the class, or -1. */
function matchClass(search: Search, open: number, byte: number): number {
  const { pattern } = search
  let p = open + 1
  const negated = pattern[p] === CARET
  if (negated) p++
  let found = false
  while (p < pattern.length && pattern[p] !== CLOSE) {
    const left = pattern.length - p
    if (left >= 2 && pattern[p] === BACKSLASH) {
      p++
      if (pattern[p] === byte) found = true
    } else if (left >= 3 && pattern[p + 1] === MINUS) {
      if (inRange(pattern[p] as number, pattern[p + 2] as number, byte)) found = true
      p += 2
    } else if (pattern[p] === byte) {
      found = true
    }
    p++
  }
  search.steps += p - open
  if (found === negated) return -1
  return Math.min(p + 1, pattern.length)
}

function inRange(from: number, to: number, byte: number): boolean {
  const a = signed(from)
  const b = signed(to)
  const c = signed(byte)
  return a <= b ? a <= c && c <= b : b <= c && c <= a
}

function signed(byte: number): number {
  return byte > 127 ? byte - 256 : byte
}
