/**
 * The complete list of intentional differences between Kvorum and the redis-server of the differential tests.
 * Everything else must match byte for byte. docs/reference/redis.md documents them for users.
 */
import type { TestArgument } from '../engine/engine-client.ts'
import { sortedReply } from '../engine/sent-reply.ts'
import { comparable as withoutClock } from '../engine/stream-generator.ts'

/** Milliseconds differ by the offset between the two servers' clocks, so seconds are compared instead. */
const IN_SECONDS: Readonly<Record<string, string>> = {
  PTTL: 'TTL',
  PEXPIRETIME: 'EXPIRETIME',
  HPTTL: 'HTTL',
  HPEXPIRETIME: 'HEXPIRETIME',
}
const TIMED = new Set(['TTL', 'EXPIRETIME', 'HTTL', 'HEXPIRETIME', 'EXEC'])
/**
 * Maps Redis's OBJECT ENCODING reply to what Kvorum may reply instead. Here a string's encoding depends only on its
 * value, and a hash switches encoding once a field has had a TTL, not after a failed attempt to set one. In Redis a
 * list that has shrunk may still have several nodes, and SORT converts the sorted set that it reads.
 */
const ENCODINGS: Readonly<Record<string, RegExp>> = {
  '$3\r\nraw\r\n': /embstr|int/,
  '$6\r\nembstr\r\n': /int/,
  '$10\r\nlistpackex\r\n': /listpack\r/,
  '$9\r\nquicklist\r\n': /listpack\r/,
  '$8\r\nskiplist\r\n': /listpack\r/,
}

const BLOCKING = /^(B[LRZ]|XREAD)/
const NO_NUMBER = /^-ERR One or more scores can't be converted into double/

/** These commands return a collection's contents, in a different order for large collections. */
const WITHOUT_ORDER = new Set(['HGETALL', 'HKEYS', 'HVALS', 'SMEMBERS', 'SINTER', 'SUNION', 'SDIFF'])

/** Replaces a command whose reply depends on the clock's milliseconds. */
export function comparable(words: readonly TestArgument[]): TestArgument[] {
  const [name, ...args] = words
  return [IN_SECONDS[String(name)] ?? (name as TestArgument), ...args]
}

/** Whether the reply contains times, which may differ by a few seconds. */
export function isTimed(words: readonly TestArgument[]): boolean {
  return TIMED.has(nameOf(words))
}

/** Normalizes what depends on the server: clock-based ids, the sign of 0, and some orderings. */
export function ordered(words: readonly TestArgument[], reply: string): string {
  const normalized = withoutClock(reply)
    .replaceAll('$2\r\n-0\r\n', '$1\r\n0\r\n')
    .replaceAll(',-0\r\n', ',0\r\n')
  const name = nameOf(words)
  if (!WITHOUT_ORDER.has(name) || reply.startsWith('-')) return normalized
  return sortedReply(normalized, name === 'HGETALL' ? 2 : 1)
}

export function isReasonedDifference(
  words: readonly TestArgument[],
  actual: string,
  expected: string,
): boolean {
  // A key that is already expired when it is set counts until it is removed. redis-server never stores it.
  if (words[0] === 'DBSIZE') return Number(actual.slice(1)) >= Number(expected.slice(1))
  // This node may learn of another node's recent write only after the client has blocked.
  if (BLOCKING.test(String(words[0])) && actual === '*-1\r\n') return expected.startsWith('-WRONGTYPE')
  // In C, a string ends at a zero byte.
  if (words[0] === 'EVAL' && actual.includes('\0')) return String(words[1]).includes('string.format')
  // After redis-server has met a number that is too large, it rejects the next sort key as not a number.
  if (/^SORT/i.test(String(words[0])) && NO_NUMBER.test(expected)) return !actual.startsWith('-')
  return words[0] === 'OBJECT' && ENCODINGS[expected]?.test(actual) === true
}

/** The replies of the excluded commands would have to be normalized inside the reply of EXEC. */
export function isQueueable(words: readonly TestArgument[]): boolean {
  const name = nameOf(words)
  return !WITHOUT_ORDER.has(name) && name !== 'OBJECT' && name !== 'DBSIZE'
}

/** When databases are swapped under a watched key, EXEC compares revisions here and existence in Redis. */
export function isWatchable(words: readonly TestArgument[]): boolean {
  return nameOf(words) !== 'SWAPDB'
}

function nameOf(words: readonly TestArgument[]): string {
  return String(words[0]).toUpperCase()
}
