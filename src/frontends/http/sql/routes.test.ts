/** Tests of /v1/api/sql against KalamDB's protocol: envelope fields, codes, statuses and accounting. */
import assert from 'node:assert/strict'
import { after, before, beforeEach, describe, test } from 'node:test'
import { JsonNumber } from '../../../lib/exact-json.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import { FakeExecutor } from '../../../testing/frontends/fake-executor.ts'
import { column, FakeSql, found, type Respond } from '../../../testing/frontends/fake-sql.ts'
import {
  eventually,
  type FrontendFixture,
  fixtureFor,
  openFixture,
} from '../../../testing/frontends/frontend-fixture.ts'

const ID = column('id', { kind: 'bigint' }, { isKey: true, isRequired: true })
const NAME = column('name', { kind: 'text' })
const JSON_TYPE = { 'content-type': 'application/json' }
/** A request as it goes over the wire. */
const POSTED =
  'POST /v1/api/sql HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n' +
  'Content-Length: 18\r\n\r\n{"sql":"SELECT 1"}'

describe('POST /v1/api/sql', () => {
  const sql = new FakeSql()
  let fixture: FrontendFixture

  before(async () => {
    fixture = await openFixture({}, Object.assign(new FakeExecutor(), { sql }))
  })
  after(() => fixture.close())
  beforeEach(() => {
    sql.seen.length = 0
    sql.respond = () => ({})
  })

  function post(body: unknown, headers: Record<string, string> = {}): Promise<Response> {
    return fetch(`http://127.0.0.1:${fixture.frontends.httpPort}/v1/api/sql`, {
      method: 'POST',
      headers: { ...JSON_TYPE, ...headers },
      body: typeof body === 'string' ? body : JSON.stringify(body),
    })
  }

  /** Status and text, without the time it took. */
  async function ask(body: unknown): Promise<string> {
    const response = await post(body)
    const text = await response.text()
    assert.match(text, /"took":\d+(\.\d{1,3})?[,}]/)
    return `${response.status} ${text.replace(/"took":[\d.]+/, '"took":0')}`
  }

  test('rows are arrays, with a schema before them', async () => {
    sql.respond = (request) => ({
      results: [
        found(
          request,
          [ID, NAME],
          [
            [1, 'a'],
            [2, 'b"\n'],
          ],
        ),
      ],
    })
    assert.equal(
      await ask({ sql: 'SELECT * FROM t' }),
      [
        '200 {"status":"success","results":[{"schema":[',
        '{"name":"id","data_type":"BigInt","index":0,"flags":["pk","nn"]},',
        '{"name":"name","data_type":"Text","index":1}],',
        '"rows":[["1","a"],["2","b\\"\\n"]],"row_count":2,"as_user":"root"}],"took":0,"error":null}',
      ].join(''),
    )
  })

  test('a result without rows, and without columns, is an empty list', async () => {
    sql.respond = (request) => ({ results: [found(request, [ID], []), found(request, [], [[], []])] })
    assert.match(await ask({ sql: 'x' }), /"rows":\[\],"row_count":0.*"schema":\[\],"rows":\[\[\],\[\]\]/)
  })

  test('what statements changed is summed up by kind behind the other results', async () => {
    const changed = (verb: 'insert' | 'update' | 'delete', count: number) =>
      ({ kind: 'changed', verb, count, returned: null }) as const
    sql.respond = () => ({
      results: [
        changed('delete', 4),
        changed('insert', 1),
        { kind: 'done', message: 'Done', count: 0 },
        changed('insert', 2),
      ],
    })
    const entry = (count: number, message: string): string =>
      `{"row_count":${count},"message":"${message}","as_user":"root"}`
    const entries = [entry(0, 'Done'), entry(3, 'Inserted 3 row(s)'), entry(4, 'Deleted 4 row(s)')]
    assert.equal(
      await ask({ sql: 'x' }),
      `200 {"status":"success","results":[${entries.join(',')}],"took":0,"error":null}`,
    )
  })

  test('rows that RETURNING gives have an entry of their own', async () => {
    sql.respond = (request) => ({
      results: [{ kind: 'changed', verb: 'insert', count: 1, returned: found(request, [ID], [[7]]) }],
    })
    assert.match(
      await ask({ sql: 'x' }),
      /"results":\[\{"schema":.*"rows":\[\["7"\]\],"row_count":1,"as_user":"root"\}\]/,
    )
  })

  test('large answers come whole, and clients count for them while they take them', async () => {
    const name = 'n'.repeat(1_000)
    const rows = Array.from({ length: 2_000 }, (_, at) => [at, name])
    sql.respond = (request) => ({ results: [found(request, [ID, NAME], rows)] })
    const answer = (await (await post({ sql: 'x' })).json()) as { results: [{ rows: string[][] }] }
    assert.equal(answer.results[0].rows.length, 2_000)
    assert.deepEqual(answer.results[0].rows[1_999], ['1999', name])
    const { large } = fixture.frontends.frontend.responseBudget
    await eventually(() => large.bytes === 0)
  })

  test('R20: what finds no room is refused, and its query told to end', async (t) => {
    const full = Object.assign(new FakeExecutor(), { sql })
    const node = await fixtureFor(t, { httpReplyBytes: 1024 * 1024 }, full)
    const lastBytes: number[] = []
    const rows = Array.from({ length: 16_000 }, (_, at) => [at, 'n'.repeat(1_000)] as const)
    const respond: Respond = (request) => {
      const columns = [ID, NAME]
      const sink = request.rows(columns)
      let bytes = 0
      for (const row of rows) {
        bytes = sink.add(row)
        if (bytes === Number.POSITIVE_INFINITY) break
      }
      lastBytes.push(bytes)
      return { results: [{ kind: 'rows', columns, sink, count: rows.length }] }
    }
    sql.respond = respond
    const slow = await node.webClient()
    slow.socket.pause()
    slow.send(POSTED)
    await eventually(() => lastBytes.length === 1)
    const url = `http://127.0.0.1:${node.frontends.httpPort}/v1/api/sql`
    const answer = await fetch(url, { method: 'POST', headers: JSON_TYPE, body: '{"sql":"x"}' })
    assert.match(await answer.text(), /"code":"RATE_LIMIT_EXCEEDED"/)
    assert.equal(answer.status, 429)
    assert.deepEqual(lastBytes, ['["15999",""],'.length + 1_000, Number.POSITIVE_INFINITY])
  })

  test('the request is handed on as it was meant', async () => {
    const params = '[null,true,42,9007199254740993,1.10,"x",[0.1,2],{"a":1.0},["b"]]'
    await post(`{"sql":"SELECT $1","params":${params},"namespace_id":"app"}`)
    await post({ sql: 'SELECT 1', params: null, namespace_id: null })
    const [first, second] = sql.seen.map(({ request }) => request)
    assert.equal(first?.namespace, 'app')
    assert.deepEqual(first?.parameters, [
      null,
      true,
      42,
      new JsonNumber('9007199254740993'),
      new JsonNumber('1.10'),
      'x',
      { json: '[0.1,2]' },
      { json: '{"a":1.0}' },
      { json: '["b"]' },
    ])
    assert.deepEqual([second?.namespace, second?.parameters], ['default', []])
  })

  test('a request has the time that --sql-timeout says, and its id is kept', async () => {
    const response = await post({ sql: 'SELECT 1' }, { 'x-request-id': 'r-1' })
    assert.equal(response.headers.get('x-request-id'), 'r-1')
    const leftMs = (sql.seen[0]?.options.deadlineMs ?? 0) - performance.now()
    assert.ok(leftMs > 30_000 && leftMs <= 60_000, `${leftMs} ms`)
  })

  test('R19: the slow log shows what took long, and no value of it', async () => {
    sql.respond = () => ({ workMs: 12 })
    await post({
      sql: `SELECT "n" /* secret1 */ FROM t WHERE a='secret2' AND b=123456 LIMIT $1`,
      params: ['secret3'],
    })
    await post({ sql: `INSERT INTO t VALUES ($$secret4$$, 'secret5${'x'.repeat(10_000)}')` })
    await post({ sql: "INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'c')" })
    sql.respond = () => ({ workMs: 1 })
    await post({ sql: 'SELECT fast' })
    const shown = fixture.frontends.frontend.slow.log.entries.map(({ words }) => words.join(''))
    assert.deepEqual(shown, [
      'sqlINSERT INTO t VALUES (?, ?), …',
      'sqlINSERT INTO t VALUES (?, …',
      'sqlSELECT "n" FROM t WHERE a=? AND b=? LIMIT $1',
    ])
  })

  test('tells a revision for reads at other nodes', async () => {
    const { headers } = await post({ sql: 'SELECT 1' })
    assert.equal(headers.get('x-kvorum-revision'), `${fixture.executor.position().revision}`)
  })

  test('an Idempotency-Key stands for one request', async () => {
    const headers = { 'idempotency-key': 'k1' }
    for (const id of [1, 1, 2]) await post({ sql: 'INSERT INTO t VALUES ($1)', params: [id] }, headers)
    await post({ sql: 'SELECT 1' })
    const given = sql.seen.map(({ request }) => request.idempotency)
    assert.equal(given[0]?.key.toString(), 'k1')
    assert.deepEqual(given[0], given[1])
    assert.notDeepEqual(given[0]?.fingerprint, given[2]?.fingerprint)
    assert.equal(given[3], null)
    assert.equal((await post({ sql: 'SELECT 1' }, { 'idempotency-key': 'k'.repeat(300) })).status, 400)
  })

  test('what fails in a statement says which one, and where', async () => {
    sql.respond = () => ({
      results: [{ kind: 'done', message: 'Done', count: 0 }],
      error: { kind: 'sql', failure: new SqlFailure('NAMESPACE_NOT_FOUND', ['a"b'], 3) },
      statements: 2,
      failed: 1,
    })
    assert.equal(
      await ask({ sql: 'A;\nB C' }),
      '400 {"status":"error","results":[],"took":0,"error":{"code":"SQL_EXECUTION_ERROR",' +
        '"message":"Statement 2 failed: Namespace \'a\\"b\' not found","details":"A;\\nB C","cause":{"number":301},"sqlstate":"3F000","line":2,"column":3,"effect":"none"}}',
    )
  })

  const sqlFailures = [
    ['SYNTAX', 0, 'INVALID_SQL', /^syntax error/],
    ['UNTERMINATED', 0, 'BATCH_PARSE_ERROR', /^Failed to parse SQL batch: unterminated/],
    [
      'PARAMETERS_WITH_BATCH',
      0,
      'PARAMS_WITH_BATCH',
      /^Parameters not supported with multi-statement batches$/,
    ],
    ['STATEMENT_TOO_LONG', 0, 'INVALID_SQL', /^SQL query too long/],
    ['MISSING_PARAMETER', 0, 'INVALID_PARAMETER', /parameters/],
  ] as const
  for (const [name, statements, code, message] of sqlFailures) {
    test(`${name} is told as ${code}`, async () => {
      sql.respond = () => ({ error: { kind: 'sql', failure: new SqlFailure(name, ['x', 'y']) }, statements })
      const response = await post({ sql: 'x' })
      const { error } = (await response.json()) as { error: { code: string; message: string } }
      assert.deepEqual([response.status, error.code], [400, code])
      assert.match(error.message, message)
    })
  }

  const clusterFailures = [
    ['NO_LEADER', 503, 'LEADER_NOT_AVAILABLE', true],
    ['NO_QUORUM', 503, 'CLUSTER_UNAVAILABLE', true],
    ['OVERLOADED', 429, 'RATE_LIMIT_EXCEEDED', true],
    ['UNKNOWN_OUTCOME', 504, 'UNKNOWN_OUTCOME', false],
  ] as const
  for (const [name, status, code, isRetryable] of clusterFailures) {
    test(`R16: ${name} of the cluster is ${status} ${code}`, async () => {
      sql.respond = () => ({ error: { kind: 'cluster', code: name, detail: '' } })
      const response = await post({ sql: 'x' })
      const { error } = (await response.json()) as { error: { code: string } }
      assert.deepEqual([response.status, error.code], [status, code])
      assert.equal(response.headers.has('retry-after'), isRetryable)
    })
  }

  test('a text without statements is EMPTY_SQL', async () => {
    sql.respond = () => ({ statements: 0 })
    assert.equal(
      await ask({ sql: '' }),
      '400 {"status":"error","results":[],"took":0,"error":{"code":"EMPTY_SQL","message":"No SQL statements provided","effect":"none"}}',
    )
  })

  const badBodies = [
    ['no JSON', '{"sql":', 'application/json', /not JSON/],
    ['no text', '{"sql":1}', 'application/json', /sql/],
    ['an unknown member', '{"sql":"x","param":[1]}', 'application/json', /param/],
    ['text that a web page could send', '{"sql":"x"}', 'text/plain', /application\/json/],
    ['a form', 'sql=x', 'application/x-www-form-urlencoded', /application\/json/],
  ] as const
  for (const [what, body, type, message] of badBodies) {
    test(`R18: ${what} in the body is INVALID_INPUT`, async () => {
      const response = await post(body, { 'content-type': type })
      const { error } = (await response.json()) as { error: { code: string; message: string } }
      assert.deepEqual([response.status, error.code], [400, 'INVALID_INPUT'])
      assert.match(error.message, message)
      assert.equal(sql.seen.length, 0)
    })
  }

  test('a client that only ends its sending side gets its answer', async () => {
    let answer = (): void => {}
    const run = sql.run.bind(sql)
    const held = new Promise<void>((resolve) => {
      sql.run = (request, options, done) => {
        answer = () => run(request, options, done)
        resolve()
      }
    })
    const client = await fixture.webClient()
    client.send(POSTED)
    client.socket.end()
    await held
    await client.until(() => client.received.includes('100 Continue'))
    answer()
    sql.run = run
    assert.match(await client.rest(), /\r\n\r\nHTTP\/1\.1 200 OK\r\n.*"status":"success"/s)
  })

  test('R15: a client that goes away ends its query', async () => {
    sql.respond = null
    const client = await fixture.webClient()
    client.send(POSTED)
    await eventually(() => sql.seen.length === 1)
    const open = fixture.executor.openSessions
    client.destroy()
    await eventually(() => fixture.executor.openSessions === open - 1)
  })
})
