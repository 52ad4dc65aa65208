/**
 * Differential test of lists and SORT: random commands run on the engine and on a real redis-server, in RESP2 and
 * RESP3. Replies must be byte-identical.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../lib/random.ts'
import { checkCollections } from '../testing/engine/collection-invariants.ts'
import { EngineClient, type TestArgument } from '../testing/engine/engine-client.ts'
import { ListGenerator } from '../testing/engine/list-generator.ts'
import { commandCount, describeWithRedis, type RedisOracle } from '../testing/engine/redis-oracle.ts'

const COMMANDS = commandCount(1_500)
const TOGETHER = 5_000
const ROUNDS = 5
/** So small that lists grow trees and lose them again all the time. */
const TINY = {
  endBytes: 40,
  nodeBytes: 60,
  fullBytes: 45,
  smallNodeBytes: 20,
  rebuildFrom: 20,
  elementBytes: 20,
}
const LIMITS = ['list-max-listpack-size', '7']
/** Before 7.2, Redis accepted the lowest integer in arguments that it has to negate. */
const LOWEST = '-9223372036854775808'
const QUICKLIST = '$9\r\nquicklist\r\n'

for (const version of ['', '7.4']) {
  describeWithRedis(`lists answer as those of redis-server ${version}`, version, [], (redis) => {
    // Before 7.2, lists reported only one encoding.
    const isNew = version !== ''
    if (isNew) test('and tell the same encoding at every length', () => compareEncodings(redis))

    for (const [seed, protocol, shape, settings] of [
      [61, 2, {}, []],
      [62, 3, TINY, []],
      [63, 3, TINY, LIMITS],
    ] as const) {
      if (settings.length > 0 && !isNew) continue
      test(`to ${COMMANDS} random commands of seed ${seed} in RESP${protocol}`, async () => {
        const script = new ListGenerator(seed)
        const client = await redis.begin(seed, { protocol, shape, settings })
        for (let done = 0; done < COMMANDS; done += TOGETHER) {
          const count = Math.min(TOGETHER, COMMANDS - done)
          const all = Array.from({ length: count }, () => script.command())
          const commands = all.filter((words) => isNew || !words.includes(LOWEST))
          await redis.compare(client, commands, (words, ours, theirs, what) => {
            // A list that has shrunk may still span several nodes in Redis, which then reports a quicklist.
            if (words[0] === 'OBJECT' && (!isNew || theirs === QUICKLIST)) return
            assert.equal(ours, theirs, `after ${done}, ${what.slice(0, 300)}`)
          })
        }
        client.store.missShare = 0
        client.runCollectionGc()
        assert.deepEqual(checkCollections(client.store.range('', null, Infinity)), { faults: [], waiting: 0 })
      })
    }
  })
}

/** Grows lists until they are reported as quicklists, and shrinks them until they are not. */
async function compareEncodings(redis: RedisOracle): Promise<void> {
  await redis.client.command('FLUSHALL')
  const random = new SeededRandom(64)
  const client = new EngineClient()
  const both = async (...words: TestArgument[]): Promise<string> => {
    const reply = client.run(...words)
    assert.equal(reply, await redis.client.text(...words), JSON.stringify(words).slice(0, 200))
    return reply
  }
  for (let round = 0; round < ROUNDS; round++) {
    const element = drawn(random)
    const push = () => both('RPUSH', round, ...Array.from({ length: 1 + random.below(80) }, element))
    do await push()
    while ((await both('OBJECT', 'ENCODING', round)) !== QUICKLIST)
    await both('SORT', round, 'BY', 'nosort', 'STORE', 'stored')
    await both('OBJECT', 'ENCODING', 'stored')
    while ((await both('OBJECT', 'ENCODING', round)) === QUICKLIST)
      await both('RPOP', round, 1 + random.below(20))
  }
}

/** Generates elements of one kind. Each kind has a different size in a listpack. */
function drawn(random: SeededRandom): () => TestArgument {
  const max = [100, 4_000, 30_000, 8_000_000, 2 ** 31, 2 ** 40][random.below(10)]
  if (max !== undefined) return () => random.below(Math.min(max, 2 ** 32)) * (random.below(2) === 0 ? -1 : 1)
  const longest = [10, 70, 500, 5_000][random.below(4)] as number
  return () => 'x'.repeat(random.below(longest))
}
