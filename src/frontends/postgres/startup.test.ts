/** Tests of the startup phase: negotiation, SCRAM logins, and the bounds on clients that have not logged in. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { FAILURES_MAX } from '../../engine/accounts/commands.ts'
import { must } from '../../lib/assert.ts'
import type { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { eventually, RawClient } from '../../testing/frontends/frontend-fixture.ts'
import { withoutSaslPrep } from '../../testing/frontends/typed-passwords.ts'
import { cancelRequest, exchange, query, SSL_REQUEST, transcript } from '../../testing/postgres/messages.ts'
import { type PostgresFixture, postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'
import { scramLogin } from '../../testing/postgres/scram-client.ts'
import { int32, startupMessage, wireMessage } from '../../testing/postgres/wire-client.ts'

const ROOT = { user: 'root', database: 'postgres' }
const LOGGED_IN = /^R\(12\) R\(0\) S.* K Z$/

/** The fake executor hashes the passwords of accounts with one iteration. */
async function logIn({ raw }: PostgresFixture, user: string, password: string) {
  const client = raw()
  const { challenge, messages } = await scramLogin(client, user, password, user === 'root' ? undefined : 1)
  return { client, challenge, messages, replies: transcript(messages) }
}

async function withUsers(t: TestContext, executor?: FakeExecutor) {
  const fixture = await postgresFixtureFor(t, {}, executor)
  await fixture.sql("CREATE USER ann WITH PASSWORD 'one'; CREATE USER bob WITH PASSWORD 'two'")
  return fixture
}

test('without a password root logs in at once, and so does any name until a user is created', async (t) => {
  const { raw, sql } = await postgresFixtureFor(t)
  const anyone = startupMessage({ user: 'postgres' })
  assert.match(await exchange(raw(), startupMessage(ROOT)), /^R\(0\) .*S\(server_version,15.* K Z$/)
  assert.match(await exchange(raw(), anyone), /^R\(0\) .*S\(session_authorization,root\).* Z$/)
  await sql("CREATE USER ann WITH PASSWORD 'one'")
  const client = raw()
  client.socket.write(anyone)
  assert.equal(transcript([must(await client.next(), 'offer')]), 'R(10)')
})

test('the startup message sets parameters, also through options', async (t) => {
  const { raw } = await postgresFixtureFor(t)
  const client = raw()
  const options = '-c application_name=a\\ b --statement-timeout=5s -cTimeZone=Asia/Tokyo'
  const replies = await exchange(
    client,
    startupMessage({ ...ROOT, options, TimeZone: 'Europe/Paris' }),
    query('SHOW statement_timeout'),
  )
  assert.match(replies, /S\(application_name,a b\)/)
  assert.match(replies, /S\(TimeZone,Europe\/Paris\)/)
  assert.match(await exchange(client), /D\(5s\)/)
  const refused = async (parameters: Record<string, string>): Promise<string> =>
    (await exchange(raw(), startupMessage(parameters))).replace('R(0) ', '')
  assert.equal(await refused({ ...ROOT, options: '-x' }), 'E(08P01)')
  assert.equal(await refused({ ...ROOT, no_such_setting: '1' }), 'E(42704)')
  assert.equal(await refused({ ...ROOT, database: 'missing' }), 'E(3D000)')
  assert.equal(await refused({ ...ROOT, replication: 'true' }), 'E(0A000)')
  assert.equal(await refused({ database: 'postgres' }), 'E(28000)')
})

test('encryption is declined without TLS, and newer protocol versions are negotiated down', async (t) => {
  const { frontends, raw } = await postgresFixtureFor(t)
  const version = (number: number): Buffer =>
    wireMessage('', int32(number), 'user', 'root', 'database', 'postgres', '')
  assert.match(await exchange(raw(), version(0x3_0002)), /^v\(196608\) R\(0\) .* Z$/)
  assert.match(await exchange(raw(), startupMessage({ ...ROOT, '_pq_.x': '1' })), /^v\(196608\) R\(0\) .* Z$/)
  assert.equal(await exchange(raw(), version(0x2_0000)), 'E(0A000)')
  const bytes = await RawClient.open(must(frontends.postgresPort, 'port'))
  bytes.send(Buffer.concat([wireMessage('', int32(80_877_104)), SSL_REQUEST, SSL_REQUEST]))
  assert.match(await bytes.rest(), /^NNE.*0A000/s)
  bytes.destroy()
})

test("R19: SCRAM accepts root's current and previous password, and limits wrong ones", async (t) => {
  const fixture = await postgresFixtureFor(t, { password: 'new\u00ader', previousPassword: 'older' })
  const { credentials } = fixture.frontends.frontend
  assert.match((await logIn(fixture, 'root', 'newer')).replies, LOGGED_IN)
  assert.match((await logIn(fixture, 'root', 'older')).replies, LOGGED_IN)
  credentials.change('newer', '')
  assert.equal((await logIn(fixture, 'root', 'older')).replies, 'E(28P01)')
  assert.ok(fixture.logs.some(({ message }) => message === 'Wrong password'))
  t.mock.method(credentials, 'mayTry', () => false)
  assert.equal((await logIn(fixture, 'root', 'newer')).replies, 'E(28000)')
})

test('R19: an unknown name, a wrong password and a locked account look alike', async (t) => {
  const fixture = await withUsers(t)
  const failure = async (user: string, password: string): Promise<string[]> => {
    const { challenge, messages } = await logIn(fixture, user, password)
    return [challenge, String(messages[0]?.body).replace(user, '')]
  }
  const [salt = '', error] = await failure('eve', 'one')
  assert.deepEqual(await failure('eve', 'two'), [salt, error])
  assert.notEqual((await failure('mal', 'one'))[0], salt)
  for (let failures = 0; failures <= FAILURES_MAX; failures++) {
    const [annSalt = '', annError] = await failure('ann', failures < FAILURES_MAX ? 'wrong' : 'one')
    assert.deepEqual([annSalt.length, annError], [salt.length, error])
  }
})

test('a password is normalized, and those that early releases stored as typed keep working', async (t) => {
  const fixture = await withUsers(t)
  const redis = await fixture.client()
  const typed = 'Ⅸ'
  const send = async (...words: string[]): Promise<string> => {
    redis.command(...words.map((word) => Buffer.from(word)))
    return redis.replies()
  }
  const stored = await withoutSaslPrep(t, () => send('ACL', 'SETUSER', 'ann', 'resetpass', `>${typed}`))
  assert.equal(stored, '+OK\r\n')
  assert.match((await logIn(fixture, 'bob', 'two')).replies, LOGGED_IN)
  assert.equal((await logIn(fixture, 'ann', 'IX')).replies, 'E(28P01)')
  const authorization = `Basic ${Buffer.from(`ann:${typed}`).toString('base64')}`
  const overHttp = async (): Promise<number> =>
    (
      await fixture.http('/v1/api/sql', {
        method: 'POST',
        body: { sql: 'SELECT 1' },
        headers: { authorization },
      })
    ).status
  assert.equal(await overHttp(), 200)
  await send('ACL', 'SETUSER', 'ann', `>${typed}`)
  assert.match((await logIn(fixture, 'ann', 'IX')).replies, LOGGED_IN)
  assert.equal(await overHttp(), 200)
  await send('ACL', 'SETUSER', 'ann', `<${typed}`)
  assert.equal(await overHttp(), 401)
})

test('each login sees its own rows, signals only its own sessions, and ends with its account', async (t) => {
  const fixture = await withUsers(t)
  const root = await fixture.root()
  await root.query("CREATE TABLE notes (id int PRIMARY KEY) WITH (TYPE = 'USER')")
  const { client: ann } = await logIn(fixture, 'ann', 'one')
  const { client: bob } = await logIn(fixture, 'bob', 'two')
  const other = await logIn(fixture, 'ann', 'one')
  const otherId = must(
    other.messages.find(({ type }) => type === 'K'),
    'key',
  ).body.readInt32BE()
  assert.equal(await exchange(ann, query('INSERT INTO notes VALUES (1)')), 'C(INSERT 0 1) Z')
  assert.equal(await exchange(bob, query('SELECT id FROM notes')), 'T(id:23) C(SELECT 0) Z')
  assert.equal(await exchange(other.client, query('SELECT id FROM notes')), 'T(id:23) D(1) C(SELECT 1) Z')
  const terminate = (id: number): Buffer => query(`SELECT pg_terminate_backend(${id})`)
  assert.match(await exchange(bob, terminate(otherId)), /E\(42501\) Z$/)
  assert.match(await exchange(bob, terminate(root.key.readInt32BE())), /E\(42501\) Z$/)
  assert.match(await exchange(ann, terminate(1)), /D\(f\)/)
  assert.match(await exchange(ann, terminate(otherId)), /D\(t\)/)
  assert.equal(await exchange(other.client), 'E(57P01)')
  await root.query('DROP USER ann')
  await (await fixture.client()).replies('ACL SETUSER bob off')
  assert.deepEqual([await exchange(ann), await exchange(bob)], ['E(57P01)', 'E(57P01)'])
})

test('R16: a session that is ended during a write does not claim that the write failed', async (t) => {
  const { root, executor } = await postgresFixtureFor(t)
  const client = await root()
  await client.query('CREATE TABLE t (id int PRIMARY KEY)')
  executor.isHolding = true
  client.socket.write(query('INSERT INTO t VALUES (1)'))
  await eventually(() => executor.held > 0)
  executor.backends.signal(client.key.readInt32BE(), 'terminate', { name: 'default', account: null })
  assert.equal(await exchange(client), 'E(08007)')
})

test('R18, R20: a client that has not logged in is bounded in size and time', async (t) => {
  const { raw, frontends } = await postgresFixtureFor(t, { password: 'secret', postgresLoginMs: 200 })
  const request = Buffer.from('POST / HTTP/1.1\r\nHost: localhost\r\n\r\n')
  assert.equal(await exchange(raw(), request, startupMessage(ROOT)), 'E(54000)')
  assert.equal(await exchange(raw(), startupMessage({ ...ROOT, options: 'x'.repeat(10_000) })), 'E(54000)')
  assert.equal(await exchange(raw(), startupMessage(ROOT), query('SELECT 1')), 'R(10) E(08P01)')
  assert.equal(
    await exchange(raw(), startupMessage(ROOT), wireMessage('p', 'SCRAM-SHA-256', int32(1), 'x')),
    'R(10) E(08P01)',
  )
  assert.deepEqual(await Promise.all([exchange(raw()), exchange(raw(), startupMessage(ROOT))]), ['', 'R(10)'])
  await eventually(() => frontends.frontend.sockets.size === 0)
})

test('R20: at the client limit a login is refused, but a statement can still be canceled', async (t) => {
  const { raw, root, frontends } = await postgresFixtureFor(t, { maxClients: 1 })
  const client = await root()
  assert.equal(await exchange(raw(), startupMessage(ROOT)), 'E(53300)')
  client.socket.write(query('SELECT pg_sleep(30)'))
  await eventually(() => frontends.frontend.gate.inFlight.commands === 1)
  await exchange(raw(), cancelRequest(client.key))
  assert.match(await exchange(client), /E\(57014\) Z$/)
})
