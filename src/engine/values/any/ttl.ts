/** TTL, PTTL, EXPIRETIME, PEXPIRETIME and PERSIST: read or remove a key's TTL. */
import { integerReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'

const row = { syntax: 'key:key', group: 'generic', does: 'read', isFast: true } as const

const ABSENT = integerReply(-2)
const NO_EXPIRY = integerReply(-1)

/** Rounds to the nearest second. */
export const ttl = command(105, 'ttl', {
  ...row,
  since: '1.0.0',
  summary: 'Returns the remaining TTL of a key in seconds.',
  execute: (context, args) => timeLeft(context, args[0] as Buffer, toSeconds),
})

export const pttl = command(106, 'pttl', {
  ...row,
  since: '2.6.0',
  summary: 'Returns the remaining TTL of a key in milliseconds.',
  execute: (context, args) => timeLeft(context, args[0] as Buffer, Math.floor),
})

/** Rounds to the nearest second. */
export const expiretime = command(113, 'expiretime', {
  ...row,
  since: '7.0.0',
  summary: 'Returns the expiry time of a key as a Unix timestamp in seconds.',
  execute: (context, args) => expiryTime(context, args[0] as Buffer, toSeconds),
})

export const pexpiretime = command(114, 'pexpiretime', {
  ...row,
  since: '7.0.0',
  summary: 'Returns the expiry time of a key as a Unix timestamp in milliseconds.',
  execute: (context, args) => expiryTime(context, args[0] as Buffer, Math.floor),
})

/** Replies 1 if a TTL was removed. */
export const persist = command(107, 'persist', {
  ...row,
  does: 'write',
  since: '2.2.0',
  summary: 'Removes the TTL of a key.',
  uses: 'RW update',
  execute: (context, args) => {
    const key = args[0] as Buffer
    const record = context.read(key)
    if (record === null || record.expiresAt === 0) return integerReply(0)
    context.put(key, record.type, record.value, 0, record.contentType)
    context.notify('g', 'persist', key)
    return integerReply(1)
  },
})

function timeLeft(context: CommandContext, key: Buffer, round: (ms: number) => number): Buffer {
  const record = context.header(key)
  if (record === null) return ABSENT
  if (record.expiresAt === 0) return NO_EXPIRY
  return integerReply(round(Math.max(0, record.expiresAt - context.nowMs)))
}

function expiryTime(context: CommandContext, key: Buffer, round: (ms: number) => number): Buffer {
  const record = context.header(key)
  if (record === null) return ABSENT
  return record.expiresAt === 0 ? NO_EXPIRY : integerReply(round(context.wallTime.toWall(record.expiresAt)))
}

function toSeconds(ms: number): number {
  return Math.floor((ms + 500) / 1000)
}
