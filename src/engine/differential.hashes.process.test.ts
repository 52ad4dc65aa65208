/**
 * Differential test of hashes: random commands run on the engine and on a real redis-server, in RESP2 and RESP3.
 * Replies must be byte-identical, except for the order of fields in large hashes.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkCommand } from '../protocol/check-command.ts'
import type { TestArgument } from '../testing/engine/engine-client.ts'
import { HashGenerator, hasOrder } from '../testing/engine/hash-generator.ts'
import {
  commandCount,
  describeWithRedis,
  type RedisOracle,
  TINY_BUCKETS,
} from '../testing/engine/redis-oracle.ts'
import { asSent, sortedReply } from '../testing/engine/sent-reply.ts'

const COMMANDS = commandCount(3_000)
const WHOLE = /^H(GETALL|KEYS|VALS|RANDFIELD|SCAN)$/
/** Values that depend on the clock: all remaining TTLs, and absolute times that are near. */
const LEFT = /:\d{3,}\r\n/g
const NEAR = /:\d{10}\r\n/g

describeWithRedis('hashes answer as those of redis-server', '7.4', [], (redis) => compareHashes(redis, false))
describeWithRedis('HSETEX, HGETEX and HGETDEL answer as in redis-server', '8.8', [], (redis) => {
  compareHashes(redis, true)

  test('in scripts, and with relative times', async () => {
    const script = `return {
      redis.call('HSETEX', KEYS[1], 'EX', 5000, 'FIELDS', 2, 'a', 1, 'b', 2),
      redis.call('HGETEX', KEYS[1], 'PX', 7000000, 'FIELDS', 2, 'b', 'c'),
      redis.call('HTTL', KEYS[1], 'FIELDS', 2, 'a', 'b'),
      redis.call('HGETDEL', KEYS[1], 'FIELDS', 3, 'a', 'a', 'b'),
      redis.call('EXISTS', KEYS[1])}`
    await redis.compare(await redis.begin(35), [['EVAL', script, 1, 'h']], (_words, ours, theirs) =>
      assert.equal(ours, theirs),
    )
  })
})

function compareHashes(redis: RedisOracle, isRedis8: boolean): void {
  for (const [seed, protocol, shape] of [
    [31, 2, {}],
    [32, 3, {}],
    [33, 3, TINY_BUCKETS],
  ] as const) {
    test(`to ${COMMANDS} random commands of seed ${seed} in RESP${protocol}`, async () => {
      const script = new HashGenerator(seed, isRedis8)
      const client = await redis.begin(seed, { protocol, shape })
      const commands = Array.from({ length: COMMANDS }, () => script.command())
      const isSmall = shape !== TINY_BUCKETS
      await redis.compare(client, commands, (words, ours, theirs, what) => {
        assert.equal(comparable(words, ours, isSmall), comparable(words, theirs, isSmall), what)
      })
    })
  }

  test('within transactions, which see what they changed', async () => {
    const script = new HashGenerator(34, isRedis8)
    const client = await redis.begin(34, { protocol: 3, shape: TINY_BUCKETS, missShare: 0.02 })
    for (let round = 0; round < 150; round++) {
      const commands = Array.from({ length: 12 }, () => script.command()).filter((words) => {
        const command = client.command(...words)
        return (
          command !== null &&
          checkCommand(command) === null &&
          !/^(HRANDFIELD|HSCAN|HTTL|OBJECT)$/.test(String(words[0]))
        )
      })
      const expected = sortedLines(await redis.transaction(commands))
      assert.deepEqual(
        sortedLines(asSent(client.transaction(commands), 3)),
        expected,
        JSON.stringify(commands),
      )
    }
  })
}

/** Normalizes several replies at once, some of which have an unspecified order. */
function sortedLines(reply: string): string[] {
  return reply.replaceAll(NEAR, '').split('\r\n').sort()
}

/** Removes times that depend on the clock, and sorts replies whose order differs from that of Redis. */
function comparable(words: readonly TestArgument[], reply: string, isSmall: boolean): string {
  const name = String(words[0])
  if (name === 'HTTL') return reply.replace(LEFT, ':T\r\n')
  if (name === 'HEXPIRETIME') return reply.replace(NEAR, ':T\r\n')
  // In Redis, HEXPIRE changes the encoding even if it finds no field.
  if (name === 'OBJECT') return reply.replace('$10\r\nlistpackex', '$8\r\nlistpack')
  if (reply.startsWith('-')) return reply
  if (!WHOLE.test(name) || (isSmall && hasOrder(words[1] ?? ''))) return reply
  return sortedReply(reply, isPaired(words) ? 2 : 1)
}

/** Whether each field is followed by its value. */
function isPaired([name, , , option]: readonly TestArgument[]): boolean {
  return name === 'HGETALL' || String(option).toUpperCase() === 'WITHVALUES'
}
