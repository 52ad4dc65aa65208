/**
 * Stream entry ids: 64-bit milliseconds and a 64-bit sequence, big-endian, so that ids sort bytewise. Their text form
 * is 'ms-sequence'.
 */
import { copyInto } from '../../../lib/bytes.ts'
import { errorReply } from '../../../protocol/reply.ts'

export const ID_SIZE = 16
/** Half of an id: its milliseconds, or its sequence. */
const HALF_SIZE = 8
export const FIRST_ID = Buffer.alloc(ID_SIZE)
export const LAST_ID = Buffer.alloc(ID_SIZE, 0xff)
export const INVALID_ID = errorReply('ERR Invalid stream ID specified as stream command argument')

/** Bytes of the longest id as text. */
export const ID_TEXT_MAX = 41
const DASH = 0x2d
const ZERO = 0x30
/** This many digits always fit in a safe integer. */
const SAFE_DIGITS = 15
const UINT64_MAX = 2n ** 64n - 1n
/** A longer argument is not a valid id. */
const WORD_BYTES_MAX = 127
/** Redis reads numbers as C does. */
const NUMBER = /^[\t-\r ]*\+?(\d+)$/

/** An id as a client wrote it. */
export interface GivenId {
  readonly id: Buffer
  /** False for 'ms-*', where the sequence is generated. */
  readonly hasSequence: boolean
}

/** Parses an id, using the `sequence` default if it has no sequence part. Returns null if it is invalid. */
export function parseId(word: Buffer, sequence: 'first' | 'last' = 'first'): Buffer | null {
  const given = parseGivenId(word, sequence)
  return given?.hasSequence === true ? given.id : null
}

/** Like parseId(), but also accepts 'ms-*'. */
export function parseGivenId(word: Buffer, sequence: 'first' | 'last' = 'first'): GivenId | null {
  const text = textOf(word)
  if (text === null) return null
  const dash = text.indexOf('-')
  const id = Buffer.alloc(ID_SIZE)
  if (!parseHalf(id, 0, dash < 0 ? text : text.slice(0, dash))) return null
  const rest = dash < 0 ? '' : text.slice(dash + 1)
  const isOpen = rest === '*'
  if (dash >= 0 && !isOpen && !parseHalf(id, HALF_SIZE, rest)) return null
  if (dash < 0 && sequence === 'last') id.fill(0xff, HALF_SIZE)
  return { id, hasSequence: !isOpen }
}

/** Like parseId() for a range bound, where '-' is the smallest possible id and '+' the largest. */
export function parseEnd(word: Buffer, sequence: 'first' | 'last'): Buffer | null {
  const text = textOf(word)
  if (text === '-') return FIRST_ID
  return text === '+' ? LAST_ID : parseId(word, sequence)
}

/** 'ms-sequence'. */
export function idText(id: Buffer): string {
  return `${halfText(id, 0)}-${halfText(id, HALF_SIZE)}`
}

/** Writes the text of the id at `at` to `out`, which must hold ID_TEXT_MAX bytes. Returns the length. */
export function writeIdText(out: Buffer, bytes: Buffer, at = 0): number {
  const dash = writeHalf(out, 0, bytes, at)
  out[dash] = DASH
  return writeHalf(out, dash + 1, bytes, at + HALF_SIZE)
}

/** The next id, or null after the largest. */
export function idAfter(id: Buffer): Buffer | null {
  const next = Buffer.allocUnsafe(ID_SIZE)
  copyInto(next, 0, id)
  for (let i = ID_SIZE - 1; i >= 0; i--) {
    next[i] = ((id[i] as number) + 1) & 0xff
    if (next[i] !== 0) return next
  }
  return null
}

/** The previous id, or null before the smallest. */
export function idBefore(id: Buffer): Buffer | null {
  const before = Buffer.from(id)
  for (let i = ID_SIZE - 1; i >= 0; i--) {
    before[i] = ((id[i] as number) - 1) & 0xff
    if (before[i] !== 0xff) return before
  }
  return null
}

/** Generates an id at wall-clock time `nowMs`. Ids increase even if the clock goes back. Null = none is left. */
export function nextId(last: Buffer, nowMs: number): Buffer | null {
  if (last.readUInt32BE(0) * 2 ** 32 + last.readUInt32BE(4) >= nowMs) return idAfter(last)
  const now = Buffer.alloc(ID_SIZE)
  now.writeUInt32BE(Math.floor(nowMs / 2 ** 32), 0)
  now.writeUInt32BE(nowMs % 2 ** 32, 4)
  return now
}

/** Completes 'ms-*' with the next sequence for that millisecond. Returns null if the id would not exceed `last`. */
export function withSequence(id: Buffer, last: Buffer): Buffer | null {
  const order = id.compare(last, 0, HALF_SIZE, 0, HALF_SIZE)
  if (order > 0) return id
  const next = order < 0 ? null : idAfter(last)
  return next !== null && next.compare(id, 0, HALF_SIZE, 0, HALF_SIZE) === 0 ? next : null
}

function writeHalf(out: Buffer, at: number, id: Buffer, half: number): number {
  const high = id.readUInt32BE(half)
  if (high >= 2 ** 21) return at + out.write(halfText(id, half), at, 'latin1')
  let rest = high * 2 ** 32 + id.readUInt32BE(half + 4)
  let end = at + 1
  for (let more = rest; more >= 10; more = Math.floor(more / 10)) end++
  for (let position = end - 1; position >= at; position--) {
    const next = Math.floor(rest / 10)
    out[position] = ZERO + rest - next * 10
    rest = next
  }
  return end
}

/** Like Redis, reads an argument as a C string, up to a zero byte. */
function textOf(word: Buffer): string | null {
  if (word.length > WORD_BYTES_MAX) return null
  const end = word.indexOf(0)
  return word.toString('latin1', 0, end < 0 ? word.length : end)
}

/** Returns false if the text is not an unsigned 64-bit number. */
function parseHalf(id: Buffer, half: number, text: string): boolean {
  const digits = NUMBER.exec(text)?.[1]
  if (digits === undefined) return false
  if (digits.length <= SAFE_DIGITS) {
    const value = Number(digits)
    id.writeUInt32BE(Math.floor(value / 2 ** 32), half)
    id.writeUInt32BE(value % 2 ** 32, half + 4)
    return true
  }
  const value = BigInt(digits)
  if (value > UINT64_MAX) return false
  id.writeBigUInt64BE(value, half)
  return true
}

function halfText(bytes: Buffer, at: number): string {
  const high = bytes.readUInt32BE(at)
  if (high >= 2 ** 21) return String(bytes.readBigUInt64BE(at))
  return String(high * 2 ** 32 + bytes.readUInt32BE(at + 4))
}
