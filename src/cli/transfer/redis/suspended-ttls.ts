/**
 * TTL suspension for `import --follow`. As for any replica, only the source decides when a key expires: a key that
 * expired here would be missing when its renewal arrives from the backlog. So expiry times are shifted far into the
 * future, and shifted back at the end.
 */
import { CliError, exitCodes } from '../../exit.ts'
import { type CommandArgs, KeyCommands } from '../keys/key-commands.ts'
import { expiryOf, keyOf, listingPages } from '../keys/listing-pages.ts'
import { amount } from '../summary.ts'
import type { TransferTask } from '../task.ts'
import type { ReplicatedCommand } from './redis-replica.ts'

/** 142 000 years: longer than any real TTL, and the sum is still an exact integer. */
const SUSPEND_MS = 2 ** 52
const RELEASED_KEYS = 1_000
/** Reads each expiry again, because applications may already be writing to this cluster. */
const RELEASE = `for _, key in ipairs(KEYS) do
  local at = redis.call('PEXPIRETIME', key) - ${SUSPEND_MS}
  if at > 0 then redis.call('PEXPIREAT', key, string.format('%.0f', at)) end
end`

/** For each command or option that takes a time: its unit in ms, and whether it is relative. */
const TIMES = new Map<string, readonly [number, boolean]>([
  ...['EX', 'SETEX', 'EXPIRE'].map((word) => [word, [1000, true]] as const),
  ...['PX', 'PSETEX', 'PEXPIRE'].map((word) => [word, [1, true]] as const),
  ...['EXAT', 'EXPIREAT'].map((word) => [word, [1000, false]] as const),
  ...['PXAT', 'PEXPIREAT'].map((word) => [word, [1, false]] as const),
])

export function suspendedExpiry(expiresAt: number): number {
  return expiresAt === 0 ? 0 : Math.min(expiresAt, SUSPEND_MS - 1) + SUSPEND_MS
}

/** Rewrites a command to suspend its TTL. Redis 7.0 and later only send PXAT, PEXPIREAT and ABSTTL. */
export function withSuspendedTtl({ name, args }: ReplicatedCommand, nowMs: number): CommandArgs {
  const [key = '', second = '', third = ''] = args
  const wordAt = (at: number): string => args[at]?.toString('latin1', 0, 16).toUpperCase() ?? ''
  const end = (word: string, time: unknown): string => {
    const [unitMs, isRelative] = TIMES.get(word) ?? [1, false]
    return `${suspendedExpiry(Math.max(1, Number(time) * unitMs + (isRelative ? nowMs : 0)))}`
  }
  if (name === 'SET') {
    const at = args.findIndex((_, index) => index >= 2 && TIMES.has(wordAt(index)))
    if (at >= 0)
      return [name, ...args.slice(0, at), 'PXAT', end(wordAt(at), args[at + 1]), ...args.slice(at + 2)]
  } else if (name === 'RESTORE' && Number(second) !== 0) {
    const isAbsolute = args.some((_, at) => at > 2 && wordAt(at) === 'ABSTTL')
    return [name, key, end(isAbsolute ? 'PXAT' : 'PX', second), third, 'ABSTTL', 'REPLACE']
  } else if (TIMES.has(name)) {
    const time = end(name, second)
    return name.endsWith('SETEX') ? ['SET', key, third, 'PXAT', time] : ['PEXPIREAT', key, time]
  }
  return [name, ...args]
}

export async function resumeTtls({ link, listener }: TransferTask): Promise<void> {
  const commands = new KeyCommands(link)
  const sizes = await commands.sizes()
  const total = [...sizes.values()].reduce((sum, size) => sum + size, 0)
  let seen = 0
  for (const database of sizes.keys()) {
    const listing = { database, prefix: Buffer.alloc(0), isKeysOnly: true, onBreak: () => {} }
    for await (const items of listingPages(link, listing)) {
      const keys = items.filter((item) => expiryOf(item) > SUSPEND_MS).map(keyOf)
      for (let at = 0; at < keys.length; at += RELEASED_KEYS) {
        const some = keys.slice(at, at + RELEASED_KEYS)
        const { refusal } = await commands.write(database, ['EVAL', RELEASE, `${some.length}`, ...some], 0)
        if (refusal !== null) throw new CliError(exitCodes.failed, refusal.message)
      }
      seen += items.length
      listener.progress('Restoring TTLs', seen, total, (count) => amount(count, 'key'))
    }
  }
}
