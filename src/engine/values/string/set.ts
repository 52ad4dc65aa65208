/** SET: stores a string, optionally with a condition or a TTL, and can return the old value. */
import { optionWord, SYNTAX_ERROR, WRONG_TYPE } from '../../../protocol/arguments.ts'
import { NULL_REPLY, OK_REPLY } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { type KeyHeader, RecordType } from '../../keyspace/records.ts'
import { valueReply } from '../../sessions/needed-replies.ts'
import { type ExpiryOption, expiryOf, isExpiryWord, takeExpiry } from './expiry-option.ts'

const FIRST_OPTION = 2

interface SetOptions extends ExpiryOption {
  condition: 'NX' | 'XX' | null
  keepTtl: boolean
  get: boolean
}

export const set = command(201, 'set', {
  syntax:
    'key:key value:string [( NX | XX )] [GET] [( EX seconds:integer | PX milliseconds:integer | EXAT unix-time-seconds:unix-time | PXAT unix-time-milliseconds:unix-time | KEEPTTL )]',
  group: 'string',
  does: 'grow',
  since: '1.0.0',
  summary: 'Sets the string value of a key, replacing a value of any type.',
  uses: 'RW access update if GET, else OW update',
  execute: (context, args) => {
    const key = args[0] as Buffer
    const value = args[1] as Buffer
    if (args.length > FIRST_OPTION) return setWithOptions(context, args)
    context.put(key, RecordType.string, value, 0)
    context.notify('$', 'set', key)
    return OK_REPLY
  },
})

function setWithOptions(context: CommandContext, args: readonly Buffer[]): Buffer {
  const options = parseOptions(args)
  if (options === null) return SYNTAX_ERROR
  const { expiry, amount } = options
  const expiresAt = expiry === null || amount === null ? 0 : expiryOf(context, expiry, amount)
  if (typeof expiresAt !== 'number') return expiresAt
  const key = args[0] as Buffer
  const old = options.get ? context.read(key) : null
  if (old !== null && old.type !== RecordType.string) return WRONG_TYPE
  const before = old === null ? NULL_REPLY : valueReply(context, old.value)
  const record = context.header(key)
  if (options.condition === (record === null ? 'XX' : 'NX')) return before
  context.put(key, RecordType.string, args[1] as Buffer, options.keepTtl ? expiresAtOf(record) : expiresAt)
  context.notify('$', 'set', key)
  if (expiresAt !== 0) context.notify('g', 'expire', key)
  return options.get ? before : OK_REPLY
}

function expiresAtOf(record: KeyHeader | null): number {
  return record === null ? 0 : record.expiresAt
}

/** Returns null on a syntax error. As in Redis, an option may repeat, but conflicting options are rejected. */
function parseOptions(args: readonly Buffer[]): SetOptions | null {
  const options: SetOptions = { condition: null, keepTtl: false, get: false, expiry: null, amount: null }
  for (let i = FIRST_OPTION; i < args.length; i++) {
    const word = optionWord(args[i] as Buffer)
    if (word === 'NX' || word === 'XX') {
      if (options.condition !== null && options.condition !== word) return null
      options.condition = word
    } else if (word === 'GET') {
      options.get = true
    } else if (word === 'KEEPTTL') {
      if (options.expiry !== null) return null
      options.keepTtl = true
    } else if (isExpiryWord(word)) {
      if (!takeExpiry(options, word, args[++i], options.keepTtl)) return null
    } else {
      return null
    }
  }
  return options
}
