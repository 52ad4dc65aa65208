/** Tests of the account service as frontends use it, on a real engine. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import type { AccountDraft, EditAccount, LoginResult } from '../../api/accounts.ts'
import type { LiveAccount } from '../../api/execute.ts'
import { type ExecuteOptions, ROOT } from '../../api/execute.ts'
import { type Account, encodeAccount, newAccount, type ScramVerifier } from '../../engine/accounts/account.ts'
import { AUDIT_RANGE, decodeRecord } from '../../engine/accounts/audit.ts'
import { FAILURES_MAX, LOCKED_MS, tokenKeyChange } from '../../engine/accounts/commands.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { must } from '../../lib/assert.ts'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'

class Node {
  readonly executor: FakeExecutor
  readonly accounts: FakeExecutor['accounts']
  readonly options: ExecuteOptions

  constructor(executor = new FakeExecutor()) {
    this.executor = executor
    this.accounts = executor.accounts
    const session = executor.openSession()
    this.options = {
      session,
      consistency: 'linearizable',
      deadlineMs: Number.POSITIVE_INFINITY,
      principal: ROOT,
    }
  }

  change(name: string, edit: EditAccount): Promise<unknown> {
    return new Promise((resolve) => this.accounts.change(name, edit, this.options, resolve))
  }

  make(name: string, password: string, changes: Partial<Account> = {}): Promise<unknown> {
    const account = { ...newAccount(name, null), ...changes }
    return this.change(name, () => ({ account, passwords: [{ kind: 'add', secret: Buffer.from(password) }] }))
  }

  edit(name: string, changes: Partial<Account>, rest: Omit<AccountDraft, 'account'> = {}): Promise<unknown> {
    return this.change(name, (before) => ({ account: { ...must(before, name), ...changes }, ...rest }))
  }

  logIn(name: string, password: string): Promise<LoginResult> {
    return new Promise((resolve) => this.accounts.logIn(name, Buffer.from(password), this.options, resolve))
  }

  find(name: string): Promise<LiveAccount | null> {
    return new Promise((resolve) => this.accounts.find(name, this.options, resolve))
  }
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(() => setImmediate(resolve)))

test('who was made logs in, and nobody else does', async () => {
  const node = new Node()
  assert.equal(await node.make('ann', 'secret'), null)
  const login = await node.logIn('ann', 'secret')
  assert.ok(login.kind === 'right')
  assert.equal(login.account.now?.name, 'ann')
  assert.equal((await node.logIn('ann', 'Secret')).kind, 'wrong')
  assert.equal((await node.logIn('bob', 'secret')).kind, 'wrong')
  await node.edit('ann', { isOn: false })
  assert.equal((await node.logIn('ann', 'secret')).kind, 'wrong')
  await node.make('eve', 'x', { needsNoPassword: true })
  assert.equal((await node.logIn('eve', 'whatever')).kind, 'right')
})

test('a right password is worked on once, also when it comes many times at the same moment', async () => {
  const node = new Node()
  await node.make('ann', 'secret')
  const logins = await Promise.all(Array.from({ length: 20 }, () => node.logIn('ann', 'secret')))
  assert.ok(logins.every(({ kind }) => kind === 'right'))
  let isAtOnce = false
  node.accounts.logIn('ann', Buffer.from('secret'), node.options, ({ kind }) => {
    isAtOnce = kind === 'right'
  })
  assert.ok(isAtOnce)
})

test('passwords are added and removed beside each other; who came by another one stays', async () => {
  const node = new Node()
  await node.make('ann', 'first')
  const first = await node.logIn('ann', 'first')
  assert.ok(first.kind === 'right')
  let notified = 0
  first.account.hold(() => notified++)
  assert.equal(
    await node.edit('ann', {}, { passwords: [{ kind: 'add', secret: Buffer.from('second') }] }),
    null,
  )
  await turn()
  assert.equal(notified, 1)
  assert.equal(first.account.now?.verifiers.length, 2)
  const second = await node.logIn('ann', 'second')
  assert.ok(second.kind === 'right' && second.verifier !== first.verifier)
  assert.equal(
    await node.edit('ann', {}, { passwords: [{ kind: 'remove', secret: Buffer.from('first') }] }),
    null,
  )
  assert.equal(first.account.now, null)
  assert.equal(second.account.now?.verifiers.length, 1)
  assert.deepEqual(
    await node.edit('ann', {}, { passwords: [{ kind: 'remove', secret: Buffer.from('first') }] }),
    {
      text: 'the password to remove is not set for this user',
    },
  )
})

const HASH = createHash('sha256').update('secret').digest()
const BY_HASH = { kind: 'add', secret: HASH, isHash: true } as const
const BY_PASSWORD = { kind: 'add', secret: Buffer.from('secret') } as const

test('a hash admits its password, is not stored, and is no password itself', async () => {
  const node = new Node()
  const passwords = [BY_HASH, BY_HASH, { kind: 'add', secret: Buffer.from('other') }] as const
  assert.equal(await node.change('ann', () => ({ account: newAccount('ann', null), passwords })), null)
  const login = await node.logIn('ann', 'secret')
  assert.ok(login.kind === 'right')
  const account = must(login.account.now, 'account')
  assert.equal(account.verifiers.length, 2)
  assert.ok(!encodeAccount(account).includes(HASH))
  // A client that knows only the hash could answer the SCRAM challenge of its verifier.
  for (const guess of [
    HASH,
    Buffer.from(HASH.toString('hex')),
    ({ id }: ScramVerifier) => id === login.verifier,
  ]) {
    const { kind } = await new Promise<LoginResult>((done) =>
      node.accounts.logIn('ann', guess, node.options, done),
    )
    assert.equal(kind, 'wrong')
  }
  login.account.hold(() => {})
  assert.equal(await node.edit('ann', {}, { passwords: [{ ...BY_HASH, kind: 'remove' }] }), null)
  assert.equal(login.account.now, null)
  assert.equal((await node.logIn('ann', 'other')).kind, 'right')
})

test('setting the password itself replaces its hash, and allows SCRAM without ending any login', async () => {
  const node = new Node()
  await node.change('ann', () => ({ account: newAccount('ann', null), passwords: [BY_HASH] }))
  const login = await node.logIn('ann', 'secret')
  assert.ok(login.kind === 'right')
  login.account.hold(() => {})
  await node.edit('ann', {}, { passwords: [BY_PASSWORD] })
  assert.deepEqual(
    login.account.now?.verifiers.map(({ isOfHash }) => isOfHash),
    [undefined],
  )
  const failure = await node.edit('ann', {}, { passwords: [{ ...BY_HASH, kind: 'remove' }] })
  assert.match(JSON.stringify(failure), /removed with <password or resetpass/)
})

test('removing a hash is refused if its password could keep working', async () => {
  const node = new Node()
  await node.make('ann', 'secret')
  await node.edit('ann', {}, { passwords: [BY_HASH] })
  const failure = await node.edit('ann', {}, { passwords: [{ ...BY_HASH, kind: 'remove' }] })
  assert.match(JSON.stringify(failure), /would keep working; use <password or resetpass/)
})

test('a removed password is gone, in whichever ways and however recently it was added', async () => {
  const node = new Node()
  await node.make('ann', 'secret')
  const passwords = [BY_PASSWORD, BY_HASH, { ...BY_PASSWORD, kind: 'remove' }] as const
  assert.equal(await node.edit('ann', {}, { passwords }), null)
  assert.equal((await node.logIn('ann', 'secret')).kind, 'wrong')
})

test('whoever holds an account hears of its end, and its name may be given again to somebody else', async () => {
  const node = new Node()
  await node.make('ann', 'secret')
  const account = must(await node.find('ann'), 'ann')
  let notified = 0
  const letGo = account.hold(() => notified++)
  await node.edit('ann', { droppedMs: 1 })
  assert.equal(account.now, null)
  await turn()
  assert.equal(notified, 1)
  assert.equal(await node.find('ann'), null)
  await node.edit(
    'ann',
    { droppedMs: 0, incarnation: 1 },
    { passwords: [{ kind: 'add', secret: Buffer.from('other') }] },
  )
  const other = must(await node.find('ann'), 'the other ann')
  assert.notEqual(other, account)
  assert.equal(account.now, null)
  letGo()
  assert.equal(await node.find('ann'), other)
  node.accounts.reset()
  assert.equal(other.now, null)
  assert.equal(must(await node.find('ann'), 'ann after a snapshot').now?.incarnation, 1)
})

test('wrong passwords lock an account out everywhere, the right one too', async () => {
  const node = new Node()
  await node.make('ann', 'secret')
  for (let i = 0; i < FAILURES_MAX; i++) assert.equal((await node.logIn('ann', 'x')).kind, 'wrong')
  assert.equal((await node.logIn('ann', 'secret')).kind, 'locked')
  const { engine } = node.executor
  engine.beginEntry(engine.stampMs + LOCKED_MS)
  assert.equal((await node.logIn('ann', 'secret')).kind, 'right')
  assert.equal((await node.find('ann'))?.now?.lastLoginMs, engine.stampMs)
})

test('of many guesses at once no more are looked at than lock the account', async () => {
  const node = new Node()
  await node.make('ann', 'secret')
  const guesses = Array.from({ length: 50 }, (_, i) => node.logIn('ann', `${i}`))
  assert.equal((await node.logIn('ann', 'secret')).kind, 'locked')
  const kinds = (await Promise.all(guesses)).map(({ kind }) => kind)
  assert.equal(kinds.filter((kind) => kind === 'wrong').length, FAILURES_MAX)
})

test('who logs in while the state of the node is replaced is in, and sees his account', async () => {
  const node = new Node()
  await node.make('ann', 'secret')
  const login = node.logIn('ann', 'secret')
  node.accounts.reset()
  const { kind, ...rest } = await login
  assert.equal(kind, 'right')
  assert.equal((rest as { account: LiveAccount }).account.now?.name, 'ann')
})

test('of changes at the same moment each is made from what the others left', async () => {
  const node = new Node()
  await node.make('ann', 'secret')
  const emails = ['a', 'b', 'c', 'd']
  const changes = emails.map((letter) =>
    node.change('ann', (before) => {
      const account = must(before, 'ann')
      return {
        account: { ...account, email: account.email + letter },
        passwords: [{ kind: 'add', secret: Buffer.from(letter) }],
      }
    }),
  )
  assert.deepEqual(await Promise.all(changes), [null, null, null, null])
  const now = (await node.find('ann'))?.now
  assert.equal([...(now?.email ?? '')].sort().join(''), emails.join(''))
  assert.equal(now?.verifiers.length, 1 + emails.length)
})

test('names that would mislead are refused, and no list shows who was dropped', async () => {
  const node = new Node()
  for (const name of ['', 'root', 'default', 'a b', 'a\x01', 'x'.repeat(129)]) {
    assert.ok((await node.make(name, 'x')) !== null, JSON.stringify(name))
  }
  for (const name of ['bob', 'ann', 'eve@example.com']) await node.make(name, 'x')
  await node.edit('bob', { droppedMs: 1 })
  const names: string[] = []
  const visit = ({ name }: Account): boolean => names.push(name) > 0
  await new Promise((resolve) => node.accounts.list(visit, node.options, resolve))
  assert.deepEqual(names, ['ann', 'eve@example.com'])
})

test('every node signs with the same key, and all of them may be replaced', async () => {
  const node = new Node()
  const keys = (id: number | null): Promise<number[]> =>
    new Promise((resolve) =>
      node.accounts.tokenKeys(id, node.options, (found) => resolve(found.map((key) => key.id))),
    )
  assert.deepEqual(await keys(1), [])
  assert.deepEqual(await keys(null), [1])
  assert.deepEqual(await keys(null), [1])
  await new Promise((resolve) => node.accounts.replaceTokenKeys(node.options, resolve))
  assert.deepEqual(await keys(1), [2])
})

test('what changes an account is recorded with it', async () => {
  const node = new Node()
  await node.make('ann', 'secret')
  const note = { action: 'LOGIN', actor: 'ann', subject: '', target: '', details: '', address: '::1' }
  await new Promise((resolve) => node.accounts.audit(note, node.options, resolve))
  const records = node.executor.store.range(AUDIT_RANGE.from, AUDIT_RANGE.to, 10)
  assert.deepEqual(
    records.map(({ key, value }) => decodeRecord(key, value).action),
    ['LOGIN'],
  )
})

test('no older key stays when another node makes one while all are replaced', async () => {
  const node = new Node()
  const idsOf = (id: number | null): Promise<number[]> =>
    new Promise((resolve) =>
      node.accounts.tokenKeys(id, node.options, (found) => resolve(found.map((key) => key.id))),
    )
  assert.deepEqual(await idsOf(null), [1])
  const { changeTokenKeys } = internalCommands
  const { execute } = node.executor
  node.executor.execute = (command, options, done) => {
    if (command.spec !== changeTokenKeys) return execute.call(node.executor, command, options, done)
    node.executor.execute = execute
    const rival = { ...command, args: tokenKeyChange(1, Buffer.alloc(32), false) }
    node.executor.execute(rival, options, () => node.executor.execute(command, options, done))
  }
  await new Promise((resolve) => node.accounts.replaceTokenKeys(node.options, resolve))
  assert.deepEqual(await idsOf(null), [3])
})
