/** Tests of list behaviour that the differential tests miss: encodings, keyspace notifications and limits. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { limits } from '../../../protocol/limits.ts'
import { checkCollections } from '../../../testing/engine/collection-invariants.ts'
import { EngineClient, type TestArgument } from '../../../testing/engine/engine-client.ts'
import { assertNotifications, assertSameRevision } from '../../../testing/engine/engine-script.ts'
import { LEASES_LEVEL } from '../../history/versions.ts'

function encodingOf(client: EngineClient, key: string): string {
  return client.run('OBJECT', 'ENCODING', key).split('\r\n')[1] as string
}

function words(from: number, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `word ${from + i}`)
}

describe('C5: the encoding that is told', () => {
  test('is a quicklist from 8 KiB on, counted as Redis counts, and a listpack again below half of that', () => {
    const client = new EngineClient()
    // Each element takes 102 bytes and the listpack 7 more. A new element counts only its own length.
    client.run('RPUSH', 'a', ...Array.from({ length: 80 }, () => 'x'.repeat(99)))
    assert.equal(encodingOf(client, 'a'), 'listpack')
    client.run('RPUSH', 'a', 'x'.repeat(26))
    assert.equal(encodingOf(client, 'a'), 'quicklist')
    client.run('LTRIM', 'a', 0, 40)
    assert.equal(encodingOf(client, 'a'), 'quicklist')
    client.run('RPOP', 'a')
    assert.equal(encodingOf(client, 'a'), 'listpack')
  })

  test('counts integers by what they take', () => {
    const client = new EngineClient()
    client.run('RPUSH', 'a', ...Array.from({ length: 4_000 }, () => 7))
    assert.equal(encodingOf(client, 'a'), 'listpack')
    client.run('RPUSH', 'a', ...Array.from({ length: 200 }, () => 7))
    assert.equal(encodingOf(client, 'a'), 'quicklist')
  })

  test('moves with the setting of the cluster, which may count elements', () => {
    const client = new EngineClient()
    assert.equal(client.internal('settings', 'list-max-listpack-size', 4), '+OK\r\n')
    client.run('RPUSH', 'a', 1, 2, 3, 4)
    assert.equal(encodingOf(client, 'a'), 'listpack')
    client.run('LPUSH', 'a', 0)
    assert.equal(encodingOf(client, 'a'), 'quicklist')
    client.run('LPOP', 'a', 2)
    assert.equal(encodingOf(client, 'a'), 'quicklist')
    client.run('LREM', 'a', 0, 4)
    assert.equal(encodingOf(client, 'a'), 'listpack')
    assert.equal(client.internal('settings', 'list-max-listpack-size', -1), '+OK\r\n')
    client.run('RPUSH', 'b', 'x'.repeat(4_096))
    assert.equal(encodingOf(client, 'b'), 'quicklist')
  })
})

test('notices are those of Redis, in their order', () => {
  assertNotifications([
    ['LPUSHX a 1'],
    ['RPUSH a 1 2 3 1', 'new a', 'rpush a'],
    ['LPUSHX a 0', 'lpush a'],
    ['LSET a 0 x', 'lset a'],
    ['LSET a 9 x'],
    ['LINSERT a BEFORE x w', 'linsert a'],
    ['LINSERT a BEFORE none w'],
    ['LREM a 0 1', 'lrem a'],
    ['LREM a 0 1'],
    ['LTRIM a 0 -1', 'ltrim a'],
    ['LMOVE a b LEFT RIGHT', 'new b', 'rpush b', 'lpop a'],
    ['RPOPLPUSH a a', 'lpush a', 'rpop a'],
    ['LPOP a 0'],
    ['RPOP a 2', 'rpop a'],
    ['LMPOP 2 none a RIGHT', 'rpop a', 'del a'],
    ['RPOPLPUSH b c', 'new c', 'lpush c', 'rpop b', 'del b'],
    ['LTRIM c 1 0', 'ltrim c', 'del c'],
    [`RPUSH d ${words(0, 100).join('').replaceAll('word', '')}`, 'new d', 'rpush d'],
    ['LPOP d 1000', 'lpop d', 'del d'],
  ])
})

test('R11: what changes nothing is no revision', () => {
  const client = new EngineClient()
  client.run('RPUSH', 'a', 1, 'x')
  assertSameRevision(client, [
    'LPOP a 0',
    'LPUSHX none 1',
    'LREM a 0 y',
    'LINSERT a AFTER y z',
    'LSET a 2 y',
    'LTRIM none 0 0',
    'LMOVE none a LEFT LEFT',
    'LMPOP 1 none LEFT',
  ])
})

test('an expiry stays while elements come and go', () => {
  const client = new EngineClient()
  client.run('RPUSH', 'a', 1, 2, 3)
  client.run('EXPIRE', 'a', 100)
  for (const line of ['LPUSH a 0', 'LPOP a', 'LREM a 1 2', 'LSET a 0 x', 'LTRIM a 0 0', 'RPOPLPUSH a a']) {
    client.run(...line.split(' '))
    assert.equal(client.run('TTL', 'a'), ':100\r\n', line)
  }
})

test('R20, before the cost meter: more than one reply may tell is neither told, compared, copied nor removed', () => {
  const client = new EngineClient(undefined, undefined, LEASES_LEVEL)
  const value = Buffer.alloc(limits.valueBytes, 'x')
  const many = Math.ceil(limits.multipleReplyBytes / limits.valueBytes) + 1
  for (let i = 0; i < many; i++) client.run('RPUSH', 'a', value)
  const commands: TestArgument[][] = [
    ['LRANGE', 'a', 0, -1],
    ['LPOP', 'a', many],
    ['LMPOP', 1, 'a', 'RIGHT', 'COUNT', many],
  ]
  for (const line of commands) assert.match(client.run(...line), /the reply exceeds/, String(line[0]))
  assert.match(client.run('LREM', 'a', 0, value), /bytes of elements to compare/)
  assert.match(client.run('COPY', 'a', 'b'), /the key holds more than/)
  assert.match(client.run('MOVE', 'a', 1), /the key holds more than/)
  assert.equal(client.run('LLEN', 'a'), `:${many}\r\n`)
})

test('what was removed leaves no row behind', () => {
  const client = new EngineClient()
  const long = (i: number): string => `${i}`.padEnd(200, 'x')
  client.run('RPUSH', 'a', ...Array.from({ length: 30 }, (_, i) => long(i)))
  for (const line of [
    ['LSET', 'a', 0, 'short'],
    ['LSET', 'a', 1, long(31)],
    ['LREM', 'a', 1, long(5)],
    ['LTRIM', 'a', 1, 20],
    ['RPOPLPUSH', 'a', 'b'],
    ['LMOVE', 'a', 'a', 'LEFT', 'RIGHT'],
    ['LPOP', 'b'],
    ['RPOP', 'a', 100],
  ]) {
    client.run(...line)
  }
  client.runCollectionGc()
  assert.equal(client.store.size, 0)
})

test('C10: a list that is cut on both sides leaves no row behind, however long its elements are', () => {
  const client = new EngineClient()
  const long = (i: number): string => `${i}`.padEnd(200, 'x')
  for (let from = 0; from < 3_000; from += 1_000) {
    client.run('RPUSH', 'a', ...Array.from({ length: 1_000 }, (_, i) => long(from + i)))
  }
  client.run('LTRIM', 'a', 1_100, 1_250)
  assert.equal(client.run('LINDEX', 'a', -1), `$200\r\n${long(1_250)}\r\n`)
  client.runCollectionGc()
  const found = client.store.range('', null, Infinity)
  assert.deepEqual(checkCollections(found), { faults: [], waiting: 0 })
})

test('C13: what is found early is found, however long the list is behind it', () => {
  // At the first size, four elements fill a leaf. At the second, each is stored out of line.
  for (const [size, length] of [
    [96, 70_000],
    [200, 25_000],
  ] as const) {
    const client = new EngineClient()
    const element = (i: number): string => `${i}`.padEnd(size, 'x')
    for (let from = 0; from < length; from += 5_000) {
      client.run('RPUSH', 'a', ...Array.from({ length: 5_000 }, (_, i) => element(from + i)))
    }
    assert.equal(client.run('LREM', 'a', 1, element(12_000)), ':1\r\n')
    assert.equal(client.run('LREM', 'a', -1, element(length - 12_000)), ':1\r\n')
    assert.equal(client.run('LINSERT', 'a', 'AFTER', element(5_000), 'x'), `:${length - 1}\r\n`)
  }
})
