/** Tests of authorization: the Redis equivalents of other frontends' commands, and the prefix of a range. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Principal } from '../../api/execute.ts'
import { type Account, decodeAccount, encodeAccount, newAccount } from '../../engine/accounts/account.ts'
import { commandTable } from '../../engine/commands/command-table.ts'
import { kvCommand } from '../../engine/kv/kv-command.ts'
import { onceCommand } from '../../engine/kv/once-command.ts'
import { transactionCommand, watchCommand } from '../../engine/transactions/transaction-command.ts'
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import type { Command } from '../../protocol/commands.ts'
import type { KvOperation } from '../../protocol/kv.ts'
import { UNAUTHENTICATED } from '../security/unauthenticated.ts'
import {
  authorizeClusterCommand,
  denialReply,
  mayReadRange,
  prefixOf,
  reauthorizeRead,
} from './authorization.ts'

const bytes = (text: string): Buffer => Buffer.from(text, 'latin1')

function principal(acl: string, parts: Partial<Account> = {}): Principal {
  const account: Account = { ...newAccount('ann', null), revision: 1, acl, ...parts }
  const now = decodeAccount('ann', encodeAccount(account))
  return { name: 'ann', account: { name: 'ann', now, hold: () => () => {} } }
}

function refusal(who: Principal, { spec, args }: Command): string | null {
  const denial = authorizeClusterCommand(who, spec, args)
  return denial === null ? null : denialReply(who, denial).toString()
}

const get: KvOperation = { kind: 'get', key: bytes('k'), metadataOnly: false }
const expiry = { kind: 'none' } as const
const put: KvOperation = {
  ...{ kind: 'put', key: bytes('k'), value: bytes('v'), contentType: null, expiry },
  previous: false,
}
const remove: KvOperation = { kind: 'delete', key: bytes('k'), previous: false }
const kv = (then: readonly KvOperation[]): Command =>
  kvCommand(0, { compares: [], then, otherwise: [], idempotency: null })

test('operations of the native API count as GET, SET and DEL of their keys', () => {
  const noCommand = (name: string): string =>
    `-NOPERM User ann has no permissions to run the '${name}' command\r\n`
  const reader = principal('~k resetchannels -@all +get')
  assert.equal(refusal(reader, kv([get])), null)
  assert.equal(refusal(reader, kv([get, put])), noCommand('set'))
  assert.equal(refusal(reader, kv([remove])), noCommand('del'))
  const writer = principal('%W~k resetchannels +@all')
  const noKey = '-NOPERM No permissions to access a key\r\n'
  assert.equal(refusal(writer, kv([put, remove])), null)
  assert.equal(refusal(writer, kv([get])), noKey)
  assert.equal(refusal(writer, kv([{ ...put, previous: true }])), noKey)
  const compares = [{ target: 'exists', key: bytes('k'), exists: true }] as const
  assert.equal(refusal(writer, kvCommand(0, { compares, then: [], otherwise: [], idempotency: null })), noKey)
})

test('what is wrapped in another command is authorized as if it stood alone', () => {
  const reader = principal('~k resetchannels -@all +get')
  const command = (name: string, ...args: string[]): Command => {
    return { spec: must(commandTable.get(name), name), database: 0, args: args.map(bytes) }
  }
  const [getting, setting] = [command('get', 'k'), command('set', 'k', 'v')]
  const idempotency = { key: bytes('i'), fingerprint: bytes('f') }
  assert.equal(refusal(reader, onceCommand(idempotency, getting)), null)
  assert.notEqual(refusal(reader, onceCommand(idempotency, setting)), null)
  assert.equal(refusal(reader, transactionCommand([], [getting, getting])), null)
  assert.notEqual(refusal(reader, transactionCommand([], [getting, setting])), null)
  assert.equal(refusal(reader, watchCommand(0, [bytes('k')])), null)
  assert.notEqual(refusal(reader, watchCommand(0, [bytes('other')])), null)
})

test('nobody, and an account that is off, may do nothing', () => {
  for (const who of [UNAUTHENTICATED, principal('~* &* +@all', { isOn: false })]) {
    assert.notEqual(refusal(who, kv([get])), null)
    assert.equal(mayReadRange(who, { from: bytes('k'), to: null }), false)
  }
})

test('a read is judged again when rights have changed, and not because somebody has logged in', () => {
  const { account } = principal('~k resetchannels -@all +keys')
  const holder = { name: 'ann', now: must(account?.now ?? null, 'account'), hold: () => () => {} }
  const who: Principal = { name: 'ann', account: holder }
  const scan = { spec: must(commandTable.get('scan'), 'SCAN'), database: 0, args: [bytes('0')] }
  const session = { id: 1, closed: false, lastWrite: 0 }
  const options = { session, consistency: 'linearizable', deadlineMs: 0, principal: who } as const
  const answers: (string | null)[] = []
  const answer = reauthorizeRead(scan, options, ({ error }) => answers.push(error))
  const changes: readonly Partial<Account>[] = [{ lastLoginMs: 5 }, { revision: 2 }]
  for (const change of changes) {
    holder.now = { ...holder.now, ...change }
    answer({ reply: bytes('+OK\r\n'), error: null })
  }
  assert.deepEqual(answers, [null, 'ACCOUNT_CHANGED'])
})

test('every key of a range begins with what prefixOf() gives', () => {
  const range = (from: string, to: string | null) => ({
    from: bytes(from),
    to: to === null ? null : bytes(to),
  })
  assert.equal(prefixOf(range('user:', 'user;')).toString(), 'user:')
  assert.equal(prefixOf(range('user:5', 'user;')).toString(), 'user:')
  assert.equal(prefixOf(range('key', 'key\0')).toString(), 'key')
  assert.equal(prefixOf(range('key', null)).length, 0)
  const random = new SeededRandom(15)
  const text = (): string =>
    Array.from({ length: random.below(4) }, () => '\0ab\xff'[random.below(4)] as string).join('')
  let within = 0
  for (let i = 0; i < 50_000; i++) {
    const [from, to, key] = [text(), text(), text()]
    if (key < from || key >= to) continue
    within++
    const prefix = prefixOf(range(from, to)).toString('latin1')
    assert.ok(key.startsWith(prefix), JSON.stringify([from, to, key, prefix]))
  }
  assert.ok(within > 1_000)
})
