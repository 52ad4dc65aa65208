/** Tests of live queries over server-sent events and NDJSON. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import type { ExecuteDone, ExecuteOptions } from '../../../api/execute.ts'
import type { Command } from '../../../protocol/commands.ts'
import { httpRequest } from '../../../testing/clients/http-client.ts'
import {
  eventually,
  fixtureFor,
  openFixture,
  type RawClient,
} from '../../../testing/frontends/frontend-fixture.ts'

const fixture = await openFixture()
before(async () => {
  await fixture.sql('CREATE NAMESPACE app; CREATE TABLE app.t (id INT PRIMARY KEY, name TEXT)')
  await fixture.sql("INSERT INTO app.t VALUES (1, 'a')")
})
after(() => fixture.close())

async function follow(query: string, headers = ''): Promise<RawClient> {
  const client = await fixture.webClient()
  client.send(`GET /v1/live?${query} HTTP/1.0\r\nHost: localhost\r\n${headers}\r\n`)
  return client
}

const ALL = `sql=${encodeURIComponent('SELECT id, name FROM app.t')}`

test('events carry the place to go on from, and a browser that comes back goes on there', async () => {
  const client = await follow(ALL)
  await client.until(() => /\nid: 1\n\n$/.test(client.received))
  const [head = '', body = ''] = client.received.split('\r\n\r\n')
  assert.match(head, /^HTTP\/1\.1 200 OK\r\n[\s\S]*content-type: text\/event-stream/)
  const ack =
    'data: {"type":"subscription_ack","subscription_id":"live","total_rows":1,"batch_control":' +
    '{"batch_num":0,"has_more":true,"status":"loading"},"schema":['
  assert(body.startsWith(`retry: 500\n\n${ack}`), body)
  assert.match(
    body,
    /\n\nid: 1\ndata: \{"type":"initial_data_batch".*"rows":\[\{"id":1,"name":"a","_seq":"1"\}\]/,
  )
  client.destroy()
  await fixture.sql("UPDATE app.t SET name = 'b'")
  const back = await follow(`${ALL}&from=0`, 'Last-Event-ID: 1\r\n')
  const change = '"change_type":"update","rows":[{"id":1,"name":"b","_seq":"2"}],"old_values":[]}'
  const expected = `id: 2\ndata: {"type":"change","subscription_id":"live",${change}\n\n`
  await back.until(() => back.received.includes(expected))
  assert(!back.received.includes('initial_data_batch'))
  back.destroy()
  await eventually(() => fixture.executor.live.list().length === 0)
})

test('what cannot be is refused with its status: a browser asks no more', async () => {
  const statusOf = async (query: string, headers = {}): Promise<number> =>
    (await fixture.http(`/v1/live?${query}`, { headers })).status
  assert.equal(await statusOf(ALL, { 'last-event-id': '9000000000000000' }), 410)
  assert.equal(await statusOf('sql=nonsense'), 400)
  assert.equal(await statusOf('sql=SELECT+*+FROM+app.missing'), 404)
})

test('without a majority an EventSource is told to reconnect; other clients get 503', async (t) => {
  const { executor, frontends } = fixture
  t.mock.method(executor, 'execute', (_command: Command, _options: ExecuteOptions, done: ExecuteDone) =>
    done({ reply: Buffer.from('-NO_QUORUM\r\n'), error: 'NO_QUORUM' }),
  )
  const ask = (path: string, accept: string) => httpRequest(frontends.httpPort, path, { headers: { accept } })
  const { status, headers, text } = await ask(`/v1/live?${ALL}`, 'text/event-stream')
  assert.deepEqual([status, headers['content-type']], [200, 'text/event-stream; charset=utf-8'])
  assert.match(text, /^retry: 1000\n: \{.*NO_QUORUM.*\}\n$/)
  assert.equal((await ask(`/v1/live?${ALL}`, '*/*')).status, 503)
  assert.equal((await ask('/v1/kv?prefix=a', 'text/event-stream')).status, 503)
  assert.equal((await ask('/v1/live', 'text/event-stream')).status, 400)
  t.mock.method(executor, 'watch', () => null)
  assert.equal((await ask('/v1/watch?prefix=', 'text/event-stream')).status, 200)
  assert.equal((await ask('/v1/watch?prefix=', '*/*')).status, 429)
})

test('a query that ends says so, and browsers begin again where they can', async () => {
  await fixture.sql('CREATE TABLE app.gone (id INT PRIMARY KEY); INSERT INTO app.gone VALUES (1)')
  const client = await follow('sql=SELECT+*+FROM+app.gone')
  await client.until(() => /\nid: \d+\n\n$/.test(client.received))
  await fixture.sql('TRUNCATE TABLE app.gone')
  assert.match(await client.rest(), /\n\nid:\ndata: \{"type":"error",.*"code":"RESUME_TOO_OLD".*\}\n\n$/)
})

test('lines of JSON are the messages alone', async () => {
  const client = await follow(`${ALL}&format=ndjson&last_rows=0`)
  await client.until(() => client.received.endsWith('}\n'))
  await fixture.sql("INSERT INTO app.t VALUES (2, 'c')")
  await client.until(() => /"name":"c","_seq":"\d+"\}\]\}\n$/.test(client.received))
  const [, body = ''] = client.received.split('\r\n\r\n')
  const types = body
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line).type)
  assert.deepEqual(types, ['subscription_ack', 'change'])
  client.destroy()
  const { status, text } = await fixture.http('/v1/live')
  assert.deepEqual([status, /SELECT … FROM/.test(text)], [400, true])
})

test('a deleted row without a primary key is named by the `_seq` that it had', async () => {
  await fixture.sql('CREATE STREAM TABLE app.e (x INT) WITH (TTL_SECONDS = 60); INSERT INTO app.e VALUES (5)')
  const client = await follow('sql=SELECT+x+FROM+app.e&format=ndjson')
  await client.until(() => client.received.includes('"ready"'))
  const seq = /"rows":\[\{"x":5,"_seq":"(\d+)"\}\]/.exec(client.received)?.[1]
  await fixture.sql('DELETE FROM app.e WHERE x = 5')
  await client.until(() => client.received.includes('"change_type":"delete"'))
  assert(client.received.includes(`"old_values":[{"x":5,"_row_id":"${seq}","_seq":`), client.received)
  client.destroy()
})

test('credentials that end before the first message get 401, so that a client can renew them', async (t) => {
  const { executor, http, sql } = await fixtureFor(t)
  const as = (user: string) => ({ authorization: `Basic ${btoa(user)}` })
  await sql("CREATE USER ann WITH PASSWORD 'tea-for-two'")
  const open = t.mock.method(executor.live, 'open', () => ({ onDrain() {}, close() {} }))
  const answer = http(`/v1/live?${ALL}`, { headers: as('ann:tea-for-two') })
  await eventually(() => open.mock.callCount() === 1)
  await http('/v1/api/sql', { method: 'POST', headers: as('root:'), body: { sql: 'DROP USER ann' } })
  assert.equal((await answer).status, 401)
})
