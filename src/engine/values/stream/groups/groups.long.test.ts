/** Tests of consumer groups that the differential tests cannot make: clocks, sizes, garbage, versions and effects. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../../../lib/assert.ts'
import { SeededRandom } from '../../../../lib/random.ts'
import { commandKeys } from '../../../../protocol/command-keys.ts'
import { CostMeter } from '../../../../protocol/cost-meter.ts'
import { limits } from '../../../../protocol/limits.ts'
import { checkCollections } from '../../../../testing/engine/collection-invariants.ts'
import { EngineClient, type TestArgument } from '../../../../testing/engine/engine-client.ts'
import { GroupGenerator } from '../../../../testing/engine/group-generator.ts'
import { parseReply } from '../../../../testing/node-sim/commands.ts'
import { patch } from '../../../../testing/patch.ts'
import { MapStore } from '../../../../testing/storage/map-store.ts'
import { CollectionIds, type CollectionShape } from '../../../keyspace/collections/collection-ids.ts'
import { ENGINE_LEVEL } from '../../../level.ts'

const NOW_MS = 1_700_000_000_000
const FILL = "for i = 1, ARGV[1] do redis.call('XADD', KEYS[1], i, 'f', 'v') end"

/** Runs a command line and parses its reply. */
function ask(client: EngineClient, line: string): unknown {
  return parseReply(Buffer.from(client.run(...line.split(' ')), 'latin1'))
}

/** Stream `s` has the ids 1 to `count`, all pending for `ann` in group `g`. */
function withPending(count: number, shape: Partial<CollectionShape> = {}): EngineClient {
  const client = new EngineClient(undefined, NOW_MS, ENGINE_LEVEL, new CollectionIds(shape))
  client.run('EVAL', FILL, 1, 's', count)
  ask(client, 'XGROUP CREATE s g 0')
  client.run('XREADGROUP', 'GROUP', 'g', 'ann', 'STREAMS', 's', '>')
  return client
}

function rowsOf({ store }: EngineClient) {
  return store.range('', null, Number.POSITIVE_INFINITY)
}

function assertCollected(client: EngineClient): void {
  assert.deepEqual(checkCollections(rowsOf(client)).faults, [])
  client.runCollectionGc(7)
  assert.deepEqual(checkCollections(rowsOf(client)), { faults: [], waiting: 0 })
}

test('R12: idle times count elapsed time, also when the wall clock jumps', () => {
  const client = withPending(2)
  client.nowMs += 500
  client.engine.setWallTime(client.nowMs, NOW_MS + 3_600_500)
  client.nowMs += 100
  assert.deepEqual(ask(client, 'XPENDING s g IDLE 600 - + 1'), [['1-0', 'ann', 600, 1]])
  assert.deepEqual(ask(client, 'XPENDING s g IDLE 601 - + 1'), [])
  assert.deepEqual(ask(client, 'XAUTOCLAIM s g bob 601 0 JUSTID'), ['0-0', [], []])
  assert.deepEqual(ask(client, `XCLAIM s g cy 600 2 TIME ${NOW_MS + 3_600_550} JUSTID`), ['2-0'])
  client.nowMs += 7
  assert.deepEqual(ask(client, 'XPENDING s g - + 9 cy'), [['2-0', 'cy', 57, 1]])
  assert.deepEqual(ask(client, 'XINFO CONSUMERS s g'), [
    ['name', 'ann', 'pending', 1, 'idle', 607, 'inactive', 607],
    ['name', 'bob', 'pending', 0, 'idle', 7, 'inactive', -1],
    ['name', 'cy', 'pending', 1, 'idle', 7, 'inactive', 7],
  ])
  assert.match(client.run('XINFO', 'STREAM', 's', 'FULL'), new RegExp(`cy\r\n:${NOW_MS + 3_600_550}\r\n`))
})

test('C10: whatever removes a stream or a group leaves no rows behind', () => {
  for (const lines of [
    ['DEL s'],
    ['SET s text'],
    ['XADD t 1 f v', 'RENAME t s'],
    ['XGROUP CREATE t g 0 MKSTREAM', 'RENAME t s'],
    ['PEXPIRE s 5'],
    ['FLUSHALL'],
    ['XGROUP DESTROY s g'],
    ['XGROUP CREATE s h 0', 'XGROUP DESTROY s g', 'XGROUP CREATE s g 0'],
    ['XGROUP CREATE s h 0', 'XGROUP DELCONSUMER s g ann', 'XGROUP DESTROY s g', 'DEL s'],
    ['XGROUP DELCONSUMER s g ann', 'FLUSHALL'],
  ]) {
    const client = withPending(300, { purgedEntries: 10 })
    for (const line of lines) ask(client, line)
    client.nowMs += 10
    client.expireDue()
    assertCollected(client)
    assert.ok(!rowsOf(client).some(({ value }) => value.includes('ann')), lines.join(', '))
  }
})

test('groups outlive RENAME, SWAPDB and a trim that rebuilds the stream', () => {
  const client = withPending(3_000)
  const before = ask(client, 'XPENDING s g')
  for (const line of ['XTRIM s MAXLEN 1', 'RENAME s t', 'SWAPDB 0 1']) ask(client, line)
  client.database = 1
  assertCollected(client)
  assert.deepEqual(ask(client, 'XPENDING t g'), before)
  assert.deepEqual(ask(client, 'XREADGROUP GROUP g ann STREAMS t 2998'), [
    [
      't',
      [
        ['2999-0', null],
        ['3000-0', ['f', 'v']],
      ],
    ],
  ])
})

test('C11: the entries of a deleted consumer are gone at once, and are purged in batches', () => {
  const client = withPending(12_000)
  ask(client, 'XCLAIM s g bob 0 11990')
  assert.equal(ask(client, 'XGROUP DELCONSUMER s g ann'), 11_999)
  assert.equal(checkCollections(rowsOf(client)).waiting, 1)
  const summary = [1, '11990-0', '11990-0', [['bob', '1']]]
  assert.deepEqual(ask(client, 'XPENDING s g'), summary)
  assert.equal(ask(client, 'XACK s g 5000'), 0)
  assert.deepEqual(ask(client, 'XREADGROUP GROUP g ann STREAMS s 0'), [['s', []]])
  assert.deepEqual(ask(client, 'XAUTOCLAIM s g bob 0 0 JUSTID'), ['11001-0', [], []])
  assert.deepEqual(ask(client, 'XAUTOCLAIM s g bob 0 11001-0 JUSTID'), ['0-0', ['11990-0'], []])
  assert.equal(client.runCollectionGc(), 11)
  assertCollected(client)
  assert.deepEqual(ask(client, 'XPENDING s g'), summary)
})

test('a reader without COUNT catches up in steps that fit the cost limit', () => {
  const client = withPending(0)
  const value = Buffer.alloc(limits.valueBytes / 2)
  for (const id of [1, 2, 3]) client.run('XADD', 's', id, 'f', value)
  ask(client, 'XGROUP CREATE s g 0')
  for (const pending of [2, 3]) {
    client.run('XREADGROUP', 'GROUP', 'g', 'ann', 'STREAMS', 's', '>')
    assert.equal((ask(client, 'XPENDING s g') as unknown[])[0], pending)
  }
})

test('the streams of one read share its limit', () => {
  const client = new EngineClient()
  const keys = ['a', 'b', 'c']
  for (const key of keys) {
    client.run('XADD', key, 1, 'f', Buffer.alloc(limits.valueBytes / 2))
    ask(client, `XGROUP CREATE ${key} g 0`)
  }
  for (const last of [0, 1]) {
    client.run('XREADGROUP', 'GROUP', 'g', 'ann', 'STREAMS', ...keys, '>', '>', '>')
    const pending = keys.map((key) => (ask(client, `XPENDING ${key} g`) as unknown[])[0])
    assert.deepEqual(pending, [1, 1, last])
  }
})

test('C2: a command on many cold streams, groups or consumers runs again only a few times', (t) => {
  const store = new MapStore({ random: new SeededRandom(1) })
  const client = new EngineClient(store, NOW_MS, ENGINE_LEVEL, new CollectionIds({ purgedEntries: 1 }))
  const names = Array.from({ length: 60 }, (_, i) => String(i + 1))
  client.run('EVAL', FILL, 1, 's', 62)
  ask(client, 'XGROUP CREATE s g 0')
  for (const name of names) {
    ask(client, `XREADGROUP GROUP g ${name} COUNT 1 STREAMS s >`)
    ask(client, `XGROUP CREATE s ${name} 0`)
    ask(client, `XGROUP CREATE ${name} g 0 MKSTREAM`)
    ask(client, `XADD ${name} 1 f v`)
  }
  for (const line of [
    'XREADGROUP GROUP g ann STREAMS s >',
    'XGROUP DELCONSUMER s g ann',
    'XTRIM s MAXLEN 0',
  ]) {
    ask(client, line)
  }
  const dump = client.run('DUMP', 's').replace(/^.*\r\n|\r\n$/g, '')
  const fetch = t.mock.method(store, 'fetch')
  store.missShare = 1
  for (const words of [
    ['XREADGROUP', 'GROUP', 'g', 'ann', 'STREAMS', ...names, ...names.map(() => '>')],
    ['XPENDING', 's', 'g', '-', '+', 100],
    ['DUMP', 's'],
    ['COPY', 's', 't'],
    ['XRESTOREGROUPS', 's', dump],
    ['XACK', 's', 'g', ...names],
  ]) {
    fetch.mock.resetCalls()
    assert.doesNotMatch(client.run(...words), /^-/)
    assert.ok(fetch.mock.callCount() < 20, `${words[0]} ran ${fetch.mock.callCount()} times`)
  }
})

test('names are limited like fields, and a refused command changes nothing', () => {
  const client = withPending(1)
  const long = 'n'.repeat(limits.keyBytes + 1)
  const { revision } = client.engine
  for (const line of [
    `XGROUP CREATE t ${long} 0 MKSTREAM`,
    `XGROUP CREATECONSUMER s g ${long}`,
    `XREADGROUP GROUP g ${long} STREAMS s >`,
    `XCLAIM s g ${long} 0 1`,
    `XAUTOCLAIM s g ${long} 0 0`,
  ]) {
    assert.match(String(ask(client, line)), /name is 65537 bytes/)
  }
  assert.match(String(ask(client, 'XREADGROUP GROUP g bob STREAMS s none 0 0')), /^NOGROUP/)
  assert.equal(ask(client, 'XACK s g 7'), 0)
  assert.equal(client.engine.revision, revision)
})

test('R11: reading and acknowledging take a revision, and as in Redis do not disturb WATCH', () => {
  const client = withPending(2)
  const watched = client.revisionsOf('s')
  const { revision } = client.engine
  ask(client, 'XACK s g 1')
  ask(client, 'XREADGROUP GROUP g bob STREAMS s >')
  assert.equal(client.engine.revision, revision + 2)
  assert.equal(client.revisionsOf('s'), watched)
})

test('MEMORY USAGE counts the pending entries', () => {
  const client = withPending(1_000)
  const before = Number(ask(client, 'MEMORY USAGE s'))
  ask(client, 'XGROUP DELCONSUMER s g ann')
  assert.ok(before - Number(ask(client, 'MEMORY USAGE s')) > 1_000 * 50)
})

test('a group or consumer named STREAMS does not hide the keys from the ACL check', () => {
  for (const line of [
    'GROUP streams STREAMS STREAMS secret >',
    'COUNT 1 NOACK GROUP g streams STREAMS secret >',
  ]) {
    const { spec, args } = must(new EngineClient().command('XREADGROUP', ...line.split(' ')), 'command')
    assert.deepEqual(commandKeys(spec, args).map(String), ['secret'])
  }
})

test('C13: charges do not depend on misses, and hardly on the numbers of entries, consumers and groups', (t) => {
  let meter = new CostMeter()
  t.after(
    patch(CostMeter.prototype, 'begin', (begin) => {
      return function (this: CostMeter, ...how) {
        meter = this
        begin.apply(this, how)
      }
    }),
  )
  const costOf = (client: EngineClient, words: readonly TestArgument[]): number => {
    client.run(...words)
    return meter.cost
  }
  const warm = new EngineClient()
  const cold = new EngineClient(new MapStore({ random: new SeededRandom(1), missShare: 0.5 }))
  const script = new GroupGenerator(5)
  for (let i = 0; i < 1_000; i++) {
    const words = script.command()
    if (!/^-ERR wrong number/.test(new EngineClient().run(...words)))
      assert.equal(costOf(cold, words), costOf(warm, words), JSON.stringify(words))
  }
  const lines = ['XADD s * f v', 'XREADGROUP GROUP g bob STREAMS s >', 'XCLAIM s g bob 0 50', 'XACK s g 60']
  lines.push('XPENDING s g', 'XPENDING s g - + 10', 'XAUTOCLAIM s g bob 0 0 COUNT 5', 'XGROUP DESTROY s g')
  const [small = [], large = []] = [100, 10_000].map((count) => {
    const client = withPending(count)
    const add =
      "redis.call('XGROUP', 'CREATE', 's', i, 0) redis.call('XGROUP', 'CREATECONSUMER', 's', 'g', i)"
    client.run('EVAL', `for i = 1, ${count / 5} do ${add} end`, 0)
    return lines.map((line) => costOf(client, line.split(' ')))
  })
  for (const [i, line] of lines.entries()) {
    assert.ok((large[i] as number) < 2.5 * (small[i] as number), `${line}: ${small[i]}, ${large[i]}`)
  }
})
