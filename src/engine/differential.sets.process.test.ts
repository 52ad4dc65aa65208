/**
 * Differential test of sets: random commands run on the engine and on a real redis-server, in RESP2 and RESP3. Replies
 * must be byte-identical, except that random replies need only have the same length and unordered sets are sorted.
 */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { SeededRandom } from '../lib/random.ts'
import { commandCount } from '../testing/engine/command-count.ts'
import { EngineClient, type TestArgument } from '../testing/engine/engine-client.ts'
import { asSent, sortedReply } from '../testing/engine/sent-reply.ts'
import { isOrdered, SetGenerator } from '../testing/engine/set-generator.ts'
import { findRedisServer, type RedisServer, skipWithout, startRedisServer } from '../testing/redis-server.ts'
import { MapStore } from '../testing/storage/map-store.ts'
import { internalCommands } from './commands/command-table.ts'
import { CollectionIds } from './keyspace/collections/collection-ids.ts'
import { ENGINE_LEVEL } from './level.ts'

const COMMANDS = commandCount(3_000)
/** Thresholds so low that a set with a few members is stored as rows. */
const TINY = { smallBytes: 300, splitBytes: 96, joinBytes: 32, entryBytes: 64, sliceRows: 8 }
/** So low that small sets exceed them. */
const LIMITS = [
  ['set-max-intset-entries', '4'],
  ['set-max-listpack-entries', '6'],
  ['set-max-listpack-value', '5'],
].flat()
const CHANCE = /^(SPOP|SRANDMEMBER)$/
const WHOLE = /^(SMEMBERS|SINTER|SUNION|SDIFF)$/

for (const version of ['', '7.4']) {
  const path = findRedisServer(version)
  describe(`sets answer as those of redis-server ${version}`, { skip: skipWithout(path) }, () => {
    let redis: RedisServer

    before(async () => {
      redis = await startRedisServer(path)
    })

    after(() => redis?.stop())

    for (const [seed, protocol, ids, limits] of [
      [51, 2, new CollectionIds(), []],
      [52, 3, new CollectionIds(), []],
      [53, 3, new CollectionIds(TINY), []],
      [54, 3, new CollectionIds(), LIMITS],
    ] as const) {
      // Before 7.2, only sets of integers had an order, and other sets were scanned in pages.
      const isNew = version !== ''
      const hasOrder = isNew && limits.length === 0 && ids.shape.smallBytes > TINY.smallBytes
      if (limits.length > 0 && !isNew) continue
      test(`to ${COMMANDS} random commands of seed ${seed} in RESP${protocol}`, async () => {
        await redis.client.command('FLUSHALL')
        await redis.client.command('HELLO', protocol)
        const script = new SetGenerator(seed)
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
          if (words[0] === 'SSCAN' && (!isNew || limits.length > 0)) continue
          if (words[0] === 'OBJECT' && !isNew) continue
          const what = `command ${i}: ${JSON.stringify(words)}`
          const [ours, theirs] = [actual, expected[i] as string].map((reply) =>
            comparable(words, reply, hasOrder),
          )
          assert.equal(ours, theirs, what)
        }
      })
    }
  })
}

function comparable(words: readonly TestArgument[], reply: string, hasOrder: boolean): string {
  const name = String(words[0])
  if (reply.startsWith('-')) return reply
  if (CHANCE.test(name)) return reply.slice(0, reply.startsWith('$') ? 1 : reply.indexOf('\r'))
  const isWhole = WHOLE.test(name) || name === 'SSCAN'
  return isWhole && !(hasOrder && isOrdered(words)) ? sortedReply(reply, 1) : reply
}
