/** Tests of ACL against redis-server: creating, changing, listing and dropping users, and the differences. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, describe, test } from 'node:test'
import type { EditAccount } from '../../../api/accounts.ts'
import { ROOT } from '../../../api/execute.ts'
import { newAccount } from '../../../engine/accounts/account.ts'
import { SeededRandom } from '../../../lib/random.ts'
import { RespTestClient } from '../../../testing/clients/resp-client.ts'
import { type FrontendFixture, openFixture } from '../../../testing/frontends/frontend-fixture.ts'
import { findRedisServer, skipWithout, startRedisServer } from '../../../testing/redis-server.ts'

const path = findRedisServer('7.4')
const ROUNDS = 1_500
const HASH = createHash('sha256').update('three').digest('hex')
const WORDS = [
  ...[
    'on',
    'off',
    'ON',
    'nopass',
    'resetpass',
    'reset',
    'clearselectors',
    'sanitize-payload',
    '>one',
    '>two',
    `#${HASH}`,
    '#short',
  ],
  ...[
    '~a*',
    '%R~b*',
    'allkeys',
    'resetkeys',
    '&c',
    'allchannels',
    'resetchannels',
    '+get',
    '+@read',
    '-@write',
  ],
  ...[
    '+@all',
    '-@all',
    '(~x* +get)',
    '(~y',
    '+set',
    '+get)',
    '%W~z)',
    'nonsense',
    '+nosuch',
    '~two words',
    '',
  ],
] as const

describe('ACL', () => {
  let fixture: FrontendFixture
  let client: RespTestClient
  before(async () => {
    fixture = await openFixture()
    client = await RespTestClient.connect(fixture.frontends.redisPort)
  })
  after(async () => {
    client.close()
    await fixture.close()
  })

  test('random commands get the replies of redis-server', { skip: skipWithout(path) }, async () => {
    const redis = await startRedisServer(path)
    const random = new SeededRandom(15)
    const pick = <T>(items: readonly T[]): T => items[random.below(items.length)] as T
    const name = (): string => pick(['ann', 'bob', 'b.c', 'nobody'])
    const commands: readonly (() => readonly string[])[] = [
      () => ['SETUSER', name(), ...Array.from({ length: random.below(6) }, () => pick(WORDS))],
      () => ['SETUSER', name(), pick(['<one', '<two', '<three', `!${HASH}`])],
      () => ['GETUSER', name()],
      () => ['DELUSER', name(), ...(random.below(2) === 0 ? [name()] : [])],
      () => ['LIST'],
      () => ['USERS'],
      () => [
        'DRYRUN',
        name(),
        pick(['get', 'SET', 'nosuch', 'config']),
        ...Array.from({ length: random.below(4) }, () => pick(['a', 'x', 'get'])),
      ],
    ]
    try {
      for (let i = 0; i < ROUNDS; i++) {
        const words = [
          'ACL',
          ...(random.below(2) === 0 ? (commands[0] as () => string[])() : pick(commands)()),
        ]
        const [first, theirs] = await Promise.all([client.text(...words), redis.client.text(...words)])
        // Where !hash is refused, the remedy in its error must do the same.
        const ours = /would keep working/.test(first) ? await client.text(...words.with(-1, '<three')) : first
        assert.equal(comparable(words, ours), comparable(words, theirs), `${i}: ${words.join(' ')}`)
      }
    } finally {
      await redis.stop()
    }
  })

  test('a password opens the connection, the rules hold, and LOG tells what was refused', async () => {
    const text = (...words: string[]): Promise<string> => client.text(...words)
    assert.equal(await text('ACL', 'SETUSER', 'cat', 'on', '>pw', '~cat:*', '+@all', '-flushall'), '+OK\r\n')
    const cat = await RespTestClient.connect(fixture.frontends.redisPort)
    assert.equal(await cat.text('AUTH', 'cat', 'pw'), '+OK\r\n')
    assert.equal(await cat.text('SET', 'cat:1', 'x'), '+OK\r\n')
    await text('ACL', 'LOG', 'RESET')
    for (let i = 0; i < 3; i++) await cat.text('GET', 'dog:1')
    await cat.text('FLUSHALL')
    const log = await text('ACL', 'LOG')
    assert.match(log, /object\r\n\$8\r\nflushall\r\n[\s\S]*count\r\n:3\r\n[\s\S]*object\r\n\$5\r\ndog:1\r\n/)
    assert.match(await cat.text('ACL', 'SETUSER', 'cat', '+flushall'), /^\+OK/)
    await text('SELECT', '0')
    await text('ACL', 'DELUSER', 'cat')
    await cat.closed
  })

  test('who is in MULTI when privileges change, and who stands below', async () => {
    await client.text('ACL', 'SETUSER', 'kit', 'on', '>pw', '~*', '+@all')
    const kit = await RespTestClient.connect(fixture.frontends.redisPort)
    for (const words of [['AUTH', 'kit', 'pw'], ['MULTI'], ['SET', 'k', '1']]) await kit.text(...words)
    await client.text('ACL', 'SETUSER', 'kit', '-set')
    const why = "NOPERM User kit has no permissions to run the 'set' command"
    assert.equal(await kit.text('EXEC'), `-EXECABORT Transaction discarded because of: ${why}\r\n`)
    const { accounts } = fixture.executor
    const asRoot = {
      session: fixture.executor.openSession(),
      principal: ROOT,
      consistency: 'linearizable',
    } as const
    const chief: EditAccount = () => ({ account: { ...newAccount('chief', null), role: 'dba' } })
    await new Promise((done) =>
      accounts.change('chief', chief, { ...asRoot, deadlineMs: Number.POSITIVE_INFINITY }, done),
    )
    const below = 'a user with role user cannot change users with role dba'
    for (const words of [
      ['SETUSER', 'chief', 'off'],
      ['DELUSER', 'nobody', 'chief'],
    ])
      assert.equal(await kit.text('ACL', ...words), `-ERR ${below}\r\n`)
    assert.equal(await kit.text('ACL', 'DELUSER', 'nobody', 'no name', 'root'), ':0\r\n')
    assert.match(await client.text('ACL', 'SETUSER', 'default', 'off'), /^-ERR the name 'default'/)
    kit.close()
  })
})

/** Normalizes a reply: removes what Kvorum hides or always checks, and sorts the users. */
function comparable(words: readonly string[], reply: string): string {
  // Unlike Redis, Kvorum never echoes a password or a hash.
  if (words.some((word) => /^[<#!]/.test(word)) && reply.startsWith('-ERR')) return 'an error'
  const lines = reply
    .replace(/\$64\r\n[0-9a-f]{64}/g, '$8\r\n(hidden)')
    .replace(/#[0-9a-f]{64}/g, '#(hidden)')
    .replace(/(?:\+|\$16\r\n)sanitize-payload\r\n| sanitize-payload/g, '')
    .replace(/(flags\r\n)\*\d+/, '$1*')
    .split('\r\n')
    .filter((line) => !/^\$\d/.test(line))
  return lines.includes('default') || lines.some((line) => line.startsWith('user '))
    ? lines.sort().join('\n')
    : lines.join('\n')
}
