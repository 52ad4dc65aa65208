/** HEXPIRE, HPEXPIRE, HEXPIREAT, HPEXPIREAT and HPERSIST: set or remove the TTLs of hash fields. */
import { invalidExpireTime, NOT_AN_INTEGER, optionWord } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import { errorReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { COLLECTIONS_LEVEL } from '../../history/versions.ts'
import { MILLISECOND_MS, SECOND_MS } from '../../keyspace/expiry-time.ts'
import { convertBeforeExpire } from './encoding.ts'
import { findField, openHash, removeField, setFieldTime } from './fields.ts'
import { FIELDS, parseFields, replyPerField } from './named-fields.ts'

const NO_COUNT = errorReply('ERR Parameter `numFields` should be greater than 0')
const NEGATIVE_TIME = errorReply('ERR invalid expire time, must be >= 0')
/** The latest expiry time that Redis accepts for a field, in Unix milliseconds. */
export const FIELD_TIME_MAX_MS = 2 ** 46 - 1
const NOT_MET = 0
const SET = 1
const DELETED = 2
const NEVER_EXPIRES = -1

/** Whether a field's expiry time may change from `before` (0 = none) to `after`. */
const conditions: Readonly<Record<string, (before: number, after: number) => boolean>> = {
  NX: (before) => before === 0,
  XX: (before) => before !== 0,
  GT: (before, after) => before !== 0 && after > before,
  LT: (before, after) => before === 0 || after < before,
}

/** HEXPIRE key seconds [NX | XX | GT | LT] FIELDS numfields field... */
function hexpire(context: CommandContext, args: readonly Buffer[]): Buffer {
  return setTimes(context, args, SECOND_MS, context.nowMs)
}

/** HPEXPIRE key milliseconds ... */
function hpexpire(context: CommandContext, args: readonly Buffer[]): Buffer {
  return setTimes(context, args, MILLISECOND_MS, context.nowMs)
}

/** HEXPIREAT key unix-seconds ... */
function hexpireat(context: CommandContext, args: readonly Buffer[]): Buffer {
  return setTimes(context, args, SECOND_MS, context.wallTime.offsetMs)
}

/** HPEXPIREAT key unix-milliseconds ... */
function hpexpireat(context: CommandContext, args: readonly Buffer[]): Buffer {
  return setTimes(context, args, MILLISECOND_MS, context.wallTime.offsetMs)
}

/** A time that is not in the future deletes the field. */
function setTimes(context: CommandContext, args: readonly Buffer[], unitMs: number, fromMs: number): Buffer {
  const [key, time, ...words] = args as [Buffer, Buffer, ...Buffer[]]
  const hash = openHash(context, key)
  if (Buffer.isBuffer(hash)) return hash
  const expiresAt = parseFieldTime(context, time, unitMs, fromMs)
  if (Buffer.isBuffer(expiresAt)) return expiresAt
  const allows = conditions[optionWord(words[0] as Buffer)]
  const names = parseFields(allows === undefined ? words : words.slice(1), NO_COUNT)
  if (Buffer.isBuffer(names)) return names
  hash?.names.need(names)
  let updated = 0
  let deleted = 0
  const reply = replyPerField(names, (name) => {
    const field = hash === null ? null : findField(context, hash, name)
    if (hash === null || field === null) return null
    if (allows !== undefined && !allows(field.expiresAt, expiresAt)) return NOT_MET
    convertBeforeExpire(hash.head)
    if (expiresAt <= context.nowMs) {
      removeField(context, hash, name)
      deleted++
      return DELETED
    }
    setFieldTime(context, hash, name, field, expiresAt)
    updated++
    return SET
  })
  if (hash !== null && updated + deleted > 0) hash.saveAfterRemoval(deleted > 0 ? 'hdel' : 'hexpire')
  return reply
}

/** Converts the time argument to log time, or returns an error reply. */
export function parseFieldTime(
  context: CommandContext,
  word: Buffer,
  unitMs: number,
  fromMs: number,
): number | Buffer {
  const amount = parseInteger(word)
  if (amount === null) return NOT_AN_INTEGER
  if (amount < 0) return NEGATIVE_TIME
  const expiresAt = Number(amount) * unitMs + fromMs
  return expiresAt - context.wallTime.offsetMs > FIELD_TIME_MAX_MS
    ? invalidExpireTime(context.spec)
    : expiresAt
}

/** HPERSIST key FIELDS numfields field...: replies 1 for each field whose TTL was removed. */
function hpersist(context: CommandContext, [key, ...words]: readonly Buffer[]): Buffer {
  const hash = openHash(context, key as Buffer)
  if (Buffer.isBuffer(hash)) return hash
  const names = parseFields(words)
  if (Buffer.isBuffer(names)) return names
  hash?.names.need(names)
  let updated = 0
  const reply = replyPerField(names, (name) => {
    const field = hash === null ? null : findField(context, hash, name)
    if (hash === null || field === null) return null
    if (field.expiresAt === 0) return NEVER_EXPIRES
    setFieldTime(context, hash, name, field, 0)
    updated++
    return SET
  })
  if (hash !== null && updated > 0) {
    hash.save()
    context.notify('h', 'hpersist', hash.key)
  }
  return reply
}

const row = {
  group: 'hash',
  isFast: true,
  since: '7.4.0',
  uses: 'RW update',
  level: COLLECTIONS_LEVEL,
} as const
const WHEN = `[( NX | XX | GT | LT )] ${FIELDS}`

export const expireCommands = [
  command(416, 'hexpire', {
    ...row,
    syntax: `key:key seconds:integer ${WHEN}`,
    does: 'grow',
    summary: 'Sets the TTL of hash fields in seconds.',
    execute: hexpire,
  }),
  command(417, 'hpexpire', {
    ...row,
    syntax: `key:key milliseconds:integer ${WHEN}`,
    does: 'grow',
    summary: 'Sets the TTL of hash fields in milliseconds.',
    execute: hpexpire,
  }),
  command(418, 'hexpireat', {
    ...row,
    syntax: `key:key unix-time-seconds:unix-time ${WHEN}`,
    does: 'grow',
    summary: 'Sets the expiry time of hash fields as a Unix timestamp in seconds.',
    execute: hexpireat,
  }),
  command(419, 'hpexpireat', {
    ...row,
    syntax: `key:key unix-time-milliseconds:unix-time ${WHEN}`,
    does: 'grow',
    summary: 'Sets the expiry time of hash fields as a Unix timestamp in milliseconds.',
    execute: hpexpireat,
  }),
  command(424, 'hpersist', {
    ...row,
    syntax: `key:key ${FIELDS}`,
    does: 'write',
    summary: 'Removes the TTL of hash fields.',
    execute: hpersist,
  }),
]
