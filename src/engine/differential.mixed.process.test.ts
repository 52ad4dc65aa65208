/**
 * Differential test of strings, hashes and sets together, against redis-server. Replies must be byte-identical, except
 * for the order within large collections, and the stored rows must be consistent at the end.
 */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { SeededRandom } from '../lib/random.ts'
import { limits } from '../protocol/limits.ts'
import { checkCollections } from '../testing/engine/collection-invariants.ts'
import { assertSameReply } from '../testing/engine/command-generator.ts'
import { EngineClient } from '../testing/engine/engine-client.ts'
import { MixedGenerator } from '../testing/engine/mixed-generator.ts'
import { asSent } from '../testing/engine/sent-reply.ts'
import { findRedisServer, type RedisServer, skipWithout, startRedisServer } from '../testing/redis-server.ts'
import {
  comparable,
  isReasonedDifference,
  isTimed,
  ordered,
} from '../testing/scenarios/differential-differences.ts'
import { MapStore } from '../testing/storage/map-store.ts'
import { CollectionIds } from './keyspace/collections/collection-ids.ts'
import { ENGINE_LEVEL } from './level.ts'

const COMMANDS = 6_000
const path = findRedisServer('7.4')
const TINY = { smallBytes: 300, splitBytes: 96, joinBytes: 32, entryBytes: 64, sliceRows: 8 }

describe('all types together answer as with redis-server', { skip: skipWithout(path) }, () => {
  let redis: RedisServer

  before(async () => {
    redis = await startRedisServer(path, ['--proto-max-bulk-len', String(limits.valueBytes)])
  })

  after(() => redis?.stop())

  for (const [seed, protocol, ids] of [
    [41, 2, new CollectionIds()],
    [42, 3, new CollectionIds(TINY)],
  ] as const) {
    test(`to ${COMMANDS} random commands of seed ${seed} in RESP${protocol}`, async () => {
      await redis.client.command('FLUSHALL')
      await redis.client.command('HELLO', protocol)
      const script = new MixedGenerator(seed)
      const store = new MapStore({ random: new SeededRandom(seed), missShare: 0.1 })
      const client = new EngineClient(store, Date.now(), ENGINE_LEVEL, ids)
      const commands = Array.from({ length: COMMANDS }, () => comparable(script.command()))
      const expected = await Promise.all(commands.map((words) => redis.client.text(...words)))
      for (const [i, words] of commands.entries()) {
        const what = () => `seed ${seed}, command ${i}: ${JSON.stringify(words)}`
        const [ours, theirs] = [asSent(client.run(...words), protocol), expected[i] as string]
        if (isReasonedDifference(words, ours, theirs)) continue
        assertSameReply(ordered(words, ours), ordered(words, theirs), isTimed(words), what)
      }
      assert.deepEqual(checkCollections(store.range('', null, Number.POSITIVE_INFINITY)).faults, [])
    })
  }
})
