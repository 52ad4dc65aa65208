/** SETBIT, GETBIT, BITCOUNT and BITPOS: set, read, count and find individual bits of a string. */
import { NOT_AN_INTEGER, optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { type Int64, parseInteger } from '../../../protocol/integers.ts'
import { errorReply, integerReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import { bytesOf, isReversed, overwriteString, readString, type Span, spanOf } from '../string/strings.ts'
import { BIT_OFFSET_OUT_OF_RANGE, bitAt, countBits, findBit, parseBitOffset } from './bits.ts'

const NO_BIT = errorReply('ERR bit is not an integer or out of range')
const NO_SEARCHED_BIT = errorReply('ERR The bit argument must be 1 or 0.')

const SEARCHED_BITS = 8 * 1024

/** A byte or bit range argument. Without an end, it extends to the end of the string. */
interface BitRange {
  readonly start: Int64
  readonly end: Int64 | null
  readonly inBits: boolean
}

/** Replies with the previous bit. A call that changes nothing has no effects (R11). */
export const setbit = command(300, 'setbit', {
  syntax: 'key:key offset:integer value:integer',
  group: 'bitmap',
  does: 'grow',
  since: '2.2.0',
  summary: 'Sets or clears one bit of a string.',
  execute: (context, args) => {
    const [key, position, bitArg] = args as [Buffer, Buffer, Buffer]
    const offset = parseBitOffset(position)
    if (offset === null) return BIT_OFFSET_OUT_OF_RANGE
    const bit = parseInteger(bitArg)
    if (bit !== 0 && bit !== 1) return NO_BIT
    const record = readString(context, key)
    if (Buffer.isBuffer(record)) return record
    const bytes = bytesOf(record)
    const before = bitAt(bytes, offset)
    const at = offset >>> 3
    if (before !== bit || at >= bytes.length) {
      const flipped = before === bit ? 0 : 0x80 >>> (offset & 7)
      overwriteString(context, key, record, at, Buffer.of((bytes[at] ?? 0) ^ flipped))
      context.notify('$', 'setbit', key)
    }
    return integerReply(before)
  },
})

/** Bits past the end are 0. */
export const getbit = command(301, 'getbit', {
  syntax: 'key:key offset:integer',
  group: 'bitmap',
  does: 'read',
  isFast: true,
  since: '2.2.0',
  summary: 'Returns one bit of a string.',
  execute: (context, args) => {
    const [key, position] = args as [Buffer, Buffer]
    const offset = parseBitOffset(position)
    if (offset === null) return BIT_OFFSET_OUT_OF_RANGE
    const record = readString(context, key)
    return Buffer.isBuffer(record) ? record : integerReply(bitAt(bytesOf(record), offset))
  },
})

export const bitcount = command(302, 'bitcount', {
  syntax: 'key:key [start:integer end:integer [( BYTE | BIT )]]',
  group: 'bitmap',
  does: 'read',
  since: '2.6.0',
  summary: 'Counts the set bits in a string.',
  execute: (context, args) => {
    if (args.length === 2) return SYNTAX_ERROR
    const range = parseRange(args, 1, false)
    if (Buffer.isBuffer(range)) return range
    const record = readString(context, args[0] as Buffer)
    if (Buffer.isBuffer(record)) return record
    const bytes = bytesOf(record)
    if (range.end !== null && isReversed(range.start, range.end)) return integerReply(0)
    const { from, to } = bitSpan(range, bytes.length)
    context.scannedBytes += Math.max(to - from, 0) / 8
    context.work.scan(Math.max(to - from, 0) / 8)
    return integerReply(countBits(bytes, from, to))
  },
})

/** Replies -1 if not found. A search for 0 without an end treats the string as padded with zeros. */
export const bitpos = command(303, 'bitpos', {
  syntax: 'key:key bit:integer [start:integer [end:integer [( BYTE | BIT )]]]',
  group: 'bitmap',
  does: 'read',
  since: '2.8.7',
  summary: 'Finds the first set or clear bit in a string.',
  execute: (context, args) => {
    const [key, bitArg] = args as [Buffer, Buffer]
    const bit = parseInteger(bitArg)
    if (bit === null) return NOT_AN_INTEGER
    if (bit !== 0 && bit !== 1) return NO_SEARCHED_BIT
    const range = parseRange(args, 2, true)
    if (Buffer.isBuffer(range)) return range
    const record = readString(context, key)
    if (Buffer.isBuffer(record)) return record
    if (record === null) return integerReply(bit === 0 ? 0 : -1)
    const bytes = record.value
    const { from, to } = bitSpan(range, bytes.length)
    let found = -1
    // Search in chunks, so that an early match is not charged for the rest.
    for (let at = from; found < 0 && at < to; at += SEARCHED_BITS) {
      const end = Math.min(at + SEARCHED_BITS, to)
      context.work.scan((end - at) / 8)
      found = findBit(bytes, bit, at, end)
    }
    context.scannedBytes += Math.max((found < 0 ? to : found) - from, 0) / 8
    const isPastEnd = found < 0 && bit === 0 && range.end === null && from < to
    return integerReply(isPastEnd ? to : found)
  },
})

/** Parses the range at `at`, which defaults to the whole string. BITPOS validates the unit before the end. */
function parseRange(args: readonly Buffer[], at: number, unitFirst: boolean): BitRange | Buffer {
  const [from, to, unit] = args.slice(at)
  if (args.length > at + 3) return SYNTAX_ERROR
  const start = from === undefined ? 0 : parseInteger(from)
  const end = to === undefined ? null : parseInteger(to)
  const word = unit === undefined ? 'BYTE' : optionWord(unit)
  const isUnit = word === 'BYTE' || word === 'BIT'
  if (start === null) return NOT_AN_INTEGER
  if (unitFirst && !isUnit) return SYNTAX_ERROR
  if (end === null && to !== undefined) return NOT_AN_INTEGER
  return isUnit ? { start, end, inBits: word === 'BIT' } : SYNTAX_ERROR
}

/** Converts the range to bit offsets within a string of `size` bytes. */
function bitSpan({ start, end, inBits }: BitRange, size: number): Span {
  if (inBits) return spanOf(start, end ?? -1, size * 8)
  const { from, to } = spanOf(start, end ?? -1, size)
  return { from: from * 8, to: to * 8 }
}
