/** The replicated part of eviction: counting (D11), evicting (D13, D14) and refusing (D15). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { must } from '../../lib/assert.ts'
import { EngineClient } from '../../testing/engine/engine-client.ts'
import { kvIdempotency, kvPut, runKv, tryKv } from '../../testing/engine/kv-requests.ts'
import { MapStore } from '../../testing/storage/map-store.ts'
import { KvEngine } from '../engine.ts'
import { EVICTION_LEVEL } from '../history/versions.ts'
import { recordRange, userKeyOf } from '../keyspace/keys.ts'
import { KeyRecord } from '../keyspace/records.ts'
import { evictCommand, type Victim } from './commands.ts'
import { sizeOfKey } from './usage.ts'

const OOM = "-OOM command not allowed when used memory > 'maxmemory'.\r\n"
const OK = '+OK\r\n'

class Cache extends EngineClient {
  readonly usage = this.engine.usage

  do(line: string): string {
    return this.run(...line.split(' '))
  }

  configure(line: string): string {
    return this.internal('settings', ...line.split(' '))
  }

  evict(...[action, victims]: Parameters<typeof evictCommand>): void {
    this.write({ database: 0, ...evictCommand(action, victims) })
  }

  stored(database: number): (Victim & { size: number })[] {
    const physicalDatabase = this.engine.physicalDatabase(database)
    const { from, to } = recordRange(physicalDatabase, '')
    return this.store.range(from, to, 100_000).map((row) => {
      const [key, record] = [userKeyOf(row.key), new KeyRecord(row.value)]
      return { physicalDatabase, key, modRevision: record.modRevision, size: sizeOfKey(key.length, record) }
    })
  }

  names(database = 0): string {
    return this.stored(database)
      .map(({ key }) => key)
      .join(' ')
  }
}

test('D11: the count equals a recount, whatever is written while the cursor moves', async () => {
  const key = fc.integer({ min: 0, max: 40 }).map((n) => `k${n * 17}`)
  const lines = [
    ...[
      'SET $ value',
      'SET $ v PX 5',
      'APPEND $ more',
      'DEL $',
      'RENAME $ k34',
      'MOVE $ 1',
      'COPY $ k51 DB 2',
    ],
    ...['RPUSH $ a b c', 'LPOP $', 'SADD $ 1 2', 'ZADD $ 1 a', 'XADD $ * f v', 'HSET $ f v', 'HDEL $ f'],
    ...[`HSET $ ${Array.from({ length: 600 }, (_, n) => `f${n} ${'v'.repeat(30)}`).join(' ')}`],
    ...['HPEXPIRE $ 5 FIELDS 1 f1', 'SWAPDB 0 1', 'SWAPDB 1 2', 'FLUSHDB', 'count', 'expire', 'abort'],
  ]
  const step = fc.tuple(fc.constantFrom(...lines), key, fc.integer({ min: 0, max: 2 }))
  await fc.assert(
    fc.property(fc.array(step, { minLength: 60, maxLength: 80 }), (steps) => {
      const cache = new Cache()
      for (cache.database = 0; cache.database < 2; cache.database++)
        cache.run('MSET', ...Array.from({ length: 600 }, (_, n) => [`k${n}`, n]).flat())
      cache.configure('maxmemory 1000000000')
      assert.ok(cache.usage.isCounting)
      for (const [line, name, database] of steps) {
        cache.database = database
        cache.nowMs += 2
        if (line === 'count') cache.evict('count')
        else if (line === 'expire') cache.expireDue() + cache.expireFields()
        else if (line === 'abort')
          cache.run('EVAL', "redis.call('SET', KEYS[1], 1) string.rep('x', 2^31)", 1, name)
        else cache.do(line.replace('$', name))
      }
      while (cache.usage.isCounting) cache.evict('count')
      for (const database of [0, 1, 2]) {
        const recount = cache.stored(database).reduce((sum, { size }) => sum + size, 0)
        assert.equal(cache.usage.bytesOf(database), recount)
      }
    }),
    { seed: 1, numRuns: 12 },
  )
})

test('D11: a step counts fewer keys if their records are large', () => {
  const cache = new Cache()
  for (let n = 0; n < 20; n++) cache.do(`SETRANGE k${n} 500000 x`)
  cache.configure('maxmemory 1000000000')
  assert.ok(cache.usage.usedBytes < 3_000_000, `${cache.usage.usedBytes}`)
  while (cache.usage.isCounting) cache.evict('count')
  assert.equal(Math.floor(cache.usage.usedBytes / 500_000), 20)
})

test('D11: the count is saved with the state, and ends with the limit', () => {
  const cache = new Cache()
  cache.do('SET a 12345')
  assert.equal(cache.usage.usedBytes, 0)
  cache.configure('maxmemory 10 maxmemory-policy volatile-lru')
  cache.evict('exhausted')
  const copy = new KvEngine(new MapStore())
  copy.load(cache.engine.save())
  assert.deepEqual([copy.usage.usedBytes, copy.usage.isCounting, copy.usage.isExhausted], [70, false, true])
  cache.configure('maxmemory 0')
  assert.deepEqual([cache.usage.usedBytes, cache.usage.isCounting], [0, false])
})

test('D11: the settings are checked, and need their cluster version', () => {
  const cache = new Cache()
  for (const line of [
    'maxmemory -1',
    'maxmemory-policy lru',
    'maxmemory-samples 0',
    'maxmemory-databases 16',
  ])
    assert.match(cache.configure(line), /^-ERR invalid value/, line)
  cache.configure('maxmemory-databases 3,01,3')
  assert.deepEqual(cache.usage.limit.databases, [1, 3])
  const older = new Cache(new MapStore(), 1, EVICTION_LEVEL - 1)
  assert.match(older.configure('maxmemory 1'), /^-ERR invalid value/)
  assert.match(cache.internal('setting', 'maxmemory', '1'), /^-ERR invalid value/)
})

test('D13: victims go in their order until the keys fit, unless they have changed', () => {
  const cache = new Cache()
  cache.do('MSET a 1 b 1 c 1 d 1')
  cache.configure(`maxmemory ${2 * must(cache.stored(0)[0], 'key').size} maxmemory-policy allkeys-lru`)
  const victims = cache.stored(0)
  cache.do('SET a 2')
  cache.evict('keys', victims)
  assert.equal(cache.names(), 'a d')
  assert.equal(cache.engine.keyspaceStats.evictedKeys, 2)
})

test('D13, D14: a victim stays if the settings protect it', () => {
  const cache = new Cache()
  for (const database of [0, 1]) {
    cache.database = database
    cache.do('SET lasting 1')
    cache.do('SET volatile 1 EX 100')
  }
  const evictAll = () => cache.evict('keys', [...cache.stored(0), ...cache.stored(1)])
  cache.configure('maxmemory 1 maxmemory-databases 1')
  evictAll()
  assert.equal(cache.names(1), 'lasting volatile')
  cache.configure('maxmemory-policy volatile-ttl')
  evictAll()
  assert.deepEqual([cache.names(0), cache.names(1)], ['lasting volatile', 'lasting'])
})

test('D15: growth is refused under noeviction, and while nothing can be evicted', () => {
  const cache = new Cache()
  cache.configure('maxmemory 1 maxmemory-databases 0')
  assert.deepEqual(['SET a 1', 'SET b 1', 'GET a'].map(cache.do, cache), [OK, OOM, '$1\r\n1\r\n'])
  cache.database = 1
  assert.equal(cache.do('SET b 1'), OK)
  cache.database = 0
  cache.configure('maxmemory-policy volatile-lru')
  assert.equal(cache.do('SET b 1'), OK)
  cache.evict('exhausted')
  assert.equal(cache.do('SET c 1'), OOM)
  assert.deepEqual(['DEL a b', 'SET c 1', 'SET d 1'].map(cache.do, cache), [':2\r\n', OK, OK])
})

test('D15: the retry of a put that filled the cache gets its first reply', () => {
  const cache = new Cache()
  cache.configure('maxmemory 1')
  const put = (name: string) => ({ then: [kvPut(name, '1')], idempotency: kvIdempotency(name) })
  runKv(cache, put('a'))
  assert.ok(runKv(cache, put('a')).replayed)
  assert.match(JSON.stringify(tryKv(cache, put('b'))), /OOM/)
  cache.do('DEL a')
  assert.ok(!runKv(cache, put('b')).replayed)
})

test('D15: a transaction or script is refused before its first change, or not at all', () => {
  const cache = new Cache()
  cache.configure('maxmemory 1')
  assert.equal(
    cache.transaction([
      ['SET', 'a', 1],
      ['SET', 'b', 1],
    ]),
    `*2\r\n${OK}${OK}`,
  )
  assert.equal(
    cache.transaction([
      ['DEL', 'a'],
      ['SET', 'c', 1],
    ]),
    `-EXECABORT Transaction discarded because of: ${OOM.slice(1)}`,
  )
  const set = "return redis.call('SET', 'c', 1)"
  assert.match(cache.run('EVAL', set, 0), /^-OOM command not allowed/)
  assert.equal(cache.run('EVAL', '#!lua\nreturn 1', 0), OOM)
  assert.equal(cache.run('EVAL', '#!lua flags=no-writes\nreturn 1', 0), ':1\r\n')
  assert.equal(cache.names(), 'a b')
  assert.equal(cache.run('EVAL', `#!lua flags=allow-oom\n${set}`, 0), OK)
  assert.equal(cache.run('EVAL', `redis.call('DEL', 'a') ${set}`, 0), OK)
})
