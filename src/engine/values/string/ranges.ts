/** APPEND, STRLEN, GETRANGE, SUBSTR and SETRANGE: parts of a string. */
import { NOT_AN_INTEGER, WRONG_TYPE } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import { bulkReply, errorReply, integerReply } from '../../../protocol/reply.ts'
import { type CommandRow, command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { RecordType } from '../../keyspace/records.ts'
import {
  bytesOf,
  isReversed,
  overwriteString,
  readString,
  STRING_BYTES_MAX,
  STRING_TOO_LONG,
  spanOf,
} from './strings.ts'

const NOTHING = bulkReply(Buffer.alloc(0))
const OFFSET_OUT_OF_RANGE = errorReply('ERR offset is out of range')

/** Replies with the new length. */
export const append = command(215, 'append', {
  syntax: 'key:key value:string',
  group: 'string',
  does: 'grow',
  isFast: true,
  since: '2.0.0',
  summary: 'Appends a value to a string.',
  uses: 'RW insert',
  execute: (context, args) => {
    const [key, value] = args as [Buffer, Buffer]
    const record = readString(context, key)
    if (Buffer.isBuffer(record)) return record
    const before = bytesOf(record)
    const size = before.length + value.length
    if (size > STRING_BYTES_MAX) return STRING_TOO_LONG
    overwriteString(context, key, record, before.length, value)
    context.notify('$', 'append', key)
    return integerReply(size)
  },
})

export const strlen = command(216, 'strlen', {
  syntax: 'key:key',
  group: 'string',
  does: 'read',
  isFast: true,
  since: '2.2.0',
  summary: 'Returns the length of a string.',
  uses: 'RO',
  execute: (context, args) => {
    const record = context.header(args[0] as Buffer)
    return record !== null && record.type !== RecordType.string
      ? WRONG_TYPE
      : integerReply(record?.valueLength ?? 0)
  },
})

/** Both ends are inclusive. */
function getrange(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, from, to] = args as [Buffer, Buffer, Buffer]
  const start = parseInteger(from)
  const end = parseInteger(to)
  if (start === null || end === null) return NOT_AN_INTEGER
  const record = readString(context, key)
  if (Buffer.isBuffer(record)) return record
  if (record === null || isReversed(start, end)) return NOTHING
  const bytes = record.value
  const span = spanOf(start, end, bytes.length)
  return span.from < span.to ? bulkReply(bytes.subarray(span.from, span.to)) : NOTHING
}

const part = {
  syntax: 'key:key start:integer end:integer',
  group: 'string',
  does: 'read',
  execute: getrange,
} as const

export const getrangeCommands: readonly CommandRow[] = [
  command(217, 'getrange', { ...part, since: '2.4.0', summary: 'Returns a substring of a string.' }),
  command(218, 'substr', {
    ...part,
    since: '1.0.0',
    summary: 'Returns a substring of a string. An older name for GETRANGE.',
  }),
]

/** Replies with the new length. An empty value neither changes nor creates the key. */
export const setrange = command(219, 'setrange', {
  syntax: 'key:key offset:integer value:string',
  group: 'string',
  does: 'grow',
  since: '2.2.0',
  summary: 'Overwrites part of a string, starting at an offset.',
  uses: 'RW update',
  execute: (context, args) => {
    const [key, position, value] = args as [Buffer, Buffer, Buffer]
    const offset = parseInteger(position)
    if (offset === null) return NOT_AN_INTEGER
    if (offset < 0) return OFFSET_OUT_OF_RANGE
    const record = readString(context, key)
    if (Buffer.isBuffer(record)) return record
    const before = bytesOf(record)
    if (value.length === 0) return integerReply(before.length)
    const start = Number(offset)
    if (start + value.length > STRING_BYTES_MAX) return STRING_TOO_LONG
    const length = overwriteString(context, key, record, start, value)
    context.notify('$', 'setrange', key)
    return integerReply(length)
  },
})
