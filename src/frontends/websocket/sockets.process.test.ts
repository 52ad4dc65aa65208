/** Tests of live queries over /v1/ws, byte for byte as KalamDB's clients send and read them. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { after, before, describe, test } from 'node:test'
import { promisify } from 'node:util'
import { httpRequest } from '../../testing/clients/http-client.ts'
import { LiveSocket } from '../../testing/clients/live-socket.ts'
import { eventually, type FrontendFixture, openFixture } from '../../testing/frontends/frontend-fixture.ts'

async function sql(fixture: FrontendFixture, text: string): Promise<void> {
  const { httpPort } = fixture.frontends
  const answer = await httpRequest(httpPort, '/v1/api/sql', { method: 'POST', body: { sql: text } })
  assert.equal(answer.status, 200, answer.text)
}

describe('a node without a password', () => {
  let fixture: FrontendFixture
  before(async () => {
    fixture = await openFixture()
    await sql(fixture, 'CREATE NAMESPACE app; CREATE TABLE app.t (id BIGINT PRIMARY KEY, name TEXT, n INT)')
  })
  after(() => fixture.close())

  test('a subscription: its answer, its rows, and every change with old and new values', async () => {
    await sql(fixture, "INSERT INTO app.t VALUES (1, 'a', 1); INSERT INTO app.t VALUES (2, 'b', NULL)")
    const client = await LiveSocket.in(fixture.frontends.httpPort)
    client.subscribe('s1', 'SELECT * FROM app.t', { batch_size: 1 })
    await eventually(() => client.texts.length === 4)
    await sql(fixture, "INSERT INTO app.t VALUES (3, 'c\"', 3)")
    await sql(fixture, 'UPDATE app.t SET n = 2, name = NULL WHERE id = 1')
    await sql(fixture, 'DELETE FROM app.t WHERE id = 2')
    await eventually(() => client.texts.length === 7)
    const name = '"subscription_id":"s1"'
    const schema =
      '[{"name":"id","data_type":"BigInt","index":0,"flags":["pk","nn"]},' +
      '{"name":"name","data_type":"Text","index":1},{"name":"n","data_type":"Int","index":2},' +
      '{"name":"_seq","data_type":"BigInt","index":3},{"name":"_deleted","data_type":"Boolean","index":4}]'
    assert.deepEqual(client.texts, [
      '{"type":"auth_success","user":"root","user_id":"root","role":"system","protocol":{"serialization":"json","compression":"none"}}',
      `{"type":"subscription_ack",${name},"total_rows":2,"batch_control":{"batch_num":0,"has_more":true,"status":"loading"},"schema":${schema}}`,
      `{"type":"initial_data_batch",${name},"rows":[{"id":"1","name":"a","n":1,"_seq":"1","_deleted":false}],"batch_control":{"batch_num":0,"has_more":true,"status":"loading","last_seq_id":1}}`,
      `{"type":"initial_data_batch",${name},"rows":[{"id":"2","name":"b","n":null,"_seq":"2","_deleted":false}],"batch_control":{"batch_num":1,"has_more":false,"status":"ready","last_seq_id":2}}`,
      `{"type":"change",${name},"change_type":"insert","rows":[{"id":"3","name":"c\\"","n":3,"_seq":"3","_deleted":false}]}`,
      `{"type":"change",${name},"change_type":"update","rows":[{"id":"1","name":null,"n":2,"_seq":"4","_deleted":false}],"old_values":[{"id":"1","name":"a","n":1,"_seq":"1"}]}`,
      `{"type":"change",${name},"change_type":"delete","old_values":[{"id":"2","name":"b","n":null,"_seq":"5","_deleted":true}]}`,
    ])
    const metrics = async (): Promise<string[]> => {
      const { text } = await fixture.http('/metrics')
      return text.split('\n').filter((line) => /^kvorum_(websockets|live_)/.test(line))
    }
    assert.deepEqual(await metrics(), [
      'kvorum_websockets 1',
      'kvorum_live_queries 1',
      'kvorum_live_changes_total{kind="insert"} 1',
      'kvorum_live_changes_total{kind="update"} 1',
      'kvorum_live_changes_total{kind="delete"} 1',
    ])
    client.subscribe('s2', 'SELECT * FROM app.missing')
    await eventually(() => client.texts.length === 8)
    client.close()
    await eventually(() => fixture.executor.live.list().length === 0)
    const [sockets, queries, , , , refused] = await metrics()
    assert.equal(sockets, 'kvorum_websockets 0')
    assert.equal(queries, 'kvorum_live_queries 0')
    assert.equal(refused, 'kvorum_live_errors_total{code="NOT_FOUND"} 1')
  })

  test('an empty answer is ready at once, and gives the place to resume from', async () => {
    const client = await LiveSocket.in(fixture.frontends.httpPort)
    client.subscribe('e', "SELECT name FROM app.t WHERE name = 'nobody'")
    const { total_rows, batch_control, schema } = await client.nextMessage()
    const { last_seq_id, ...control } = batch_control as Record<string, unknown>
    assert.deepEqual([total_rows, control], [0, { batch_num: 0, has_more: false, status: 'ready' }])
    assert.deepEqual(
      (schema as { name: string }[]).map((column) => column.name),
      ['name', 'id', '_seq'],
    )
    // Both clients get these changes: the connected one, and the one that reconnects.
    await sql(fixture, "INSERT INTO app.t VALUES (10, 'nobody', 1); DELETE FROM app.t WHERE id = 10")
    assert.deepEqual(
      [(await client.nextMessage()).change_type, (await client.nextMessage()).change_type],
      ['insert', 'delete'],
    )
    client.subscribe('back', 'SELECT name FROM app.t', { from: `${last_seq_id}` })
    assert.match(
      await client.next(),
      /^\{"type":"subscription_ack".*"total_rows":0,.*"status":"ready","last_seq_id":\d+\}/,
    )
    await sql(fixture, "INSERT INTO app.t VALUES (11, 'x', 1)")
    assert.match(
      await client.next(),
      /^\{"type":"change","subscription_id":"back","change_type":"insert","rows":\[\{"name":"x"/,
    )
    client.send({ type: 'unsubscribe', subscription_id: 'back' })
    await eventually(() => fixture.executor.live.list().length === 1)
    client.close()
  })

  test('requests that are refused end no connection', async () => {
    const client = await LiveSocket.in(fixture.frontends.httpPort)
    const refused: readonly [string, string, object | undefined, string][] = [
      [' ', 'SELECT 1', undefined, 'INVALID_SUBSCRIPTION_ID'],
      ['a', 'SELECT * FROM app.missing', undefined, 'NOT_FOUND'],
      ['b', 'SELECT * FROM app.t LIMIT 1', undefined, 'INVALID_SQL'],
      ['c', 'SELECT * FROM app.t', { batch_size: 0 }, 'INVALID_SQL'],
      ['d', 'SELECT * FROM app.t', { from: 9_000_000_000_000_000 }, 'RESUME_TOO_OLD'],
    ]
    for (const [id, text, options, code] of refused) {
      client.subscribe(id, text, options)
      const error = await client.nextMessage()
      assert.deepEqual([error.type, error.code], ['error', code], text)
    }
    client.send(Buffer.from('{}'))
    assert.equal((await client.nextMessage()).code, 'UNSUPPORTED_DATA')
    for (let i = 0; i < 250; i++) client.send({ type: 'ping' })
    assert.equal((await client.nextMessage()).code, 'RATE_LIMIT_EXCEEDED')
    assert(client.isOpen)
    client.close()
    const rude = await LiveSocket.in(fixture.frontends.httpPort)
    rude.send('{"type":')
    assert.equal(await rude.end(), '1011 Invalid message: not valid JSON')
    const large = await LiveSocket.in(fixture.frontends.httpPort)
    large.send('x'.repeat(64 * 1024 + 1))
    assert.match(await large.end(), /^1009/)
  })

  test('nobody subscribes before he has logged in, and who does not is turned away', async () => {
    const client = await LiveSocket.open(fixture.frontends.httpPort)
    client.subscribe('s', 'SELECT * FROM app.t')
    assert.equal((await client.nextMessage()).code, 'AUTH_REQUIRED')
    assert.equal(await client.next(), '{"type":"auth_error","message":"Authentication timeout"}')
    assert.equal(await client.end(), '1008 Authentication timeout')
  })

  test('R18: pages of other sites get no socket, and are told why', async () => {
    const { httpPort } = fixture.frontends
    const headers = { connection: 'Upgrade', upgrade: 'websocket', origin: 'https://evil.example' }
    const answer = await httpRequest(httpPort, '/v1/ws', { headers })
    assert.deepEqual([answer.status, /Origin not allowed/.test(answer.text)], [403, true])
    const own = await LiveSocket.open(httpPort, { origin: `http://127.0.0.1:${httpPort}` })
    assert(own.isOpen)
    own.close()
    const plain = await httpRequest(httpPort, '/v1/ws')
    assert.deepEqual([plain.status, plain.headers.upgrade], [426, 'websocket'])
  })

  test('a client that would like HTTP/2 gets its answers as before, on one connection', async () => {
    const url = `http://127.0.0.1:${fixture.frontends.httpPort}`
    const body = '{"sql":"SELECT 1 AS one"}'
    const ask = ['--http2', '-s', '-H', 'content-type: application/json', '-d', body, `${url}/v1/api/sql`]
    const { stdout } = await promisify(execFile)('curl', [
      ...ask,
      `${url}/v1/api/sql`,
      '-w',
      '%{num_connects}',
    ])
    assert.match(stdout, /"rows":\[\[1\]\].*\}1\{.*"rows":\[\[1\]\].*\}0$/)
  })
})

test('R19: with a password clients log in by it, by a token, or with the request itself', async () => {
  const fixture = await openFixture({ password: 'secret' })
  const { httpPort } = fixture.frontends
  const basic = `Basic ${Buffer.from('root:secret').toString('base64')}`
  const greeted = await LiveSocket.open(httpPort, { authorization: basic })
  assert.equal((await greeted.nextMessage()).type, 'auth_success')
  const login = await httpRequest(httpPort, '/v1/api/auth/login', {
    method: 'POST',
    body: { user: 'root', password: 'secret' },
  })
  const byToken = await LiveSocket.open(httpPort)
  byToken.send({ type: 'authenticate', method: 'jwt', token: login.json().access_token })
  assert.equal((await byToken.nextMessage()).type, 'auth_success')
  const offered = await LiveSocket.open(httpPort, {}, `kalamdb.jwt.${login.json().access_token}`)
  assert.equal((await offered.nextMessage()).type, 'auth_success', 'pages can send no header')
  offered.close()
  const stolen = await LiveSocket.open(httpPort, {}, 'kalamdb.jwt.none')
  assert.equal(await stolen.next(), '{"type":"auth_error","message":"Invalid credentials"}')
  const wrong = await LiveSocket.open(httpPort)
  wrong.send({ type: 'authenticate', method: 'basic', username: 'root', password: 'guess' })
  assert.equal(await wrong.next(), '{"type":"auth_error","message":"Invalid credentials"}')
  assert.equal(await wrong.end(), '1008 Invalid credentials')
  // R17: connected clients are told to resume at another node.
  const closing = fixture.close()
  assert.equal(await byToken.end(), '1001 Server shutting down')
  await closing
})

test('an account reads what it may, and is out once it is dropped', async () => {
  const fixture = await openFixture()
  const { httpPort } = fixture.frontends
  await sql(fixture, "CREATE USER 'ann' WITH PASSWORD 'Secret-word-1' ROLE 'user'; CREATE NAMESPACE app")
  await sql(
    fixture,
    'CREATE TABLE app.open (id INT PRIMARY KEY) WITH (ACCESS_LEVEL = $public$)'.replaceAll(
      '$public$',
      "'public'",
    ),
  )
  await sql(fixture, 'CREATE TABLE app.closed (id INT PRIMARY KEY)')
  const ann = await LiveSocket.open(httpPort)
  ann.send({ type: 'authenticate', method: 'basic', username: 'ann', password: 'Secret-word-1' })
  const { user, role } = await ann.nextMessage()
  assert.deepEqual([user, role], ['ann', 'user'])
  ann.subscribe('open', 'SELECT * FROM app.open')
  assert.equal((await ann.nextMessage()).type, 'subscription_ack')
  ann.subscribe('closed', 'SELECT * FROM app.closed')
  const error = await ann.nextMessage()
  assert.equal(error.code, 'UNAUTHORIZED')
  ann.subscribe('missing', 'SELECT * FROM app.missing')
  assert.deepEqual({ ...(await ann.nextMessage()), subscription_id: 'closed' }, error, 'it tells no tables')
  await sql(fixture, "DROP USER 'ann'")
  assert.match(await ann.end(), /^1008/)
  await fixture.close()
})
