/**
 * Differential test of sets: random commands run on the engine and on a real redis-server, in RESP2 and RESP3. Replies
 * must be byte-identical, except that random replies need only have the same length and unordered sets are sorted.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TestArgument } from '../testing/engine/engine-client.ts'
import { commandCount, describeWithRedis, TINY_BUCKETS } from '../testing/engine/redis-oracle.ts'
import { sortedReply } from '../testing/engine/sent-reply.ts'
import { isOrdered, SetGenerator } from '../testing/engine/set-generator.ts'

const COMMANDS = commandCount(3_000)
/** So low that small sets exceed them. */
const LIMITS = [
  ['set-max-intset-entries', '4'],
  ['set-max-listpack-entries', '6'],
  ['set-max-listpack-value', '5'],
].flat()
const CHANCE = /^(SPOP|SRANDMEMBER)$/
const WHOLE = /^(SMEMBERS|SINTER|SUNION|SDIFF)$/

for (const version of ['', '7.4']) {
  describeWithRedis(`sets answer as those of redis-server ${version}`, version, [], (redis) => {
    for (const [seed, protocol, shape, settings] of [
      [51, 2, {}, []],
      [52, 3, {}, []],
      [53, 3, TINY_BUCKETS, []],
      [54, 3, {}, LIMITS],
    ] as const) {
      // Before 7.2, only sets of integers had an order, and other sets were scanned in pages.
      const isNew = version !== ''
      const hasOrder = isNew && settings.length === 0 && shape !== TINY_BUCKETS
      if (settings.length > 0 && !isNew) continue
      test(`to ${COMMANDS} random commands of seed ${seed} in RESP${protocol}`, async () => {
        const script = new SetGenerator(seed)
        const client = await redis.begin(seed, { protocol, shape, settings })
        const commands = Array.from({ length: COMMANDS }, () => script.command())
        await redis.compare(client, commands, (words, ours, theirs, what) => {
          if (words[0] === 'SSCAN' && (!isNew || settings.length > 0)) return
          if (words[0] === 'OBJECT' && !isNew) return
          assert.equal(comparable(words, ours, hasOrder), comparable(words, theirs, hasOrder), what)
        })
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
