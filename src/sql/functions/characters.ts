/** Texts as characters: what JavaScript keeps in two halves is one. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'

const HALVES = /[\ud800-\udbff]/

/** Is every character one code unit? */
function isSimple(text: string): boolean {
  return !HALVES.test(text)
}

export function charactersOf(text: string): readonly string[] {
  return isSimple(text) ? text.split('') : Array.from(text)
}

export function lengthOf(text: string): number {
  if (isSimple(text)) return text.length
  let length = text.length
  for (let at = 0; at < text.length - 1; at++) {
    if ((text.charCodeAt(at) & 0xfc00) === 0xd800) length--
  }
  return length
}

/** The characters from `from` up to, without, `to`; both count from 0. */
export function sliceOf(text: string, from: number, to: number): string {
  if (isSimple(text)) return text.slice(from, to)
  const start = skip(text, 0, from)
  return text.slice(start, skip(text, start, to - from))
}

/** Where the text goes on behind `count` characters from `from` on. */
function skip(text: string, from: number, count: number): number {
  let at = from
  for (let left = count; left > 0 && at < text.length; left--) at += isPair(text, at) ? 2 : 1
  return at
}

/** A text of so many code units, which `unitAt` tells from the first to the last. */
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

/** Where a part begins that is found first from some place on; -1 when there is none. */
export type Find = (text: string, from: number) => number

/** Longer ones the runtime may compare with each character of a text. */
export const SHORT_PART = 64

/** Finds `part` in a time that grows with both texts and no faster (Knuth, Morris and Pratt). */
export function finderOf(part: string): Find {
  if (part.length <= SHORT_PART) return (text, from) => text.indexOf(part, from)
  let borders: Int32Array | null = null
  return (text, from) => {
    if (text.length - from < part.length) return -1
    borders ??= bordersOf(part)
    let matched = 0
    for (let at = from; at < text.length; at++) {
      matched = matchNext(part, borders, matched, text.charCodeAt(at))
      if (matched === part.length) return at + 1 - matched
    }
    return -1
  }
}

/** How much of the beginning of `part` matches a text that goes on with `unit`, when `matched` did before it. */
function matchNext(part: string, borders: Int32Array, matched: number, unit: number): number {
  let length = matched
  while (length > 0 && part.charCodeAt(length) !== unit) length = borders[length - 1] as number
  return part.charCodeAt(length) === unit ? length + 1 : length
}

/** For each beginning of `part` the longest shorter one that it ends with. */
function bordersOf(part: string): Int32Array {
  const borders = new Int32Array(part.length)
  for (let at = 1; at < part.length; at++) {
    borders[at] = matchNext(part, borders, borders[at - 1] as number, part.charCodeAt(at))
  }
  return borders
}

/** Are the code units at `at` and behind it one character? */
export function isPair(text: string, at: number): boolean {
  return (text.charCodeAt(at) & 0xfc00) === 0xd800 && (text.charCodeAt(at + 1) & 0xfc00) === 0xdc00
}

/**
 * Refuses what is longer than any row. Every result is looked at; who makes much of little does so before it is made.
 */
export function checkLength(length: number): void {
  if (length > limits.sqlTextLength) throw new SqlFailure('TEXT_TOO_LONG', [`${limits.sqlTextLength}`])
}
