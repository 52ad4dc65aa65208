/**
 * Differential test of strings, bitmaps, keys and databases against a real redis-server 7.0 with the same value size
 * limit. Replies must be byte-identical, with these exceptions:
 *
 * - BITCOUNT and BITPOS of an absent key: Kvorum and Redis 7.2 reject invalid ranges; 7.0 does not check them.
 * - OBJECT is tested separately. ENCODING depends only on the value here, so a short string that was changed in place
 *   is 'embstr' instead of 'raw'. REFCOUNT is always 1, and IDLETIME is refused.
 * - LCS of strings whose table is too large: our limit is smaller (R20).
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../lib/random.ts'
import { limits } from '../protocol/limits.ts'
import type { EngineClient, TestArgument } from '../testing/engine/engine-client.ts'
import { describeWithRedis, isQueued, SAME_VALUE_LIMIT } from '../testing/engine/redis-oracle.ts'
import { StringGenerator } from '../testing/engine/string-generator.ts'
import { commandTable } from './commands/command-table.ts'

const COMMANDS = 6_000
const SEEDS = [1, 2, 3]
const TRANSACTIONS = 200
const SUMS = 3_000
/** Redis 7.2 gave them one more argument than the compared version has. */
const LONGER_SINCE: readonly string[] = ['zrank', 'zrevrank']
/** A command that Redis lacks, and one whose argument only frontends supply. */
const OWN_NAMES = ['delete', 'randomkey']
/** Either side may stall for a while. The generated durations differ by more (string-generator.ts, #duration). */
const SECONDS_APART = 19

describeWithRedis('the engine answers as redis-server does', '', SAME_VALUE_LIMIT, (redis) => {
  async function compareAll(client: EngineClient, commands: readonly TestArgument[][]): Promise<void> {
    const expected = await redis.replies(commands)
    for (const [i, words] of commands.entries()) {
      if (words[0] === 'SELECT') client.database = Number(words[1])
      else assertSame(words, client.run(...words), expected[i] as string, i)
    }
  }

  for (const seed of SEEDS) {
    test(`to ${COMMANDS} random commands on strings, bits, keys and databases of seed ${seed}`, async () => {
      const script = new StringGenerator(seed)
      const commands = Array.from({ length: COMMANDS }, () => {
        return script.draw.below(20) === 0 ? ['SELECT', script.database()] : script.command()
      })
      await compareAll(await redis.begin(seed), commands)
    })
  }

  test(`to ${SUMS} sums of decimal numbers`, async () => {
    const script = new StringGenerator(17)
    const commands: TestArgument[][] = []
    for (let i = 0; i < SUMS; i++) {
      if (script.draw.below(3) === 0) commands.push(['SET', 'n', script.float()])
      commands.push(['INCRBYFLOAT', 'n', script.float()])
    }
    await compareAll(await redis.begin(17), commands)
  })

  test('to transactions that move, swap and flush', async () => {
    const script = new StringGenerator(23)
    const client = await redis.begin(23)
    for (let round = 0; round < TRANSACTIONS; round++) {
      const commands = script.draw.times(6, () => script.command()).filter((words) => isQueued(client, words))
      const expected = await redis.transaction(commands)
      const actual = client.transaction(commands)
      if (commands.some(isTimed)) continue
      if (commands.some((words) => isLenient(words)) && actual.length !== expected.length) continue
      assert.equal(resp2(actual), expected, JSON.stringify(commands))
    }
    const keys = ['a', 'b', 'c', 'd', 'n', '\0\xff']
    await compareAll(
      client,
      [0, 1, 2, 3].flatMap((database) => [
        ['SELECT', database],
        ['MGET', ...keys],
      ]),
    )
  })

  test('where strings end', async () => {
    const last = limits.valueBytes - 1
    await compareAll(await redis.begin(1), [
      ['SETRANGE', 'a', last, 'x'],
      ['STRLEN', 'a'],
      ['APPEND', 'a', 'x'],
      ['APPEND', 'a', ''],
      ['SETRANGE', 'a', last, 'xy'],
      ['SETRANGE', 'a', last + 1, 'x'],
      ['SETRANGE', 'a', last + 1, ''],
      ['SETRANGE', 'b', '9223372036854775807', 'x'],
      ['BITCOUNT', 'a'],
      ['BITPOS', 'a', '1'],
      ['SETBIT', 'b', limits.valueBytes * 8, '1'],
      ['SETBIT', 'b', limits.valueBytes * 8 - 1, '1'],
      ['GETBIT', 'b', limits.valueBytes * 8 - 1],
      ['BITPOS', 'b', '1'],
      ['BITFIELD', 'b', 'GET', 'u8', `#${last}`],
      ['BITFIELD', 'b', 'GET', 'u8', `#${last + 1}`],
      ['BITOP', 'XOR', 'c', 'a', 'b'],
      ['BITCOUNT', 'c'],
    ])
  })

  test('to dumps, but for the version and the compression that Redis may choose', async () => {
    const random = new SeededRandom(29)
    const client = await redis.begin(29)
    const values = ['', '-128', '40000', '2147483648', '99999999999', 'ab'.repeat(500), 'x'.repeat(20_000)]
    for (let i = 0; i < 100; i++) values.push(random.bytes(random.below(300)).toString('latin1'))
    for (const value of values) {
      await redis.client.command('SET', 'a', value)
      client.run('SET', 'a', value)
      const theirs = payloadOf(await redis.client.text('DUMP', 'a'))
      const ours = payloadOf(client.run('DUMP', 'a'))
      if (ours.length === theirs.length) assert.equal(ours.slice(0, -10), theirs.slice(0, -10))
      assert.equal(client.run('RESTORE', 'b', '0', theirs, 'REPLACE'), '+OK\r\n')
      assert.equal(client.run('GET', 'b'), client.run('GET', 'a'))
    }
  })

  test('when asked for arity, flags, keys and categories of a command', async () => {
    for (const row of commandTable.values()) {
      const isNewerThanReference = row.since >= '7.4.0'
      if ([...OWN_NAMES, ...LONGER_SINCE].includes(row.name) || isNewerThanReference) continue
      const lines = (await redis.client.text('COMMAND', 'INFO', row.name)).split('\r\n')
      const flags = lines.indexOf(`:${row.arity}`) + 2
      const keys = flags + Number(lines[flags - 1]?.slice(1))
      const categories = keys + 4
      const names = (from: number, count: number) =>
        lines.slice(from, from + count).map((line) => line.slice(1))
      // Since Redis 7.2, scripts may call blocking commands.
      const reported = names(flags, keys - flags).filter(
        (flag) => flag !== 'noscript' || !row.flags.includes('blocking'),
      )
      assert.deepEqual(reported.sort(), [...row.flags].sort(), row.name)
      assert.deepEqual(names(keys, 3).map(Number), row.keys, row.name)
      const count = Number(lines[categories - 1]?.slice(1))
      assert.deepEqual(names(categories, count).sort(), [...row.categories].sort(), row.name)
    }
  })

  test('to OBJECT, where the answer follows from the value', async () => {
    const values = [
      '',
      '1',
      '-1',
      '9223372036854775807',
      '9223372036854775808',
      '01',
      'x'.repeat(44),
      'x'.repeat(45),
    ]
    await compareAll(await redis.begin(1), [
      ...values.flatMap((value) => [
        ['SET', 'a', value],
        ['OBJECT', 'ENCODING', 'a'],
        ['OBJECT', 'FREQ', 'a'],
      ]),
      ['OBJECT', 'REFCOUNT', 'a'],
      ...['ENCODING', 'REFCOUNT', 'IDLETIME', 'FREQ'].map((sub) => ['OBJECT', sub, 'none']),
      ['OBJECT', 'ENCODING'],
      ['OBJECT', 'HELP', 'a'],
    ])
  })
})

function assertSame(words: readonly TestArgument[], actual: string, expected: string, at: number): void {
  const what = `command ${at}: ${JSON.stringify(words)}`
  if (isLenient(words) && actual.startsWith('-ERR') && /^:(0|-1)\r/.test(expected)) return
  if (!isTimed(words)) return assert.equal(resp2(actual), expected, what)
  const most = String(words[0]).startsWith('P') ? SECONDS_APART * 1000 : SECONDS_APART
  const apart = Math.abs(Number(actual.slice(1)) - Number(expected.slice(1)))
  assert(apart <= most, `${what}: ${actual} is not near ${expected}`)
}

/** The bytes of a string. */
function payloadOf(reply: string): string {
  return reply.slice(reply.indexOf('\n') + 1, -2)
}

/** Commands whose replies contain a time. */
function isTimed(words: readonly TestArgument[]): boolean {
  return /^P?(TTL|EXPIRETIME)$/.test(String(words[0])) && words.length === 2
}

/** Commands that 7.0 answers without looking at all of their arguments when the key is absent. */
function isLenient(words: readonly TestArgument[]): boolean {
  return words[0] === 'BITCOUNT' || words[0] === 'BITPOS'
}

/** LCS is the only command here whose reply has a form of its own in RESP3: a map. */
function resp2(reply: string): string {
  return reply.replaceAll('%2\r\n$7\r\nmatches', '*4\r\n$7\r\nmatches')
}
