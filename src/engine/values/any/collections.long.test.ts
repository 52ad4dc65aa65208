/** Tests of generic key commands on collections: which of them move, copy or delete rows, and at what cost. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EngineClient, type TestArgument } from '../../../testing/engine/engine-client.ts'
import { script } from '../../../testing/engine/engine-script.ts'
import { kvDelete, kvGet, kvPut, runKv } from '../../../testing/engine/kv-requests.ts'
import { bytesIn } from '../../../testing/engine/sent-reply.ts'
import { extendedTest } from '../../../testing/extended.ts'
import { ERROR_TEXTS_LEVEL, LEASES_LEVEL } from '../../history/versions.ts'

const FIELDS = Array.from({ length: 2_000 }, (_, i) => [`field ${i}`, 'v'.repeat(i % 400)]).flat()

/** A client with a large hash at `h`, some of whose fields expire. */
function withHash(): EngineClient {
  const client = new EngineClient()
  client.run('HSET', 'h', ...FIELDS)
  client.run('HPEXPIRE', 'h', '5000', 'FIELDS', '2', 'field 7', 'field 399')
  return client
}

/** Counts the rows that `run` writes. */
function putsOf({ store }: EngineClient, run: () => void): number {
  const before = store.puts
  run()
  return store.puts - before
}

function removeAll(client: EngineClient, ...keys: string[]): void {
  client.run('DEL', ...keys)
  client.runCollectionGc()
  assert.equal(client.store.size, 0)
}

test('C10: RENAME writes records and the name that fields which expire lead to, whatever the size', () => {
  const client = withHash()
  assert.equal(
    putsOf(client, () => client.run('RENAME', 'h', 'other')),
    3,
  )
  assert.deepEqual([client.run('HLEN', 'other'), client.run('EXISTS', 'h')], [':2000\r\n', ':0\r\n'])
  client.run('HSET', 'h', ...FIELDS)
  client.run('RENAME', 'other', 'h')
  assert.equal(client.run('HTTL', 'h', 'FIELDS', '1', 'field 7'), '*1\r\n:5\r\n')
  removeAll(client, 'h')
})

test('EXPIRE and PERSIST write the record and its row of the expiry index alone', () => {
  const client = withHash()
  for (const words of [
    ['PEXPIRE', 'h', '9000'],
    ['PERSIST', 'h'],
  ]) {
    assert.equal(
      putsOf(client, () => assert.equal(client.run(...words), ':1\r\n')),
      2,
    )
  }
  assert.equal(client.run('HLEN', 'h'), ':2000\r\n')
})

test('COPY and MOVE leave two hashes that know nothing of each other', () => {
  const client = withHash()
  client.run('COPY', 'h', 'copy')
  client.run('HSET', 'copy', 'field 399', 'changed')
  assert.equal(client.run('HGET', 'h', 'field 399'), `$399\r\n${'v'.repeat(399)}\r\n`)
  client.run('MOVE', 'h', '1')
  client.run('DEL', 'copy')
  client.database = 1
  assert.equal(client.run('HGET', 'h', 'field 399'), `$399\r\n${'v'.repeat(399)}\r\n`)
  assert.equal(client.run('HTTL', 'h', 'FIELDS', '2', 'field 7', 'field 8'), '*2\r\n:5\r\n:-1\r\n')
  removeAll(client, 'h')
})

test('C13, before the cost meter: what one command cannot copy is refused, and leaves nothing', () => {
  const client = new EngineClient(undefined, undefined, LEASES_LEVEL)
  for (let part = 0; part < 3; part++) {
    const fields = Array.from({ length: 25_000 }, (_, i) => [`${part}-${i}`, ''])
    client.run('HSET', 'h', ...fields.flat())
  }
  const { size } = client.store
  for (const words of [
    ['COPY', 'h', 'copy'],
    ['MOVE', 'h', '1'],
  ]) {
    assert.match(client.run(...words), /more than 65536 entries in one step; nothing was changed/)
  }
  assert.equal(client.store.size, size)
  assert.equal(client.run('RENAME', 'h', 'other'), '+OK\r\n')
})

extendedTest('C13, before the cost meter: small collections count by the entries that are visited', () => {
  const client = new EngineClient(undefined, undefined, LEASES_LEVEL)
  const members = Array.from({ length: 1_000 }, (_, i) => i.toString(36))
  const keys = Array.from({ length: 20 }, (_, i) => `s${i}`)
  for (const key of keys) client.run('SADD', key, ...members)
  const loop = "for i = 1, 1000 do redis.call('SINTERSTORE', 'to', unpack(KEYS)) end"
  assert.match(client.run('EVAL', loop, keys.length, ...keys), /the script ran for more than \d+ steps/)
  const commands = Array.from({ length: 210 }, () => ['SINTERSTORE', 'to', ...keys])
  assert.match(client.transaction(commands), /more than 4194304 entries in one step; nothing was changed/)
  assert.equal(client.run('EXISTS', 'to'), ':0\r\n')
  assert.equal(client.run('SINTERSTORE', 'to', ...keys), ':1000\r\n')
})

test('OBJECT, TYPE and MEMORY USAGE tell of them without looking at their rows', () => {
  const client = withHash()
  client.run('HSET', 'small', 'f', 'v')
  script(
    [
      ['TYPE h', '+hash'],
      ['SCAN 0 MATCH s* TYPE hash', '*2\r\n$1\r\n0\r\n*1\r\n$5\r\nsmall'],
      ['SCAN 0 TYPE set', '*2\r\n$1\r\n0\r\n*0'],
      ['OBJECT ENCODING small', '$8\r\nlistpack'],
      ['OBJECT ENCODING h', '$9\r\nhashtable'],
      ['OBJECT REFCOUNT h', ':1'],
      ['MEMORY USAGE small', ':94'],
    ],
    client,
  )
  const used = Number(client.run('MEMORY', 'USAGE', 'h').slice(1))
  const stored = client.store
    .range('', null, 1e6)
    .reduce((sum, { key, value }) => sum + key.length + value.length, 0)
  assert.ok(used > 0.8 * stored && used < 1.5 * stored, `${used} of ${stored}`)
})

test('RESTORE leaves fields that are due away, and a hash without others is no key', () => {
  const client = new EngineClient()
  client.run('HSET', 'h', 'a', '1', 'b', '2')
  client.run('HPEXPIRE', 'h', '5', 'FIELDS', '1', 'a')
  const dump = bytesIn(client.run('DUMP', 'h'))
  client.run('HPEXPIRE', 'h', '5', 'FIELDS', '1', 'b')
  const both = bytesIn(client.run('DUMP', 'h'))
  client.nowMs += 5
  client.run('RESTORE', 'one', '0', dump)
  assert.equal(client.run('HLEN', 'one'), ':1\r\n')
  assert.equal(client.run('RESTORE', 'one', '0', both, 'REPLACE'), '+OK\r\n')
  assert.equal(client.run('EXISTS', 'one'), ':0\r\n')
})

test('the KV command tells type and members, replaces, changes the expiry, deletes', () => {
  const client = withHash()
  const compares = [
    { target: 'value', operator: '=', key: Buffer.from('h'), value: Buffer.alloc(0) },
  ] as const
  const reply = runKv(client, { compares, otherwise: [kvGet('h')] })
  const item = reply.results[0]?.item
  assert.deepEqual(
    [reply.succeeded, item?.value, item?.collection],
    [false, null, { type: 'hash', members: 2_000 }],
  )
  const expiry = { kind: 'ttl', ms: 100 } as const
  runKv(client, { then: [{ kind: 'update', key: Buffer.from('h'), contentType: { set: 'a/b' }, expiry }] })
  assert.deepEqual([client.run('PTTL', 'h'), client.run('HLEN', 'h')], [':100\r\n', ':2000\r\n'])
  const [put] = runKv(client, { then: [kvPut('h', 'text', { previous: true })] }).results
  assert.deepEqual([put?.previous?.value, put?.previous?.collection?.members], [null, 2_000])
  client.run('HSET', 'other', ...FIELDS)
  runKv(client, { then: [kvDelete('other')] })
  removeAll(client, 'h')
})

/** A large value of each type, of at least 100 rows. */
const LARGE: Readonly<Record<string, readonly (readonly TestArgument[])[]>> = {
  list: [['RPUSH', 'k', ...FIELDS]],
  zset: [['ZADD', 'k', ...FIELDS.flatMap((text, i) => (i % 2 === 0 ? [i, text] : []))]],
  stream: FIELDS.slice(0, 800).map((text, i) => ['XADD', 'k', `${i + 1}-0`, 'field', text]),
}

for (const [type, makers] of Object.entries(LARGE)) {
  test(`C10: whatever moves, replaces or removes a ${type} leaves no row behind`, () => {
    const client = new EngineClient()
    const make = (): void => {
      for (const words of makers) client.run(...words)
    }
    const bytes = () =>
      client.store.range('', null, 1e6).reduce((sum, { key, value }) => sum + key.length + value.length, 0)
    make()
    const dump = client.run('DUMP', 'k')
    assert.ok(client.store.size > 100)
    const used = Number(client.run('MEMORY', 'USAGE', 'k').slice(1))
    assert.ok(used > 0.8 * bytes() && used < 1.5 * bytes(), `${used} of ${bytes()}`)
    assert.deepEqual(
      [client.run('TYPE', 'k'), client.run('SCAN', 0, 'TYPE', type)],
      [`+${type}\r\n`, '*2\r\n$1\r\n0\r\n*1\r\n$1\r\nk\r\n'],
    )
    assert.ok(putsOf(client, () => client.run('RENAME', 'k', 'other')) < 4)
    client.run('COPY', 'other', 'k')
    client.run('MOVE', 'other', 1)
    assert.equal(client.run('DUMP', 'k'), dump)
    for (const words of [
      ['SET', 'k', 'v'],
      ['PEXPIRE', 'k', 5],
      ['RESTORE', 'k', 0, bytesIn(dump), 'REPLACE'],
    ]) {
      make()
      client.run(...words)
    }
    make()
    client.nowMs += 5
    client.expireDue()
    client.run('DEL', 'k')
    client.database = 1
    assert.equal(client.run('DUMP', 'other'), dump)
    removeAll(client, 'other')
  })
}

test('R7: a hash that is too large for a dump is refused in the words of released programs', () => {
  const client = new EngineClient(undefined, undefined, ERROR_TEXTS_LEVEL - 1)
  const long = Buffer.alloc(14 * 1024 * 1024)
  for (const name of 'abcde') {
    client.run('HSET', 'h', name, long)
    client.run('RPUSH', 'l', long)
  }
  const refusal = 'the key holds too much for one dump: read it with HSCAN or SSCAN, and write it in parts'
  assert.ok(client.run('DUMP', 'h').includes(refusal))
  client.engine.raiseLevel(ERROR_TEXTS_LEVEL)
  assert.match(client.run('DUMP', 'l'), /the dump would exceed .*LRANGE/)
})
