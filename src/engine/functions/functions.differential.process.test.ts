/** Differential test of functions: replies must equal those of redis-server, and dumps must be exchangeable. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ByteWriter } from '../../lib/byte-writer.ts'
import type { TestArgument } from '../../testing/engine/engine-client.ts'
import { functionCases, libraryCode } from '../../testing/engine/function-cases.ts'
import { describeWithRedis } from '../../testing/engine/redis-oracle.ts'
import { asSent, bytesIn } from '../../testing/engine/sent-reply.ts'
import { finishDump } from '../values/any/rdb/dump-format.ts'
import { encodeLibraries } from './function-dump.ts'

function assertSame(_words: unknown, ours: string, theirs: string, what: string): void {
  assert.equal(ours, theirs, what)
}

function dumpOf(...codes: string[]): Buffer {
  return encodeLibraries(codes.map((code) => Buffer.from(code)))
}

function withFooter(...bytes: number[]): Buffer {
  const writer = new ByteWriter()
  writer.raw(Buffer.from(bytes))
  return finishDump(writer, 10)
}

describeWithRedis('functions', '7.4', [], (redis) => {
  for (const protocol of [2, 3] as const) {
    test(`commands get the replies of redis-server in RESP${protocol}`, async () => {
      await redis.compare(
        await redis.begin(protocol, { protocol, missShare: 0.3 }),
        functionCases,
        assertSame,
      )
    })
  }

  test('a transaction sees its own libraries', async () => {
    const client = await redis.begin(1)
    const commands = [
      ['FUNCTION', 'LOAD', libraryCode('a', { f: 'return 1' })],
      ['FCALL', 'f', 0],
      ['FUNCTION', 'LOAD', 'REPLACE', libraryCode('a', { f: 'return 2' })],
      ['FUNCTION', 'LOAD', libraryCode('b', { f: 'return 3' })],
      ['FCALL', 'f', 0],
      ['FUNCTION', 'LIST', 'WITHCODE'],
      ['FUNCTION', 'FLUSH'],
      ['FCALL', 'f', 0],
      ['FUNCTION', 'STATS'],
    ]
    assert.equal(asSent(client.transaction(commands), 2), await redis.transaction(commands))
  })

  test('FUNCTION RESTORE follows its policy, and changes nothing if it fails', async () => {
    const client = await redis.begin(2, { missShare: 0.5 })
    const [a, b] = [libraryCode('a', { f: 'return 10' }), libraryCode('b', { g: 'return 20' })]
    const payloads = [
      dumpOf(),
      dumpOf(a, b),
      dumpOf(b),
      dumpOf(b, b),
      dumpOf(b, libraryCode('c', { f: 'return 30' })),
      dumpOf(b, libraryCode('c', { g: 'return 30' })),
      dumpOf(libraryCode('a', { g: 'return 40' }), libraryCode('c', { f: 'return 50' })),
      dumpOf(b, '#!lua name=c\nbad syntax'),
      withFooter(0xf6),
      withFooter(0, 1, 65),
      withFooter(0xf5, 60, 65),
    ]
    const commands = payloads.flatMap((payload) =>
      [[], ['APPEND'], ['replace'], ['FLUSH']].flatMap((policy): TestArgument[][] => [
        ['FUNCTION', 'FLUSH'],
        ['FUNCTION', 'LOAD', libraryCode('a', { f: 'return 1' })],
        ['FUNCTION', 'RESTORE', payload, ...policy],
        ['FCALL', 'f', 0],
        ['FCALL', 'g', 0],
        ['FUNCTION', 'STATS'],
      ]),
    )
    await redis.compare(client, commands, assertSame)
  })

  test('a dump goes to redis-server and comes back compressed', async () => {
    const client = await redis.begin(3)
    client.run('FUNCTION', 'LOAD', libraryCode('a', { f: `return '${'long '.repeat(500)}'` }))
    client.run('FUNCTION', 'LOAD', libraryCode('b', { 'g no-writes': 'return 2' }))
    const listed = client.run('FUNCTION', 'LIST', 'WITHCODE')
    const ours = bytesIn(client.run('FUNCTION', 'DUMP'))
    assert.equal(await redis.client.text('FUNCTION', 'RESTORE', ours, 'FLUSH'), '+OK\r\n')
    const theirs = bytesIn(await redis.client.text('FUNCTION', 'DUMP'))
    assert.ok(theirs.length < ours.length / 2)
    client.run('FUNCTION', 'FLUSH')
    assert.equal(client.run('FUNCTION', 'RESTORE', theirs), '+OK\r\n')
    assert.equal(client.run('FUNCTION', 'LIST', 'WITHCODE'), listed)
  })
})
