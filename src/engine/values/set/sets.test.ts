/** Tests of sets beyond the differential tests: encodings, keyspace notifications, limits and randomness. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { SeededRandom } from '../../../lib/random.ts'
import { limits } from '../../../protocol/limits.ts'
import { EngineClient, type TestArgument } from '../../../testing/engine/engine-client.ts'
import { assertNotifications, assertSameRevision } from '../../../testing/engine/engine-script.ts'
import { MapStore } from '../../../testing/storage/map-store.ts'
import { Encoding } from '../../keyspace/collections/head.ts'
import { recordRange, userKeyOf } from '../../keyspace/keys.ts'
import { KeyRecord } from '../../keyspace/records.ts'

const names = Object.fromEntries(Object.entries(Encoding).map(([name, code]) => [code, name]))

function encodingOf(client: EngineClient, key: string): string | undefined {
  const { from, to } = recordRange(client.engine.physicalDatabase(0), '')
  const row = client.store.range(from, to, 1_000).find((one) => String(userKeyOf(one.key)) === key)
  return row === undefined ? undefined : names[new KeyRecord(row.value).value[1] as number]
}

function numbers(from: number, count: number): number[] {
  return Array.from({ length: count }, (_, i) => from + i)
}

/** The strings of a reply. */
function listed(reply: string): string[] {
  return reply
    .split(/\r\n\$\d+\r\n/)
    .slice(1)
    .map((part) => part.replace(/\r\n$/, ''))
}

describe('C5: the encoding that is told', () => {
  test('follows what comes in, and does not go back', () => {
    const client = new EngineClient()
    const steps: [TestArgument[], string][] = [
      [['SADD', 'a', ...numbers(0, 512)], 'intset'],
      [['SADD', 'a', 512], 'hashtable'],
      [['SREM', 'a', ...numbers(3, 510)], 'hashtable'],
      [['SADD', 'b', 1, 2], 'intset'],
      [['SADD', 'b', 'x'], 'listpack'],
      [['SREM', 'b', 'x'], 'listpack'],
      [['SADD', 'b', ...numbers(0, 128)], 'listpack'],
      [['SADD', 'b', 'x'], 'hashtable'],
      [['SADD', 'c', 'x'.repeat(64)], 'listpack'],
      [['SADD', 'c', 'x'.repeat(65)], 'hashtable'],
      [['SADD', 'd', ...numbers(0, 129), 'x'], 'hashtable'],
      [['SADD', 'e', 'x', ...numbers(0, 128)], 'hashtable'],
    ]
    for (const [words, encoding] of steps) {
      client.run(...words)
      assert.equal(encodingOf(client, String(words[1])), encoding, JSON.stringify(words).slice(0, 60))
    }
  })

  test('is chosen anew for what is stored, and for the few that SPOP leaves', () => {
    const client = new EngineClient()
    client.run('SADD', 'a', ...numbers(0, 512), 'x')
    client.run('SADD', 'b', 3, 2, 1, 'y')
    for (const [words, encoding] of [
      [['SINTERSTORE', 'to', 'a', 'b'], 'intset'],
      [['SUNIONSTORE', 'to', 'a', 'b'], 'hashtable'],
      [['SDIFFSTORE', 'to', 'b', 'a'], 'listpack'],
    ] as const) {
      client.run(...words)
      assert.equal(encodingOf(client, 'to'), encoding, words.join(' '))
    }
    client.run('EXPIRE', 'a', 100)
    client.run('SPOP', 'a', 500)
    assert.equal(encodingOf(client, 'a'), 'listpack')
    assert.equal(client.run('TTL', 'a'), ':100\r\n')
    assert.equal(client.run('SCARD', 'a'), ':13\r\n')
  })

  test('moves with the settings of the cluster', () => {
    const client = new EngineClient()
    const limits = ['set-max-intset-entries', 2, 'set-max-listpack-entries', 4, 'set-max-listpack-value', 3]
    assert.equal(client.internal('settings', ...limits), '+OK\r\n')
    for (const [members, encoding] of [
      [[1, 2], 'intset'],
      [[1, 2, 3], 'listpack'],
      [[1, 2, 'abc'], 'listpack'],
      [[1, 2, 'abcd'], 'hashtable'],
      [[1, 2, 3, 4, 5], 'hashtable'],
    ] as const) {
      client.run('DEL', 'a')
      client.run('SADD', 'a', ...members)
      assert.equal(encodingOf(client, 'a'), encoding, String(members))
    }
    client.run('SADD', 'long', 1234)
    client.run('SADD', 'long', 'a')
    assert.equal(encodingOf(client, 'long'), 'hashtable', 'an integer is longer than a listpack may hold')
  })
})

test('integers ascend, also where they lie in buckets, and others stand as they came', () => {
  const client = new EngineClient()
  const some = numbers(-200, 512).map((number) => number * 9_999_999)
  client.run('SADD', 'a', ...some.toReversed())
  assert.deepEqual(listed(client.run('SMEMBERS', 'a')).map(Number), some)
  assert.deepEqual(
    listed(client.run('SSCAN', 'a', 0))
      .slice(1)
      .map(Number),
    some,
  )
  client.run('SADD', 'b', 10, 9, -1, -10)
  client.run('SADD', 'b', 'x', 1)
  assert.deepEqual(listed(client.run('SMEMBERS', 'b')), ['-10', '-1', '9', '10', 'x', '1'])
})

test('notices are those of Redis, in their order', () => {
  assertNotifications([
    ['SADD a 1 2', 'new a', 'sadd a'],
    ['SADD a 1'],
    ['SREM a 3'],
    ['SMOVE a b 1', 'srem a', 'new b', 'sadd b'],
    ['SMOVE a b 2', 'srem a', 'del a', 'sadd b'],
    ['SMOVE b b 2'],
    ['SUNIONSTORE c b', 'new c', 'sunionstore c'],
    ['SINTERSTORE c b', 'sinterstore c'],
    ['SDIFFSTORE c a', 'del c'],
    ['SDIFFSTORE c a'],
    ['SPOP b', 'spop b'],
    ['SPOP b 0'],
    ['SPOP b 5', 'spop b', 'del b'],
  ])
})

test('R11: what changes nothing is no revision', () => {
  const client = new EngineClient()
  client.run('SADD', 'a', 1, 'x')
  assertSameRevision(client, [
    'SADD a 1',
    'SREM a 2',
    'SMOVE a b 2',
    'SMOVE a a 1',
    'SPOP a 0',
    'SDIFFSTORE b a a',
    'SPOP a x',
  ])
})

test('R20: names end where keys do, and few members do not make a reply without end', () => {
  const client = new EngineClient()
  client.run('SADD', 'a', 'x'.repeat(limits.keyBytes))
  assert.match(client.run('SADD', 'a', 1, 'x'.repeat(limits.keyBytes + 1)), /^-TOOLARGE|^-ERR .*65536/)
  assert.equal(client.run('SCARD', 'a'), ':1\r\n')
  assert.match(
    client.run('SRANDMEMBER', 'a', '-9223372036854775807'),
    /^-.*may select at most 65536 elements/,
  )
  assert.match(client.run('SRANDMEMBER', 'a', -5_000), /^-.*the reply exceeds/)
  assert.equal(listed(client.run('SRANDMEMBER', 'a', -3)).length, 3)
})

test('C7: what SPOP gives is what goes, and the same when rows were missed', () => {
  const replies = [0, 0.5].map((missShare) => {
    const client = new EngineClient(new MapStore({ random: new SeededRandom(1), missShare }))
    client.run('SADD', 'a', ...numbers(0, 3_000))
    const left = new Set(numbers(0, 3_000).map(String))
    return ['1', '40', '2000', '900'].map((count) => {
      const reply = client.run('SPOP', 'a', count)
      const popped = listed(reply)
      assert.equal(popped.length, Number(count))
      for (const member of popped) assert.ok(left.delete(member), member)
      assert.deepEqual(new Set(listed(client.run('SMEMBERS', 'a'))), left)
      return reply
    })
  })
  assert.deepEqual(replies[0], replies[1])
})

test('SINTERCARD ends at its limit, however many pages that takes', () => {
  const client = new EngineClient()
  client.run('SADD', 'a', ...numbers(0, 2_000))
  client.run('SADD', 'b', ...numbers(1_000, 2_000))
  for (const [limit, count] of [
    [0, 1_000],
    [1, 1],
    [999, 999],
    [5_000, 1_000],
  ]) {
    assert.equal(client.run('SINTERCARD', 2, 'a', 'b', 'LIMIT', limit as number), `:${count}\r\n`)
  }
})
