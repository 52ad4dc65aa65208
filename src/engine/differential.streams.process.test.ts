/**
 * Differential test of streams: random commands run on the engine and on a real redis-server, in RESP2 and RESP3.
 * Replies must be byte-identical, except for ids that depend on the clock and statistics of Redis' own tree.
 */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { SeededRandom } from '../lib/random.ts'
import { checkCollections } from '../testing/engine/collection-invariants.ts'
import { commandCount } from '../testing/engine/command-count.ts'
import { EngineClient, type TestArgument } from '../testing/engine/engine-client.ts'
import { asSent } from '../testing/engine/sent-reply.ts'
import { comparable, StreamGenerator } from '../testing/engine/stream-generator.ts'
import { findRedisServer, type RedisServer, skipWithout, startRedisServer } from '../testing/redis-server.ts'
import { MapStore } from '../testing/storage/map-store.ts'
import { CollectionIds } from './keyspace/collections/collection-ids.ts'
import { ENGINE_LEVEL } from './level.ts'

const COMMANDS = commandCount(3_000)
/** C19: a few entries are enough for a tree, and long entries get their own rows. */
const TINY = {
  endBytes: 64,
  nodeBytes: 90,
  fullBytes: 60,
  smallNodeBytes: 20,
  rebuildFrom: 40,
  rebuildBytes: 400,
  streamEntryBytes: 40,
}

for (const version of ['', '7.4']) {
  const path = findRedisServer(version)
  describe(`streams answer as those of redis-server ${version}`, { skip: skipWithout(path) }, () => {
    let redis: RedisServer

    before(async () => {
      redis = await startRedisServer(path)
    })

    after(() => redis?.stop())

    for (const [seed, protocol, ids] of [
      [61, 2, new CollectionIds()],
      [62, 3, new CollectionIds(TINY)],
    ] as const) {
      test(`to ${COMMANDS} random commands of seed ${seed} in RESP${protocol}`, async () => {
        await redis.client.command('FLUSHALL')
        await redis.client.command('HELLO', protocol)
        const script = new StreamGenerator(seed)
        const store = new MapStore({ random: new SeededRandom(seed), missShare: 0.1 })
        const client = new EngineClient(store, Date.now(), ENGINE_LEVEL, ids)
        const all = Array.from({ length: COMMANDS }, () => script.command())
        const commands = all.filter((words) => version !== '' || !isNewer(words))
        const expected = await Promise.all(commands.map((words) => redis.client.text(...words)))
        for (const [i, words] of commands.entries()) {
          const ours = asSent(client.run(...words), protocol)
          const what = `seed ${seed}, command ${i}: ${JSON.stringify(words)}`
          assert.equal(comparable(ours), comparable(inNewerWords(expected[i] as string)), what)
        }
        assert.deepEqual(checkCollections(store.range('', null, Number.POSITIVE_INFINITY)).faults, [])
      })
    }
  })
}

/** Redis 7.0 does not accept + for the last entry, and lets XSETID go below a deleted id. */
function isNewer(words: readonly TestArgument[]): boolean {
  return words[0] === 'XSETID' || (words[0] === 'XREAD' && words.includes('+'))
}

function inNewerWords(reply: string): string {
  return reply.replace('Unbalanced XREAD', "Unbalanced 'xread'")
}
