/**
 * Differential test of keys that change type, against a real redis-server. Replies and values must be equal, and each
 * side must restore the other's dumps. Replacing, renaming, copying or moving a key must leave no orphaned row.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CrossTypeGenerator } from '../testing/engine/cross-type-generator.ts'
import type { EngineClient, TestArgument } from '../testing/engine/engine-client.ts'
import {
  commandCount,
  describeWithRedis,
  type RedisOracle,
  TINY_BUCKETS,
} from '../testing/engine/redis-oracle.ts'
import { asSent, bytesIn, sortedReply } from '../testing/engine/sent-reply.ts'
import { isReasonedDifference } from '../testing/scenarios/differential-differences.ts'

const COMMANDS = commandCount(1_200)
/** The command that reads the whole value of each type. */
const READERS: Readonly<Record<string, readonly [name: string, ...options: TestArgument[]]>> = {
  string: ['GET'],
  hash: ['HGETALL'],
  set: ['SMEMBERS'],
  list: ['LRANGE', 0, -1],
  zset: ['ZRANGE', 0, -1, 'WITHSCORES'],
  stream: ['XRANGE', '-', '+'],
}

for (const version of ['', '7.4']) {
  describeWithRedis(`keys of any type are as in redis-server ${version}`, version, [], (redis) => {
    for (const [seed, shape] of [
      [41, {}],
      [42, TINY_BUCKETS],
    ] as const) {
      test(`after each of ${COMMANDS} random commands of seed ${seed}`, async () => {
        const withTimes = (await redis.client.text('COMMAND', 'INFO', 'HEXPIRE')).includes('hexpire')
        const script = new CrossTypeGenerator(seed, withTimes)
        const client = await redis.begin(seed, { shape })
        for (let i = 0; i < COMMANDS; i++) {
          if (i % 50 === 0) {
            client.database = 1 - client.database
            await redis.client.command('SELECT', String(client.database))
          }
          const words = script.command()
          const what = `command ${i}: ${JSON.stringify(words).slice(0, 200)}`
          assert.equal(asSent(client.run(...words), 2), await redis.client.text(...words), what)
          if (i % 10 === 0) await compareKey({ client, redis, withTimes }, script.key(), what)
        }
        client.store.missShare = 0
        for (client.database = 0; client.database < 2; client.database++)
          client.run('DEL', 'a', 'b', 'c', 'd', 'x')
        client.runCollectionGc()
        assert.equal(client.store.size, 0)
      })
    }
  })
}

interface Servers {
  readonly client: EngineClient
  readonly redis: RedisOracle
  /** Redis is 7.4. */
  readonly withTimes: boolean
}

/** Compares the key's value and encoding, and restores each server's dump on the other. */
async function compareKey({ client, redis, withTimes }: Servers, key: string, what: string): Promise<void> {
  const both = async (...words: TestArgument[]): Promise<string> => {
    const actual = asSent(client.run(...words), 2)
    const value = normalized(actual, words)
    assert.equal(value, normalized(await redis.client.text(...words), words), `${words[0]}, ${what}`)
    return value
  }
  const type = (await both('TYPE', key)).slice(1, -2)
  const reader = READERS[type]
  if (reader === undefined) return
  const [name, ...options] = reader
  const value = await both(name, key, ...options)
  // Before 7.2 sets and lists knew fewer encodings.
  if (type === 'hash' || (type !== 'string' && withTimes)) {
    const words = ['OBJECT', 'ENCODING', key]
    const [ours, theirs] = [asSent(client.run(...words), 2), await redis.client.text(...words)]
    if (!isReasonedDifference(words, ours, theirs)) assert.equal(ours, theirs, `encoding of ${key}, ${what}`)
  }
  const [ours, theirs] = [bytesIn(client.run('DUMP', key)), bytesIn(await redis.client.command('DUMP', key))]
  for (const dump of [ours, theirs]) {
    assert.equal(await both('RESTORE', 'x', '0', dump, 'REPLACE'), '+OK\r\n', what)
    assert.equal(await both(name, 'x', ...options), value, what)
  }
}

/** Members, or fields with their values, in an order that is the same for both servers. */
function normalized(reply: string, words: readonly TestArgument[]): string {
  const isOrdered = words[0] !== 'HGETALL' && words[0] !== 'SMEMBERS'
  return isOrdered ? reply : sortedReply(reply, words[0] === 'HGETALL' ? 2 : 1)
}
