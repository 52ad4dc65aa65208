/** Tests of consuming topics through SQL, the PostgreSQL port and the HTTP routes, on one in-process node. */
import assert from 'node:assert/strict'
import { Socket } from 'node:net'
import { after, before, beforeEach, describe, test } from 'node:test'
import { limits } from '../../../protocol/limits.ts'
import { askSql, rowsOf } from '../../../testing/clients/sql-request.ts'
import { FakeExecutor } from '../../../testing/frontends/fake-executor.ts'
import { eventually, type FrontendFixture, openFixture } from '../../../testing/frontends/frontend-fixture.ts'
import { realClock } from '../../../testing/frontends/real-clock.ts'
import {
  bind,
  describe as describeMessage,
  exchange,
  execute,
  parse,
  query,
  run,
  SYNC,
} from '../../../testing/postgres/messages.ts'
import { postgresFixtureFor } from '../../../testing/postgres/port-fixture.ts'

interface Answer {
  readonly status: number
  readonly messages: readonly {
    readonly offset: number
    readonly payload: string
    readonly timestamp_ms: number
  }[]
  readonly [field: string]: unknown
}

const GROUP = { topic_id: 'app.x', group_id: 'g' }
const PASSWORD = 'long-enough-1'

let fixture: FrontendFixture
const endpoint = () => ({ options: { host: '127.0.0.1', httpPort: fixture.frontends.httpPort } })
const rows = (sql: string) => rowsOf(endpoint(), sql)
const offsets = async (sql: string) => (await rows(sql)).map((row) => Number(row[2]))
const failure = async (sql: string, login?: string) =>
  (await askSql(endpoint(), sql, login === undefined ? {} : { login })).error?.message ?? ''
const insert = (...ids: number[]) => fixture.sql(`INSERT INTO app.t (id) VALUES (${ids.join('), (')})`)
const offsetsIn = ({ messages }: Answer) => messages.map(({ offset }) => offset)
const progress = async () =>
  String(await rows('SELECT last_acked_offset, pending_messages, skipped_messages FROM system.topic_offsets'))

async function post(route: string, body: object, user = ''): Promise<Answer> {
  const headers = user === '' ? {} : { authorization: `Basic ${btoa(`${user}:${PASSWORD}`)}` }
  const response = await fixture.http(`/v1/api/topics/${route}`, { method: 'POST', body, headers })
  return { ...response.json<Answer>(), status: response.status }
}

before(async () => {
  fixture = await openFixture({}, new FakeExecutor({ clock: realClock }))
  await fixture.sql(`CREATE NAMESPACE app; CREATE TABLE app.t (id INT PRIMARY KEY, note TEXT);
    CREATE USER ann WITH PASSWORD '${PASSWORD}' ROLE user; CREATE USER bot WITH PASSWORD '${PASSWORD}' ROLE service`)
})
after(() => fixture.close())
beforeEach(() => createTopic(1))

function createTopic(partitions: number): Promise<void> {
  return fixture.sql(`DROP TOPIC IF EXISTS app.x; DELETE FROM app.t; CREATE TOPIC app.x PARTITIONS ${partitions};
    ALTER TOPIC app.x ADD SOURCE app.t ON INSERT WITH (payload = 'full')`)
}

describe('SQL', () => {
  test('without a group, CONSUME starts where it is told and stores nothing', async () => {
    await insert(1, 2, 3)
    assert.deepEqual(await offsets('CONSUME FROM app.x FROM EARLIEST LIMIT 2'), [0, 1])
    assert.deepEqual(await offsets('CONSUME FROM app.x FROM 1'), [1, 2])
    assert.deepEqual(await offsets('CONSUME FROM app.x'), [])
    assert.equal(await progress(), '')
  })

  test('a group keeps its position from its first poll, and can be reset and dropped', async () => {
    await insert(1)
    assert.deepEqual(await offsets("CONSUME FROM app.x GROUP 'g'"), [])
    await insert(2, 3)
    assert.deepEqual(await offsets("CONSUME FROM app.x GROUP 'g' FROM EARLIEST"), [1, 2])
    assert.equal(String(await rows("ACK app.x GROUP 'g' UPTO OFFSET 1")), 'app.x,g,0,1')
    assert.equal(await progress(), '1,1,0')
    assert.equal(String(await rows("RESET CONSUMER GROUP 'g' ON app.x TO 0")), 'app.x,g,0,0')
    assert.deepEqual(await offsets("CONSUME FROM app.x GROUP 'g'"), [0, 1, 2])
    await fixture.sql("DROP CONSUMER GROUP 'g' ON app.x; DROP CONSUMER GROUP IF EXISTS 'g' ON app.x")
    assert.equal(await progress(), '')
  })

  test('invalid statements are refused', async () => {
    const cases = [
      ['CONSUME FROM app.none', /Topic 'app.none' does not exist/],
      ['CONSUME FROM app.x PARTITION 1', /has no partition 1/],
      ["CONSUME FROM app.x GROUP ''", /name of a consumer group/],
      ["CONSUME FROM app.x GROUP 'g' CLAIM FOR 0 SECONDS", /claim timeout/],
      ["ACK app.x GROUP 'g' UPTO OFFSET 0", /Cannot acknowledge offset 0/],
      ["DROP CONSUMER GROUP 'g' ON app.x", /does not exist/],
      ["BEGIN; CONSUME FROM app.x GROUP 'g'; ROLLBACK", /transaction/],
    ] as const
    for (const [sql, message] of cases) assert.match(await failure(sql), message)
    assert.equal(await progress(), '')
  })

  test('the number of groups is limited', async () => {
    for (let from = 0; from < limits.topicGroups; from += 100) {
      const resets = Array.from(
        { length: 100 },
        (_, at) => `RESET CONSUMER GROUP 'g${from + at}' ON app.x TO 0`,
      )
      await fixture.sql(resets.join(';'))
    }
    assert.match(await failure("CONSUME FROM app.x GROUP 'g'"), /limit topicGroups/)
    assert.equal(await failure("CONSUME FROM app.x GROUP 'g1'"), '')
    assert.equal(await failure("DROP CONSUMER GROUP 'g1' ON app.x; CONSUME FROM app.x GROUP 'g'"), '')
  })

  test('a request that fails after it has moved a group reports a partial effect', async () => {
    await insert(1)
    const cases = [
      ['CONSUME FROM app.x FROM 0', 'none'],
      ["CONSUME FROM app.x GROUP 'g' FROM 0", 'partial'],
      ["ACK app.x GROUP 'g' UPTO OFFSET 0", 'partial'],
      ["RESET CONSUMER GROUP 'g' ON app.x TO 0", 'partial'],
    ]
    for (const [sql, effect] of cases)
      assert.match(
        JSON.stringify(await askSql(endpoint(), `${sql}; SELECT 1 / 0`)),
        RegExp(`"effect":"${effect}"`),
      )
  })

  test('R13: a retry with an idempotency key gets the same batch, however large it is', async () => {
    await fixture.sql(`INSERT INTO app.t VALUES (1, repeat('x', ${2 * limits.keptReplyBytes})), (2, '')`)
    const consume = async (key: string, before = '') => {
      const body = { sql: `${before}CONSUME FROM app.x GROUP 'g' FROM EARLIEST LIMIT 1` }
      const response = await fixture.http('/v1/api/sql', {
        method: 'POST',
        body,
        headers: { 'idempotency-key': key },
      })
      const { results } = response.json<{ results: { rows: string[][] }[] }>()
      return `${results[0]?.rows.map((row) => row[2])} ${response.headers['idempotency-replayed']}`
    }
    const write = "INSERT INTO app.t VALUES (3, ''); "
    assert.deepEqual(
      [await consume('a'), await consume('b', write), await consume('a'), await consume('b', write)],
      ['0 undefined', '1 undefined', '0 true', '1 true'],
    )
    assert.equal(await progress(), '-1,2,0')
  })

  test('R13: a retry with an idempotency key does not reset a group again', async () => {
    await insert(1, 2)
    for (const expected of [0, 1]) {
      const body = { sql: "RESET CONSUMER GROUP 'g' ON app.x TO 0" }
      const response = await fixture.http('/v1/api/sql', {
        method: 'POST',
        body,
        headers: { 'idempotency-key': 'k' },
      })
      assert.deepEqual(response.json<{ results: { rows: unknown }[] }>().results[0]?.rows, [
        ['app.x', 'g', 0, '0'],
      ])
      assert.deepEqual(await offsets("CONSUME FROM app.x GROUP 'g' LIMIT 1"), [expected])
    }
  })
})

test('on the PostgreSQL port, describing CONSUME claims nothing, and each Execute claims a batch', async (t) => {
  const client = await (await postgresFixtureFor(t)).root()
  await client.query(
    'CREATE TABLE t (id int PRIMARY KEY); CREATE TOPIC x; ALTER TOPIC x ADD SOURCE t ON INSERT',
  )
  await client.query('INSERT INTO t VALUES (7), (8)')
  const prepared = parse('s', "CONSUME FROM x GROUP 'g' FROM EARLIEST LIMIT 1")
  assert.equal(
    await exchange(client, prepared, describeMessage('S', 's'), SYNC),
    '1 t T(topic_id:25,partition_id:23,offset:20,key:25,payload:17,timestamp_ms:20,user_id:25,op:25) Z',
  )
  assert.match(
    await exchange(client, bind('s'), execute(), SYNC),
    /^2 D\(default.x,0,0,7,[^)]*,root,insert\) C/,
  )
  assert.match(await exchange(client, bind('s'), execute(), SYNC), /^2 D\(default.x,0,1,8,/)
  assert.equal(
    await exchange(client, run("ACK x GROUP 'g' UPTO OFFSET 0"), SYNC),
    '1 2 D(default.x,g,0,0) C(ACK) Z',
  )
  assert.equal(
    await exchange(client, query("BEGIN; ACK x GROUP 'g' UPTO OFFSET 1")),
    'C(BEGIN) E(0A000) Z(E)',
  )
})

test('a regular user reaches neither messages nor groups, and only an admin moves a group', async () => {
  await insert(1)
  await fixture.sql('CREATE VIEW app.v AS SELECT * FROM system.topic_offsets')
  const denied = [
    'CONSUME FROM app.x FROM EARLIEST',
    'CONSUME FROM app.none',
    "ACK app.x GROUP 'g' UPTO OFFSET 0",
    'SELECT * FROM system.topic_offsets',
    'SELECT * FROM app.v',
  ]
  for (const sql of denied)
    assert.equal((await askSql(endpoint(), sql, { login: `ann:${PASSWORD}` })).status, 403, sql)
  assert.match(await failure("EXECUTE AS USER 'ann' (CONSUME FROM app.x)"), /EXECUTE AS USER/)
  const requests = [
    ['consume', { topic_id: 'app.x', start: 'Earliest' }],
    ['ack', { ...GROUP, upto_offset: 0 }],
    ['release', { ...GROUP, consumer_id: 1 }],
    ['latest-offsets', { partitions: [{ topic_id: 'app.x' }] }],
  ] as const
  for (const [route, body] of requests) {
    const { status, code } = await post(route, body, 'ann')
    assert.deepEqual([status, code, (await post(route, body, 'bot')).status], [403, 'FORBIDDEN', 200], route)
  }
  assert.equal(await failure("CONSUME FROM app.x GROUP 'g'", `bot:${PASSWORD}`), '')
  assert.match(await failure("RESET CONSUMER GROUP 'g' ON app.x TO 0", `bot:${PASSWORD}`), /admin/i)
})

describe('HTTP', () => {
  test('answers the requests of @kalamdb/consumer with the fields and types that it decodes', async () => {
    const request = { ...GROUP, start: 'Latest', limit: 10, partition_id: 0 }
    assert.deepEqual(offsetsIn(await post('consume', request)), [])
    await insert(1, 2)
    const { messages, next_offset, has_more } = await post('consume', {
      ...request,
      limit: 1,
      timeout_seconds: 5,
    })
    assert.deepEqual([messages.length, next_offset, has_more], [1, 1, true])
    const { payload, timestamp_ms, ...rest } = messages[0] as Answer['messages'][0]
    assert.deepEqual(rest, {
      topic_id: 'app.x',
      partition_id: 0,
      offset: 0,
      key: '1',
      user: 'root',
      op: 'Insert',
    })
    assert.ok(Number.isSafeInteger(timestamp_ms) && timestamp_ms > 0)
    assert.equal(JSON.parse(atob(payload)).id, 1)
    const { success, acknowledged_offset } = await post('ack', { ...GROUP, partition_id: 0, upto_offset: 0 })
    assert.deepEqual([success, acknowledged_offset], [true, 0])
    // KalamDB's Rust client sends null for a missing timeout.
    const other = { ...request, group_id: 'h', start: { Offset: 1 }, timeout_seconds: null }
    assert.deepEqual(offsetsIn(await post('consume', other)), [1])
    const { status, code, error } = await post('consume', { ...request, topic_id: 'app.none' })
    assert.deepEqual([status, code, error], [404, 'NOT_FOUND', "Topic 'app.none' does not exist"])
    assert.deepEqual(
      (await post('latest-offsets', { partitions: [{ topic_id: 'app.x', partition_id: 0 }] })).offsets,
      [{ topic_id: 'app.x', partition_id: 0, next_offset: 2, last_offset: 1 }],
    )
  })

  test('refuses invalid fields', async () => {
    const fields = [
      { limit: -1 },
      { limit: 0 },
      { start: 'soon' },
      { partition_id: 1.5 },
      { timeout_seconds: 'x' },
      { topic: 'a' },
    ]
    for (const field of fields) assert.equal((await post('consume', { ...GROUP, ...field })).status, 400)
    assert.equal((await post('ack', GROUP)).status, 400)
  })

  test('a long poll ends with a message, its timeout, or its topic', async () => {
    const waiting = post('consume', { ...GROUP, start: 'Earliest', timeout_seconds: 60 })
    assert.deepEqual(offsetsIn(await post('consume', { ...GROUP, timeout_seconds: 0.02 })), [])
    await insert(1)
    assert.deepEqual(offsetsIn(await waiting), [0])
    const doomed = post('consume', { ...GROUP, timeout_seconds: 60 })
    await post('consume', { ...GROUP, timeout_seconds: 0.02 })
    await fixture.sql('DROP TOPIC app.x')
    assert.equal((await doomed).status, 404)
  })

  test('a batch is limited in bytes, and its rest stays available', async () => {
    for (const id of [1, 2, 3]) {
      await fixture.sql(
        `INSERT INTO app.t VALUES (${id}, repeat('x', ${(0.4 * limits.topicBatchBytes) | 0}))`,
      )
    }
    // They lower the average size, by which the claim is limited.
    await insert(4, 5)
    const first = await post('consume', { ...GROUP, start: 'Earliest' })
    assert.deepEqual([offsetsIn(first), first.has_more], [[0, 1], true])
    assert.deepEqual(offsetsIn(await post('consume', GROUP)), [2, 3])
  })

  test('an acknowledgment covers earlier batches, unless it has a consumer id', async () => {
    await insert(1, 2, 3)
    for (let count = 0; count < 3; count++) await post('consume', { ...GROUP, start: 'Earliest', limit: 1 })
    assert.equal((await post('ack', { ...GROUP, upto_offset: 1, consumer_id: 7 })).committed_offset, -1)
    assert.equal((await post('ack', { ...GROUP, upto_offset: 2 })).committed_offset, 2)
  })

  test('R20: without memory for a batch, a poll waits, and CONSUME fails and leaves it in its group', async () => {
    await fixture.sql(`INSERT INTO app.t VALUES (1, repeat('x', ${limits.topicBatchBytes / 2}))`)
    const { large } = fixture.frontends.frontend.responseBudget
    const others = large.openFor(new Socket())
    others.resize(limits.httpReplyBytes)
    const refused = await askSql(endpoint(), "CONSUME FROM app.x GROUP 'g' FROM EARLIEST")
    const polls = [GROUP, { topic_id: 'app.x', start: 'Earliest' }].map((body) => post('consume', body))
    await eventually(() => large.waiting === 2).finally(() => others.release())
    assert.equal(refused.status, 429)
    assert.deepEqual((await Promise.all(polls)).map(offsetsIn), [[0], [0]])
  })

  test('reports the messages that were removed before they were read', async () => {
    await post('consume', GROUP)
    await insert(1, 2)
    await fixture.sql('CLEAR TOPIC app.x')
    await insert(3)
    for (const body of [GROUP, { topic_id: 'app.x', start: { Offset: 0 } }]) {
      const answer = await post('consume', body)
      assert.deepEqual([offsetsIn(answer), answer.skipped], [[2], 2])
    }
    assert.equal(await progress(), '1,1,2')
  })
})
