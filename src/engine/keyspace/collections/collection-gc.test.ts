/** Tests of collection GC (C1, C3, C10, C11): however a key ends, no rows remain and old rows are never visible. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../../lib/random.ts'
import { limits } from '../../../protocol/limits.ts'
import { EngineClient } from '../../../testing/engine/engine-client.ts'
import { MapStore } from '../../../testing/storage/map-store.ts'
import { REMOVALS } from './row-keys.ts'

const LONG = 'x'.repeat(1_000)

function fields(count: number, value: string): string[] {
  return Array.from({ length: count }, (_, i) => [`field ${i}`, value]).flat()
}

/** Ways to get rid of the hash `k`. Each leaves the given number of rows in the store. */
const ENDS: Readonly<Record<string, readonly [rows: number, ...commands: (readonly string[])[]]>> = {
  DEL: [0, ['DEL', 'k']],
  UNLINK: [0, ['UNLINK', 'k']],
  'SET over it': [1, ['SET', 'k', '1']],
  'RENAME onto it': [1, ['SET', 'other', '1'], ['RENAME', 'other', 'k']],
  'a lifetime that is over': [0, ['PEXPIRE', 'k', '10']],
  FLUSHDB: [0, ['FLUSHDB']],
}

for (const [end, [rows, ...commands]] of Object.entries(ENDS)) {
  test(`C10: ${end} leaves nothing behind`, () => {
    for (const words of [
      ['a', '1'],
      fields(3, LONG),
      fields(30, LONG),
      fields(3_000, 'v'),
      fields(500, LONG),
    ]) {
      const client = new EngineClient()
      client.run('HSET', 'k', ...words)
      for (const command of commands) client.run(...command)
      client.nowMs += 10
      client.expireDue()
      client.runCollectionGc(100)
      const left = client.store.range('', null, 100).map(({ key }) => key)
      assert.equal(left.length, rows, `${words.length / 2} fields of ${words[1]?.length} bytes: ${left}`)
    }
  })
}

test('C1: a key made anew while its old rows are there has its own', () => {
  const client = new EngineClient()
  client.run('HSET', 'k', ...fields(3_000, 'old'))
  client.run('DEL', 'k')
  client.run('HSET', 'k', ...fields(2_000, 'new'))
  assert.equal(client.run('HLEN', 'k'), ':2000\r\n')
  assert.equal(client.run('HGET', 'k', 'field 2500'), '$-1\r\n')
  assert.ok(client.runCollectionGc(10) > 10)
  assert.equal(client.run('HGET', 'k', 'field 1999'), '$3\r\nnew\r\n')
  client.run('DEL', 'k')
  client.runCollectionGc()
  assert.equal(client.store.size, 0)
})

test('C10: the long values of a short list or stream go with it', () => {
  const client = new EngineClient()
  client.run('RPUSH', 'list', LONG, 'short', LONG)
  client.run('XADD', 'stream', '1-1', 'field', LONG)
  assert.equal(client.store.size, 5)
  client.run('DEL', 'list', 'stream')
  assert.equal(client.store.size, 0)
})

test('C11: a slice that another leader has removed already does nothing', () => {
  const client = new EngineClient()
  client.run('HSET', 'k', ...fields(3_000, 'v'))
  client.run('DEL', 'k')
  const [before] = client.store.range(REMOVALS.from, REMOVALS.to, 1)
  client.runCollectionGc(1_000)
  assert.ok(before !== undefined)
  client.run('HSET', 'k', ...fields(3_000, 'v'))
  client.run('DEL', 'k')
  const { size } = client.store
  const [after] = client.store.range(REMOVALS.from, REMOVALS.to, 1)
  assert.notEqual(after?.key, before.key)
  assert.ok(size > 100)
})

test('C11: fields with the longest names go in commands of a bounded size', () => {
  const client = new EngineClient()
  const names = Array.from({ length: 100 }, (_, i) => String(i).padStart(limits.keyBytes, 'x'))
  for (const name of names) client.run('HSET', 'k', name, 'v')
  client.run('HEXPIRE', 'k', '1000', 'FIELDS', names.length, ...names)
  client.run('DEL', 'k')
  // Each name is removed with 64 KiB; some buckets hold several.
  assert.ok(client.runCollectionGc() >= 10)
  assert.equal(client.store.size, 0)
})

test('C3: replicas whose caches differ hold the same rows', () => {
  const random = new SeededRandom(21)
  const [one, other] = [0.3, 0].map((missShare) => {
    return new EngineClient(new MapStore({ random: new SeededRandom(5), missShare }))
  }) as [EngineClient, EngineClient]
  for (let i = 0; i < 600; i++) {
    const key = `k${random.below(3)}`
    const some = fields(1 + random.below(40), 'v'.repeat(random.below(400))).slice(2 * random.below(9))
    const names = some.filter((_, at) => at % 2 === 0)
    const command = [
      ['HSET', key, ...some, 'last', '1'],
      ['HDEL', key, ...names, 'none'],
      ['HSET', key, `${i}`, LONG],
      ['DEL', key],
      ['HGETALL', key],
    ][Math.min(random.below(12), 4) % 5] as string[]
    assert.equal(one.run(...command), other.run(...command))
    if (i % 50 === 0) one.runCollectionGc(7)
    if (i % 50 === 0) other.runCollectionGc(7)
  }
  assert.ok(one.store.misses > 100)
  assert.deepEqual(one.store.range('', null, Infinity), other.store.range('', null, Infinity))
  assert.deepEqual(one.engine.save(), other.engine.save())
})
