/**
 * Differential test of hashes: random commands run on the engine and on a real redis-server, in RESP2 and RESP3.
 * Replies must be byte-identical, except for the order of fields in large hashes.
 */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { SeededRandom } from '../lib/random.ts'
import { checkCommand } from '../protocol/check-command.ts'
import { commandCount } from '../testing/engine/command-count.ts'
import { EngineClient, type TestArgument } from '../testing/engine/engine-client.ts'
import { HashGenerator, hasOrder } from '../testing/engine/hash-generator.ts'
import { asSent, sortedReply } from '../testing/engine/sent-reply.ts'
import { findRedisServer, type RedisServer, skipWithout, startRedisServer } from '../testing/redis-server.ts'
import { MapStore } from '../testing/storage/map-store.ts'
import { CollectionIds } from './keyspace/collections/collection-ids.ts'
import { ENGINE_LEVEL } from './level.ts'

const COMMANDS = commandCount(3_000)
const path = findRedisServer('7.4')
/** Thresholds so low that a hash with a few fields is stored as rows. */
const TINY = { smallBytes: 300, splitBytes: 96, joinBytes: 32, entryBytes: 64, sliceRows: 8 }
const WHOLE = /^H(GETALL|KEYS|VALS|RANDFIELD|SCAN)$/
/** Values that depend on the clock: all remaining TTLs, and absolute times that are near. */
const LEFT = /:\d{3,}\r\n/g
const NEAR = /:\d{10}\r\n/g

describe('hashes answer as those of redis-server', { skip: skipWithout(path) }, () => {
  let redis: RedisServer

  before(async () => {
    redis = await startRedisServer(path)
  })

  after(() => redis?.stop())

  for (const [seed, protocol, ids] of [
    [31, 2, new CollectionIds()],
    [32, 3, new CollectionIds()],
    [33, 3, new CollectionIds(TINY)],
  ] as const) {
    test(`to ${COMMANDS} random commands of seed ${seed} in RESP${protocol}`, async () => {
      await redis.client.command('FLUSHALL')
      await redis.client.command('HELLO', protocol)
      const script = new HashGenerator(seed)
      const store = new MapStore({ random: new SeededRandom(seed), missShare: 0.1 })
      const client = new EngineClient(store, Date.now(), ENGINE_LEVEL, ids)
      const commands = Array.from({ length: COMMANDS }, () => script.command())
      const expected = await Promise.all(commands.map((words) => redis.client.text(...words)))
      const isSmall = ids.shape.smallBytes > TINY.smallBytes
      for (const [i, words] of commands.entries()) {
        const what = `command ${i}: ${JSON.stringify(words)}`
        const actual = asSent(client.run(...words), protocol)
        assert.equal(
          comparable(words, actual, isSmall),
          comparable(words, expected[i] as string, isSmall),
          what,
        )
      }
    })
  }

  test('within transactions, which see what they changed', async () => {
    await redis.client.command('FLUSHALL')
    await redis.client.command('HELLO', 3)
    const script = new HashGenerator(34)
    const store = new MapStore({ random: new SeededRandom(34), missShare: 0.02 })
    const client = new EngineClient(store, Date.now(), ENGINE_LEVEL, new CollectionIds(TINY))
    for (let round = 0; round < 150; round++) {
      const commands = Array.from({ length: 12 }, () => script.command()).filter((words) => {
        const command = client.command(...words)
        return (
          command !== null &&
          checkCommand(command) === null &&
          !/^(HRANDFIELD|HSCAN|HTTL|OBJECT)$/.test(String(words[0]))
        )
      })
      void [redis.client.text('MULTI'), ...commands.map((words) => redis.client.text(...words))]
      const expected = sortedLines(await redis.client.text('EXEC'))
      assert.deepEqual(
        sortedLines(asSent(client.transaction(commands), 3)),
        expected,
        JSON.stringify(commands),
      )
    }
  })
})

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
