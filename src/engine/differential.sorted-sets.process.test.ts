/**
 * Differential test of sorted sets and geo commands: random commands run on the engine and on a real redis-server, in
 * RESP2 and RESP3. Replies must be byte-identical, except that random replies need only have the same length.
 */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { SeededRandom } from '../lib/random.ts'
import { checkCollections } from '../testing/engine/collection-invariants.ts'
import { commandCount } from '../testing/engine/command-count.ts'
import { EngineClient, type TestArgument } from '../testing/engine/engine-client.ts'
import { GeoGenerator } from '../testing/engine/geo-generator.ts'
import { asSent } from '../testing/engine/sent-reply.ts'
import { SortedSetGenerator } from '../testing/engine/sorted-set-generator.ts'
import { findRedisServer, type RedisServer, skipWithout, startRedisServer } from '../testing/redis-server.ts'
import { MapStore } from '../testing/storage/map-store.ts'
import { internalCommands } from './commands/command-table.ts'
import { CollectionIds } from './keyspace/collections/collection-ids.ts'
import { ENGINE_LEVEL } from './level.ts'

const COMMANDS = commandCount(2_000)
/** Thresholds so low that a sorted set with a few members is stored as rows. */
const TINY = {
  smallBytes: 300,
  splitBytes: 96,
  joinBytes: 32,
  entryBytes: 64,
  sliceRows: 8,
  endBytes: 60,
  nodeBytes: 100,
  fullBytes: 75,
  smallNodeBytes: 30,
  rebuildFrom: 100,
}
/** Seeds from this one on generate geo commands. */
const FIRST_GEO_SEED = 71
/** So low that small sets exceed them. */
const LIMITS = ['zset-max-listpack-entries', '6', 'zset-max-listpack-value', '5']

for (const version of ['', '7.4']) {
  const path = findRedisServer(version)
  describe(`sorted sets answer as those of redis-server ${version}`, { skip: skipWithout(path) }, () => {
    let redis: RedisServer

    before(async () => {
      redis = await startRedisServer(path)
    })

    after(() => redis?.stop())

    test('to BYLEX ranges over members whose scores differ', async () => {
      const random = new SeededRandom(5)
      const client = new EngineClient()
      const letter = (): string => 'abcdef'.charAt(random.below(6))
      const bound = (): string =>
        ['-', '+', `[${letter()}`, `[${letter()}`, `(${letter()}`][random.below(5)] as string
      const same = async (...words: TestArgument[]): Promise<void> => {
        assert.equal(asSent(client.run(...words), 2), await redis.client.text(...words), words.join(' '))
      }
      await same('ZADD', 'z', 1, 'a', 2, 'b', 3, 'c', 4, 'd')
      await same('ZREMRANGEBYLEX', 'z', '[d', '+')
      for (let round = 0; round < 300; round++) {
        await same('ZADD', 'z', random.below(3), letter(), random.below(3), letter())
        for (const name of ['ZRANGEBYLEX', 'ZREVRANGEBYLEX', 'ZLEXCOUNT', 'ZREMRANGEBYLEX']) {
          await same(name, 'z', bound(), bound())
        }
      }
    })

    for (const [seed, protocol, ids, limits] of [
      [61, 2, new CollectionIds(), []],
      [62, 3, new CollectionIds(), []],
      [63, 3, new CollectionIds(TINY), []],
      [64, 2, new CollectionIds(TINY), LIMITS],
      [FIRST_GEO_SEED, 2, new CollectionIds(TINY), []],
      [FIRST_GEO_SEED + 1, 3, new CollectionIds(), []],
    ] as const) {
      const isNew = version !== ''
      if (!isNew && seed > 61) continue
      test(`to ${COMMANDS} random commands of seed ${seed} in RESP${protocol}`, async () => {
        await redis.client.command('FLUSHALL')
        await redis.client.command('HELLO', protocol)
        const script = seed < FIRST_GEO_SEED ? new SortedSetGenerator(seed, isNew) : new GeoGenerator(seed)
        const store = new MapStore({ random: new SeededRandom(seed), missShare: 0.1 })
        const client = new EngineClient(store, Date.now(), ENGINE_LEVEL, ids)
        if (limits.length > 0) {
          await redis.client.command('CONFIG', 'SET', ...limits)
          const { code } = internalCommands.settings
          client.write({ code, database: 0, args: limits.map((word) => Buffer.from(word)) })
        }
        const commands = Array.from({ length: COMMANDS }, () => script.command())
        const expected = await Promise.all(commands.map((words) => redis.client.text(...words)))
        for (const [i, words] of commands.entries()) {
          const actual = asSent(client.run(...words), protocol)
          // Large sets are scanned in pages, whose boundaries differ.
          if (words[0] === 'ZSCAN' && isLarge(client, words[1] as TestArgument)) continue
          const what = `command ${i}: ${JSON.stringify(words)}`
          assert.equal(comparable(words, actual), comparable(words, expected[i] as string), what)
        }
        assert.deepEqual(checkCollections(store.range('', null, Number.POSITIVE_INFINITY)).faults, [])
      })
    }
  })
}

function isLarge(client: EngineClient, key: TestArgument): boolean {
  return client.run('OBJECT', 'ENCODING', key).includes('skiplist')
}

/** In Redis, large sorted sets keep the sign of 0. */
function comparable(words: readonly TestArgument[], reply: string): string {
  if (words[0] === 'ZRANDMEMBER' && !reply.startsWith('-')) {
    return reply.slice(0, reply.startsWith('$') ? 1 : reply.indexOf('\r'))
  }
  return reply.replaceAll('$2\r\n-0\r\n', '$1\r\n0\r\n').replaceAll(',-0\r\n', ',0\r\n')
}
