/**
 * Differential test of sorted sets and geo commands: random commands run on the engine and on a real redis-server, in
 * RESP2 and RESP3. Replies must be byte-identical, except that random replies need only have the same length.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../lib/random.ts'
import { EngineClient, type TestArgument } from '../testing/engine/engine-client.ts'
import { GeoGenerator } from '../testing/engine/geo-generator.ts'
import {
  assertConsistentRows,
  commandCount,
  describeWithRedis,
  TINY_BUCKETS,
} from '../testing/engine/redis-oracle.ts'
import { asSent } from '../testing/engine/sent-reply.ts'
import { SortedSetGenerator } from '../testing/engine/sorted-set-generator.ts'

const COMMANDS = commandCount(2_000)
/** Thresholds so low that a sorted set with a few members is stored as rows. */
const TINY = {
  ...TINY_BUCKETS,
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
  describeWithRedis(`sorted sets answer as those of redis-server ${version}`, version, [], (redis) => {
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

    for (const [seed, protocol, shape, settings] of [
      [61, 2, {}, []],
      [62, 3, {}, []],
      [63, 3, TINY, []],
      [64, 2, TINY, LIMITS],
      [FIRST_GEO_SEED, 2, TINY, []],
      [FIRST_GEO_SEED + 1, 3, {}, []],
    ] as const) {
      const isNew = version !== ''
      if (!isNew && seed > 61) continue
      test(`to ${COMMANDS} random commands of seed ${seed} in RESP${protocol}`, async () => {
        const script = seed < FIRST_GEO_SEED ? new SortedSetGenerator(seed, isNew) : new GeoGenerator(seed)
        const client = await redis.begin(seed, { protocol, shape, settings })
        const commands = Array.from({ length: COMMANDS }, () => script.command())
        await redis.compare(client, commands, (words, ours, theirs, what) => {
          // Large sets are scanned in pages, whose boundaries differ.
          if (words[0] === 'ZSCAN' && isLarge(client, words[1] as TestArgument)) return
          assert.equal(comparable(words, ours), comparable(words, theirs), what)
        })
        assertConsistentRows(client)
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
