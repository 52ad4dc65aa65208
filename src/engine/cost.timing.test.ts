/** Tests of the cost meter (C13): it is deterministic, rejects what would stall replicas, and allows ordinary work. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import { SeededRandom } from '../lib/random.ts'
import { CostMeter } from '../protocol/cost-meter.ts'
import { limits } from '../protocol/limits.ts'
import { ComparisonGenerator } from '../testing/engine/comparison-generator.ts'
import { EngineClient, type TestArgument } from '../testing/engine/engine-client.ts'
import { GroupGenerator } from '../testing/engine/group-generator.ts'
import { MixedGenerator } from '../testing/engine/mixed-generator.ts'
import { patch } from '../testing/patch.ts'
import { MapStore } from '../testing/storage/map-store.ts'
import { KvEngine } from './engine.ts'
import { FIXES_17_LEVEL } from './history/versions.ts'
import { CollectionIds } from './keyspace/collections/collection-ids.ts'
import { ENGINE_LEVEL } from './level.ts'

const TOO_SLOW = /^-ERR .*more than about 5 seconds of CPU time; nothing was changed/
const TOO_LARGE = /^-ERR .*more than \d+ MiB of memory; nothing was changed/

function run(client: EngineClient, words: readonly TestArgument[]): string {
  return client.execute(must(client.commandOf(words), 'command')).toString('latin1')
}

function times<T>(count: number, item: (index: number) => T): T[] {
  return Array.from({ length: count }, (_, index) => item(index))
}

test('C13: BITOP that names a large bitmap 100 000 times is refused before it begins', () => {
  const client = new EngineClient()
  client.run('SETBIT', 'b', 134_217_727, 1)
  assert.match(run(client, ['BITOP', 'OR', 'd', ...times(100_000, () => 'b')]), TOO_SLOW)
  assert.equal(client.run('EXISTS', 'd'), ':0\r\n')
  assert.equal(client.run('BITOP', 'OR', 'd', 'b', 'b'), `:${limits.valueBytes}\r\n`)
})

test('a glob pattern is charged while it is matched', (t) => {
  // A hundredth of the limit, so that the test is short.
  t.after(
    patch(CostMeter.prototype, 'begin', (begin) => {
      return function (this: CostMeter, isEnforced) {
        begin.call(this, isEnforced, limits.commandCost / 100)
      }
    }),
  )
  const client = new EngineClient()
  const name = 'a'.repeat(limits.keyBytes)
  client.run('SADD', name, name)
  client.run('HSET', 'h', name, '')
  client.run('ZADD', 'z', 0, name)
  const pattern = `*[${'b'.repeat(1_000_000)}]`
  for (const words of [['SCAN'], ['SSCAN', name], ['HSCAN', 'h'], ['ZSCAN', 'z']]) {
    assert.match(client.run(...words, 0, 'MATCH', pattern), TOO_SLOW, words[0])
  }
  assert.match(client.transaction([['KEYS', pattern]]), TOO_SLOW)
})

test('digests are charged by the byte, and reference policies by the group', (t) => {
  const client = new EngineClient()
  client.run('SET', 'a', Buffer.alloc(1024 * 1024))
  client.run('XADD', 's', 1, 'f', 'v')
  for (let i = 0; i < 2_000; i++) client.run('XGROUP', 'CREATE', 's', i, 0)
  t.after(
    patch(CostMeter.prototype, 'begin', (begin) => {
      return function (this: CostMeter, isEnforced) {
        begin.call(this, isEnforced, 2_500_000)
      }
    }),
  )
  for (const words of [
    'DIGEST a',
    'DELEX a IFDNE 0000000000000000',
    'XDELEX s ACKED IDS 1 1',
    'XTRIM s MAXLEN 0 DELREF',
  ])
    assert.match(client.run(...words.split(' ')), TOO_SLOW, words)
  assert.equal(client.run('DELEX', 'a', 'IFNE', ''), ':1\r\n')
  assert.equal(client.run('XDELEX', 's', 'IDS', 1, 1), '*1\r\n:1\r\n')
})

test('a reply that repeats one large value is refused, and undoes its transaction', () => {
  const client = new EngineClient()
  const value = Buffer.alloc(4 * 1024 * 1024)
  client.run('SET', 's', value)
  client.run('HSET', 'h', 'f', value)
  client.run('XADD', 'x', '1-1', 'f', value)
  for (const words of [
    ['MGET', ...times(60, () => 's')],
    ['HMGET', 'h', ...times(60, () => 'f')],
    ['HRANDFIELD', 'h', -60, 'WITHVALUES'],
    ['XREAD', 'STREAMS', ...times(60, () => 'x'), ...times(60, () => 0)],
  ]) {
    assert.match(client.run(...words), TOO_LARGE, String(words[0]))
  }
  assert.match(client.transaction([['SET', 'new', 1], ...times(60, () => ['GET', 's'])]), TOO_LARGE)
  assert.equal(client.run('EXISTS', 'new'), ':0\r\n')
})

test('LREM finds the last of 100 000 elements that are rows of their own', () => {
  const client = new EngineClient()
  const element = (index: number): string => String(index).padStart(200, 'x')
  for (let from = 0; from < 100_000; from += 10_000) {
    client.run('RPUSH', 'l', ...times(10_000, (i) => element(from + i)))
  }
  assert.equal(client.run('LREM', 'l', 1, element(99_999)), ':1\r\n')
  assert.equal(client.run('LLEN', 'l'), ':99999\r\n')
})

test('a stored row is charged each time that it is read, because no cache may have it', () => {
  const client = new EngineClient()
  client.run('RPUSH', 'l', ...times(5_000, (i) => String(i).padStart(200, 'x')))
  assert.match(client.transaction(times(400, () => ['LPOS', 'l', 'x'.repeat(200)])), TOO_SLOW)
})

test('collections beyond the former limits on rows and entries are copied, sorted and combined', () => {
  const client = new EngineClient()
  assert.equal(run(client, ['SADD', 's', ...times(70_000, String)]), ':70000\r\n')
  assert.equal(client.run('COPY', 's', 'copy'), ':1\r\n')
  assert.equal(client.run('SORT', 's', 'DESC', 'LIMIT', 0, 1), '*1\r\n$5\r\n69999\r\n')
  assert.equal(client.run('ZUNIONSTORE', 'z', 2, 's', 'copy'), ':70000\r\n')
})

test('long members that differ only at their end stay distinct when sets are combined', () => {
  const client = new EngineClient()
  const member = (index: number): string => String(index).padStart(20_000, 'a')
  client.run('SADD', 'a', member(1), member(2))
  client.run('SADD', 'b', member(2), member(3))
  assert.equal(client.run('SUNIONSTORE', 'c', 'a', 'b'), ':3\r\n')
  assert.equal(client.run('ZUNIONSTORE', 'z', 2, 'a', 'b'), ':3\r\n')
})

test('charges do not depend on misses, listeners or the node that the client talks to', (t) => {
  let meter = new CostMeter()
  let peakBytes = 0
  let isOwn = true
  t.after(
    patch(CostMeter.prototype, 'begin', (begin) => {
      return function (this: CostMeter, ...how) {
        meter = this
        peakBytes = 0
        begin.apply(this, how)
      }
    }),
  )
  t.after(
    patch(CostMeter.prototype, 'hold', (hold) => {
      return function (this: CostMeter, bytes) {
        hold.call(this, bytes)
        peakBytes = Math.max(peakBytes, this.heldBytes)
      }
    }),
  )
  t.after(
    patch(KvEngine.prototype, 'executeWrite', (executeWrite) => {
      return function (this: KvEngine, command, session, sequence) {
        return executeWrite.call(this, command, session, sequence, isOwn)
      }
    }),
  )
  const tiny = {
    smallBytes: 300,
    splitBytes: 96,
    joinBytes: 32,
    entryBytes: 64,
    endBytes: 60,
    elementBytes: 8,
  }
  const open = (store: MapStore) => new EngineClient(store, 1_000, ENGINE_LEVEL, new CollectionIds(tiny))
  const gateway = open(new MapStore())
  gateway.engine.onEffects(() => {})
  gateway.engine.wantNotifications(-1)
  const follower = open(new MapStore({ random: new SeededRandom(1), missShare: 0.5 }))
  const scripts = [new MixedGenerator(7), new ComparisonGenerator(7), new GroupGenerator(7, true)]
  const call = 'return redis.pcall(unpack(ARGV))'
  for (let i = 0; i < 5_000; i++) {
    const script = must(scripts[Math.max(0, Math.floor(i / 1_000) - 2)], 'generator')
    const commands = [script.command(), script.command()].filter((words) => gateway.commandOf(words) !== null)
    const [first = ['GET', 'a']] = commands
    const [own, other] = [gateway, follower].map((client) => {
      isOwn = client === gateway
      if (i % 3 === 0) run(client, first)
      else if (i % 3 === 1) run(client, ['EVAL', call, 0, ...first])
      else client.transaction(commands)
      return [meter.cost, peakBytes]
    })
    assert.deepEqual(other, own, JSON.stringify(commands))
  }
  assert.ok(follower.store.misses > 1_000)
})

test('300 000 short pairs can be set and overwritten at once, and a million absent keys looked up', (t) => {
  // A hundredth of each, so that the test is short.
  const { commandMemoryBytes } = limits
  Object.assign(limits, { commandMemoryBytes: commandMemoryBytes / 100 })
  t.after(() => Object.assign(limits, { commandMemoryBytes }))
  const pairs = times(3_000, (i) => [`key:${100 * i}`, 100 * i]).flat()
  const client = new EngineClient()
  assert.equal(run(client, ['MSETNX', ...pairs]), ':1\r\n')
  assert.equal(run(client, ['MSET', ...pairs]), '+OK\r\n')
  assert.equal(run(client, ['EXISTS', ...times(10_000, String)]), ':0\r\n')
  assert.match(run(client, ['MSET', ...times(4_000, (i) => [i, i]).flat()]), TOO_LARGE)
  const older = new EngineClient(undefined, undefined, FIXES_17_LEVEL - 1)
  assert.match(run(older, ['MSET', ...pairs]), TOO_LARGE)
})
