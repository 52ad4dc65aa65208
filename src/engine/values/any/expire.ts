/** EXPIRE, PEXPIRE, EXPIREAT and PEXPIREAT: set a key's TTL, optionally under a condition. */
import { invalidExpireTime, NOT_AN_INTEGER, optionWord } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import { errorReply, integerReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { anyExpiry, MILLISECOND_MS, SECOND_MS } from '../../keyspace/expiry-time.ts'

const row = { group: 'generic', does: 'write', isFast: true, uses: 'RW update' } as const

const FIRST_OPTION = 2
const NX_WITH_OTHERS = errorReply('ERR NX and XX, GT or LT options at the same time are not compatible')
const GT_WITH_LT = errorReply('ERR GT and LT options at the same time are not compatible')

interface Conditions {
  nx: boolean
  xx: boolean
  gt: boolean
  lt: boolean
}

export const expire = command(103, 'expire', {
  ...row,
  syntax: 'key:key seconds:integer [( NX | XX | GT | LT )]',
  since: '1.0.0',
  summary: 'Sets the TTL of a key in seconds.',
  note: 'Expiry times later than 2^53 ms after the Unix epoch are rejected.',
  execute: (context, args) => setExpiry(context, args, SECOND_MS, context.nowMs),
})

export const pexpire = command(104, 'pexpire', {
  ...row,
  syntax: 'key:key milliseconds:integer [( NX | XX | GT | LT )]',
  since: '2.6.0',
  summary: 'Sets the TTL of a key in milliseconds.',
  execute: (context, args) => setExpiry(context, args, MILLISECOND_MS, context.nowMs),
})

export const expireat = command(111, 'expireat', {
  ...row,
  syntax: 'key:key unix-time-seconds:unix-time [( NX | XX | GT | LT )]',
  since: '1.2.0',
  summary: 'Sets the expiry time of a key as a Unix timestamp in seconds.',
  execute: (context, args) => setExpiry(context, args, SECOND_MS, context.wallTime.offsetMs),
})

export const pexpireat = command(112, 'pexpireat', {
  ...row,
  syntax: 'key:key unix-time-milliseconds:unix-time [( NX | XX | GT | LT )]',
  since: '2.6.0',
  summary: 'Sets the expiry time of a key as a Unix timestamp in milliseconds.',
  execute: (context, args) => setExpiry(context, args, MILLISECOND_MS, context.wallTime.offsetMs),
})

/** An expiry time that is not in the future deletes the key, and the reply is still 1. */
function setExpiry(context: CommandContext, args: readonly Buffer[], unitMs: number, fromMs: number): Buffer {
  const conditions = parseConditions(args)
  if (Buffer.isBuffer(conditions)) return conditions
  const amount = parseInteger(args[1] as Buffer)
  if (amount === null) return NOT_AN_INTEGER
  const expiresAt = anyExpiry(amount, unitMs, fromMs)
  if (expiresAt === null) return invalidExpireTime(context.spec)
  const key = args[0] as Buffer
  const record = context.read(key)
  if (record === null || !allows(conditions, record.expiresAt, expiresAt)) return integerReply(0)
  const isPast = expiresAt <= context.nowMs
  if (isPast) context.remove(key)
  else context.put(key, record.type, record.value, expiresAt, record.contentType)
  context.notify('g', isPast ? 'del' : 'expire', key)
  return integerReply(1)
}

/** Whether the expiry may change from `before` (0 = none, which counts as infinite) to `after`. */
function allows({ nx, xx, gt, lt }: Conditions, before: number, after: number): boolean {
  if (nx && before !== 0) return false
  if (xx && before === 0) return false
  if (gt && (before === 0 || after <= before)) return false
  return !(lt && before !== 0 && after >= before)
}

function parseConditions(args: readonly Buffer[]): Conditions | Buffer {
  const found: Conditions = { nx: false, xx: false, gt: false, lt: false }
  for (let i = FIRST_OPTION; i < args.length; i++) {
    const option = args[i] as Buffer
    const word = optionWord(option)
    if (word === 'NX') found.nx = true
    else if (word === 'XX') found.xx = true
    else if (word === 'GT') found.gt = true
    else if (word === 'LT') found.lt = true
    else return unsupported(option)
  }
  if (found.nx && (found.xx || found.gt || found.lt)) return NX_WITH_OTHERS
  return found.gt && found.lt ? GT_WITH_LT : found
}

/** Redis truncates the option at its first zero byte in the error message. */
function unsupported(option: Buffer): Buffer {
  const end = option.indexOf(0)
  return errorReply(`ERR Unsupported option ${option.toString('utf8', 0, end < 0 ? option.length : end)}`)
}
