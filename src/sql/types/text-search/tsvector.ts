/**
 * The tsvector type (F17): the sorted lexemes of a document, with their positions. A value is its stored bytes, which
 * start with a directory so that a search finds a lexeme without decoding the others. The format must never change.
 *
 *   u32                 the number of lexemes
 *   u32 for each        its offset after the directory << 11 | its length
 *   then for each       its UTF-8, and its positions as u16: weight << 14 | position
 *
 * Numbers are big-endian. The positions of a lexeme end where the next lexeme starts.
 */

import { SqlFailure } from '../../errors/failure.ts'
import { compareTexts } from '../compare.ts'

/** These limits are PostgreSQL's. MAX_POSITION is also the mask that removes the weight from a position. */
export const MAX_LEXEME_BYTES = 2_046
export const MAX_POSITION = 16_383
export const MAX_POSITIONS = 256
export const MAX_CONTENT_BYTES = 1_048_575

export const WEIGHT_SHIFT = 14
/** The letters of the weights 0 to 3. */
export const WEIGHT_LETTERS = 'DCBA'

const LENGTH_BITS = 11
const LENGTH_MASK = 0x7ff

export interface TsEntry {
  readonly lexeme: string
  /** Each is `weight << WEIGHT_SHIFT | position`. It is empty for a stripped lexeme. */
  readonly positions: readonly number[]
}

export class TsVector {
  readonly bytes: Buffer
  /** The number of lexemes. Methods take the index of one as `at`. */
  readonly count: number

  /** `bytes` must be in the stored format. Use tsVectorOf() to build a value. */
  constructor(bytes: Buffer) {
    this.bytes = bytes
    this.count = u32At(bytes, 0)
  }

  /** The offset of a lexeme in `bytes`. For `count`, it is the end of the value. */
  start(at: number): number {
    if (at === this.count) return this.bytes.length
    return 4 + 4 * this.count + (u32At(this.bytes, 4 + 4 * at) >>> LENGTH_BITS)
  }

  /** The offset at which a lexeme ends and its positions start. */
  end(at: number): number {
    const entry = u32At(this.bytes, 4 + 4 * at)
    return 4 + 4 * this.count + (entry >>> LENGTH_BITS) + (entry & LENGTH_MASK)
  }

  lexemeBytes(at: number): Buffer {
    return this.bytes.subarray(this.start(at), this.end(at))
  }

  lexeme(at: number): string {
    return this.bytes.toString('utf8', this.start(at), this.end(at))
  }

  positions(at: number): number[] {
    const { bytes } = this
    const positions: number[] = []
    for (let from = this.end(at), to = this.start(at + 1); from < to; from += 2)
      positions.push(((bytes[from] as number) << 8) | (bytes[from + 1] as number))
    return positions
  }

  entries(): TsEntry[] {
    const entries: TsEntry[] = []
    for (let at = 0; at < this.count; at++)
      entries.push({ lexeme: this.lexeme(at), positions: this.positions(at) })
    return entries
  }

  /** The first lexeme that equals `word`, or starts with it if `isPrefix` is set; -1 if there is none. */
  find(word: Buffer, isPrefix: boolean): number {
    let low = 0
    let high = this.count
    while (low < high) {
      const middle = (low + high) >> 1
      const order = this.#compare(middle, word, false)
      if (order === 0) return middle
      if (order < 0) low = middle + 1
      else high = middle
    }
    return isPrefix && this.startsWith(low, word) ? low : -1
  }

  startsWith(at: number, word: Buffer): boolean {
    return at < this.count && this.#compare(at, word, true) === 0
  }

  #compare(at: number, word: Buffer, isPrefix: boolean): number {
    const { bytes } = this
    const entry = u32At(bytes, 4 + 4 * at)
    const start = 4 + 4 * this.count + (entry >>> LENGTH_BITS)
    const length = entry & LENGTH_MASK
    const common = Math.min(length, word.length)
    for (let i = 0; i < common; i++) {
      const order = (bytes[start + i] as number) - (word[i] as number)
      if (order !== 0) return order
    }
    return (isPrefix ? common : length) - word.length
  }
}

/** It skips the argument checks of readUInt32BE(). No stored number has its top bit set. */
function u32At(bytes: Buffer, at: number): number {
  return (
    ((bytes[at] as number) << 24) |
    ((bytes[at + 1] as number) << 16) |
    ((bytes[at + 2] as number) << 8) |
    (bytes[at + 3] as number)
  )
}

/** Builds a vector from entries in any order. It merges equal lexemes, and sorts their positions. */
export function tsVectorOf(entries: Iterable<TsEntry>): TsVector {
  const merged = new Map<string, number[]>()
  for (const { lexeme, positions } of entries) {
    const known = merged.get(lexeme)
    if (known === undefined) merged.set(lexeme, positions.slice())
    else for (const position of positions) known.push(position)
  }
  const lexemes = [...merged.keys()].sort(compareTexts)
  return tsVectorOfSorted(
    lexemes.map((lexeme) => ({ lexeme, positions: distinctPositions(merged.get(lexeme) as number[]) })),
  )
}

/** A repeated position keeps its highest weight. */
function distinctPositions(positions: number[]): number[] {
  if (positions.length < 2) return positions
  positions.sort((a, b) => (a & MAX_POSITION) - (b & MAX_POSITION))
  const distinct = [positions[0] as number]
  for (const position of positions) {
    const last = distinct[distinct.length - 1] as number
    if (((position ^ last) & MAX_POSITION) === 0) distinct[distinct.length - 1] = Math.max(last, position)
    else if (distinct.push(position) === MAX_POSITIONS || (position & MAX_POSITION) === MAX_POSITION) break
  }
  return distinct
}

/** The lexemes, and the positions of each, must be distinct and in ascending order. */
export function tsVectorOfSorted(entries: readonly TsEntry[]): TsVector {
  const base = 4 + 4 * entries.length
  let size = base
  let content = 0
  for (const { lexeme, positions } of entries) {
    const length = checkLexemeLength(Buffer.byteLength(lexeme))
    size += length + 2 * positions.length
    content = contentAfter(content, length, positions.length)
  }
  checkContentLength('tsvector', content)
  const bytes = Buffer.allocUnsafe(size)
  let slot = bytes.writeUInt32BE(entries.length)
  let to = base
  for (const { lexeme, positions } of entries) {
    const length = bytes.write(lexeme, to)
    slot = bytes.writeUInt32BE(((to - base) << LENGTH_BITS) | length, slot)
    to += length
    for (const position of positions) to = bytes.writeUInt16BE(position, to)
  }
  return new TsVector(bytes)
}

/** Adds an entry to the size that a vector has in PostgreSQL, which determines both its limit and its sort order. */
export function contentAfter(content: number, lexemeBytes: number, positionCount: number): number {
  const end = content + lexemeBytes
  return positionCount === 0 ? end : end + (end % 2) + 2 + 2 * positionCount
}

export function checkLexemeLength(length: number): number {
  if (length > MAX_LEXEME_BYTES) throw new SqlFailure('LEXEME_TOO_LONG', [`${length}`, `${MAX_LEXEME_BYTES}`])
  return length
}

export function checkContentLength(type: 'tsvector' | 'tsquery', length: number): void {
  if (length > MAX_CONTENT_BYTES)
    throw new SqlFailure('SEARCH_VALUE_TOO_LONG', [type, `${length}`, `${MAX_CONTENT_BYTES}`])
}
