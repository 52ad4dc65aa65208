/** Tests that reading a large collection in time slices gives the same reply as reading it at once (C13). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../../lib/assert.ts'
import { EngineClient } from '../../../testing/engine/engine-client.ts'
import { LEGACY_LIMITS } from '../../history/limits.ts'
import { LEASES_LEVEL } from '../../history/versions.ts'
import { CollectionIds } from './collection-ids.ts'
import type { LongRangeRead } from './long-range-read.ts'
import { LongRead } from './long-read.ts'

const SHAPE = { smallBytes: 60, splitBytes: 48, joinBytes: 16, entryBytes: 32, sliceRows: 8 }
const ORDER_SHAPE = {
  ...SHAPE,
  endBytes: 60,
  nodeBytes: 90,
  fullBytes: 60,
  smallNodeBytes: 20,
  elementBytes: 70,
  streamEntryBytes: 80,
}

function slicedReply({ store }: EngineClient, read: LongRead | LongRangeRead): Buffer {
  if (read instanceof LongRead) {
    for (const row of store.range(read.range.from, read.range.to, Infinity)) read.visit(row)
  } else {
    for (let keys = read.nextKeys(); keys.length > 0; keys = read.nextKeys()) {
      read.take(keys.map((key) => store.get(key)))
    }
  }
  return read.reply()
}

test('C13: what a large hash or set tells in slices is what it tells in one turn', () => {
  const client = new EngineClient(undefined, undefined, undefined, new CollectionIds(SHAPE))
  const names = Array.from({ length: 500 }, (_, i) => `name ${i}`)
  client.run('HSET', 'hash', ...names.flatMap((name, i) => [name, 'v'.repeat(i % 7 === 0 ? 300 + i : 3)]))
  client.run('SADD', 'set', ...names)
  client.run('HPEXPIRE', 'hash', 10, 'FIELDS', 2, 'name 5', 'name 7')
  client.nowMs += 10
  // R12: fields that have expired by now, but not by the stamp, require a tick.
  const early = must(client.command('HGETALL', 'hash'), 'HGETALL')
  const hidden = client.engine.executeRead(early, client.nowMs)
  const slices = client.engine.executeRead(early, client.nowMs, true)
  assert(hidden.kind === 'tick' && slices.kind === 'long')
  assert.ok(slicedReply(client, slices.read).equals(hidden.reply))
  assert.ok(slices.read.needsTick)
  // The tick has been applied once this read returns.
  assert.equal(client.run('HGET', 'hash', 'name 5'), '$-1\r\n')
  for (const words of [
    ['HGETALL', 'hash'],
    ['HKEYS', 'hash'],
    ['HVALS', 'hash'],
    ['SMEMBERS', 'set'],
  ]) {
    const command = must(client.command(...words), words[0] as string)
    const whole = client.engine.executeRead(command, client.nowMs)
    const outcome = client.engine.executeRead(command, client.nowMs, true)
    assert(whole.kind === 'reply' && outcome.kind === 'long', words[0])
    assert.ok(slicedReply(client, outcome.read).equals(whole.reply), words[0])
    assert.ok(!outcome.read.needsTick)
  }
})

test('C13: what a large list, sorted set or stream tells in slices is what it tells in one turn', () => {
  const client = new EngineClient(undefined, undefined, undefined, new CollectionIds(ORDER_SHAPE))
  const values = Array.from({ length: 500 }, (_, i) => `value ${i}`.padEnd(i % 7 === 0 ? 60 + i : 3, 'v'))
  client.run('RPUSH', 'list', ...values)
  client.run('ZADD', 'zset', ...values.flatMap((value, i) => [i % 90, value]))
  for (const [i, value] of values.entries()) client.run('XADD', 'stream', `${i + 1}-0`, 'f', value)
  let slices = 0
  for (const line of [
    'LRANGE list 0 -1',
    'LRANGE list 3 -4',
    'LRANGE list 200 280',
    'LRANGE list 5 9',
    'LRANGE list -9 -1',
    'ZRANGE zset 0 -1',
    'ZRANGE zset 0 -1 WITHSCORES',
    'ZREVRANGE zset 3 400 WITHSCORES',
    'ZRANGEBYSCORE zset 5 (70',
    'XRANGE stream - +',
    'XRANGE stream 17 + COUNT 300',
    'XREVRANGE stream 480 30',
    'XREAD STREAMS stream 20',
    'XREAD STREAMS stream stream 20 400',
    'XINFO STREAM stream FULL COUNT 0',
  ]) {
    const command = must(client.command(...line.split(' ')), line)
    const whole = client.engine.executeRead(command, client.nowMs)
    const outcome = client.engine.executeRead(command, client.nowMs, true)
    assert(whole.kind === 'reply')
    if (outcome.kind === 'long') slices++
    assert.equal(
      String(
        outcome.kind === 'long'
          ? slicedReply(client, outcome.read)
          : outcome.kind === 'reply' && outcome.reply,
      ),
      String(whole.reply),
      line,
    )
  }
  assert.equal(slices, 13)
})

test('C13, before the cost meter: within a transaction a large one is refused by name', () => {
  const alone = { ...SHAPE, splitBytes: 10, joinBytes: 1 }
  const client = new EngineClient(undefined, undefined, LEASES_LEVEL, new CollectionIds(alone))
  const members = LEGACY_LIMITS.transactionRows + 6_464
  for (let first = 0; first < members; first += 4_000) {
    client.run('SADD', 'set', ...Array.from({ length: 4_000 }, (_, i) => `member ${first + i}`))
  }
  assert.equal(client.run('SCARD', 'set'), `:${members}\r\n`)
  assert.match(client.transaction([['SMEMBERS', 'set']]), /^-ERR .*more than 65536 rows.*SSCAN/)
})
