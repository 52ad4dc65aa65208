/** SETNX, SETEX, PSETEX, GETSET: the older forms of SET. */
import { integerReply, NULL_REPLY, OK_REPLY } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { RecordType } from '../../keyspace/records.ts'
import { valueReply } from '../../sessions/needed-replies.ts'
import { type ExpiryWord, expiryOf } from './expiry-option.ts'
import { readString } from './strings.ts'

const row = { group: 'string', does: 'grow' } as const

/** 1 when the key was absent and is set. */
export const setnx = command(208, 'setnx', {
  ...row,
  syntax: 'key:key value:string',
  isFast: true,
  since: '1.0.0',
  summary: 'Sets the string value of a key only if the key does not exist.',
  uses: 'OW insert',
  execute: (context, args) => {
    const [key, value] = args as [Buffer, Buffer]
    if (context.header(key) !== null) return integerReply(0)
    context.put(key, RecordType.string, value, 0)
    context.notify('$', 'set', key)
    return integerReply(1)
  },
})

export const setex = command(209, 'setex', {
  ...row,
  syntax: 'key:key seconds:integer value:string',
  since: '2.0.0',
  summary: 'Sets the string value of a key and its TTL in seconds.',
  uses: 'OW update',
  execute: (context, args) => setWithExpiry(context, args, 'EX'),
})

export const psetex = command(210, 'psetex', {
  ...row,
  syntax: 'key:key milliseconds:integer value:string',
  since: '2.6.0',
  summary: 'Sets the string value of a key and its TTL in milliseconds.',
  uses: 'OW update',
  execute: (context, args) => setWithExpiry(context, args, 'PX'),
})

/** Clears the key's TTL. */
export const getset = command(211, 'getset', {
  ...row,
  syntax: 'key:key value:string',
  isFast: true,
  since: '1.0.0',
  summary: 'Sets the string value of a key and returns the previous value.',
  execute: (context, args) => {
    const [key, value] = args as [Buffer, Buffer]
    const record = readString(context, key)
    if (Buffer.isBuffer(record)) return record
    const before = record === null ? NULL_REPLY : valueReply(context, record.value)
    context.put(key, RecordType.string, value, 0)
    context.notify('$', 'set', key)
    return before
  },
})

function setWithExpiry(context: CommandContext, args: readonly Buffer[], word: ExpiryWord): Buffer {
  const [key, amount, value] = args as [Buffer, Buffer, Buffer]
  const expiresAt = expiryOf(context, word, amount)
  if (typeof expiresAt !== 'number') return expiresAt
  context.put(key, RecordType.string, value, expiresAt)
  context.notify('$', 'set', key)
  context.notify('g', 'expire', key)
  return OK_REPLY
}
