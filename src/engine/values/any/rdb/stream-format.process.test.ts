/** Tests of stream dumps: round trips, exchange with Redis in both directions, and rejection of corrupt input. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ByteWriter } from '../../../../lib/byte-writer.ts'
import { crc64 } from '../../../../lib/crc64.ts'
import { SeededRandom } from '../../../../lib/random.ts'
import { EngineClient, type TestArgument } from '../../../../testing/engine/engine-client.ts'
import { describeWithRedis } from '../../../../testing/engine/redis-oracle.ts'
import { bytesIn } from '../../../../testing/engine/sent-reply.ts'
import { comparable, StreamGenerator } from '../../../../testing/engine/stream-generator.ts'
import { ORDERS_LEVEL } from '../../../history/versions.ts'
import { ListpackWriter } from './listpack-writer.ts'
import { writeLength, writeString } from './rdb-string.ts'

const KEYS = ['a', 'b', 'c', 'now', 'rough']
const ASKED = [(key: string) => ['XINFO', 'STREAM', key], (key: string) => ['XRANGE', key, '-', '+']]

/** A dump with this body and a valid footer. */
function sealed(body: Buffer): Buffer {
  const bytes = Buffer.concat([body, Buffer.from([10, 0])])
  return Buffer.concat([bytes, crc64(bytes)])
}

/** Builds streams of many shapes. The returned keys omit streams that no longer exist. */
function filled(seed: number): { client: EngineClient; keys: string[] } {
  const client = new EngineClient()
  const script = new StreamGenerator(seed)
  for (let i = 0; i < 2_000; i++) {
    const words = script.command()
    if (words[0] !== 'DEL') client.run(...words)
  }
  client.run('XADD', 'b', 'MAXLEN', 0, '*', 'f', 'v')
  return { client, keys: KEYS.filter((key) => client.run('TYPE', key) === '+stream\r\n') }
}

for (const version of ['', '7.4']) {
  describeWithRedis(`redis-server ${version}`, version, ['--sanitize-dump-payload', 'yes'], (redis) => {
    test('takes streams that are dumped here, and gives them back', async () => {
      const { client, keys } = filled(71)
      assert.deepEqual(keys, KEYS)
      for (const key of keys) {
        const dump = bytesIn(client.run('DUMP', key))
        assert.equal(await redis.client.text('RESTORE', key, 0, dump), '+OK\r\n')
        const theirs = bytesIn(await redis.client.command('DUMP', key))
        assert.equal(client.run('RESTORE', 'back', 0, theirs, 'REPLACE'), '+OK\r\n')
        for (const ask of ASKED) {
          await redis.client.command('HELLO', 3)
          const expected = comparable(client.run(...ask(key)))
          assert.equal(comparable(client.run(...ask('back'))), expected)
          assert.equal(comparable(await redis.client.text(...ask(key))), expected.replaceAll('$-1', '_'))
        }
      }
    })

    test('takes values at whose lengths its listpacks change their form', async () => {
      // An element is 1, 2 or 5 bytes longer than its text, and is followed by that size at 7 bits per byte.
      for (const length of [64, 126, 4_096, 2 ** 14 - 6, 2 ** 21 - 6].flatMap((n) => [n - 1, n, n + 1])) {
        const client = new EngineClient()
        client.run('XADD', 'k', '1-1', 'f', Buffer.alloc(length, 'v'))
        const dump = bytesIn(client.run('DUMP', 'k'))
        assert.equal(await redis.client.text('RESTORE', 'edge', 0, dump, 'REPLACE'), '+OK\r\n', `${length}`)
        assert.equal(client.run('RESTORE', 'back', 0, dump), '+OK\r\n', `${length}`)
      }
    })
  })
}

test('a stream of Redis 6 has its numbers from its entries', () => {
  // The first of two entries with the same name, the second deleted, the third with two names.
  const elements = '0201 0101 0101 8166 02 0001 0201 0001 0001 8176 02 0401 0301 0101 0001 8177 02 0401'
  const third = '0001 0201 0301 0201 8166 02 0501 8167 02 0601 0801'
  const packed = Buffer.from(`${elements}${third}`.replaceAll(' ', ''), 'hex')
  const listpack = Buffer.concat([Buffer.from([packed.length + 7, 0, 0, 0, 22, 0]), packed, Buffer.of(0xff)])
  const id = Buffer.from('00000000000000050000000000000001', 'hex')
  const body = Buffer.concat([
    Buffer.of(15, 1, 16),
    id,
    Buffer.of(listpack.length),
    listpack,
    // Two entries, the last id, no group.
    Buffer.of(2, 9, 1, 0),
  ])
  const client = new EngineClient()
  assert.equal(client.run('RESTORE', 'k', 0, sealed(body)), '+OK\r\n')
  const entries =
    '*2\r\n*2\r\n$3\r\n5-1\r\n*2\r\n$1\r\nf\r\n$1\r\nv\r\n*2\r\n$3\r\n7-4\r\n*4\r\n$1\r\nf\r\n$1\r\n5\r\n$1\r\ng\r\n$1\r\n6\r\n'
  assert.equal(client.run('XRANGE', 'k', '-', '+'), entries)
  assert.match(
    client.run('XINFO', 'STREAM', 'k'),
    /last-generated-id\r\n\$3\r\n9-1\r\n.*entries-added\r\n:2\r\n/s,
  )
})

test('R7: they are none before the level of streams', () => {
  const { client } = filled(72)
  const dump = bytesIn(client.run('DUMP', 'a'))
  const restore = (level: number) =>
    new EngineClient(undefined, undefined, level).run('RESTORE', 'k', 0, dump)
  assert.equal(restore(ORDERS_LEVEL), '+OK\r\n')
  assert.equal(restore(ORDERS_LEVEL - 1), '-ERR Bad data format\r\n')
})

test('cut and changed dumps are read or refused, and nothing else happens', () => {
  const random = new SeededRandom(73)
  const { client } = filled(73)
  client.run('XTRIM', 'a', 'MAXLEN', 5)
  const dump = bytesIn(client.run('DUMP', 'a'))
  let taken = 0
  for (let round = 0; round < 400; round++) {
    const body = Buffer.from(
      dump.subarray(0, dump.length - 10 - (random.below(4) === 0 ? random.below(8) : 0)),
    )
    // Keep the type in the first byte: dump-format.test.ts covers the other types.
    for (let i = random.below(3); i >= 0; i--) body[1 + random.below(body.length - 1)] = random.below(256)
    const other = new EngineClient()
    const reply = other.run('RESTORE', 'k', 0, sealed(body))
    if (reply !== '+OK\r\n') {
      assert.match(reply, /^-ERR Bad data format|: RESTORE accepts at most/)
      continue
    }
    taken++
    const words: TestArgument[][] = [
      ['XRANGE', 'k', '-', '+'],
      ['XADD', 'k', '*', 'f', 'v'],
      ['XTRIM', 'k', 'MAXLEN', 1],
    ]
    for (const one of words) other.run(...one)
    assert.match(other.run('XLEN', 'k'), /^:[01]\r\n$/)
  }
  assert(taken > 5)
})

test('long names that many entries share are refused: here each has its own', () => {
  const dump = (names: number) => {
    const entries = 80
    const listpack = new ListpackWriter()
    for (const number of [entries, 0, 1]) listpack.integer(number)
    listpack.text(Buffer.alloc(names, 'n'))
    listpack.integer(0)
    for (let i = 1; i <= entries; i++) {
      for (const number of [2, i, 0]) listpack.integer(number)
      listpack.text(Buffer.from('v'))
      listpack.integer(4)
    }
    const writer = new ByteWriter()
    writer.u8(19)
    writeLength(writer, 1)
    writeString(writer, Buffer.alloc(16))
    writeString(writer, listpack.finish())
    for (const number of [entries, entries, 0, 1, 0, 0, 0, entries, 0]) writeLength(writer, number)
    return sealed(writer.finish())
  }
  const client = new EngineClient()
  assert.equal(client.run('RESTORE', 'k', 0, dump(1_000)), '+OK\r\n')
  assert.equal(client.run('XLEN', 'k'), ':80\r\n')
  assert.match(client.run('RESTORE', 'l', 0, dump(1_000_000)), /: RESTORE accepts at most/)
})

test('C13: fields and deleted entries count, however short they are', () => {
  const dump = (nodes: number) => {
    const fields = 90_000
    const writer = new ByteWriter()
    const head = new ListpackWriter()
    // No live entries, one deleted entry, and no shared field names.
    for (const number of [0, 1, 0, 0, 1, 0, 0, fields]) head.integer(number)
    const empty = Buffer.alloc(2 * (2 * fields + 1), '8001', 'hex')
    const listpack = Buffer.concat([head.finish().subarray(0, -1), empty, Buffer.of(0xff)])
    listpack.writeUInt32LE(listpack.length)
    writer.u8(19)
    writeLength(writer, nodes)
    for (let i = 0; i < nodes; i++) for (const part of [Buffer.alloc(16), listpack]) writeString(writer, part)
    writer.raw(Buffer.alloc(9))
    return sealed(writer.finish())
  }
  const client = new EngineClient()
  assert.equal(client.run('RESTORE', 'k', 0, dump(1)), '+OK\r\n')
  assert.match(client.run('RESTORE', 'l', 0, dump(6)), /: RESTORE accepts at most/)
})
