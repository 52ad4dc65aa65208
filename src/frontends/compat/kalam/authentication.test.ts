/** Tests of KalamDB's login, and of its credentials on this node, on another one, and after an account change. */
import assert from 'node:assert/strict'
import { createHmac } from 'node:crypto'
import { after, afterEach, before, beforeEach, describe, test } from 'node:test'
import { FakeExecutor } from '../../../testing/frontends/fake-executor.ts'
import { column, FakeSql, found } from '../../../testing/frontends/fake-sql.ts'
import { type FrontendFixture, fixtureFor, openFixture } from '../../../testing/frontends/frontend-fixture.ts'
import { ManualClock } from '../../../testing/frontends/manual-clock.ts'

const JSON_TYPE = { 'content-type': 'application/json' }
const BUILT = '2026-12-23T21:46:51.000Z'

interface Tokens {
  readonly access_token: string
  readonly refresh_token: string
}

const withSql = (sql = new FakeSql()) => Object.assign(new FakeExecutor(), { sql })

describe('accounts of KalamDB', () => {
  let fixture: FrontendFixture
  /** Another node of the same cluster. */
  let other: FrontendFixture
  let open: FrontendFixture

  before(async () => {
    const openNode = (password: string): Promise<FrontendFixture> =>
      openFixture({ password, buildDate: BUILT }, withSql())
    fixture = await openNode('secret')
    other = await openNode('secret')
    open = await openNode('')
  })
  after(() => Promise.all([fixture, other, open].map((one) => one.close())))

  function call(
    path: string,
    {
      at = fixture,
      body,
      headers = {},
    }: { at?: FrontendFixture; body?: unknown; headers?: Record<string, string> } = {},
  ): Promise<Response> {
    const url = `http://127.0.0.1:${at.frontends.httpPort}/v1/api/${path}`
    if (body === undefined) return fetch(url, { headers })
    return fetch(url, { method: 'POST', headers: { ...JSON_TYPE, ...headers }, body: JSON.stringify(body) })
  }

  async function logIn(at = fixture): Promise<Tokens> {
    return (await (
      await call('auth/login', { at, body: { user: 'root', password: 'secret' } })
    ).json()) as Tokens
  }

  /** Status and code of an SQL request with this Authorization header. */
  async function sqlWith(authorization: string, at = fixture): Promise<string> {
    const headers = authorization === '' ? {} : { authorization }
    const response = await call('sql', {
      at,
      body: { sql: 'SELECT 1' },
      headers: headers as Record<string, string>,
    })
    const { error } = (await response.json()) as { error: { code: string } | null }
    return `${response.status} ${error?.code ?? 'ok'}`
  }

  const basic = (text: string): string => `Basic ${Buffer.from(text).toString('base64')}`
  const unsigned = (claims: object): string =>
    [{ alg: 'none' }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')
  const credentials = [
    ['', '401 MISSING_AUTHORIZATION'],
    ['Digest x', '400 MALFORMED_AUTHORIZATION'],
    ['Bearer', '400 MALFORMED_AUTHORIZATION'],
    ['Basic !', '400 MALFORMED_AUTHORIZATION'],
    [basic('root:secret'), '200 ok'],
    [basic('default:secret'), '200 ok'],
    [basic('root:wrong'), '401 INVALID_CREDENTIALS'],
    [basic('alice:secret'), '401 INVALID_CREDENTIALS'],
    ['Bearer secret', '200 ok'],
    ['Bearer garbage', '401 INVALID_CREDENTIALS'],
    [`Bearer ${unsigned({ sub: 'root', role: 'system' })}.`, '401 INVALID_SIGNATURE'],
  ] as const
  for (const [authorization, answer] of credentials) {
    test(`R19: SQL with ${authorization === '' ? 'no credentials' : authorization} is ${answer}`, async () => {
      assert.equal(await sqlWith(authorization), answer)
    })
  }

  test('R19: without a password everybody is root, with credentials or without', async () => {
    for (const authorization of ['', basic('root:'), 'Bearer x']) {
      assert.equal(await sqlWith(authorization, open), '200 ok')
    }
    const answer = await call('auth/login', { at: open, body: { username: 'root', password: '' } })
    assert.equal(answer.status, 200)
    assert.equal((await call('auth/me', { at: open })).status, 200)
  })

  test('R18: a page of another site is refused in the same envelope', async () => {
    const headers = { origin: 'https://evil.example', 'sec-fetch-site': 'cross-site' }
    const response = await call('sql', { at: open, body: { sql: 'DROP TABLE t' }, headers })
    const { status, error } = (await response.json()) as { status: string; error: { code: string } }
    assert.deepEqual([response.status, status, error.code], [403, 'error', 'PERMISSION_DENIED'])
  })

  test('login takes and answers the fields of both generations', async () => {
    for (const name of ['user', 'username']) {
      const response = await call('auth/login', { body: { [name]: 'root', password: 'secret' } })
      const answer = (await response.json()) as Record<string, unknown>
      assert.deepEqual(Object.keys(answer), [
        'user',
        'admin_ui_access',
        'expires_at',
        'access_token',
        'refresh_token',
        'refresh_expires_at',
      ])
      const { id, username, role } = answer.user as Record<string, unknown>
      assert.deepEqual([response.status, id, username, role], [200, 'root', 'root', 'system'])
      const hours = (Date.parse(answer.expires_at as string) - Date.now()) / 3_600_000
      assert.ok(hours > 23 && hours <= 24, `${hours} h`)
      assert.equal(response.headers.getSetCookie().length, 2)
    }
  })

  describe('a login needs no query: only the date of root comes from one', () => {
    const sql = new FakeSql()
    let node: FrontendFixture
    beforeEach(async () => {
      node = await openFixture({ password: 'secret' }, withSql(sql))
      sql.seen.length = 0
    })
    afterEach(() => node.close())
    const sinceAtLogin = async (): Promise<string> => {
      const answer = await call('auth/login', { at: node, body: { user: 'root', password: 'secret' } })
      const { user, access_token } = (await answer.json()) as Tokens & { user: { created_at: string } }
      assert.deepEqual([answer.status, typeof access_token], [200, 'string'])
      return user.created_at
    }

    test('which is asked once', async () => {
      sql.respond = (request) => ({
        results: [
          found(request, [column('created_at', { kind: 'timestamp' })], [[Date.parse(BUILT) * 1_000]]),
        ],
      })
      const since = BUILT.replace('.000', '')
      assert.deepEqual([await sinceAtLogin(), await sinceAtLogin()], [since, since])
      assert.equal(sql.seen.length, 1)
    })

    test('for which nobody waits long, nor again', async () => {
      sql.respond = null
      const unknown = '1970-01-01T00:00:00Z'
      assert.deepEqual([await sinceAtLogin(), await sinceAtLogin()], [unknown, unknown])
      assert.equal(sql.seen.length, 1)
    })
  })

  test('a wrong password and an unknown name get the same answer', async () => {
    const answers = [
      { user: 'root', password: 'x' },
      { user: 'alice', password: 'secret' },
    ].map(async (body) => {
      const response = await call('auth/login', { body })
      return `${response.status} ${await response.text()}`
    })
    const refused = '401 {"error":"unauthorized","message":"Invalid credentials"}'
    assert.deepEqual(await Promise.all(answers), [refused, refused])
  })

  test('a token opens SQL and keys at every node, and a refresh token only gives new ones', async () => {
    const { access_token, refresh_token } = await logIn()
    assert.equal(await sqlWith(`Bearer ${access_token}`), '200 ok')
    assert.equal(await sqlWith(`Bearer ${access_token}`, other), '200 ok')
    const headers = { authorization: `Bearer ${access_token}` }
    assert.equal((await fetch(`http://127.0.0.1:${other.frontends.httpPort}/v1/kv`, { headers })).status, 200)
    assert.equal(await sqlWith(`Bearer ${refresh_token}`), '401 INVALID_CREDENTIALS')

    const refresh = (token: string): Promise<Response> =>
      call('auth/refresh', { at: other, body: {}, headers: { authorization: `Bearer ${token}` } })
    assert.equal((await refresh(access_token)).status, 401)
    const renewed = (await (await refresh(refresh_token)).json()) as Tokens
    assert.equal(await sqlWith(`Bearer ${renewed.access_token}`), '200 ok')
  })

  test('cookies of a login tell who is logged in, and nothing more', async () => {
    const response = await call('auth/login', { body: { user: 'root', password: 'secret' } })
    const cookie = response.headers
      .getSetCookie()
      .map((text) => text.split(';')[0])
      .join('; ')
    assert.match(await (await call('auth/me', { headers: { cookie } })).text(), /"username":"root"/)
    assert.equal((await call('sql', { body: { sql: 'SELECT 1' }, headers: { cookie } })).status, 401)
    assert.equal((await call('auth/me')).status, 401)
    const logout = await call('auth/logout', { body: {} })
    assert.equal(await logout.text(), '{"message":"Logged out successfully"}')
    assert.match(logout.headers.getSetCookie().join(), /kalamdb_auth=;.*Max-Age=0/)
  })

  test('tokens end with the password, behind its rotation, and nobody else can sign them', async (t) => {
    const node = await fixtureFor(t, { password: 'secret' }, withSql())
    const { access_token } = await logIn(node)
    const { credentials: present } = node.frontends.frontend
    present.change('new', 'secret')
    assert.equal(await sqlWith(`Bearer ${access_token}`, node), '200 ok')
    present.change('new', '')
    assert.equal(await sqlWith(`Bearer ${access_token}`, node), '401 INVALID_SIGNATURE')
    const [header, claims] = access_token.split('.')
    const forged = createHmac('sha256', 'new').update(`${header}.${claims}`).digest('base64url')
    assert.equal(await sqlWith(`Bearer ${header}.${claims}.${forged}`, node), '401 INVALID_SIGNATURE')
  })

  test('R20: wrong logins are slowed down, whatever they try', async (t) => {
    // With a running clock, the limiter could allow another attempt just before the last request.
    const node = await fixtureFor(t, { password: 'secret' }, withSql(), null, new ManualClock())
    let status = 401
    for (let tries = 0; tries < 100 && status === 401; tries++) {
      status = (await call('auth/login', { at: node, body: { user: 'root', password: 'x' } })).status
    }
    assert.equal(status, 429)
    assert.equal(await sqlWith(`Bearer ${unsigned({})}.x`, node), '429 RATE_LIMIT_EXCEEDED')
  })

  test('setup has nothing to do', async () => {
    assert.match(await (await call('auth/status')).text(), /"needs_setup":false/)
    const response = await call('auth/setup', { body: { user: 'a', password: 'b', root_password: 'c' } })
    assert.equal(response.status, 409)
    assert.match(await response.text(), /"error":"already_configured"/)
  })

  test('health is for everyone, with the fields of all earlier systems', async () => {
    const paths = ['/health', '/v1/api/healthcheck']
    const answers = paths.map((path) => fetch(`http://127.0.0.1:${fixture.frontends.httpPort}${path}`))
    for (const response of await Promise.all(answers)) {
      const answer = (await response.json()) as Record<string, unknown>
      const { status, api_version, is_leader, build_date, cluster } = answer
      assert.deepEqual([status, api_version, is_leader, build_date], ['healthy', 'v1', true, BUILT])
      assert.equal((cluster as Record<string, unknown>).has_quorum, true)
    }
    const health = (await (await call('cluster/health')).json()) as Record<string, unknown>
    const { status, is_leader, build_date, total_groups } = health
    assert.deepEqual([status, is_leader, build_date, total_groups], ['healthy', true, BUILT, 1])
  })
})
