/**
 * Trigrams, as pg_trgm extracts them. Each is a number of 24 bits: three ASCII characters, or a hash of any others.
 * Similarities count colliding trigrams as equal, so an index must too. Index entries make this file frozen (F19).
 */

import { legacyCrcStep } from '../../lib/legacy-crc32.ts'
import { lowerCase } from './case-mapping.ts'
import { isLetterOrDigit } from './letters.ts'

const SPACE = 0x20
/** It stands for characters that a pattern leaves open. */
const WILDCARD = -1

/** Adds the UTF-8 bytes of a code point. */
function withPoint(before: number, point: number): number {
  if (point < 0x80) return legacyCrcStep(before, point)
  let following = point < 0x800 ? 1 : point < 0x1_0000 ? 2 : 3
  let crc = legacyCrcStep(before, (0xff80 >> following) | (point >> (6 * following)))
  while (following-- > 0) crc = legacyCrcStep(crc, 0x80 | ((point >> (6 * following)) & 0x3f))
  return crc
}

function trigramOf(a: number, b: number, c: number): number {
  if ((a | b | c) < 0x80) return (a << 16) | (b << 8) | c
  const crc = ~withPoint(withPoint(withPoint(-1, a), b), c)
  return ((crc & 0xff) << 16) | (crc & 0xff00) | ((crc >> 16) & 0xff)
}

/** Receives code points in lower case. Each word is padded with two spaces before it and one after it. */
class TrigramWriter {
  readonly trigrams: number[] = []
  /** The index after the last trigram of each word. */
  readonly wordEnds: number[] = []
  #first = SPACE
  #second = SPACE

  add(point: number): void {
    const isInWord = point !== WILDCARD && isLetterOrDigit(point)
    const next = isInWord || point === WILDCARD ? point : SPACE
    if ((this.#first | this.#second | next) !== WILDCARD && (isInWord || this.#second !== SPACE)) {
      this.trigrams.push(trigramOf(this.#first, this.#second, next))
      if (!isInWord) this.wordEnds.push(this.trigrams.length)
    }
    this.#first = isInWord ? this.#second : next
    this.#second = next
  }
}

export type TrigramSequence = Pick<TrigramWriter, 'trigrams' | 'wordEnds'>

/** The trigrams in the order of the text. There is at most one more than the text has characters. */
export function trigramSequence(text: string): TrigramSequence {
  const writer = new TrigramWriter()
  const lower = lowerCase(text)
  for (let at = 0; at < lower.length; at++) {
    const point = lower.codePointAt(at) as number
    if (point > 0xffff) at++
    writer.add(point)
  }
  writer.add(SPACE)
  return writer
}

/** Up to this length, an insertion sort is faster than allocating a typed array. */
const SHORT_LENGTH = 64

function sorted(trigrams: number[]): Iterable<number> {
  if (trigrams.length > SHORT_LENGTH) return new Int32Array(trigrams).sort()
  for (let next = 1; next < trigrams.length; next++) {
    const trigram = trigrams[next] as number
    let at = next
    for (; at > 0 && (trigrams[at - 1] as number) > trigram; at--) trigrams[at] = trigrams[at - 1] as number
    trigrams[at] = trigram
  }
  return trigrams
}

/** May reorder `trigrams`. */
function distinct(trigrams: number[]): number[] {
  const found: number[] = []
  let last = -1
  for (const trigram of sorted(trigrams)) {
    if (trigram !== last) found.push(trigram)
    last = trigram
  }
  return found
}

/** The distinct trigrams of a text, in ascending order. */
export function trigramsOf(text: string): number[] {
  return distinct(trigramSequence(text).trigrams)
}

/** The distinct trigrams that every text has which matches a pattern of LIKE or ILIKE, in ascending order. */
export function patternTrigrams(pattern: string, escapeCharacter = '\\'): number[] {
  const writer = new TrigramWriter()
  let isEscaped = false
  for (const character of pattern) {
    const isWildcard = !isEscaped && (character === '%' || character === '_')
    isEscaped = !isEscaped && character === escapeCharacter
    if (!isEscaped) writer.add(isWildcard ? WILDCARD : (lowerCase(character).codePointAt(0) as number))
  }
  writer.add(SPACE)
  return distinct(writer.trigrams)
}

export function trigramBytes(trigram: number): Buffer {
  const bytes = Buffer.allocUnsafe(3)
  bytes.writeUIntBE(trigram, 0, 3)
  return bytes
}
