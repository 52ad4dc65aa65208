/**
 * Differential tests of ACL rules against redis-server: random ACL SETUSER modifiers give the same rules or errors, and
 * random calls of every command are authorized as ACL DRYRUN does.
 */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { CATEGORIES } from '../../engine/accounts/acl/command-rules.ts'
import { dryRunText } from '../../engine/accounts/acl/denial.ts'
import { AclRules } from '../../engine/accounts/acl/rules.ts'
import { commandTable } from '../../engine/commands/command-table.ts'
import type { Clock } from '../../lib/clock.ts'
import { SeededRandom } from '../../lib/random.ts'
import type { CommandSpec } from '../../protocol/commands.ts'
import {
  findRedisServer,
  type RedisServer,
  skipWithout,
  startRedisServer,
} from '../../testing/redis-server.ts'
import { CommandIndex, supportedSubcommands } from '../command-index.ts'
import type { FrontendContext } from '../context.ts'
import { LoopClock } from '../stats/loop-clock.ts'
import { SlowCommands } from '../stats/slow-commands.ts'
import { localCommands } from './local-commands.ts'

const path = findRedisServer('7.4')
const USERS = 400
const CALLS = 50
const NAMES = ['a', 'ab', 'b', 'a:1', 'b:1', 'b:x', '', 'GET', '%', 'x'.repeat(40)]
const PATTERNS = ['a*', '*b', 'b:?', 'b:[0-9]', '[^a]*', 'a', '', '\\a', '*:*', 'b:x']
const ODD = [
  ...[
    'get',
    '~',
    '%R~',
    '%~a',
    '%X~a',
    '%RR~a',
    '~a b',
    '&a b',
    '+',
    '-',
    '+@',
    '-@none',
    '+nosuch',
    '+get|',
  ],
  ...[
    '-get|x',
    '+config|nosuch',
    '+config|get|x',
    '-config|get|x',
    '+nosuch|x',
    '',
    '()',
    '(x)',
    'CLEARSELECTORS',
  ],
]
const clock: Clock = {
  monotonicMs: () => 0,
  wallMs: () => 0,
  uptimeMs: () => 0,
  setTimer: () => ({ cancel() {} }),
  defer() {},
}

describe('access rules beside redis-server', { skip: skipWithout(path) }, () => {
  const commands = new CommandIndex<FrontendContext>(
    commandTable.values(),
    localCommands,
    new LoopClock(clock),
    new SlowCommands(clock),
  )
  const random = new SeededRandom(15)
  let redis: RedisServer
  /** The names for rules, and the commands that both servers have. */
  let names: string[] = []
  let specs: CommandSpec[] = []

  before(async () => {
    redis = await startRedisServer(path)
    names = bulks(await redis.client.text('COMMAND', 'LIST'))
    const known = new Set(names)
    const containers = new Set(
      names.map((name) => name.replace(/\|.*/, '')).filter((name) => commands.find(name)?.subcommands),
    )
    specs = commands.supported
      .flatMap((entry) => [entry, ...supportedSubcommands(entry)])
      .map(({ spec }) => spec)
      .filter(({ name }) => known.has(name) && (!containers.has(name) || name === 'command'))
  })
  after(() => redis.stop())

  test('the categories are those of Redis', async () => {
    assert.deepEqual([...CATEGORIES], bulks(await redis.client.text('ACL', 'CAT')))
  })

  test('the same words give the same rules and errors, and the same calls are refused', async () => {
    let refusals = 0
    for (let user = 0; user < USERS; user++) {
      let rules = AclRules.of('')
      await redis.client.text('ACL', 'SETUSER', 'u', 'reset')
      const words = Array.from({ length: 1 + random.below(12) }, () => anyWord())
      const replies = await Promise.all(words.map((word) => redis.client.text('ACL', 'SETUSER', 'u', word)))
      for (const [i, word] of words.entries()) {
        const changed = rules.changed(word, commands.kindOf)
        const expected = replies[i] as string
        const isRight = typeof changed !== 'string'
        const reply = isRight ? '+OK\r\n' : `-ERR Error in ACL SETUSER modifier '${word}': ${changed}\r\n`
        assert.equal(reply, expected, `${rules.text} and ${word}`)
        if (isRight) rules = changed
      }
      const shown = bulks(await redis.client.text('ACL', 'LIST')).find((line) => line.startsWith('user u '))
      assert.equal(`user u off sanitize-payload ${rules.shown}`, shown)
      assert.equal(AclRules.of(rules.text).text, rules.text)
      refusals += await compareCalls(AclRules.of(rules.text))
    }
    assert.ok(refusals > USERS * CALLS * 0.1 && refusals < USERS * CALLS * 0.95, `${refusals} were refused`)
  })

  async function compareCalls(rules: AclRules): Promise<number> {
    const calls = Array.from({ length: CALLS }, () => {
      const spec = pick(specs)
      return { spec, args: argumentsOf(spec) }
    })
    const replies = await Promise.all(
      calls.map(({ spec, args }) =>
        redis.client.text('ACL', 'DRYRUN', 'u', ...spec.name.split('|'), ...args),
      ),
    )
    let refusals = 0
    for (const [i, { spec, args }] of calls.entries()) {
      const denial = rules.refusal(
        spec,
        args.map((arg) => Buffer.from(arg)),
      )
      const text = denial === null ? '+OK\r\n' : `${dryRunText(denial, 'u')}\r\n`
      if (denial !== null) refusals++
      const theirs = (replies[i] as string).replace(/^\$\d+\r\n/, '')
      assert.equal(text, theirs, `${rules.text}: ${spec.name} ${args.join(' ')}`)
    }
    return refusals
  }

  function anyWord(): string {
    const kind = random.below(24)
    if (kind === 0) return pick(ODD)
    if (kind === 1)
      return pick([
        'allkeys',
        'resetkeys',
        'AllChannels',
        'resetchannels',
        'allcommands',
        'nocommands',
        '~*',
        '&*',
      ])
    if (kind === 2) return pick(['+select|0', '+SELECT|1', '+get|a', '+publish|a', '+@all', '-@all'])
    if (kind < 6) return `${pick(['~', '%R~', '%W~', '%rw~', '%WR~'])}${pick(PATTERNS)}`
    if (kind < 8) return `&${pick(PATTERNS)}`
    if (kind === 8)
      return `(${Array.from({ length: 1 + random.below(4) }, () => anyWord())
        .filter((word) => !/[()\s]|^$|^clear/i.test(word))
        .join(' ')})`
    if (kind < 14) return `${pick(['+', '+', '-'])}@${pick([...CATEGORIES])}`
    return `${pick(['+', '+', '-'])}${pick(random.below(3) === 0 ? names : specs.map(({ name }) => name))}`
  }

  /** Random arguments that fit the arity, with a correct key count where one is needed, and an occasional keyword. */
  function argumentsOf({ name, arity, keyCount, uses }: CommandSpec): string[] {
    if (name === 'command') return []
    // Redis 7.4 checks no key of a PFMERGE without sources.
    if (name === 'pfmerge') return [pick(NAMES), pick(NAMES)]
    const least = Math.abs(arity) - name.split('|').length
    const args = Array.from({ length: least + (arity < 0 ? random.below(4) : 0) }, () => pick(NAMES))
    if (keyCount >= 0) args[keyCount] = String(Math.max(1, random.below(args.length - keyCount)))
    if (name === 'set' && random.below(2) === 0) return [...args.slice(0, 2), pick(['get', 'GET', 'NX'])]
    if (name === 'bitfield')
      return [
        'a',
        ...pick([
          ['GET', 'u8', '0'],
          ['set', 'u8', '0', '1'],
          ['GET', 'u8', '0', 'INCRBY', 'u8', '0', '1'],
          [],
        ]),
      ]
    assert.ok(!uses.includes(' if ') || name === 'set', name)
    return args
  }

  function pick<T>(items: readonly T[]): T {
    return items[random.below(items.length)] as T
  }
})

/** The texts of an array of bulk or simple strings. */
function bulks(reply: string): string[] {
  const lines = reply.split('\r\n').slice(1, -1)
  return lines.filter((line) => !line.startsWith('$')).map((line) => line.replace(/^\+/, ''))
}
