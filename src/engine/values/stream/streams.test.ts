/** Tests of stream behaviour that the differential tests miss: clocks, trimming and limits. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { limits } from '../../../protocol/limits.ts'
import { EngineClient, type TestArgument } from '../../../testing/engine/engine-client.ts'
import { assertSameRevision, script } from '../../../testing/engine/engine-script.ts'
import { CONSUMER_GROUPS_LEVEL, ORDERS_LEVEL } from '../../history/versions.ts'

const NOW_MS = 1_700_000_000_000

/** Adds entries with ids 'from-1' and so on. */
function fill(client: EngineClient, key: string, from: number, count: number, value = 'v'): void {
  for (let i = 0; i < count; i += 1_000) {
    const ids = Array.from({ length: Math.min(1_000, count - i) }, (_, at) => `${from + i + at}-1`)
    client.transaction(ids.map((id) => ['XADD', key, id, 'f', value]))
  }
}

describe('R12: ids that XADD makes', () => {
  test('show the time of clocks, and never go back with them', () => {
    const client = new EngineClient(undefined, NOW_MS)
    const { engine } = client
    const add = (): string => client.run('XADD', 'a', '*', 'f', 'v')
    const id = (text: string): string => `$${text.length}\r\n${text}\r\n`
    assert.equal(add(), id(`${NOW_MS}-0`))
    assert.equal(add(), id(`${NOW_MS}-1`))
    client.nowMs += 5_000
    engine.setWallTime(client.nowMs, NOW_MS + 3_605_000)
    assert.equal(add(), id(`${NOW_MS + 3_605_000}-0`))
    client.nowMs += 1_000
    engine.setWallTime(client.nowMs, NOW_MS + 6_000)
    assert.equal(add(), id(`${NOW_MS + 3_605_000}-1`))
    assert.equal(client.run('XADD', 'b', '*', 'f', 'v'), id(`${NOW_MS + 6_000}-0`))
  })

  test('follow an id that was named, however late it is', () => {
    script([
      [
        'XADD a 18446744073709551614-18446744073709551615 f v',
        '$41\r\n18446744073709551614-18446744073709551615',
      ],
      ['XADD a * f v', '$22\r\n18446744073709551615-0'],
      ['XSETID a 18446744073709551615-18446744073709551615', '+OK'],
      ['XADD a * f v', '-ERR The stream has exhausted the last possible ID, unable to add more items'],
      ['XLEN a', ':2'],
    ])
  })
})

describe('trimming', () => {
  test('with ~ takes groups as Redis would hold them together', () => {
    const client = new EngineClient()
    fill(client, 'a', 1, 250)
    const trimmed = (...words: TestArgument[]): number => Number(client.run('XTRIM', 'a', ...words).slice(1))
    assert.equal(trimmed('MAXLEN', '~', 151), 0)
    assert.equal(trimmed('MAXLEN', '~', 150), 100)
    assert.equal(trimmed('MINID', '~', 200), 0)
    assert.equal(trimmed('MINID', '~', 201), 100)
    assert.equal(trimmed('MAXLEN', '~', 0, 'LIMIT', 49), 0)
    assert.equal(client.internal('settings', 'stream-node-max-entries', 20), '+OK\r\n')
    assert.equal(trimmed('MAXLEN', '~', 10), 40)
    assert.equal(trimmed('MAXLEN', '~', 0), 10)
    assert.equal(client.run('XLEN', 'a'), ':0\r\n')
    fill(client, 'a', 1_000, 20, 'x'.repeat(2_000))
    assert.equal(client.internal('settings', 'stream-node-max-bytes', 10_000), '+OK\r\n')
    assert.equal(trimmed('MAXLEN', '~', 11), 8)
  })

  test('of all but a few entries keeps these, their expiry and the numbers of the stream', () => {
    const client = new EngineClient()
    fill(client, 'a', 1, 1_500, 'long '.repeat(60))
    client.run('EXPIRE', 'a', 100)
    client.run('XDEL', 'a', '7-1')
    const last = client.run('XREVRANGE', 'a', '+', '-', 'COUNT', 5)
    assert.equal(client.run('XTRIM', 'a', 'MAXLEN', 5), ':1494\r\n')
    assert.equal(client.run('XREVRANGE', 'a', '+', '-'), last)
    assert.equal(client.run('TTL', 'a'), ':100\r\n')
    const info = client.run('XINFO', 'STREAM', 'a')
    assert.match(info, /last-generated-id\r\n\$6\r\n1500-1\r\n.*max-deleted-entry-id\r\n\$3\r\n7-1\r\n/s)
    assert.match(info, /entries-added\r\n:1500\r\n.*recorded-first-entry-id\r\n\$6\r\n1496-1\r\n/s)
    client.run('DEL', 'a')
    client.runCollectionGc()
    assert.equal(client.store.size, 0)
  })

  test('C13: with ~ takes what one command may, and the rest when it is asked again', () => {
    const client = new EngineClient()
    fill(client, 'a', 1, 23_000)
    const trim = (...words: TestArgument[]): string => client.run('XTRIM', 'a', ...words)
    assert.equal(trim('MAXLEN', '~', 12_000, 'LIMIT', 0), ':10000\r\n')
    assert.equal(trim('MAXLEN', '~', 12_000, 'LIMIT', 0), ':1000\r\n')
    assert.equal(trim('MAXLEN', '~', 0, 'LIMIT', 0), ':12000\r\n')
  })
})

test('a stream without entries stays a key, and remembers its last id', () => {
  script([
    ['XADD a MAXLEN 0 5-1 f v', '$3\r\n5-1'],
    ['EXISTS a', ':1'],
    ['XLEN a', ':0'],
    ['XADD a 5-1 f v', '-ERR The ID specified in XADD is equal or smaller than the target stream top item'],
    ['XADD a 5-* f v', '$3\r\n5-2'],
    ['XDEL a 5-2', ':1'],
    ['TYPE a', '+stream'],
    ['COPY a b', ':1'],
    ['RENAME b c', '+OK'],
    ['XADD c 5-2 f v', '-ERR The ID specified in XADD is equal or smaller than the target stream top item'],
    ['DEL a c', ':2'],
  ])
})

test('R11: what changes nothing is no revision', () => {
  const client = script([['XADD a 5-1 f v', '$3\r\n5-1']])
  assertSameRevision(client, [
    'XADD a 5-1 f v',
    'XADD b NOMKSTREAM * f v',
    'XADD b 0 f v',
    'XDEL a 5-2',
    'XTRIM a MAXLEN 1',
    'XTRIM a MAXLEN ~ 1',
    'XSETID a 4',
    'XSETID b 4',
  ])
})

test('R20: an entry ends where values do', () => {
  const client = new EngineClient()
  const half = Buffer.alloc(limits.valueBytes / 2)
  assert.equal(client.run('XADD', 'a', '1', 'f', half), '$3\r\n1-0\r\n')
  assert.match(
    client.run('XADD', 'a', '2', 'f', half, 'g', half),
    /^-.*entry is 16777\d+ bytes, limit is 16777216/,
  )
  assert.equal(client.run('XLEN', 'a'), ':1\r\n')
})

test('R7: how many entries ~ takes is set from the level of streams on', () => {
  const set = (level: number) =>
    new EngineClient(undefined, 1_000, level).internal('settings', 'stream-node-max-bytes', 9)
  assert.equal(set(ORDERS_LEVEL), '+OK\r\n')
  assert.equal(set(ORDERS_LEVEL - 1), "-ERR invalid value of setting 'stream-node-max-bytes'\r\n")
})

describe('scripts', () => {
  const call = (words: string): string =>
    `return redis.call(${words.replace(/[^ ]+/g, "'$&',").replace(/,$/, '')})`

  test('read streams, and never wait', () => {
    const entries = '*1\r\n*2\r\n$1\r\na\r\n*1\r\n*2\r\n$3\r\n5-1\r\n*2\r\n$1\r\nf\r\n$1\r\nv'
    script([
      ['XADD a 5-1 f v', '$3\r\n5-1'],
      [['EVAL', call('XREAD STREAMS a 0'), '0'], entries],
      [['EVAL', call('XREAD BLOCK 0 STREAMS a $'), '0'], '$-1'],
      [['EVAL', `redis.setresp(3) ${call('XREAD STREAMS a 0')}['map']['a'][1][1]`, '0'], '$3\r\n5-1'],
    ])
  })

  test('are told that there are no consumer groups below their cluster version', () => {
    for (const [words, name] of [
      ['XGROUP CREATE a g 0', 'XGROUP'],
      ['xinfo groups a', 'XINFO GROUPS'],
      ['XREADGROUP GROUP g c STREAMS a >', 'XREADGROUP'],
    ] as const) {
      const reply = new EngineClient(undefined, 1_000, CONSUMER_GROUPS_LEVEL - 1).run(
        'EVAL',
        call(words),
        '0',
      )
      assert.match(reply, new RegExp(`^-ERR ${name} is not supported yet: streams have no consumer groups`))
    }
    const before = new EngineClient(undefined, 1_000, ORDERS_LEVEL - 1).run('EVAL', call('XACK a g 1'), '0')
    assert.match(before, /^-ERR Unknown Redis command called from script/)
  })
})
