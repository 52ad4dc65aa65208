/** XLEN, XRANGE and XREVRANGE. */
import { NOT_AN_INTEGER, optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import { EMPTY_ARRAY_REPLY, errorReply, integerReply, NULL_ARRAY_REPLY } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import { openStream } from './entries.ts'
import { INVALID_ID, idAfter, idBefore, parseEnd, parseId } from './ids.ts'
import { entriesReply } from './reply.ts'

const INVALID_START = errorReply('ERR invalid start ID for the interval')
const INVALID_END = errorReply('ERR invalid end ID for the interval')
const OPEN = 0x28
const FIRST_OPTION = 3

/** XLEN key. */
function xlen(context: CommandContext, [key]: readonly Buffer[]): Buffer {
  const stream = openStream(context, key as Buffer)
  return Buffer.isBuffer(stream) ? stream : integerReply(stream?.head.members ?? 0)
}

/** XRANGE key start end [COUNT count]. */
function xrange(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [, start, end] = args as [Buffer, Buffer, Buffer]
  return range(context, args, start, end, false)
}

/** XREVRANGE key end start [COUNT count]. */
function xrevrange(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [, end, start] = args as [Buffer, Buffer, Buffer]
  return range(context, args, start, end, true)
}

function range(
  context: CommandContext,
  args: readonly Buffer[],
  start: Buffer,
  end: Buffer,
  isBackwards: boolean,
): Buffer {
  const interval = parseInterval(start, end)
  if (Buffer.isBuffer(interval)) return interval
  const count = parseCount(args)
  if (Buffer.isBuffer(count)) return count
  const stream = openStream(context, args[0] as Buffer)
  if (stream === null) return EMPTY_ARRAY_REPLY
  if (Buffer.isBuffer(stream)) return stream
  if (count === 0) return NULL_ARRAY_REPLY
  return entriesReply(context, stream, { ...interval, count, isBackwards })
}

/** The inclusive ids between two bounds, or an error reply. */
export function parseInterval(start: Buffer, end: Buffer): { from: Buffer; to: Buffer } | Buffer {
  const first = parseStart(start)
  if (Buffer.isBuffer(first)) return first
  const last = parseBound(end, 'last')
  if (last === null) return INVALID_ID
  const to = last.isOpen ? idBefore(last.id) : last.id
  return to === null ? INVALID_END : { from: first.from, to }
}

export function parseStart(start: Buffer): { from: Buffer } | Buffer {
  const first = parseBound(start, 'first')
  if (first === null) return INVALID_ID
  const from = first.isOpen ? idAfter(first.id) : first.id
  return from === null ? INVALID_START : { from }
}

/** Parses a range bound. A leading '(' makes it exclusive. */
function parseBound(word: Buffer, which: 'first' | 'last'): { id: Buffer; isOpen: boolean } | null {
  const isOpen = word[0] === OPEN && word.length > 1
  const id = isOpen ? parseId(word.subarray(1), which) : parseEnd(word, which)
  return id === null ? null : { id, isOpen }
}

/** Parses COUNT. A negative count becomes 0, which selects no entries. */
function parseCount(args: readonly Buffer[]): number | Buffer {
  let count = Number.POSITIVE_INFINITY
  for (let i = FIRST_OPTION; i < args.length; i += 2) {
    const value = args[i + 1]
    if (optionWord(args[i] as Buffer) !== 'COUNT' || value === undefined) return SYNTAX_ERROR
    const parsed = parseInteger(value)
    if (parsed === null) return NOT_AN_INTEGER
    count = Math.max(0, Number(parsed))
  }
  return count
}

const row = { group: 'stream', does: 'read', since: '5.0.0', level: ORDERS_LEVEL } as const

export const rangeCommands = [
  command(803, 'xlen', {
    ...row,
    syntax: 'key:key',
    isFast: true,
    uses: 'RO',
    summary: 'Returns the number of entries in a stream.',
    execute: xlen,
  }),
  command(804, 'xrange', {
    ...row,
    syntax: 'key:key start:string end:string [COUNT count:integer]',
    summary: 'Returns the stream entries in a range of IDs.',
    execute: xrange,
  }),
  command(805, 'xrevrange', {
    ...row,
    syntax: 'key:key end:string start:string [COUNT count:integer]',
    summary: 'Returns the stream entries in a range of IDs, in reverse order.',
    execute: xrevrange,
  }),
]
