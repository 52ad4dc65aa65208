/** Tests of the limits on a command's memory and an entry's writes (R20), lowered to keep the values small. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { must } from '../lib/assert.ts'
import { SeededRandom } from '../lib/random.ts'
import type { Command } from '../protocol/commands.ts'
import { limits } from '../protocol/limits.ts'
import { EngineClient, type TestArgument } from '../testing/engine/engine-client.ts'
import { kvDelete, kvGet, kvIfRevision, kvPut, runKv } from '../testing/engine/kv-requests.ts'
import { MapStore } from '../testing/storage/map-store.ts'
import type { RecordChange } from './effects/effects.ts'
import { LEASES_LEVEL } from './history/versions.ts'
import { leaseCommands } from './leases/commands.ts'
import { ENGINE_LEVEL } from './level.ts'
import { transactionCommand } from './transactions/transaction-command.ts'

const MiB = 1024 * 1024
const { commandMemoryBytes, entryWriteBytes } = limits
before(() => Object.assign(limits, { commandMemoryBytes: 2 * MiB, entryWriteBytes: MiB }))
after(() => Object.assign(limits, { commandMemoryBytes, entryWriteBytes }))

const VALUE = 'v'.repeat(100_000)
const KEYS = Array.from({ length: 40 }, (_, i) => `k${i}`)
const NO_MEMORY = /^-ERR .*more than \d+ MiB of memory/
const TRY_AGAIN = /^-TRYAGAIN/

/** A client whose store fails any attempt to read one of the large values in full. */
function withoutValues(level: number, fill: (client: EngineClient) => void): EngineClient {
  const client = new EngineClient(new MapStore(), undefined, level)
  fill(client)
  const { store } = client
  const get = store.get.bind(store)
  store.getPrefix = store.getPrefix.bind({ get } as MapStore)
  store.get = (key) => {
    assert.ok((get(key)?.length ?? 0) < VALUE.length, `${key} was read whole`)
    return get(key)
  }
  return client
}

function setAll(client: EngineClient): void {
  for (const key of KEYS) client.run('SET', key, VALUE, 'PX', 1_000)
}

for (const level of [LEASES_LEVEL, ENGINE_LEVEL]) {
  test(`G11: at level ${level}, commands that need no value read none`, () => {
    const client = withoutValues(level, setAll)
    assert.equal(client.run('EXISTS', ...KEYS), ':40\r\n')
    assert.equal(client.run('STRLEN', 'k0'), ':100000\r\n')
    assert.equal(client.run('TYPE', 'k0') + client.run('PTTL', 'k0'), '+string\r\n:1000\r\n')
    assert.match(client.revisionsOf(...KEYS), /^\*40/)
    assert.equal(client.run('MSETNX', 'k0', 'x') + client.run('SETNX', 'k0', 'x'), ':0\r\n:0\r\n')
    assert.equal(client.run('MSET', 'k0', 'x') + client.run('SET', 'k1', 'x', 'XX'), '+OK\r\n+OK\r\n')
    const then = [kvGet('k2', true), kvDelete('k2'), kvPut('k3', 'x')]
    assert.ok(runKv(client, { compares: [kvIfRevision('k2', 3)], then }).succeeded)
    assert.equal(client.run('DEL', 'k4', 'k5') + client.run('UNLINK', 'k6'), ':2\r\n:1\r\n')
    client.nowMs += 1_000
    assert.equal(client.expireDue(), 33)
  })

  test(`level ${level}: a lease is read, revoked and expired without the values of its keys`, () => {
    const ask = (client: EngineClient, spec: Command['spec'], ...words: TestArgument[]): string =>
      String(client.execute({ spec, database: 0, args: words.map((word) => Buffer.from(`${word}`)) }))
    const client = withoutValues(level, (client) => {
      for (const id of [1, 2]) assert.equal(ask(client, leaseCommands.grantLease, 1_000, ''), `:${id}\r\n`)
      for (const [at, key] of KEYS.entries())
        runKv(client, {
          then: [kvPut(key, VALUE, { expiry: { kind: 'lease', id: 1 + (at % 2), asker: '' } })],
        })
    })
    assert.match(ask(client, leaseCommands.readLease, 1, ''), /\*20\r\n/)
    ask(client, leaseCommands.revokeLease, 1, '')
    assert.equal(client.run('DBSIZE'), ':20\r\n')
    client.nowMs += 1_000
    ask(client, leaseCommands.endLeases, 2)
    assert.equal(client.run('DBSIZE'), ':0\r\n')
  })
}

test('DEL is never refused by itself, but counts inside a transaction', () => {
  const client = new EngineClient()
  const keys = Array.from({ length: 30_000 }, (_, i) => `k${i}`)
  assert.match(client.transaction([['DEL', ...keys]]), NO_MEMORY)
  assert.equal(client.run('DEL', ...keys), ':0\r\n')
})

test('the stored rows that a command reads count once each, whatever was in memory', () => {
  for (const missShare of [0, 0.3, 1]) {
    const client = new EngineClient(new MapStore({ random: new SeededRandom(1), missShare }))
    setAll(client)
    const read = (keys: string[]): string =>
      client.transaction([['INCR', 'n'], ...keys.map((key) => ['GETRANGE', key, 0, 0])])
    assert.match(read(KEYS.slice(0, 21)), NO_MEMORY)
    assert.match(read([...KEYS.slice(0, 20), ...KEYS.slice(0, 20)]), /^\*41\r\n:1\r\n/)
  }
})

test('a value that a transaction writes again and again counts once, and listeners get the last', () => {
  const client = new EngineClient()
  const sizes: unknown[] = []
  client.engine.onEffects(({ changes }) => sizes.push(changes.length))
  const bits = Array.from({ length: 40 }, (_, i) => ['SETBIT', 'bits', 800_000 + i, 1])
  assert.match(client.transaction([['DECRBY', 'a', 10], ...bits, ['INCRBY', 'b', 10]]), /^\*42.*:10\r\n$/s)
  assert.deepEqual(sizes, [3])
})

test('C13: the messages that a script publishes count as its memory', () => {
  const client = new EngineClient()
  const publish = "for i = 1, ARGV[1] do redis.call('PUBLISH', 'c', ARGV[2]) end"
  assert.equal(client.run('EVAL', publish, 0, 10, VALUE), '$-1\r\n')
  assert.match(client.run('EVAL', publish, 0, 40, VALUE), NO_MEMORY)
  assert.match(client.run('EVAL', publish, 0, 10_000, ''), NO_MEMORY)
})

/** Runs commands in one entry. */
function inOneEntry(client: EngineClient) {
  let sequence = 1_000
  client.engine.beginEntry(client.nowMs)
  const parse = (words: TestArgument[]): Command => must(client.command(...words), 'command')
  const run = ({ spec, args }: Command): string =>
    String(client.engine.executeWrite({ code: spec.code, database: 0, args }, 1, sequence++))
  return {
    run: (...words: TestArgument[]) => run(parse(words)),
    multi: (...commands: TestArgument[][]) => run(transactionCommand([], commands.map(parse))),
  }
}

test('a full entry undoes a whole transaction or script, and only one that fits into the next is told to retry', () => {
  const client = new EngineClient()
  client.run('HSET', 'h', 'f', 1, 'g', 2)
  const { run, multi } = inOneEntry(client)
  const writes = KEYS.map((key) => ['SET', key, VALUE])
  const transfer = [['DECRBY', 'a', 10], ...writes.slice(0, 11), ['INCRBY', 'b', 10]]
  assert.doesNotMatch(multi(...transfer), /\n-[A-Z]/)
  const { revision } = client.engine
  assert.match(multi(['DEL', 'a'], ['INCRBY', 'b', 10]), TRY_AGAIN)
  assert.match(run('EVAL', "redis.call('DEL', 'a') redis.pcall('INCR', 'b') return 1", 0), TRY_AGAIN)
  assert.match(multi(['DEL', 'a'], ...writes), NO_MEMORY)
  assert.equal(client.engine.revision, revision)
  assert.equal(run('DEL', 'k0') + multi(['HDEL', 'h', 'f'], ['UNLINK', 'k1']), ':1\r\n*2\r\n:1\r\n:1\r\n')
  client.engine.beginEntry(client.nowMs)
  assert.equal(multi(['DEL', 'a'], ['INCRBY', 'b', 10]), '*2\r\n:1\r\n:20\r\n')
})

test('a transaction that writes more than an entry may is not cut in half', () => {
  Object.assign(limits, { commandMemoryBytes, entryWriteBytes })
  const bits = Array.from({ length: 20 }, (_, i) => ['SETBIT', 'bits', 8 * limits.valueBytes - 1 - i, 1])
  const transfer = [['DECRBY', 'a', 10], ...bits, ['INCRBY', 'b', 10]]
  assert.match(new EngineClient().transaction(transfer), /^\*22\r\n:-10\r\n(:0\r\n){20}:10\r\n$/)
})

test('C13: what a long script has staged does not keep the garbage of its other commands in memory', () => {
  const client = new EngineClient()
  const memory = new Set<ArrayBufferLike>()
  const put = client.store.put.bind(client.store)
  client.store.put = (key, value) => {
    if (value !== null) memory.add(value.buffer)
    put(key, value)
  }
  client.engine.wantNotifications(-1)
  client.engine.onEffects(({ changes, notifications, messages }) => {
    for (const { key, record } of changes as RecordChange[])
      memory.add(key.buffer).add(must(record, 'record').buffer)
    for (const { key } of notifications) memory.add(key.buffer)
    for (const { payload } of messages) memory.add(payload.buffer)
  })
  const garbage = 'x'.repeat(4_000)
  const script = `for i = 1, 1500 do
    redis.call('INCR', i)
    redis.call('PUBLISH', 'c', i)
    redis.call('EXISTS', ARGV[1], ARGV[1])
  end`
  assert.equal(client.run('EVAL', script, 0, garbage), '$-1\r\n')
  assert.equal(client.run('MGET', 1, 1_500), '*2\r\n$1\r\n1\r\n$1\r\n1\r\n')
  const bytes = [...memory].reduce((sum, { byteLength }) => sum + byteLength, 0)
  assert.ok(bytes < 2 * MiB, `${bytes} bytes`)
})
