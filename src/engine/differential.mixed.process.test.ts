/**
 * Differential test of strings, hashes and sets together, against redis-server. Replies must be byte-identical, except
 * for the order within large collections, and the stored rows must be consistent at the end.
 */
import { test } from 'node:test'
import { assertSameReply } from '../testing/engine/command-generator.ts'
import { MixedGenerator } from '../testing/engine/mixed-generator.ts'
import {
  assertConsistentRows,
  describeWithRedis,
  SAME_VALUE_LIMIT,
  TINY_BUCKETS,
} from '../testing/engine/redis-oracle.ts'
import {
  comparable,
  isReasonedDifference,
  isTimed,
  ordered,
} from '../testing/scenarios/differential-differences.ts'

const COMMANDS = 6_000

describeWithRedis('all types together answer as with redis-server', '7.4', SAME_VALUE_LIMIT, (redis) => {
  for (const [seed, protocol, shape] of [
    [41, 2, {}],
    [42, 3, TINY_BUCKETS],
  ] as const) {
    test(`to ${COMMANDS} random commands of seed ${seed} in RESP${protocol}`, async () => {
      const script = new MixedGenerator(seed)
      const client = await redis.begin(seed, { protocol, shape })
      const commands = Array.from({ length: COMMANDS }, () => comparable(script.command()))
      await redis.compare(client, commands, (words, ours, theirs, what) => {
        if (isReasonedDifference(words, ours, theirs)) return
        assertSameReply(ordered(words, ours), ordered(words, theirs), isTimed(words), () => what)
      })
      assertConsistentRows(client)
    })
  }
})
