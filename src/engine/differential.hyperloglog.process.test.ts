/** Differential test of HyperLogLogs against a real redis-server: replies and stored bytes must be identical. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { EngineClient, TestArgument } from '../testing/engine/engine-client.ts'
import { HyperLogLogGenerator } from '../testing/engine/hyperloglog-generator.ts'
import { commandCount, describeWithRedis } from '../testing/engine/redis-oracle.ts'
import { asSent } from '../testing/engine/sent-reply.ts'
import { extendedTest } from '../testing/extended.ts'
import {
  EMPTY_HYPERLOGLOG,
  encodeDense,
  HEADER_SIZE,
  markCountStale,
  REGISTERS,
} from './values/hyperloglog/format.ts'

const COMMANDS = commandCount(800)
type Words = TestArgument[]

/** Counts a copy, so that Redis does not cache the count in the original. */
function count(key: string): Words[] {
  return [
    ['DEL', 'copy'],
    ['COPY', key, 'copy'],
    ['PFCOUNT', 'copy'],
  ]
}

const header = Buffer.from(EMPTY_HYPERLOGLOG.subarray(0, HEADER_SIZE))
markCountStale(header)

describeWithRedis('HyperLogLogs answer as those of redis-server', '7.4', [], (redis) => {
  const begin = (seed: number, maxBytes = 3_000): Promise<EngineClient> =>
    redis.begin(seed, { settings: ['hll-sparse-max-bytes', String(maxBytes)] })
  const compare = (client: EngineClient, commands: readonly Words[]): Promise<void> =>
    redis.compare(client, commands, (_words, ours, theirs, what) =>
      assert.equal(ours, theirs, what.slice(0, 200)),
    )

  for (const [seed, maxBytes, elementsMax] of [
    [1, 3_000, 150],
    [2, 100, 6],
    [3, 0, 2],
  ] as const) {
    test(`to ${COMMANDS} random commands with hll-sparse-max-bytes ${maxBytes}`, async () => {
      const script = new HyperLogLogGenerator(seed, elementsMax)
      const commands = Array.from({ length: COMMANDS }, (_, i): Words[] => {
        if (i % 50 === 0)
          return [['PFDEBUG', script.draw.pick(['DECODE', 'TODENSE', 'GETREG']), script.key()]]
        return i % 5 === 0 ? count(script.key()) : [script.command()]
      })
      await compare(await begin(seed, maxBytes), commands.flat())
    })
  }

  for (const maxBytes of [3_000, 100_000]) {
    extendedTest(
      `while one value grows to 40 000 elements with hll-sparse-max-bytes ${maxBytes}`,
      async () => {
        const commands = Array.from({ length: 40 }, (_, round): Words[] => [
          ['PFADD', 'a', ...Array.from({ length: 1_000 }, (_, i) => `${round}:${i}`)],
          ['GET', 'a'],
          ...count('a'),
          ['PFMERGE', `merged${round % 7}`, 'a'],
          ['GET', `merged${round % 7}`],
        ])
        await compare(await begin(4, maxBytes), commands.flat())
      },
    )
  }

  test('to elements whose rank is at or above the limit of the sparse encoding', async () => {
    const client = await begin(5)
    for (const [rank, hex] of [
      [32, '5d6168bf3afec00a'],
      [33, '348174b23cd8114b'],
      [51, '19c2691fccd06006'],
    ] as const) {
      await compare(client, [
        ['PFADD', rank, 'x', Buffer.from(hex, 'hex'), 'y'],
        ['GET', rank],
      ])
      assert.equal(client.run('PFDEBUG', 'ENCODING', rank), rank > 32 ? '+dense\r\n' : '+sparse\r\n')
    }
  })

  test('to registers that no real set reaches, and to a count that Redis cached', async () => {
    const { draw } = new HyperLogLogGenerator(6)
    const ranks = [0, 1, 20, 38, 45, 49, 50, 51, 52, 63].flatMap((rank) => [
      () => rank,
      () => draw.below(rank + 1),
      () => (draw.below(3) === 0 ? 51 : rank),
    ])
    const values = ranks.map((rankOf) => encodeDense(header, Uint8Array.from({ length: REGISTERS }, rankOf)))
    values.push(Buffer.from(EMPTY_HYPERLOGLOG).fill(0x7f, 8, HEADER_SIZE))
    const commands = values.flatMap((value): Words[] => [
      ['SET', 'a', value],
      ...count('a'),
      ['PFCOUNT', 'a', 'none'],
      ['PFADD', 'a', 'x'],
      ['GET', 'a'],
    ])
    await compare(await begin(6), commands)
  })

  test('to corrupted values and other types', async () => {
    const script = new HyperLogLogGenerator(7)
    const { draw } = script
    const commands = Array.from({ length: COMMANDS / 2 }, (): Words[] => [
      ['DEL', 'a', 'b'],
      ['PFADD', 'a', ...draw.times(30, script.element)],
      draw.pick([
        ['SETRANGE', 'a', draw.below(8), script.element().slice(0, 1)],
        ['SETRANGE', 'a', HEADER_SIZE + draw.below(40), script.element().slice(0, 2)],
        ['APPEND', 'a', script.element()],
        ['SET', 'a', header.subarray(0, HEADER_SIZE - draw.below(2))],
        ['SORT', 'none', 'STORE', 'a'],
        ['SADD', 'b', 'member'],
      ]),
      ...count('a'),
      ['PFCOUNT', 'b', 'a'],
      ['PFMERGE', 'b', 'a'],
      ['GET', 'b'],
      ['PFADD', 'a', script.element()],
      ['PFDEBUG', 'TODENSE', 'a'],
    ])
    await compare(await begin(7), commands.flat())
  })

  test('in transactions and scripts', async () => {
    const script = new HyperLogLogGenerator(8, 20)
    const client = await begin(8, 200)
    for (let round = 0; round < 30; round++) {
      const commands = Array.from({ length: 8 }, () => script.command())
      assert.equal(asSent(client.transaction(commands), 2), await redis.transaction(commands))
      await compare(client, [['EVAL', 'return redis.pcall(unpack(ARGV))', 0, ...script.command()]])
    }
  })
})
