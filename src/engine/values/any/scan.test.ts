/** Tests of SCAN: paging over a store, and invalid arguments. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { SeededRandom } from '../../../lib/random.ts'
import { limits } from '../../../protocol/limits.ts'
import { EngineClient, type TestArgument } from '../../../testing/engine/engine-client.ts'
import { MapStore } from '../../../testing/storage/map-store.ts'
import { LEGACY_LIMITS } from '../../history/limits.ts'
import { LEASES_LEVEL } from '../../history/versions.ts'
import { CURSOR_END, encodeRandomStart } from './scan.ts'

/** Runs SCAN to completion and returns the keys of each page. */
function scan(client: EngineClient, ...options: TestArgument[]): string[][] {
  const pages: string[][] = []
  for (let cursor = CURSOR_END; ;) {
    const [next, ...keys] = page(client, cursor, options)
    pages.push(keys)
    cursor = next as string
    if (cursor === CURSOR_END) return pages
  }
}

/** The next cursor, then the keys. */
function page(client: EngineClient, cursor: string, options: readonly TestArgument[]): string[] {
  return strings(Buffer.from(client.run('SCAN', Buffer.from(cursor, 'latin1'), ...options), 'latin1'))
}

/** Every string in a reply, in order. */
function strings(reply: Buffer): string[] {
  const found: string[] = []
  let at = 0
  while (at < reply.length) {
    const line = reply.indexOf('\r\n', at)
    const size = Number(reply.toString('latin1', at + 1, line))
    const isString = reply[at] === 0x24 && size >= 0
    if (isString) found.push(reply.toString('latin1', line + 2, line + 2 + size))
    at = isString ? line + size + 4 : line + 2
  }
  return found
}

function fill(count: number): EngineClient {
  const client = new EngineClient()
  for (let i = 0; i < count; i++) client.run('SET', `key:${String(i).padStart(3, '0')}`, 'x')
  return client
}

describe('SCAN', () => {
  test('gives every key once, in pages of COUNT', () => {
    const client = fill(25)
    const pages = scan(client)
    assert.deepEqual(
      pages.map((keys) => keys.length),
      [10, 10, 5],
    )
    assert.equal(new Set(pages.flat()).size, 25)
    assert.deepEqual(scan(client, 'COUNT', 7).flat(), pages.flat())
    assert.equal(scan(client, 'count', '9223372036854775807').length, 1)
  })

  test('ends with an empty page when the last one was full', () => {
    assert.deepEqual(
      scan(fill(20)).map((keys) => keys.length),
      [10, 10, 0],
    )
    assert.deepEqual(scan(fill(0)), [[]])
  })

  test('gives the empty key and keys of any bytes', () => {
    const client = new EngineClient()
    const keys = ['', '\0', '\0\0', 'a', 'a\0', '\xff', '\xff\xff']
    for (const key of keys) client.run('SET', key, 'x')
    assert.deepEqual(scan(client, 'COUNT', 1).flat(), keys)
  })

  test('keeps to its database, and goes on in the new one after a flush', () => {
    const client = fill(12)
    client.database = 1
    assert.deepEqual(scan(client), [[]])
    client.run('SET', 'other', 'x')
    assert.deepEqual(scan(client), [['other']])
    client.database = 0
    client.run('FLUSHALL')
    client.run('MSET', 'key:000', 'x', 'key:500', 'x')
    assert.deepEqual(page(client, 'kkey:009\0', []), [CURSOR_END, 'key:500'])
  })

  test('MATCH and TYPE filter what COUNT looked at', () => {
    const client = fill(25)
    assert.deepEqual(scan(client, 'MATCH', 'key:01?'), [[], scan(client)[1], []])
    assert.deepEqual(scan(client, 'MATCH', '*', 'TYPE', 'String').flat().length, 25)
    assert.deepEqual(scan(client, 'TYPE', 'hash').flat(), [])
    client.run('SET', '', 'x')
    assert(scan(client, 'MATCH', '*').flat().includes(''))
  })

  test('R12: leaves out keys that are due', () => {
    const client = fill(3)
    client.run('PEXPIRE', 'key:001', '10')
    assert.equal(scan(client).flat().length, 3)
    client.nowMs += 10
    assert.deepEqual(scan(client).flat(), ['key:000', 'key:002'])
  })

  test('looks at no more than limits.scanRows keys at once', () => {
    const client = new EngineClient()
    const pairs = Array.from({ length: limits.scanRows + 1 }, (_, i) => [`k${i}`, 'x'])
    client.run('MSET', ...pairs.flat())
    assert.deepEqual(
      scan(client, 'COUNT', '999999').map((keys) => keys.length),
      [limits.scanRows, 1],
    )
  })

  test('refuses wrong options and cursors as Redis does', () => {
    const client = new EngineClient()
    const syntax = '-ERR syntax error\r\n'
    const integer = '-ERR value is not an integer or out of range\r\n'
    for (const [options, reply] of [
      [['0', 'COUNT'], syntax],
      [['0', 'COUNT', '0'], syntax],
      [['0', 'COUNT', '-5'], syntax],
      [['0', 'COUNT', 'x'], integer],
      [['0', 'MATCH'], syntax],
      [['0', 'FOO', 'x'], syntax],
      [['17'], '-ERR invalid cursor\r\n'],
      [[''], '-ERR invalid cursor\r\n'],
    ] as const) {
      assert.equal(client.run('SCAN', ...options), reply)
    }
  })

  test('R20: a page of limits.scanRows keys of the largest size stays within a frame', () => {
    assert(limits.scanRows * limits.keyBytes < limits.frameBytes)
  })
})

describe('beside other commands', () => {
  test('a transaction sees its own changes in their order, whatever misses', () => {
    const store = new MapStore({ random: new SeededRandom(7), missShare: 0 })
    const client = new EngineClient(store)
    client.run('MSET', 'a', '1', 'b', '1', 'c', '1', 'd', '1')
    store.missShare = 0.5
    for (let round = 0; round < 20; round++) {
      const reply = client.transaction([
        ['SET', 'bb', '1'],
        ['DEL', 'a', 'd'],
        ['KEYS', '*'],
        ['SCAN', '0', 'COUNT', '2'],
        ['FLUSHDB'],
        ['KEYS', '*'],
        ['MSET', 'a', '1', 'b', '1', 'c', '1', 'd', '1'],
      ])
      assert.equal(
        reply,
        '*7\r\n+OK\r\n:2\r\n*3\r\n$1\r\nb\r\n$2\r\nbb\r\n$1\r\nc\r\n' +
          '*2\r\n$4\r\nkbb\0\r\n*2\r\n$1\r\nb\r\n$2\r\nbb\r\n+OK\r\n*0\r\n+OK\r\n',
      )
    }
    assert(store.misses > 0)
  })

  test('C13, before the cost meter: KEYS over too many keys undoes its transaction', () => {
    const client = new EngineClient(undefined, undefined, LEASES_LEVEL)
    for (let i = 0; i <= LEGACY_LIMITS.transactionRows; i += 5_000) {
      const pairs = Array.from({ length: 5_000 }, (_, j) => [`k${i + j}`, 'x'])
      client.run('MSET', ...pairs.flat())
    }
    const reply = client.transaction([
      ['SET', 'new', '1'],
      ['KEYS', 'k1*'],
    ])
    assert.match(reply, /^-ERR .*more than 65536 rows in one step.*SCAN/)
    assert.equal(client.run('EXISTS', 'new'), ':0\r\n')
    assert.match(client.run('KEYS', 'k12'), /^\*1\r\n/)
  })

  test('scripts go through keys', () => {
    const client = fill(25)
    const script = `local all, cursor = 0, '0'
      repeat
        local page = redis.call('SCAN', cursor, 'COUNT', 7)
        cursor, all = page[1], all + #page[2]
      until cursor == '0'
      return {all, #redis.call('KEYS', 'key:01*')}`
    assert.equal(client.run('EVAL', script, '0'), '*2\r\n:25\r\n:10\r\n')
  })
})

describe('RANDOMKEY', () => {
  test('takes a living key from its place on, and goes round the end', () => {
    const client = fill(5)
    client.run('PEXPIRE', 'key:004', '10')
    client.nowMs += 10
    const at = (key: string, rows: number, draw: number) => {
      return strings(Buffer.from(client.run('RANDOMKEY', encodeRandomStart(Buffer.from(key), rows, draw))))[0]
    }
    assert.deepEqual(
      [at('key:002', 1, 0), at('key:002', 2, 1), at('key:002', 2, 2), at('key:004', 3, 1), at('z', 1, 5)],
      ['key:002', 'key:003', 'key:002', 'key:001', 'key:000'],
    )
    client.run('FLUSHALL')
    assert.equal(at('key:002', 1, 0), undefined)
  })
})
