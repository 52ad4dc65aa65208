/** GETDEL and GETEX: read a string, then delete its key or change its TTL. */
import { optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { bulkReply, NULL_REPLY } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { type KeyRecord, RecordType } from '../../keyspace/records.ts'
import { valueReply } from '../../sessions/needed-replies.ts'
import { type ExpiryOption, expiryOf, isExpiryWord, takeExpiry } from './expiry-option.ts'
import { readString } from './strings.ts'

const row = { group: 'string', does: 'write', isFast: true, since: '6.2.0' } as const

const FIRST_OPTION = 1

interface GetexOptions extends ExpiryOption {
  persist: boolean
}

export const getdel = command(212, 'getdel', {
  ...row,
  syntax: 'key:key',
  summary: 'Returns the string value of a key and deletes the key.',
  uses: 'RW access delete',
  execute: (context, args) => {
    const key = args[0] as Buffer
    const record = readString(context, key)
    if (Buffer.isBuffer(record)) return record
    if (record === null) return NULL_REPLY
    context.remove(key)
    context.notify('g', 'del', key)
    return bulkReply(record.value)
  },
})

/** An expiry time in the past deletes the key. */
export const getex = command(213, 'getex', {
  ...row,
  syntax:
    'key:key [( EX seconds:integer | PX milliseconds:integer | EXAT unix-time-seconds:unix-time | PXAT unix-time-milliseconds:unix-time | PERSIST )]',
  summary: 'Returns the string value of a key and changes its TTL.',
  execute: (context, args) => {
    const options = parseOptions(args)
    if (options === null) return SYNTAX_ERROR
    const key = args[0] as Buffer
    const record = readString(context, key)
    if (Buffer.isBuffer(record)) return record
    if (record === null) return NULL_REPLY
    const expiresAt = expiryAfter(context, options, record)
    if (typeof expiresAt !== 'number') return expiresAt
    const reply = valueReply(context, record.value)
    if (expiresAt !== 0 && expiresAt <= context.nowMs) {
      context.remove(key)
      context.notify('g', 'del', key)
    } else if (options.expiry !== null || expiresAt !== record.expiresAt) {
      context.put(key, RecordType.string, record.value, expiresAt, record.contentType)
      context.notify('g', options.persist ? 'persist' : 'expire', key)
    }
    return reply
  },
})

function expiryAfter(
  context: CommandContext,
  { persist, expiry, amount }: GetexOptions,
  record: KeyRecord,
): number | Buffer {
  if (expiry !== null && amount !== null) return expiryOf(context, expiry, amount)
  return persist ? 0 : record.expiresAt
}

/** Returns null on a syntax error. As in SET, an option may repeat, but conflicting options are rejected. */
function parseOptions(args: readonly Buffer[]): GetexOptions | null {
  const options: GetexOptions = { persist: false, expiry: null, amount: null }
  for (let i = FIRST_OPTION; i < args.length; i++) {
    const word = optionWord(args[i] as Buffer)
    if (word === 'PERSIST') {
      if (options.expiry !== null) return null
      options.persist = true
    } else if (isExpiryWord(word)) {
      if (!takeExpiry(options, word, args[++i], options.persist)) return null
    } else {
      return null
    }
  }
  return options
}
