/** Test fixtures for imports of keys: a Redis or Valkey server, and data of every type. */
import { type Argument, Connection } from '../client/connection.ts'
import { until } from './processes/wait.ts'
import { startRedisServer } from './redis-server.ts'

export const LATER = Date.now() + 3_600_000
const BYTES = Buffer.of(0xff, 0, 0x22, 0x0a)
/** Enough entries for more than two parts. */
export const MANY = Array.from({ length: 2_100 }, (_, number) => number)

/** Writes every type, small and large. Redis before 7.4 rejects the commands for field expiry. */
export async function fill(server: Connection): Promise<void> {
  const commands: Argument[][] = [
    ['MSET', 'text', 'Zoë, "😀"\r\n', '', '', BYTES, BYTES, 'number', -70_000, 'long', 'ab'.repeat(5_000)],
    ['SET', 'ending', 'v', 'PXAT', LATER],
    ['HSET', 'hash', 'a', 1, '__proto__', 'x'],
    ['HSET', 'odd hash', BYTES, BYTES, 'ends', ''],
    ['HPEXPIREAT', 'odd hash', LATER, 'FIELDS', 1, 'ends'],
    ['SADD', 'set', 'a', BYTES],
    ['SADD', 'integers', 1, -2, 2 ** 40],
    ['RPUSH', 'list', 'b', 'a', 'b', '', BYTES, 7],
    ['ZADD', 'zset', '-inf', 'low', 0.1, BYTES, 1e300, 'far', 'inf', 'high'],
    ['XADD', 'stream', '1-1', 'f', BYTES, 'f', 'twice'],
    ['XADD', 'stream', '18446744073709551614-5', 'g', 'gone'],
    ['XDEL', 'stream', '18446744073709551614-5'],
    ['XADD', 'empty stream', 'MAXLEN', 0, '5-5', 'f', 'v'],
    ['SELECT', 3],
    ['HSET', 'hash', ...MANY.flatMap((number) => [`f${number}`, number])],
    ['HPEXPIREAT', 'hash', LATER + 5, 'FIELDS', 2, 'f7', 'f2000'],
    ['SADD', 'set', ...MANY.map((number) => `m${number}`)],
    ['RPUSH', 'list', ...MANY.map((number) => `element ${number % 50}`)],
    ['PEXPIREAT', 'list', LATER],
    ['ZADD', 'zset', ...MANY.flatMap((number) => [number / 7, `m${number}`])],
    ...MANY.slice(0, 1_100).map((number) => ['XADD', 'stream', `${number + 1}-0`, 'n', number]),
    ['XDEL', 'stream', '5-0', '1100-0'],
    ['SELECT', 0],
  ]
  await Promise.all(commands.map((words) => server.send(words)))
}

export async function withRedis(
  path: string | null,
  directory: string,
  flags: readonly string[],
  use: (redis: Connection, url: string) => Promise<void>,
): Promise<void> {
  const server = await startRedisServer(path, [
    '--dir',
    directory,
    '--repl-diskless-sync-delay',
    '0',
    ...flags,
  ])
  const url = `redis://127.0.0.1:${server.port}`
  const redis = await Connection.open(url, { commandTimeoutMs: 0 })
  try {
    await until('Redis to have loaded its file', () => redis.command('DBSIZE'))
    await use(redis, url)
  } finally {
    redis.close()
    await server.stop()
  }
}

/** For the result of keysIn() after a scan, which reads remaining TTLs and so gets only approximate expiry times. */
export function withRoughExpiry(keys: unknown): unknown {
  return JSON.parse(
    JSON.stringify(keys, (name, value) => (name === 'expiresAt' ? Math.abs(value - LATER) < 60_000 : value)),
  )
}
