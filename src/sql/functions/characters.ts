/** String helpers that count code points: a surrogate pair is one character. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'

const HIGH_SURROGATE = /[\ud800-\udbff]/

/** Is every character one code unit? */
function isSimple(text: string): boolean {
  return !HIGH_SURROGATE.test(text)
}

export function charactersOf(text: string): readonly string[] {
  return isSimple(text) ? text.split('') : Array.from(text)
}

export function characterCount(text: string): number {
  if (isSimple(text)) return text.length
  let length = text.length
  for (let at = 0; at < text.length - 1; at++) {
    if ((text.charCodeAt(at) & 0xfc00) === 0xd800) length--
  }
  return length
}

/** The characters in the zero-based, half-open range [from, to). */
export function sliceOf(text: string, from: number, to: number): string {
  if (isSimple(text)) return text.slice(from, to)
  const start = skip(text, 0, from)
  return text.slice(start, skip(text, start, to - from))
}

/** The offset that lies `count` characters after `from`. */
function skip(text: string, from: number, count: number): number {
  let at = from
  for (let left = count; left > 0 && at < text.length; left--) at += isSurrogatePair(text, at) ? 2 : 1
  return at
}

/** Builds a string of `length` code units. It calls `unitAt` in ascending order. */
export function textOfUnits(length: number, unitAt: (at: number) => number): string {
  const bytes = Buffer.allocUnsafe(2 * length)
  for (let at = 0; at < length; at++) {
    const unit = unitAt(at)
    bytes[2 * at] = unit
    bytes[2 * at + 1] = unit >> 8
  }
  return bytes.toString('utf16le')
}

/** A copy that does not keep alive the longer string that `text` may be a slice of: V8 flattens what it slices. */
export function detachedText(text: string): string {
  return ` ${text}`.slice(1)
}

/** Returns the offset of the first match at or after `from`, or -1. */
export type Find = (text: string, from: number) => number

/** For longer needles, the runtime's search can take quadratic time. */
export const SHORT_NEEDLE = 64

/** Searches for `needle` in linear time (Knuth-Morris-Pratt). */
export function finderOf(needle: string): Find {
  if (needle.length <= SHORT_NEEDLE) return (text, from) => text.indexOf(needle, from)
  let borders: Int32Array | null = null
  return (text, from) => {
    if (text.length - from < needle.length) return -1
    borders ??= bordersOf(needle)
    let matched = 0
    for (let at = from; at < text.length; at++) {
      matched = matchNext(needle, borders, matched, text.charCodeAt(at))
      if (matched === needle.length) return at + 1 - matched
    }
    return -1
  }
}

/** The length of the matched prefix of `needle` after `unit`, given that it was `matched` before. */
function matchNext(needle: string, borders: Int32Array, matched: number, unit: number): number {
  let length = matched
  while (length > 0 && needle.charCodeAt(length) !== unit) length = borders[length - 1] as number
  return needle.charCodeAt(length) === unit ? length + 1 : length
}

/** The KMP failure function: for each prefix, the length of its longest proper prefix that is also a suffix. */
function bordersOf(needle: string): Int32Array {
  const borders = new Int32Array(needle.length)
  for (let at = 1; at < needle.length; at++) {
    borders[at] = matchNext(needle, borders, borders[at - 1] as number, needle.charCodeAt(at))
  }
  return borders
}

/** Whether the code units at `at` and `at + 1` form one character. */
export function isSurrogatePair(text: string, at: number): boolean {
  return (text.charCodeAt(at) & 0xfc00) === 0xd800 && (text.charCodeAt(at + 1) & 0xfc00) === 0xdc00
}

/**
 * Refuses a string that is longer than any row. Every result is checked, but a function that can expand its input
 * greatly must also check before it allocates.
 */
export function checkLength(length: number): void {
  if (length > limits.sqlTextLength) throw new SqlFailure('TEXT_TOO_LONG', [`${limits.sqlTextLength}`])
}
