/** Tests of accounts in the engine: changes, logins, authorization stamps, token keys and the audit log. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { toByteString } from '../../lib/bytes.ts'
import { encodeAuthStamp } from '../../protocol/auth-stamp.ts'
import { EngineClient } from '../../testing/engine/engine-client.ts'
import { commandTable, internalCommands } from '../commands/command-table.ts'
import type { AccountEvent } from '../effects/effects.ts'
import { type Account, accountKey, decodeAccount, newAccount } from './account.ts'
import { accountChange, FAILURES_MAX, LOCKED_MS, tokenKeyChange } from './commands.ts'
import { decodeTokenKeys, TOKEN_KEYS } from './token-keys.ts'

const { changeAccount, countLogin, changeTokenKeys } = internalCommands

const fresh: Account = { ...newAccount('ann', null), acl: '~* +@all' }

function begin(): { client: EngineClient; events: AccountEvent[] } {
  const client = new EngineClient()
  const events: AccountEvent[] = []
  client.engine.onEffects(({ accounts }) => events.push(...accounts))
  return { client, events }
}

const change = (client: EngineClient, revision: number, after: Account): string =>
  toByteString(client.write({ code: changeAccount.code, database: 0, args: accountChange(revision, after) }))

function stored(client: EngineClient, name = 'ann'): Account {
  return decodeAccount(name, must(client.store.get(accountKey(name)), 'account'))
}

const logIn = (client: EngineClient, right: string): Buffer =>
  client.write({ code: countLogin.code, database: 0, args: [Buffer.from('ann'), Buffer.from(right)] })

/** Runs SET as an account that was authorized at `revision`. */
function setBy(client: EngineClient, account: string, revision: number): string {
  const { code } = must(commandTable.get('set'), 'SET')
  const authStamp = encodeAuthStamp({ account, revision, note: Buffer.alloc(0) })
  return toByteString(
    client.write({ code, database: 0, args: [Buffer.from('k'), Buffer.from('v')], authStamp }),
  )
}

test('of two changes that were made from the same account one counts', () => {
  const { client, events } = begin()
  assert.equal(change(client, 0, fresh), ':1\r\n')
  assert.equal(change(client, 0, fresh), ':0\r\n')
  const made = stored(client)
  assert.deepEqual([made.createdMs, made.updatedMs], [client.nowMs, client.nowMs])
  client.nowMs += 5
  assert.equal(change(client, made.revision, { ...made, role: 'dba' }), ':1\r\n')
  assert.equal(change(client, made.revision, { ...made, role: 'system' }), ':0\r\n')
  const changed = stored(client)
  assert.deepEqual(
    [changed.role, changed.createdMs, changed.updatedMs],
    ['dba', made.createdMs, client.nowMs],
  )
  assert.ok(changed.revision > made.revision)
  assert.deepEqual(
    events.map(({ name, row }) => decodeAccount(name, row)),
    [made, changed],
  )
})

test('a write that was judged before its account changed, or was dropped, changes nothing', () => {
  const { client } = begin()
  change(client, 0, fresh)
  const { revision } = stored(client)
  assert.equal(setBy(client, 'ann', revision), '+OK\r\n')
  client.run('DEL', 'k')
  change(client, revision, { ...fresh, droppedMs: 1 })
  assert.match(setBy(client, 'ann', revision), /^-TRYAGAIN .* was not applied\r\n$/)
  assert.match(setBy(client, 'nobody', 0), /^-TRYAGAIN /)
  assert.equal(client.run('EXISTS', 'k'), ':0\r\n')
  const dropped = stored(client)
  assert.equal(dropped.droppedMs, client.nowMs)
  // Reusing the name creates a new account, which no old authorization stamp matches.
  client.nowMs += 5
  change(client, dropped.revision, { ...fresh, incarnation: 1 })
  assert.equal(stored(client).createdMs, client.nowMs)
  for (const old of [revision, dropped.revision]) assert.match(setBy(client, 'ann', old), /^-TRYAGAIN /)
  assert.equal(setBy(client, 'ann', stored(client).revision), '+OK\r\n')
})

test('wrong passwords lock an account for a while; its clients go on', () => {
  const { client } = begin()
  change(client, 0, fresh)
  const { revision } = stored(client)
  for (let i = 1; i < FAILURES_MAX; i++) logIn(client, '0')
  assert.deepEqual([stored(client).failures, stored(client).lockedUntilMs], [FAILURES_MAX - 1, 0])
  logIn(client, '1')
  assert.deepEqual([stored(client).failures, stored(client).lastLoginMs], [0, client.nowMs])
  for (let i = 0; i < FAILURES_MAX; i++) logIn(client, '0')
  const lockedUntilMs = client.nowMs + LOCKED_MS
  assert.equal(stored(client).lockedUntilMs, lockedUntilMs)
  client.nowMs += LOCKED_MS - 1
  logIn(client, '0')
  assert.equal(stored(client).lockedUntilMs, lockedUntilMs)
  assert.equal(setBy(client, 'ann', revision), '+OK\r\n')
  client.nowMs += 1
  logIn(client, '0')
  assert.deepEqual([stored(client).failures, stored(client).lockedUntilMs], [1, 0])
})

test('all nodes sign with the key that came first, and older ones hold until their tokens are over', () => {
  const { client, events } = begin()
  const make = (newest: number, fill: number, isAlone = false): number[] => {
    const args = tokenKeyChange(newest, Buffer.alloc(32, fill), isAlone)
    const reply = client.write({ code: changeTokenKeys.code, database: 0, args })
    const row = must(client.store.get(TOKEN_KEYS), 'keys')
    assert.ok(reply.includes(row))
    return decodeTokenKeys(row).map(({ secret }) => secret[0] as number)
  }
  assert.deepEqual(make(0, 1), [1])
  assert.deepEqual(make(0, 2), [1])
  assert.deepEqual(make(1, 3), [3, 1])
  client.nowMs += 45 * 86_400_000
  assert.deepEqual(make(2, 4), [4])
  assert.deepEqual(make(3, 5), [5, 4])
  assert.deepEqual(make(4, 6, true), [6])
  assert.deepEqual(
    events.map(({ name }) => name),
    ['', '', '', '', ''],
  )
})
