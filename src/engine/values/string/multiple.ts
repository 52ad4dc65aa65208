/** MGET, MSET, MSETNX and MSETEX: several strings in one step. */

import { REPLY_TOO_LARGE, SYNTAX_ERROR, wrongArity } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import { limits } from '../../../protocol/limits.ts'
import { errorReply, integerReply, NULL_REPLY, OK_REPLY } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { CONDITIONAL_WRITES_LEVEL, FIXES_17_LEVEL } from '../../history/versions.ts'
import { RecordType } from '../../keyspace/records.ts'
import { expiryOf } from './expiry-option.ts'
import { parseSetOptions, SET_EXPIRY_SYNTAX } from './set-options.ts'

const INVALID_COUNT = errorReply('ERR invalid numkeys value')
const TOO_FEW_PAIRS = errorReply('ERR wrong number of key-value pairs')
/** Redis reads the number of keys as a 32-bit integer. */
const KEY_COUNT_MAX = 2 ** 31 - 1

/** The most that a bulk string takes besides its value. With it the reply's buffer never has to grow. */
const BULK_FRAME_BYTES = 13
/**
 * The memory of a pair besides its arguments, as measured. The general prices count each key's objects as an argument,
 * as a read and as a change, which overstates it by up to OVERSTATED_BYTES. That matters only near the limit.
 */
const PAIR_BYTES = { fixed: 280, keyByte: 3, valueByte: 2 } as const
const OVERSTATED_BYTES = 260

/** A key that is missing or not a string yields null. */
export const mget = command(206, 'mget', {
  syntax: 'key:key...',
  group: 'string',
  does: 'read',
  isFast: true,
  since: '1.0.0',
  summary: 'Returns the string values of several keys.',
  execute: (context, args) => {
    const values: (Buffer | null)[] = []
    let bytes = 0
    for (const key of args) {
      const record = context.read(key)
      const isString = record !== null && record.type === RecordType.string
      // One key may be named a million times: the values must not be copied before they are counted.
      bytes += isString ? record.value.length : 0
      if (bytes > limits.multipleReplyBytes) return REPLY_TOO_LARGE
      values.push(isString ? record.value : null)
    }
    const writer = context.work.replyWriter(bytes + BULK_FRAME_BYTES * (args.length + 2))
    writer.header('*', values.length)
    for (const value of values) {
      if (value === null) writer.reply(NULL_REPLY)
      else writer.bulk(value)
    }
    return writer.finish()
  },
})

/** A key that is named twice gets its last value. */
export const mset = command(207, 'mset', {
  syntax: '( key:key value:string )...',
  group: 'string',
  does: 'grow',
  since: '1.0.1',
  summary: 'Sets the string values of several keys atomically.',
  uses: 'OW update',
  execute: (context, args) => {
    if (args.length % 2 !== 0) return wrongArity(context.spec)
    putPairs(context, args)
    return OK_REPLY
  },
})

/** Sets all keys and replies 1 if none of them exists. Otherwise it sets none and replies 0. */
export const msetnx = command(214, 'msetnx', {
  syntax: '( key:key value:string )...',
  group: 'string',
  does: 'grow',
  since: '1.0.1',
  summary: 'Sets the string values of several keys only if none of them exists.',
  uses: 'OW insert',
  execute: (context, args) => {
    if (args.length % 2 !== 0) return wrongArity(context.spec)
    const held = context.meter.heldBytes
    for (let i = 0; i < args.length; i += 2) {
      if (context.header(args[i] as Buffer) !== null) return integerReply(0)
    }
    putPairs(context, args, Math.floor((context.meter.heldBytes - held) / (args.length / 2)))
    return integerReply(1)
  },
})

/** Sets all keys and replies 1 if each of them meets the condition. Otherwise it sets none and replies 0. */
export const msetex = command(225, 'msetex', {
  syntax: `numkeys:integer ( key:key value:string )... [( NX | XX )] ${SET_EXPIRY_SYNTAX}`,
  group: 'string',
  does: 'grow',
  since: '8.4.0',
  level: CONDITIONAL_WRITES_LEVEL,
  summary: 'Sets the string values of several keys atomically, with one TTL.',
  uses: 'OW update',
  execute: (context, args) => {
    const count = parseInteger(args[0] as Buffer)
    if (count === null || count < 1 || count > KEY_COUNT_MAX) return INVALID_COUNT
    const end = 1 + 2 * Number(count)
    if (end > args.length) return TOO_FEW_PAIRS
    const options = parseSetOptions(context, args, end)
    if (options === null || options.get || options.comparison !== null) return SYNTAX_ERROR
    const { condition, keepTtl, expiry, amount } = options
    const expiresAt = expiry === null || amount === null ? 0 : expiryOf(context, expiry, amount)
    if (typeof expiresAt !== 'number') return expiresAt
    for (let i = 1; condition !== null && i < end; i += 2) {
      if (condition === (context.header(args[i] as Buffer) === null ? 'XX' : 'NX')) return integerReply(0)
    }
    for (let i = 1; i < end; i += 2) {
      const key = args[i] as Buffer
      const kept = keepTtl ? context.header(key)?.expiresAt : undefined
      context.put(key, RecordType.string, args[i + 1] as Buffer, kept ?? expiresAt)
      if (expiresAt !== 0) context.notify('g', 'expire', key)
      context.notify('$', 'set', key)
    }
    return integerReply(1)
  },
})

/** `readBytes` is the memory that has already been counted for reading each key. */
function putPairs(context: CommandContext, args: readonly Buffer[], readBytes = 0): void {
  const { meter } = context
  const isLarge =
    args.length * PAIR_BYTES.fixed > limits.commandMemoryBytes / 4 && context.engineLevel >= FIXES_17_LEVEL
  for (let i = 0; i < args.length; i += 2) {
    const key = args[i] as Buffer
    const value = args[i + 1] as Buffer
    const held = meter.heldBytes - readBytes
    context.put(key, RecordType.string, value, 0)
    context.notify('$', 'set', key)
    if (!isLarge) continue
    const needed = PAIR_BYTES.fixed + PAIR_BYTES.keyByte * key.length + PAIR_BYTES.valueByte * value.length
    meter.release(Math.min(Math.max(meter.heldBytes - held - needed, 0), OVERSTATED_BYTES))
  }
}
