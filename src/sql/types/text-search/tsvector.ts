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

import type { ByteWriter } from '../../../lib/byte-writer.ts'
import { atOnce, type LongWork } from '../../../lib/long-work.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { compareTexts } from '../compare.ts'
import type { ObjectValue } from '../object-value.ts'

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

/** An entry whose lexeme is a range of UTF-8, so that it can be copied without being decoded. */
export interface RawEntry {
  readonly bytes: Buffer
  readonly start: number
  readonly end: number
  readonly positions: readonly number[]
}

export const TSVECTOR_TAG = 15

export class TsVector implements ObjectValue {
  readonly bytes: Buffer
  /** The number of lexemes. Methods take the index of one as `at`. */
  readonly count: number
  #size = -1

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

  positionCount(at: number): number {
    return (this.start(at + 1) - this.end(at)) >> 1
  }

  entry(at: number, positions: readonly number[] = this.positions(at)): RawEntry {
    return { bytes: this.bytes, start: this.start(at), end: this.end(at), positions }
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

  get tag(): number {
    return TSVECTOR_TAG
  }

  get extent(): number {
    return this.bytes.length
  }

  get memory(): number {
    return 160 + this.bytes.length
  }

  get key(): string {
    return this.bytes.toString('latin1')
  }

  /** PostgreSQL's order, in which the smaller value comes first. */
  compare(other: TsVector): number {
    if (this.isIdentical(other)) return 0
    let order = this.#postgresSize() - other.#postgresSize() || this.count - other.count
    for (let at = 0; order === 0 && at < this.count; at++)
      order = compareEntries(this.entry(at), other.entry(at))
    return order
  }

  /** It is computed once, because one long vector may be compared with many short ones. */
  #postgresSize(): number {
    if (this.#size >= 0) return this.#size
    let content = 0
    for (let at = 0; at < this.count; at++)
      content = contentAfter(content, this.end(at) - this.start(at), this.positionCount(at))
    this.#size = 4 * this.count + content
    return this.#size
  }

  isIdentical(other: TsVector): boolean {
    return this.bytes.equals(other.bytes)
  }

  write(writer: ByteWriter): void {
    writer.bytes(this.bytes)
  }

  toString(): string {
    const parts: string[] = []
    for (let at = 0; at < this.count; at++) {
      const positions = this.positions(at).map(positionText).join(',')
      parts.push(quotedLexeme(this.lexeme(at)) + (positions && `:${positions}`))
    }
    return parts.join(' ')
  }
}

export function quotedLexeme(lexeme: string): string {
  return `'${/['\\]/.test(lexeme) ? lexeme.replace(/['\\]/g, '$&$&') : lexeme}'`
}

function positionText(position: number): string {
  return `${position & MAX_POSITION}${position > MAX_POSITION ? WEIGHT_LETTERS[position >> WEIGHT_SHIFT] : ''}`
}

export function compareLexemes(a: RawEntry, b: RawEntry): number {
  for (let i = a.start, k = b.start; i < a.end && k < b.end; i++, k++) {
    const order = (a.bytes[i] as number) - (b.bytes[k] as number)
    if (order !== 0) return order
  }
  return a.end - a.start - (b.end - b.start)
}

/** Everything but the lexemes sorts in descending order. */
function compareEntries(a: RawEntry, b: RawEntry): number {
  const count = a.positions.length
  let order =
    Math.sign(b.positions.length) - Math.sign(count) || compareLexemes(a, b) || b.positions.length - count
  for (let at = 0; order === 0 && at < count; at++) {
    const left = a.positions[at] as number
    const right = b.positions[at] as number
    order = (right & MAX_POSITION) - (left & MAX_POSITION) || right - left
  }
  return order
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

/** Like writeUInt16BE(), without its argument checks. Returns the offset after the number. */
function putU16(bytes: Buffer, at: number, value: number): number {
  bytes[at] = value >>> 8
  bytes[at + 1] = value
  return at + 2
}

function putU32(bytes: Buffer, at: number, value: number): number {
  return putU16(bytes, putU16(bytes, at, value >>> 16), value)
}

/** Builds a vector from entries in any order. It merges equal lexemes, and sorts their positions. */
export function tsVectorOf(entries: Iterable<TsEntry>): TsVector {
  return atOnce(tsVectorInSteps(entries))
}

const STEP_ENTRIES = 1_024

/** It cannot pause while it sorts the lexemes. */
export function* tsVectorInSteps(entries: Iterable<TsEntry>): LongWork<TsVector> {
  let count = 0
  const merged = new Map<string, number[]>()
  let characters = 0
  for (const { lexeme, positions } of entries) {
    if (++count % STEP_ENTRIES === 0) yield
    const known = merged.get(lexeme)
    if (known === undefined) characters += lexeme.length
    checkContentLength('tsvector', characters)
    if (known === undefined) merged.set(lexeme, positions.slice())
    else for (const position of positions) known.push(position)
  }
  for (const [lexeme, positions] of merged) merged.set(lexeme, distinctPositions(positions))
  yield
  return tsVectorOfLexemes(merged)
}

/** The positions of each lexeme must be distinct and in ascending order. */
export function tsVectorOfLexemes(positions: ReadonlyMap<string, readonly number[]>): TsVector {
  const lexemes = [...positions.keys()].sort()
  let joined = lexemes.join('')
  // The default order is that of UTF-8 unless there are surrogates, and is faster.
  if (/[\ud800-\udfff]/.test(joined)) joined = lexemes.sort(compareTexts).join('')
  const bytes = Buffer.from(joined)
  let end = 0
  return tsVectorOfSorted(
    lexemes.map((lexeme) => {
      const start = end
      end += bytes.length === joined.length ? lexeme.length : Buffer.byteLength(lexeme)
      return { bytes, start, end, positions: positions.get(lexeme) as readonly number[] }
    }),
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
export function tsVectorOfSorted(entries: readonly RawEntry[]): TsVector {
  const base = 4 + 4 * entries.length
  let size = base
  let content = 0
  for (const { start, end, positions } of entries) {
    const length = checkLexemeLength(end - start)
    size += length + 2 * positions.length
    content = contentAfter(content, length, positions.length)
  }
  checkContentLength('tsvector', content)
  const bytes = Buffer.allocUnsafe(size)
  let slot = putU32(bytes, 0, entries.length)
  let to = base
  for (const { bytes: source, start, end, positions } of entries) {
    slot = putU32(bytes, slot, ((to - base) << LENGTH_BITS) | (end - start))
    for (let from = start; from < end; from++) bytes[to++] = source[from] as number
    for (const position of positions) to = putU16(bytes, to, position)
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

export function checkContentLength(
  type: 'tsvector' | 'tsquery',
  length: number,
  most = MAX_CONTENT_BYTES,
): void {
  if (length > most) throw new SqlFailure('SEARCH_VALUE_TOO_LONG', [type, `${length}`, `${most}`])
}
