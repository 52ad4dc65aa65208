/** HSETEX, HGETEX and HGETDEL: set or read hash fields, and change their TTLs or delete them in the same step. */
import { must } from '../../../lib/assert.ts'
import { optionWord, refuseLongNames, wrongArity } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import { errorReply, integerReply, isErrorReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { REDIS_8_LEVEL } from '../../history/versions.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import { MILLISECOND_MS, SECOND_MS } from '../../keyspace/expiry-time.ts'
import { convertAfterSet, convertBeforeExpire, convertBeforeSet } from './encoding.ts'
import { parseFieldTime } from './expire.ts'
import { findField, openHash, openOrNewHash, removeField, setField, setFieldTime } from './fields.ts'
import { FIELDS, parseFields } from './named-fields.ts'
import { valuesReply } from './read.ts'
import { deleteFields } from './write.ts'

const INVALID_COUNT = errorReply('ERR invalid number of fields')
const TOO_FEW_FIELDS = errorReply('ERR wrong number of arguments')
const FIELDS_TWICE = errorReply('ERR FIELDS keyword specified multiple times')
const NO_TIME = errorReply('ERR missing expire time')
const TWO_CONDITIONS = errorReply('ERR Only one of FXX or FNX arguments can be specified')
const COUNT_MAX = 2 ** 31 - 1
/** An error repeats at most this much of an unknown argument. */
const ECHO_BYTES = 128

const TIME_OPTIONS = new Map([
  ['EX', { unitMs: SECOND_MS, isRelative: true }],
  ['PX', { unitMs: MILLISECOND_MS, isRelative: true }],
  ['EXAT', { unitMs: SECOND_MS, isRelative: false }],
  ['PXAT', { unitMs: MILLISECOND_MS, isRelative: false }],
])

interface FieldOptions {
  /** The field names, which for HSETEX alternate with their values. */
  words: readonly Buffer[]
  /** A time is in log time. */
  expiry: number | 'KEEPTTL' | 'PERSIST' | null
  condition: 'FNX' | 'FXX' | null
}

/** HSETEX key [FNX | FXX] [expiry | KEEPTTL] FIELDS numfields field value...: replies 0 if the condition fails. */
function hsetex(context: CommandContext, [key, ...args]: readonly Buffer[]): Buffer {
  const options = parseOptions(context, args, true)
  if (Buffer.isBuffer(options)) return options
  const { words, expiry, condition } = options
  const names = words.filter((_, i) => i % 2 === 0)
  const refused = refuseLongNames(names)
  if (refused !== null) return refused
  const hash = openOrNewHash(context, key as Buffer)
  if (Buffer.isBuffer(hash)) return hash
  const isNew = hash.head.members === 0
  hash.names.need(names)
  const exists = (name: Buffer): boolean => findField(context, hash, name) !== null
  if (condition === 'FNX' ? names.some(exists) : condition === 'FXX' && !names.every(exists)) {
    return integerReply(0)
  }
  const hasTime = typeof expiry === 'number'
  convertBeforeSet(context, hash.head, words)
  for (const [i, name] of names.entries()) {
    const kept = expiry === null ? 0 : (findField(context, hash, name)?.expiresAt ?? 0)
    setField(context, hash, name, words[2 * i + 1] as Buffer, kept)
    convertAfterSet(context, hash.head)
    if (hasTime) expireField(context, hash, name, expiry)
  }
  const isLeft = hash.save()
  // Redis creates the key even if a time in the past then deletes all of its fields.
  if (isNew && !isLeft) context.notify('n', 'new', hash.key)
  context.notify('h', 'hset', hash.key)
  if (hasTime) context.notify('h', expiry <= context.nowMs ? 'hdel' : 'hexpire', hash.key)
  if (!isLeft) context.notify('g', 'del', hash.key)
  return integerReply(1)
}

/** HGETEX key [expiry | PERSIST] FIELDS numfields field...: replies as HMGET does. */
function hgetex(context: CommandContext, [key, ...args]: readonly Buffer[]): Buffer {
  const hash = openHash(context, key as Buffer)
  if (Buffer.isBuffer(hash)) return hash
  const options = parseOptions(context, args, false)
  if (Buffer.isBuffer(options)) return options
  const { words: names, expiry } = options
  const hasTime = typeof expiry === 'number'
  const isPast = hasTime && expiry <= context.nowMs
  const reply = valuesReply(context, hash, names, isPast)
  if (hash === null || expiry === null || isErrorReply(reply)) return reply
  let isChanged = false
  for (const name of names) {
    const field = findField(context, hash, name)
    if (field === null || (!hasTime && field.expiresAt === 0)) continue
    if (hasTime) expireField(context, hash, name, expiry)
    else setFieldTime(context, hash, name, field, 0)
    isChanged = true
  }
  if (isChanged) hash.saveAfterRemoval(isPast ? 'hdel' : hasTime ? 'hexpire' : 'hpersist')
  return reply
}

/** HGETDEL key FIELDS numfields field...: replies as HMGET does. */
function hgetdel(context: CommandContext, [key, ...words]: readonly Buffer[]): Buffer {
  const hash = openHash(context, key as Buffer)
  if (Buffer.isBuffer(hash)) return hash
  const names = parseFields(words)
  if (Buffer.isBuffer(names)) return names
  const reply = valuesReply(context, hash, names, true)
  if (hash !== null && !isErrorReply(reply)) deleteFields(context, hash, names)
  return reply
}

/** Sets the expiry time of an existing field. A time that is not in the future deletes it. */
function expireField(context: CommandContext, hash: Collection, name: Buffer, expiresAt: number): void {
  convertBeforeExpire(hash.head)
  if (expiresAt <= context.nowMs) removeField(context, hash, name)
  else setFieldTime(context, hash, name, must(findField(context, hash, name), 'field'), expiresAt)
}

/** Parses the arguments of HSETEX or HGETEX. Options may come before or after the fields. */
function parseOptions(
  context: CommandContext,
  args: readonly Buffer[],
  isSet: boolean,
): FieldOptions | Buffer {
  const options: FieldOptions = { words: [], expiry: null, condition: null }
  const withoutTime = isSet ? 'KEEPTTL' : 'PERSIST'
  for (let i = 0; i < args.length; i++) {
    const word = optionWord(args[i] as Buffer)
    const time = TIME_OPTIONS.get(word)
    if (word === 'FIELDS') {
      if (options.words.length > 0) return FIELDS_TWICE
      if (++i === args.length) return wrongArity(context.spec)
      const count = parseInteger(args[i] as Buffer)
      if (count === null || count < 1 || count > COUNT_MAX) return INVALID_COUNT
      const length = Number(count) * (isSet ? 2 : 1)
      if (i + length >= args.length) return TOO_FEW_FIELDS
      options.words = args.slice(i + 1, i + 1 + length)
      i += length
    } else if (time !== undefined || word === withoutTime) {
      if (options.expiry !== null) {
        return errorReply(`ERR Only one of EX, PX, EXAT, PXAT or ${withoutTime} arguments can be specified`)
      }
      options.expiry = withoutTime
      if (time === undefined) continue
      if (++i === args.length) return NO_TIME
      const fromMs = time.isRelative ? context.nowMs : context.wallTime.offsetMs
      const expiresAt = parseFieldTime(context, args[i] as Buffer, time.unitMs, fromMs)
      if (Buffer.isBuffer(expiresAt)) return expiresAt
      options.expiry = expiresAt
    } else if (isSet && (word === 'FNX' || word === 'FXX')) {
      if (options.condition !== null) return TWO_CONDITIONS
      options.condition = word
    } else {
      const [text] = (args[i] as Buffer).toString('utf8', 0, ECHO_BYTES).split('\0')
      return errorReply(`ERR unknown argument: ${text}`)
    }
  }
  return options
}

const row = { group: 'hash', isFast: true, since: '8.0.0', level: REDIS_8_LEVEL } as const
const EXPIRY =
  'EX seconds:integer | PX milliseconds:integer | EXAT unix-time-seconds:unix-time | PXAT unix-time-milliseconds:unix-time'

export const combinedCommands = [
  command(425, 'hsetex', {
    ...row,
    syntax: `key:key [( FNX | FXX )] [( ${EXPIRY} | KEEPTTL )] FIELDS ( numfields:integer ( field:string value:string )... )`,
    does: 'grow',
    uses: 'RW update',
    summary: 'Sets fields of a hash and their TTL.',
    note: "Valkey's options NX and XX are not supported.",
    execute: hsetex,
  }),
  command(426, 'hgetex', {
    ...row,
    syntax: `key:key [( ${EXPIRY} | PERSIST )] ${FIELDS}`,
    does: 'write',
    summary: 'Returns the values of hash fields, and sets or removes their TTL.',
    execute: hgetex,
  }),
  command(427, 'hgetdel', {
    ...row,
    syntax: `key:key ${FIELDS}`,
    does: 'write',
    uses: 'RW access delete',
    summary: 'Returns the values of hash fields and deletes them.',
    execute: hgetdel,
  }),
]
