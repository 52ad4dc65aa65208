/** Tests of the outcome that HTTP errors report, and of how the client and the CLI handle it. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { connect } from '../client/client.ts'
import { statementFailure } from '../frontends/http/sql/failures.ts'
import { exitCodes } from '../remote/cli-error.ts'
import { exitStatusOf, outcomeOf } from '../remote/sql/response.ts'
import { type FrontendFixture, openFixture } from '../testing/frontends/frontend-fixture.ts'

let fixture: FrontendFixture
let url: string
before(async () => {
  fixture = await openFixture()
  url = `http://127.0.0.1:${fixture.frontends.httpPort}`
  await sql('CREATE TABLE t (id BIGINT AUTO_INCREMENT PRIMARY KEY, n INT)')
})
after(() => fixture.close())

async function post(path: string, body: unknown, headers: Record<string, string> = {}) {
  const init = { method: 'POST', body: JSON.stringify(body) }
  const response = await fetch(url + path, {
    ...init,
    headers: { 'content-type': 'application/json', ...headers },
  })
  const { took: _took, ...json } = (await response.json()) as {
    took?: number
    effect?: string
    results?: { rows?: unknown[][] }[]
    error?: { code: string; effect: string }
  }
  return { http: response.status, isReplay: response.headers.has('idempotency-replayed'), ...json }
}

function sql(text: string, headers: Record<string, string> = {}) {
  return post('/v1/api/sql', { sql: text }, headers)
}

test('R16: the error of a script states whether it has written', async () => {
  const effects = {
    "return redis.call('GET')": 'none',
    'no Lua': 'none',
    "redis.call('PUBLISH', 'news', 'x'); error('late')": 'partial',
    "redis.call('INCR', 'c'); error('late')": 'partial',
    "redis.call('INCR', 'c'); return redis.error_reply('NOSCRIPT or so it says')": 'partial',
  }
  for (const [at, [script, effect]] of Object.entries(effects).entries()) {
    const key = { 'idempotency-key': `script-${at}` }
    for (const headers of [{}, {}, key, key]) {
      assert.equal((await post('/v1/command', ['EVAL', script, 0], headers)).effect, effect, script)
    }
  }
  assert.deepEqual(await post('/v1/command', ['GET', 'c']), {
    http: 200,
    isReplay: false,
    type: 'string',
    result: '6',
  })
})

test('R13: a client whose first reply is lost gets the rows of RETURNING', async (t) => {
  const lost: unknown[] = []
  const client = await connect(url, {
    async fetch(address, init) {
      const response = await fetch(address, init)
      if (lost.length > 0 || !String(init.body).includes('RETURNING')) return response
      lost.push(await response.json())
      throw new TypeError('fetch failed')
    },
  })
  t.after(() => client.close())
  const rows = await client.query('INSERT INTO t (n) VALUES (41) RETURNING id, n + 1 AS next')
  assert.equal(lost.length, 1)
  assert.deepEqual([...rows], [...(await client.query('SELECT id, 42 AS next FROM t WHERE n = 41'))])
  await assert.rejects(client.query('UPDATE t SET n = 0 RETURNING 1 / n'), { outcome: 'none' })
  await assert.rejects(client.query('BEGIN; DELETE FROM t; SELECT 1 / COUNT(*) FROM t; COMMIT'), {
    outcome: 'none',
  })
  await assert.rejects(client.query('UPDATE t SET n = 0; SELECT 1 / n FROM t'), { outcome: 'partial' })
})

test('R13: each user gets only their own stored answer', async () => {
  await sql(
    "CREATE USER ann PASSWORD 'pw'; CREATE USER bob PASSWORD 'pw'; CREATE USER TABLE own (id INT PRIMARY KEY)",
  )
  const ask = (user: string) =>
    sql('INSERT INTO own VALUES (1) RETURNING CURRENT_USER, RANDOM(); SELECT RANDOM()', {
      'idempotency-key': 'same',
      authorization: `Basic ${btoa(`${user}:pw`)}`,
    })
  const [ann, bob] = [await ask('ann'), await ask('bob')]
  assert.deepEqual([bob.isReplay, bob.results?.[0]?.rows?.[0]?.[0]], [false, 'bob'])
  assert.deepEqual(await ask('ann'), { ...ann, http: 200, isReplay: true })
  await sql("DROP USER ann; CREATE USER ann PASSWORD 'pw'")
  const successor = await ask('ann')
  assert.deepEqual([successor.http, successor.isReplay], [200, false])
})

test('R16: a refusal after committed statements does not invite a retry', () => {
  const refusal = { kind: 'cluster', code: 'NO_LEADER', detail: '' } as const
  const seen = (['none', 'partial'] as const).map((effect) => {
    const { status, isRetryable, error } = statementFailure(refusal, 1, 'a; b', effect)
    return [status, isRetryable, exitStatusOf(status, error.effect)]
  })
  assert.deepEqual(seen, [
    [503, true, exitCodes.noQuorum],
    [503, false, exitCodes.failed],
  ])
  const silent = { code: 'LEADER_NOT_AVAILABLE', message: '' }
  assert.equal(exitStatusOf(503, outcomeOf(silent, 'DELETE FROM t')), exitCodes.unknownOutcome)
  assert.equal(exitStatusOf(503, outcomeOf(silent, 'SELECT 1')), exitCodes.noQuorum)
})
