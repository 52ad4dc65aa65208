/**
 * Tests of sorted set behaviour that the differential tests miss: keyspace notifications, revisions, limits and
 * randomness.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../../lib/assert.ts'
import { SeededRandom } from '../../../lib/random.ts'
import { limits } from '../../../protocol/limits.ts'
import { EngineClient, type TestArgument } from '../../../testing/engine/engine-client.ts'
import { assertNotifications, assertSameRevision, script } from '../../../testing/engine/engine-script.ts'
import { extendedTest } from '../../../testing/extended.ts'
import { patch } from '../../../testing/patch.ts'
import { MapStore } from '../../../testing/storage/map-store.ts'
import { LEGACY_LIMITS } from '../../history/limits.ts'
import { FIXES_15_LEVEL, LEASES_LEVEL } from '../../history/versions.ts'
import { SortedSet } from '../../keyspace/collections/sorted-set.ts'

/** Alternating scores and members. */
function pairs(from: number, count: number): TestArgument[] {
  return Array.from({ length: count }, (_, i) => [from + i, `m${from + i}`]).flat()
}

/** The strings of a reply. */
function listed(reply: string): string[] {
  return reply.match(/(?<=\$\d+\r\n)[^\r]*/g) ?? []
}

test('C5: the encoding follows what comes in, and does not go back', () => {
  const client = new EngineClient()
  const steps: [TestArgument[], string][] = [
    [['ZADD', 'a', ...pairs(0, 128)], 'listpack'],
    [['ZADD', 'a', 'CH', 5, 'm1'], 'listpack'],
    [['ZADD', 'a', 1, 'x'], 'skiplist'],
    [['ZREMRANGEBYRANK', 'a', 1, -1], 'skiplist'],
    [['ZADD', 'b', ...pairs(0, 129)], 'skiplist'],
    [['ZADD', 'c', 1, 'x'.repeat(64)], 'listpack'],
    [['ZADD', 'c', 1, 'x'.repeat(65)], 'skiplist'],
    [['ZINCRBY', 'd', 1, 'x'.repeat(65)], 'skiplist'],
    [['ZRANGESTORE', 'e', 'b', 0, 127], 'listpack'],
    [['ZUNIONSTORE', 'e', 2, 'a', 'b'], 'skiplist'],
    [['ZINTERSTORE', 'e', 2, 'a', 'b'], 'listpack'],
  ]
  for (const [words, encoding] of steps) {
    client.run(...words)
    const reply = client.run('OBJECT', 'ENCODING', words[1] as TestArgument)
    assert.deepEqual(listed(reply), [encoding], JSON.stringify(words).slice(0, 60))
  }
})

test('notices are those of Redis, in their order', () => {
  assertNotifications([
    ['ZADD a 1 x 2 y 3 z 4 w', 'new a', 'zadd a'],
    ['ZADD a 1 x'],
    ['ZADD a XX 2 v'],
    ['ZINCRBY a 0 x'],
    ['ZINCRBY a 1 x', 'zincr a'],
    ['ZADD a INCR 1 u', 'zincr a'],
    ['ZREM a u v', 'zrem a'],
    ['ZREM a u'],
    ['ZPOPMAX a', 'zpopmax a'],
    ['ZMPOP 1 a MIN', 'zpopmin a'],
    ['ZPOPMIN a 0'],
    ['ZREMRANGEBYSCORE a 5 6'],
    ['ZRANGESTORE b a 0 -1', 'new b', 'zrangestore b'],
    ['ZUNIONSTORE b 1 a', 'zunionstore b'],
    ['ZINTERSTORE b 2 a none', 'del b'],
    ['ZDIFFSTORE b 1 none'],
    ['ZREMRANGEBYRANK a 0 0', 'zremrangebyrank a'],
    ['ZREMRANGEBYLEX a - +', 'zremrangebylex a', 'del a'],
  ])
})

test('R11: what changes nothing is no revision', () => {
  const client = new EngineClient()
  client.run('ZADD', 'a', 1, 'x', 'inf', 'y')
  assertSameRevision(client, [
    'ZADD a 1 x',
    'ZADD a NX 2 x',
    'ZADD a XX 2 v',
    'ZADD a GT CH 0 x',
    'ZADD b XX 1 x',
    'ZADD a 3 x nan z',
    'ZINCRBY a -inf y',
    'ZREM a v',
    'ZPOPMIN a 0',
    'ZREMRANGEBYRANK a 5 9',
    'ZRANGESTORE b none 0 -1',
    'ZDIFFSTORE b 2 a a',
  ])
})

test('ZPOPMIN keeps what is left, and when it expires', () => {
  const client = new EngineClient()
  client.run('ZADD', 'a', ...pairs(0, 3_000))
  client.run('EXPIRE', 'a', 100)
  assert.equal(listed(client.run('ZPOPMIN', 'a', 2_990)).length, 2_990)
  script(
    [
      ['TTL a', ':100'],
      ['ZCARD a', ':10'],
      ['OBJECT ENCODING a', '$8\r\nskiplist'],
      ['ZPOPMAX a', '*2\r\n$5\r\nm2999\r\n,2999'],
      ['ZPOPMIN a 1', '&1\r\n$5\r\nm2990\r\n,2990'],
      ['ZMPOP 1 a MIN', '*2\r\n$1\r\na\r\n*1\r\n*2\r\n$5\r\nm2991\r\n,2991'],
      ['ZREMRANGEBYSCORE a -inf +inf', ':7'],
      ['EXISTS a', ':0'],
    ],
    client,
  )
})

test('the sign of 0 does not last, and ZSCAN shows long scores of large ones', () => {
  script([
    ['ZADD a -0 x', ':1'],
    ['ZSCORE a x', ',0'],
    ['ZSCAN a 0', '*2\r\n$1\r\n0\r\n*2\r\n$1\r\nx\r\n$1\r\n0'],
    [['ZADD', 'b', 0.1, 'x'.repeat(65)], ':1'],
    ['ZSCAN b 0', `*2\r\n$1\r\n0\r\n*2\r\n$65\r\n${'x'.repeat(65)}\r\n$19\r\n0.10000000000000001`],
  ])
})

test('R7: ZSCAN takes NOSCORES from its cluster version on', () => {
  const replies = [FIXES_15_LEVEL - 1, FIXES_15_LEVEL].map((level) => {
    const client = new EngineClient(new MapStore(), 1_000, level)
    client.run('ZADD', 'a', 1, 'x', 2, 'y')
    return client.run('ZSCAN', 'a', 0, 'noscores', 'MATCH', 'y')
  })
  assert.deepEqual(replies, ['-ERR syntax error\r\n', '*2\r\n$1\r\n0\r\n*1\r\n$1\r\ny\r\n'])
})

test('ZRANDMEMBER draws members with their scores, the same when rows were missed', () => {
  const replies = [0, 0.5].map((missShare) => {
    const client = new EngineClient(new MapStore({ random: new SeededRandom(1), missShare }))
    client.run('ZADD', 'large', ...pairs(0, 2_000))
    client.run('ZADD', 'small', ...pairs(0, 20))
    return ['large', 'small'].flatMap((key) =>
      [5, 15, 19, -50].map((count) => {
        const reply = client.run('ZRANDMEMBER', key, count, 'WITHSCORES')
        const found = [...reply.matchAll(/\r\nm(\d+)\r\n,(\d+)/g)]
        assert.equal(found.length, Math.abs(count))
        for (const [, member, score] of found) assert.equal(member, score)
        if (count > 0) assert.equal(new Set(found.map(String)).size, count)
        return reply
      }),
    )
  })
  assert.deepEqual(replies[0], replies[1])
})

test('R20: names end where keys do, and few members do not make a reply without end', () => {
  const client = new EngineClient()
  const long = 'x'.repeat(limits.keyBytes)
  assert.equal(client.run('ZADD', 'a', 1, long), ':1\r\n')
  assert.match(client.run('ZADD', 'a', 1, 'y', 1, `${long}x`), /^-.*65536/)
  assert.equal(client.run('ZCARD', 'a'), ':1\r\n')
  assert.match(client.run('ZRANDMEMBER', 'a', -5_000), /^-.*the reply exceeds/)
  client.run('ZADD', 'b', 1, 'x')
  assert.match(client.run('ZRANDMEMBER', 'b', -65_537), /^-.*may select at most 65536 elements/)
})

test('C13, before the cost meter: a key that is named again and again is no work without end', () => {
  const client = new EngineClient(undefined, undefined, LEASES_LEVEL)
  client.run('ZADD', 'a', ...pairs(0, 100))
  const keys = new Array(60_000).fill('a')
  assert.match(client.run('ZUNION', keys.length, ...keys), /^-.*named again have more than 4194304 entries/)
  assert.equal(client.run('ZINTERCARD', 30_000, ...keys.slice(0, 30_000)), ':100\r\n')
  client.run('ZADD', 'a', 1, 'x'.repeat(limits.keyBytes))
  assert.match(client.run('ZINTERSTORE', 'b', 1_100, ...keys.slice(0, 1_100)), /^-.*named again have more/)
})

extendedTest('C13, before the cost meter: no read gathers more members than the heap has room for', () => {
  const client = new EngineClient(undefined, undefined, LEASES_LEVEL)
  const members = LEGACY_LIMITS.gatheredMembers + 1
  for (let from = 0; from < members; from += 30_000) {
    const numbers = Array.from({ length: Math.min(30_000, members - from) }, (_, i) => from + i)
    client.run('ZADD', 'large', ...numbers.flatMap((n) => [n, n]))
  }
  client.run('ZADD', 'small', 1, 7, 2, 'other')
  const everywhere = 'GEOSEARCH large FROMMEMBER 0 BYRADIUS 100 km'
  const run = (line: string): string => client.run(...line.split(' '))
  for (const line of [
    'ZUNION 1 large',
    'ZINTER 1 large',
    'ZDIFF 2 large small',
    'ZINTERCARD 1 large',
    everywhere,
  ]) {
    assert.match(run(line), /^-.*more than 262144 members/, line)
  }
  assert.match(run('SORT_RO large BY nosort'), /^-.*more than 262144 members/)
  assert.equal(run('ZINTER 2 large small'), '*1\r\n$1\r\n7\r\n')
  assert.equal(run('ZDIFF 2 small large'), '*1\r\n$5\r\nother\r\n')
  assert.equal(run('ZINTERCARD 1 large LIMIT 5'), ':5\r\n')
  assert.equal(run('SORT_RO large BY nosort LIMIT 5 1'), '*1\r\n$1\r\n5\r\n')
  assert.match(run(`${everywhere} COUNT 2 ANY`), /^\*2\r\n/)
})

test('ZINTERCARD ends at its limit, however many pages that takes', () => {
  const client = new EngineClient()
  client.run('ZADD', 'a', ...pairs(0, 2_000))
  client.run('ZADD', 'b', ...pairs(1_000, 2_000))
  for (const [limit, count] of [
    [0, 1_000],
    [1, 1],
    [999, 999],
    [5_000, 1_000],
  ]) {
    assert.equal(client.run('ZINTERCARD', 2, 'a', 'b', 'LIMIT', limit as number), `:${count}\r\n`)
  }
})

extendedTest(
  'C13, before the cost meter: a large part goes at once when as many members stay as one command may write',
  () => {
    const client = new EngineClient(undefined, undefined, LEASES_LEVEL)
    const members = (letter: string, count: number) =>
      Array.from({ length: count }, (_, i) => `${letter}${i}`)
    client.run('SADD', 'a', ...members('a', 32_000))
    client.run('SADD', 'b', ...members('b', 32_000))
    client.run('ZUNIONSTORE', 'z', 2, 'a', 'b')
    client.run('ZADD', 'z', ...members('c', 4_000).flatMap((member) => [2, member]))
    const undo = patch(SortedSet.prototype, 'each', () => () => assert.fail('went through all of them'))
    assert.match(client.run('ZUNIONSTORE', 'y', 1, 'z'), /^-.*more than 65536 entries/)
    assert.match(client.run('ZRANGESTORE', 'y', 'z', 0, -1), /^-.*more than 65536 entries/)
    undo()
    assert.equal(client.run('ZREMRANGEBYRANK', 'z', 0, 33_999), ':34000\r\n')
    assert.equal(client.run('ZCARD', 'z'), ':34000\r\n')
  },
)

test('C13, before the cost meter: names count, whether they change anything or not', () => {
  const client = new EngineClient(undefined, undefined, LEASES_LEVEL)
  client.run('ZADD', 'z', 1, 'a')
  client.run('XADD', 's', '1-1', 'a', 'b')
  for (const words of [
    ['ZREM', 'z', 'b'],
    ['ZADD', 'z', '1', 'a'],
    ['XDEL', 's', '1-2'],
  ] as const) {
    const command = must(client.command(...words), 'command')
    const [key, ...names] = command.args as [Buffer, ...Buffer[]]
    const many = Array.from({ length: limits.commandEntries + 1 }, () => names).flat()
    assert.match(String(client.execute({ ...command, args: [key, ...many] })), /^-.*more than 65536 entries/)
  }
})

test('C2: many members that come, move or go in a cold set run their command a few times only', () => {
  const client = new EngineClient(new MapStore({ random: new SeededRandom(2) }))
  client.run('ZADD', 'z', ...pairs(0, 10_000))
  client.store.missShare = 1
  let runs = 0
  const undo = patch(MapStore.prototype, 'fetch', (fetch) => {
    return function (this: MapStore, ...wanted) {
      runs++
      fetch.apply(this, wanted)
    }
  })
  const spread = Array.from({ length: 100 }, (_, i) => 100 * i)
  const commands: TestArgument[][] = [
    ['ZADD', 'z', ...spread.flatMap((i) => [i + 0.5, `new${i}`])],
    ['ZADD', 'z', 'CH', ...spread.flatMap((i) => [10_050 - i, `m${i}`])],
    ['ZREM', 'z', ...spread.map((i) => `m${i + 1}`)],
  ]
  try {
    for (const words of commands) {
      runs = 0
      assert.equal(client.run(...words), ':100\r\n')
      assert(runs < 25, `${words[0]} ran ${runs} times`)
    }
  } finally {
    undo()
  }
})
