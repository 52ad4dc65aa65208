/** Tests of authentication and authorization on every frontend, including changes to an account that is in use. */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { AccountDraft, EditAccount } from '../api/accounts.ts'
import { ROOT } from '../api/execute.ts'
import { type Account, newAccount } from '../engine/accounts/account.ts'
import { FAILURES_MAX } from '../engine/accounts/commands.ts'
import { commandTable } from '../engine/commands/command-table.ts'
import { must } from '../lib/assert.ts'
import {
  eventually,
  type FrontendFixture,
  fixtureFor,
  openFixture,
  type RawClient,
} from '../testing/frontends/frontend-fixture.ts'
import type { ApiRoute } from './http/v1/api.ts'
import { routes } from './http/v1/routes.ts'
import { localCommands } from './registry/local-commands.ts'
import type { Identity } from './security/identity.ts'
import { logIn } from './security/login.ts'
import { UNAUTHENTICATED } from './security/unauthenticated.ts'

const BASIC = (user: string): string => `Basic ${Buffer.from(`${user}:pw`).toString('base64')}`

describe('accounts', () => {
  let fixture: FrontendFixture
  before(async () => {
    fixture = await openFixture({ password: 'secret' })
    await set('nobody', '')
    await set('ann', '~ann:* resetchannels &ann +@all -@dangerous')
  })
  after(() => fixture.close())

  function change(name: string, edit: (before: Account) => AccountDraft, at = fixture): Promise<void> {
    const { executor } = at
    const session = executor.openSession()
    const deadlineMs = Number.POSITIVE_INFINITY
    const options = { session, consistency: 'linearizable', deadlineMs, principal: ROOT } as const
    return new Promise((resolve, reject) => {
      const editing: EditAccount = (before) => edit(before ?? newAccount(name, null))
      executor.accounts.change(name, editing, options, (failure) => {
        executor.closeSession(session)
        if (failure === null) resolve()
        else reject(new Error(JSON.stringify(failure)))
      })
    })
  }

  /** Creates the account or changes its privileges. The password is pw. */
  function set(name: string, acl: string, at = fixture): Promise<void> {
    return change(
      name,
      (before) => ({ account: { ...before, acl }, passwords: [{ kind: 'add', secret: Buffer.from('pw') }] }),
      at,
    )
  }

  async function clientOf(user: string, at = fixture): Promise<RawClient> {
    const client = await at.client()
    await client.exchange([`AUTH ${user} pw`], '+OK\r\n')
    return client
  }

  async function status(
    path: string,
    user: string,
    {
      method = 'GET',
      body = null,
      type = 'application/json',
    }: { method?: string; body?: string | null; type?: string } = {},
  ): Promise<number> {
    const headers = { authorization: BASIC(user), ...(body === null ? {} : { 'content-type': type }) }
    const url = `http://127.0.0.1:${fixture.frontends.httpPort}${path}`
    const response = await fetch(url, { method, body, headers })
    await response.body?.cancel()
    return response.status
  }

  test('R19: without privileges an account may run no command but those that say who it is', async () => {
    const client = await clientOf('nobody')
    const specs = [
      ...localCommands.flatMap((command) => [command, ...command.subcommands]).map(({ spec }) => spec),
      ...commandTable.values(),
    ]
    const isContainer = (name: string): boolean => specs.some((spec) => spec.name.startsWith(`${name}|`))
    let count = 0
    for (const spec of new Map(specs.map((one) => [one.name, one])).values()) {
      if (spec.flags.includes('no_auth') || (isContainer(spec.name) && spec.name !== 'command')) continue
      const words = spec.name.split('|')
      const args = Array.from({ length: Math.abs(spec.arity) - words.length }, () => '1')
      client.command(...words, ...args)
      const reply = await client.takeUntil('\r\n')
      assert.equal(reply, `-NOPERM User nobody has no permissions to run the '${spec.name}' command\r\n`)
      count++
    }
    assert.ok(count > 250, `${count} commands`)
    client.destroy()
  })

  test('R19: a write of who has shown no credentials changes nothing, even where nobody has asked', () => {
    const { executor } = fixture
    const options = {
      session: executor.openSession(),
      consistency: 'linearizable',
      deadlineMs: Number.POSITIVE_INFINITY,
      principal: UNAUTHENTICATED,
    } as const
    const args = [Buffer.from('s'), Buffer.from('v')]
    const command = { spec: must(commandTable.get('set'), 'SET'), database: 0, args }
    let error: string | null = null
    executor.execute(command, options, (result) => {
      error = result.error
    })
    executor.closeSession(options.session)
    assert.equal(error, 'ACCOUNT_CHANGED')
  })

  test('R19: nor ask any route that is not for everybody', async () => {
    const urlOf = ({ path }: ApiRoute): string => path.replace(/\{\w+\}/g, '7')
    for (const route of routes) {
      // This route authorizes the client against the table that it names.
      if (route.path === '/v1/live') continue
      const { method, body, bodyBytes } = route
      const example = JSON.stringify(body?.example ?? { name: 'x', peer_address: 'x:1', to: 'x' })
      const given = bodyBytes === 0 ? null : method === 'PATCH' ? '{}' : example
      const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
      assert.equal(await status(urlOf(route), 'nobody', { method, body: given, type }), 403, route.id)
    }
    for (const path of ['/metrics', '/kv/eA==', '/kv/range?start=YQ==&end=Yg==', '/kv-store/v1/kv/x/']) {
      assert.equal(await status(path, 'nobody'), 403, path)
    }
    for (const path of ['/docs', '/openapi.json', '/kv-store/docs/']) {
      assert.equal(await status(path, 'nobody'), 200, path)
    }
  })

  test('R19: nor any command of the text protocols', async () => {
    for (const inline of ['json', 'plain'] as const) {
      const own = await openFixture({ password: 'secret', inline }, fixture.executor)
      const client = await own.client()
      client.send('AUTH nobody pw\n')
      await client.takeUntil('\n')
      const commands = {
        json: ['SET k v', 'GET k', 'DELETE k', 'STATUS', 'NODES', 'SHUTDOWN'],
        plain: ['SET k v', 'GET k', 'DEL k', 'DELETE k', 'STATS', 'SYNC'],
      }[inline]
      for (const command of commands) {
        client.send(`${command}\n`)
        assert.match(await client.takeUntil('\n'), /permission/, command)
      }
      await own.close()
    }
  })

  test('HTTP: keys, ranges and watches within its own pattern', async () => {
    const put = { method: 'PUT', body: 'v' }
    assert.equal(await status('/v1/kv/ann:1', 'ann', put), 201)
    assert.equal(await status('/v1/kv/bob:1', 'ann', put), 403)
    assert.equal(await status('/v1/nowhere', 'ann'), 404)
    assert.equal(await status('/v1/cluster', 'ann', { method: 'DELETE' }), 405)
    assert.equal(await status('/v1/nowhere', 'unknown'), 401)
    assert.equal(await status('/v1/kv?prefix=ann:', 'ann'), 200)
    for (const query of ['', '?prefix=an', '?start=ann:', '?start=ann:&end=anz']) {
      assert.equal(await status(`/v1/kv${query}`, 'ann'), 403, query)
    }
    assert.equal(await status('/v1/watch?prefix=bob:', 'ann'), 403)
    const command = (words: readonly string[]) => ({ method: 'POST', body: JSON.stringify(words) })
    assert.equal(await status('/v1/command', 'ann', command(['GET', 'ann:1'])), 200)
    assert.equal(await status('/v1/command', 'ann', command(['GET', 'bob:1'])), 403)
    assert.equal(await status('/v1/command', 'ann', command(['CONFIG', 'GET', '*'])), 403)
  })

  test('HTTP: who may only write writes, and reads nothing by a condition', async () => {
    await set('wes', '%W~w:* resetchannels -@all +set +del')
    assert.equal(await status('/v1/kv/w:1', 'wes', { method: 'PUT', body: 'v' }), 201)
    assert.equal(await status('/v1/kv/w:1?cas=1', 'wes', { method: 'PUT', body: 'v' }), 403)
    assert.equal(await status('/v1/kv/w:1', 'wes'), 403)
    assert.equal(await status('/v1/kv/w:1', 'wes', { method: 'DELETE' }), 204)
  })

  test('a transaction is authorized as it is queued', async () => {
    const client = await clientOf('ann')
    await client.exchange(
      ['MULTI', 'SET ann:1 x', 'SET bob:1 x', 'EXEC', 'GET ann:2', 'ACL WHOAMI'],
      '+OK\r\n+QUEUED\r\n-NOPERM No permissions to access a key\r\n' +
        '-EXECABORT Transaction discarded because of previous errors.\r\n$-1\r\n$3\r\nann\r\n',
    )
  })

  test('other rights count for the next command, and end subscriptions that they do not allow', async () => {
    await set('eve', '~* &* +@all')
    const [client, listener] = [await clientOf('eve'), await clientOf('eve')]
    await client.exchange(['SET e 1'], '+OK\r\n')
    listener.send('SUBSCRIBE news\r\n')
    await listener.takeUntil(':1\r\n')
    await set('eve', '%R~* resetchannels +@all')
    await client.exchange(['SET e 2', 'GET e'], '-NOPERM No permissions to access a key\r\n$1\r\n1\r\n')
    await listener.rest()
  })

  test('and those that were not there yet when the privileges ended', async (t) => {
    const own = await fixtureFor(t, { password: 'secret' })
    const { executor } = own
    await set('sue', '~* &* +@all', own)
    const listener = await clientOf('sue', own)
    executor.isHolding = true
    listener.send('SUBSCRIBE news\r\n')
    await eventually(() => executor.held === 1)
    const changed = set('sue', '', own)
    // The account change is one read and one write.
    for (let i = 0; i < 2; i++) {
      await eventually(() => executor.held === 2)
      executor.releaseLast()
    }
    await changed
    executor.isHolding = false
    executor.release()
    const denied = "-NOPERM User sue has no permissions to run the 'subscribe' command\r\n"
    await listener.expect(denied)
  })

  test('a connection ends with the password that it gave, or its account', async () => {
    await set('pat', '~* &* +@all')
    const first = await clientOf('pat')
    await change('pat', (account) => ({ account, passwords: [{ kind: 'add', secret: Buffer.from('new') }] }))
    await first.exchange(['PING'], '+PONG\r\n')
    await change('pat', (account) => ({
      account,
      passwords: [{ kind: 'remove', secret: Buffer.from('pw') }],
    }))
    await first.rest()
    await set('pat', '~* &* +@all')
    const [second, other] = [await clientOf('pat'), await clientOf('pat')]
    await other.exchange(['AUTH secret'], '+OK\r\n')
    await change('pat', (account) => ({ account: { ...account, droppedMs: 1 } }))
    await second.rest()
    await other.exchange(['PING'], '+PONG\r\n')
  })

  test('what was sent behind AUTH waits for it; a wrong password leaves everything as it was', async () => {
    const client = await fixture.client()
    const denied = '-WRONGPASS invalid username-password pair or user is disabled.\r\n'
    await client.exchange(['AUTH ann no', 'PING'], `${denied}-NOAUTH Authentication required.\r\n`)
    await client.exchange(
      ['AUTH ann pw', 'ACL WHOAMI', 'AUTH ann no', 'ACL WHOAMI'],
      `+OK\r\n$3\r\nann\r\n${denied}$3\r\nann\r\n`,
    )
    await client.exchange(['AUTH unknown pw'], denied)
    client.send('HELLO 3 AUTH ann pw SETNAME x\r\nCLIENT GETNAME\r\n')
    assert.match(await client.takeUntil('$1\r\nx\r\n'), /^%7/)
  })

  test('R20: of many names that an address tries at once no more count than one after the other', async () => {
    for (const name of ['first', 'last']) await set(name, '')
    const guess = (user: string): Promise<string> =>
      new Promise((resolve) => {
        const done = (who: Identity | string): void => resolve(typeof who === 'string' ? who : 'in')
        logIn(fixture.frontends.frontend, '192.0.2.9:1', user, Buffer.from('pw'), 'linearizable', done)
      })
    const names = Array.from({ length: 30 }, (_none, i) => `guess${i}`)
    const answers = await Promise.all(['first', ...names, 'last'].map(guess))
    assert.deepEqual([answers[0], answers.at(-1)], ['in', 'TOO_MANY_ATTEMPTS'])
  })

  test('an account that is locked, and a cluster that cannot say', async (t) => {
    const own = await fixtureFor(t, { password: 'secret' })
    await set('lou', '', own)
    const client = await own.client()
    const wrong = '-WRONGPASS invalid username-password pair or user is disabled.\r\n'
    for (let i = 0; i < FAILURES_MAX; i++) await client.exchange(['AUTH lou no'], wrong)
    client.send('AUTH lou pw\r\n')
    assert.match(await client.takeUntil('\r\n'), /^-WRONGPASS this user is locked/)
    own.executor.accounts.logIn = (_name, _password, _options, done) =>
      done({ kind: 'error', code: 'NO_QUORUM' })
    client.send('AUTH lou pw\r\nAUTH secret\r\n')
    assert.match(await client.takeUntil('+OK\r\n'), /^-MASTERDOWN/)
  })

  test('what one account gives is seen by others only where they might give it', async () => {
    await set('mo', '~mo:* resetchannels -@all +@all')
    const [monitor, root, ann] = [await clientOf('mo'), await fixture.client(), await clientOf('ann')]
    await root.exchange(['AUTH secret', 'CONFIG SET slowlog-log-slower-than 0'], '+OK\r\n+OK\r\n')
    await monitor.exchange(['MONITOR'], '+OK\r\n')
    await ann.exchange(['SET ann:1 secret', 'PING'], '+OK\r\n+PONG\r\n')
    ann.command('EVAL', "redis.call('set', 'ann:2', 'hidden')", '0')
    assert.equal(await ann.take(5), '$-1\r\n')
    await root.exchange(['SET mo:1 shown'], '+OK\r\n')
    const seen = await monitor.takeUntil('"shown"\r\n')
    assert.match(seen, /"ping"/)
    assert.doesNotMatch(seen, /secret|hidden/)
    const reader = await clientOf('mo')
    reader.send('SLOWLOG GET 100\r\nECHO end\r\n')
    const log = await reader.takeUntil('end\r\n')
    assert.match(log, /shown/)
    assert.doesNotMatch(log, /secret|hidden/)
  })

  test('a watch that CLIENT PAUSE holds is authorized when it begins', async () => {
    await set('ray', '~r:* resetchannels +@all')
    const root = await fixture.client()
    await root.exchange(['AUTH secret', 'CLIENT PAUSE 60000 ALL'], '+OK\r\n+OK\r\n')
    const watching = status('/v1/watch?prefix=r:', 'ray')
    await eventually(() => fixture.frontends.frontend.gate.pause.waitingCount > 0)
    await set('ray', '')
    await root.exchange(['CLIENT UNPAUSE'], '+OK\r\n')
    assert.equal(await watching, 403)
  })

  test('so is what it wrote, and a command of Redis over HTTP', async () => {
    await set('kim', '~* &* +@all')
    const root = await fixture.client()
    await root.exchange(['AUTH secret', 'CLIENT PAUSE 60000 ALL'], '+OK\r\n+OK\r\n')
    const { pause } = fixture.frontends.frontend.gate
    const waiting = [
      status('/v1/kv/late', 'kim', { method: 'PUT', body: 'v' }),
      status('/v1/command', 'kim', { method: 'POST', body: '["SET", "late", "v"]' }),
      status('/v1/command', 'kim', { method: 'POST', body: '["CONFIG", "GET", "port"]' }),
    ]
    await eventually(() => pause.waitingCount === waiting.length)
    await set('kim', '~kim:* resetchannels +@all -@dangerous')
    await root.exchange(['CLIENT UNPAUSE', 'EXISTS late'], '+OK\r\n:0\r\n')
    assert.deepEqual(await Promise.all(waiting), [403, 403, 403])
  })

  test('listings and idempotency keys belong to who began them', async () => {
    for (const name of ['tom', 'tim']) await set(name, '~t:* resetchannels +@all')
    for (const key of ['t:1', 't:2', 't:3'])
      await status(`/v1/kv/${key}`, 'tom', { method: 'PUT', body: 'v' })
    const url = `http://127.0.0.1:${fixture.frontends.httpPort}/v1/kv`
    const page = await fetch(`${url}?prefix=t:&limit=1`, { headers: { authorization: BASIC('tom') } })
    const { next_cursor: cursor } = (await page.json()) as { next_cursor: string }
    assert.equal(await status(`/v1/kv?cursor=${cursor}&limit=1`, 'tim'), 410)
    assert.equal(await status(`/v1/kv?cursor=${cursor}&limit=1`, 'tom'), 200)
    const write = async (user: string, key: string): Promise<string | null> => {
      const headers = { authorization: BASIC(user), 'idempotency-key': key }
      const response = await fetch(`${url}/t:4`, { method: 'PUT', body: 'v', headers })
      await response.body?.cancel()
      return response.headers.get('idempotency-replayed')
    }
    for (const key of ['same', 'kvorum-slot:5a:1'])
      assert.deepEqual(
        [await write('tom', key), await write('tim', key), await write('tom', key)],
        [null, null, 'true'],
      )
  })

  test('joining a lock requires SET on the key and GET on the whole queue, and the lease is private', async () => {
    const key = `job#${'a'.repeat(32)}`
    const join = async (name: string, acl: string): Promise<Response> => {
      await set(name, acl)
      return fetch(`http://127.0.0.1:${fixture.frontends.httpPort}/v1/locks`, {
        method: 'POST',
        headers: {
          authorization: BASIC(name),
          'content-type': 'application/json',
          'idempotency-key': 'lock',
        },
        body: JSON.stringify({ key, value: '', ttl: '1h' }),
      })
    }
    for (const acl of [
      '~job#* +get',
      '~job#* +set',
      '~job#a* +get +set',
      '%R~job#* +get +set',
      '%W~job#* +get +set',
    ])
      assert.equal((await join('locker', acl)).status, 403, acl)
    const { lease } = (await (await join('locker', '~job#* +get +set')).json()) as { lease: number }
    assert.equal(await status(`/v1/leases/${lease}`, 'ann', { method: 'DELETE' }), 404)
    assert.equal(await status(`/v1/leases/${lease}`, 'locker', { method: 'DELETE' }), 204)
  })

  test('logs in over HTTP, and its tokens end with the password that they stand for', async () => {
    const base = `http://127.0.0.1:${fixture.frontends.httpPort}`
    const post = (path: string, body: unknown, headers: Record<string, string> = {}): Promise<Response> =>
      fetch(`${base}${path}`, {
        method: 'POST',
        body: JSON.stringify(body),
        headers: { 'content-type': 'application/json', ...headers },
      })
    const logIn = (password: string): Promise<Response> =>
      post('/v1/api/auth/login', { user: 'joe', password })
    const read = async (token: string): Promise<number> => {
      const response = await fetch(`${base}/v1/kv/joe:1`, { headers: { authorization: `Bearer ${token}` } })
      await response.body?.cancel()
      return response.status
    }
    await set('joe', '~joe:* resetchannels +@all')
    const wrong = await logIn('no')
    const unknown = await post('/v1/api/auth/login', { user: 'nobody-here', password: 'pw' })
    assert.deepEqual([wrong.status, await wrong.text()], [unknown.status, await unknown.text()])
    const answer = (await (await logIn('pw')).json()) as Record<string, string> & { user: { role: string } }
    assert.deepEqual([answer.user.role, answer.admin_ui_access], ['user', false])
    const { access_token: access = '', refresh_token: refresh = '' } = answer
    assert.equal(await read(access), 404)
    assert.equal(await read(refresh), 401)
    const renewed = await post('/v1/api/auth/refresh', {}, { authorization: `Bearer ${refresh}` })
    assert.equal(await read(((await renewed.json()) as { access_token: string }).access_token), 404)
    await set('joe', '')
    assert.equal(await read(access), 403)
    const root = await fixture.client()
    await root.exchange(['AUTH secret', 'KVORUM TOKENS ROTATE'], '+OK\r\n+OK\r\n')
    assert.equal(await read(access), 401)
    const again = (await (await logIn('pw')).json()) as { access_token: string }
    assert.equal(await read(again.access_token), 403)
    await change('joe', (account) => ({
      account: { ...account, verifiers: [] },
      passwords: [{ kind: 'add', secret: Buffer.from('pw') }],
    }))
    assert.equal(await read(again.access_token), 401)
    await change('joe', (account) => ({ account: { ...account, droppedMs: 1 } }))
    assert.equal((await logIn('pw')).status, 401)
  })

  test('the audit log has the logins of admins', async () => {
    await change('dora', (account) => ({
      account: { ...account, role: 'dba' },
      passwords: [{ kind: 'add', secret: Buffer.from('pw') }],
    }))
    const { executor, frontends } = fixture
    const recorded: string[] = []
    executor.isRecording = true
    for (const [user, password] of [
      ['dora', 'pw'],
      ['root', 'secret'],
      ['ann', 'pw'],
      ['dora', 'no'],
    ]) {
      executor.seen.length = 0
      const body = JSON.stringify({ user, password })
      const headers = { 'content-type': 'application/json' }
      const url = `http://127.0.0.1:${frontends.httpPort}/v1/api/auth/login`
      await (await fetch(url, { method: 'POST', body, headers })).body?.cancel()
      const isRecorded = executor.seen.some(({ command }) => command.spec.name === 'internal|audit')
      if (isRecorded) recorded.push(`${user}:${password}`)
    }
    executor.isRecording = false
    assert.deepEqual(recorded, ['dora:pw', 'root:secret'])
  })

  test('without a password of root whoever says who he is is that, or nobody', async (t) => {
    const open = await fixtureFor(t)
    const url = `http://127.0.0.1:${open.frontends.httpPort}/v1/kv/k`
    const read = async (authorization?: string): Promise<number> => {
      const response = await fetch(url, authorization === undefined ? {} : { headers: { authorization } })
      await response.body?.cancel()
      return response.status
    }
    // While no other user exists, clients that always send credentials are treated as root.
    assert.equal(await read(BASIC('bob')), 404)
    assert.equal(await read('Bearer aaaa.bbbb.cccc'), 404)
    await set('ann', '~ann:* resetchannels +@all', open)
    assert.equal(await read(), 404)
    assert.equal(await read('Digest username="x"'), 404, 'it names nobody, and was never looked at')
    assert.equal(await read(BASIC('root')), 404)
    assert.equal(await read(BASIC('ann')), 403)
    assert.equal(await read(BASIC('bob')), 401)
    assert.equal(await read('Bearer aaaa.bbbb.cccc'), 401)
  })
})
