/** Tests of the query protocols, message by message, over sockets and a real engine. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { extendedTest } from '../../testing/extended.ts'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { eventually } from '../../testing/frontends/frontend-fixture.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { exchangeDifferences } from '../../testing/postgres/exchanges.ts'
import {
  bind,
  COPY_DONE,
  cancelRequest,
  copyData,
  describe,
  exchange,
  execute,
  FLUSH,
  parse,
  query,
  run,
  SYNC,
  transcript,
} from '../../testing/postgres/messages.ts'
import { postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'
import { fieldsOf, int16, int32, type WireClient, wireMessage } from '../../testing/postgres/wire-client.ts'

const INSERT = 'INSERT INTO t VALUES ($1)'
const COUNT = query('SELECT count(*) AS n FROM t')
const EMPTY = 'T(n:20) D(0) C(SELECT 1) Z'
const SLEEP = query('SELECT pg_sleep(30) AS s')

async function withTable(t: TestContext) {
  const fixture = await postgresFixtureFor(t)
  const client = await fixture.root()
  await client.query('CREATE TABLE t (id int PRIMARY KEY)')
  return { ...fixture, client, redisClient: fixture.client, frontend: fixture.frontends.frontend }
}

/** Sends the messages, and returns the transcript of the next `count` replies. */
async function replies(client: WireClient, count: number, ...messages: readonly Buffer[]): Promise<string> {
  client.socket.write(Buffer.concat(messages))
  const found = []
  while (found.length < count) found.push(must(await client.next(), 'reply'))
  return transcript(found)
}

test("P24: the replies are PostgreSQL's", async (t) => {
  const fixture = await postgresFixtureFor(t)
  assert.deepEqual(await exchangeDifferences(await fixture.root()), [])
})

test('the replies are the same however the input is cut', async (t) => {
  const client = await (await postgresFixtureFor(t)).root()
  const send = async (bytes: Buffer): Promise<void> => {
    // A Flush is recognized as needless only if its Sync arrives with it.
    const size = bytes.includes(FLUSH) ? bytes.length : 3
    for (let at = 0; at < bytes.length; at += size) {
      client.socket.write(bytes.subarray(at, at + size))
      await nextIteration()
    }
  }
  assert.deepEqual(await exchangeDifferences(client, send), [])
})

test('a Flush delivers the rows of a cursor without a Sync', async (t) => {
  const { client } = await withTable(t)
  const open = [parse('', 'SELECT generate_series(1, 3)'), bind('')]
  assert.equal(await replies(client, 5, ...open, execute('', 2), FLUSH), '1 2 D(1) D(2) s')
  assert.equal(await replies(client, 2, execute('', 2), FLUSH), 'D(3) C(SELECT 1)')
  assert.equal(await exchange(client, SYNC), 'Z')
})

test('P24: the writes before a Sync take effect together or not at all', async (t) => {
  const { client, root, frontend } = await withTable(t)
  assert.equal(await replies(client, 3, run(INSERT, '1'), FLUSH), '1 2 C(INSERT 0 1)')
  assert.equal(await exchange(await root(), COUNT), EMPTY)
  assert.equal(await exchange(client, run('SELEC'), SYNC), 'E(42601) Z')
  assert.equal(await replies(client, 3, run(INSERT, '1'), FLUSH), '1 2 C(INSERT 0 1)')
  client.socket.end(run(INSERT, '2'))
  await eventually(() => frontend.stats.postgres.connections === 1)
  assert.equal(await exchange(await root(), COUNT), EMPTY)
})

test('a parameter is never read in a time zone that its pipeline has replaced', async (t) => {
  const { client } = await withTable(t)
  const sent = [run('BEGIN'), run("SET TIME ZONE 'Asia/Tokyo'"), run('SELECT $1::timestamptz', '2020-01-01')]
  assert.match(await exchange(client, ...sent, run('COMMIT'), SYNC), /D\(2020-01-01 00:00:00\+09\)/)
})

test('parameters, rows and COPY follow the interval style and the time of the transaction', async (t) => {
  const { client } = await withTable(t)
  const setup = query('SET intervalstyle = sql_standard; CREATE TABLE s (i interval, t timestamptz)')
  assert.match(await exchange(client, setup), /S\(IntervalStyle,sql_standard\)/)
  await exchange(client, query('BEGIN; COPY s FROM STDIN CSV'), copyData('-1 2:00,now\n'), COPY_DONE)
  const select = run('SELECT i FROM s WHERE i = $1 AND t = $2 AND t = now()', '-1 2:00', 'now')
  assert.match(await exchange(client, select, SYNC), /D\(-1 2:00:00\)/)
  assert.match(
    await exchange(client, query('SET intervalstyle = iso_8601; COPY s (i) TO STDOUT')),
    /P-1DT-2H/,
  )
})

test("a cached plan reads 'now' again, and a default or view keeps it", async (t) => {
  const { client } = await withTable(t)
  const schema = `CREATE TABLE s (a timestamptz, b timestamptz DEFAULT now(), c timestamptz DEFAULT 'now');
    CREATE VIEW v AS SELECT timestamptz 'now' AS d`
  await exchange(client, query(schema))
  for (let round = 0; round < 3; round++) {
    await exchange(client, query('SELECT pg_sleep(0.003)'))
    for (const text of [
      "INSERT INTO s VALUES ('now') RETURNING a = b AND a = 'now' AND c < a",
      "SELECT now() IN ('now', 'epoch') AND d < 'now' FROM v",
    ])
      assert.match(await exchange(client, query(text)), /D\(t\)/, text)
  }
})

test('others are served during a long Query or pipeline of statements that never wait', async (t) => {
  const { client, frontend } = await withTable(t)
  const portals = Array.from({ length: 500 }, () => [bind(''), execute()]).flat()
  for (const sent of [[query('SHOW ALL;'.repeat(500))], [parse('', 'SHOW ALL'), ...portals, SYNC]]) {
    const before = frontend.stats.bytesOut
    const answer = exchange(client, ...sent)
    while (frontend.stats.bytesOut === before) await nextIteration()
    const first = frontend.stats.bytesOut - before
    await answer
    assert.ok(first < (frontend.stats.bytesOut - before) / 2)
  }
})

test('a Flush after COMMIT delivers the results of the transaction', async (t) => {
  const { client } = await withTable(t)
  const sent = [run('BEGIN'), run(INSERT, '1'), run('COMMIT'), FLUSH]
  assert.equal(await replies(client, 9, ...sent), '1 2 C(BEGIN) 1 2 C(INSERT 0 1) 1 2 C(COMMIT)')
})

test('P18: an idle connection ends after its timeout, and its transaction is rolled back', async (t) => {
  const { client, root } = await withTable(t)
  await client.query('SET idle_in_transaction_session_timeout = 20')
  const sent = query('BEGIN; INSERT INTO t VALUES (1); SELECT FROM pg_sleep(0.05)')
  assert.match(await exchange(client, sent), /C\(SELECT 1\) Z\(T\)$/)
  assert.equal(await exchange(client), 'E(25P03)')
  const other = await root()
  assert.equal(await exchange(other, query('INSERT INTO t VALUES (1)')), 'C(INSERT 0 1) Z')
  await other.query('SET idle_session_timeout = 20')
  assert.equal(await exchange(other), 'E(57P05)')
})

test('P19: an idle listener is sent a notification, which no Redis subscriber sees', async (t) => {
  const { client, root, redisClient } = await withTable(t)
  const [subscriber, publisher] = [await redisClient(), await redisClient()]
  await subscriber.replies('HELLO 3', 'PSUBSCRIBE *')
  await client.query('LISTEN news')
  await publisher.replies('PUBLISH news redis')
  await (await root()).query("NOTIFY news, 'sql'")
  assert.equal(await replies(client, 1), 'A(news,sql)')
  assert.deepEqual((await subscriber.replies('PING')).match(/redis|sql/g), ['redis'])
})

test('Q11: many notifications for many listeners are sent in time slices', async (t) => {
  const fixture = await postgresFixtureFor(t, {}, new FakeExecutor({ clock: realClock }))
  const listeners = await Promise.all(Array.from({ length: 40 }, () => fixture.root()))
  for (const listener of listeners) await listener.query('LISTEN news')
  const sender = await fixture.root()
  await sender.query("BEGIN; SELECT count(pg_notify('news', n::text)) FROM generate_series(1, 20000) n")
  const reached = (): number => listeners.filter(({ socket }) => socket.readableLength > 0).length
  const committed = sender.query('COMMIT')
  while (reached() === 0) await nextIteration()
  assert.ok(reached() < listeners.length)
  await committed
  await eventually(() => reached() === listeners.length)
})

test('a RowDescription names the table and the number of a column that is selected unchanged', async (t) => {
  const { client } = await withTable(t)
  await client.query('ALTER TABLE t ADD COLUMN v text')
  const origin = async (...sent: Buffer[]): Promise<string[]> => {
    client.socket.write(Buffer.concat(sent))
    const { body } = must(
      (await client.untilReady()).find(({ type }) => type === 'T'),
      'description',
    )
    return [`${body.readUInt32BE(4)}`, `${body.readInt16BE(8)}`]
  }
  const found = await client.query(
    "SELECT attrelid, attnum FROM pg_attribute WHERE attrelid = 't'::regclass AND attname = 'v'",
  )
  const [expected] = 'rows' in found ? found.rows : []
  assert.deepEqual(await origin(query('SELECT v AS a FROM t')), expected)
  assert.deepEqual(await origin(parse('', 'DELETE FROM t RETURNING v'), describe('S'), SYNC), expected)
  assert.deepEqual(await origin(query("SELECT v || 'x' AS a FROM t")), ['0', '0'])
})

test('P25: an error has its severity, SQLSTATE and position', async (t) => {
  const { client } = await withTable(t)
  client.socket.write(query("SELECT 'é', missing FROM t"))
  const { S, V, C, P } = fieldsOf(must((await client.untilReady())[0], 'error').body)
  assert.deepEqual({ S, V, C, P }, { S: 'ERROR', V: 'ERROR', C: '42703', P: '13' })
})

test('FunctionCall is refused, and broken framing ends the connection', async (t) => {
  const { client, root } = await withTable(t)
  assert.equal(
    await exchange(client, wireMessage('F', int32(957), int16(0), int16(0), int16(0))),
    'E(0A000) Z',
  )
  assert.equal(await exchange(client, wireMessage('?')), 'E(08P01)')
  assert.equal(await exchange(await root(), Buffer.from('Q'), int32(3)), 'E(08P01)')
  assert.equal(await exchange(await root(), Buffer.from('Q'), int32(limits.requestBytes + 1)), 'E(54000)')
  assert.equal(await exchange(await root(), wireMessage('X'), COUNT), '')
})

extendedTest('R20: portals and waiting statements are bounded, and their memory is released', async (t) => {
  const { client, frontend } = await withTable(t)
  const portals = Array.from({ length: limits.postgresPortals + 1 }, (_, at) =>
    bind('', [], { portal: `p${at}` }),
  )
  assert.match(await exchange(client, parse('', 'SELECT 1'), ...portals, SYNC), /2 E\(54000\) Z$/)
  const writes = Array.from({ length: limits.sqlStatements + 1 }, () => [bind('', ['1']), execute()])
  const updated = await exchange(client, parse('', 'DELETE FROM t WHERE id = $1'), ...writes.flat(), SYNC)
  assert.equal(updated, `1 ${'2 C(DELETE 0) '.repeat(writes.length)}Z`)
  const large = (portal: string): Buffer => bind('', [Buffer.alloc(14 << 20, 'x')], { portal })
  assert.equal(await replies(client, 2, parse('', 'SELECT $1::text'), large('a'), FLUSH), '1 2')
  assert.ok(frontend.gate.lines.bytes > 14 << 20)
  assert.equal(await exchange(client, ...['b', 'c', 'd', 'e'].map(large), SYNC), '2 2 2 E(54000) Z')
  assert.equal(frontend.gate.lines.bytes, 0)
})

test('R20: parameters count by their decoded size, and others are served while they are decoded', async (t) => {
  const { client, root, frontend } = await withTable(t)
  const other = await root()
  const array = `{${'a,'.repeat(20_000)}a}`
  const sql = `SELECT ${Array.from({ length: 200 }, (_, at) => `$${at + 1}::text[]`)}`
  let isAnswered = false
  const answer = exchange(client, parse('', sql), bind('', new Array(200).fill(array)), SYNC)
  void answer.then(() => {
    isAnswered = true
  })
  await eventually(() => frontend.gate.lines.bytes > 200 * array.length + (1 << 20) || isAnswered)
  assert.equal(await exchange(other, query('SELECT 1 AS a')), 'T(a:23) D(1) C(SELECT 1) Z')
  assert.equal(isAnswered, false)
  assert.equal(await answer, '1 E(54000) Z')
})

test('R20: one large parameter is decoded in slices too, or refused', async (t) => {
  const { client, frontend } = await withTable(t)
  const array = `{${'1e999,'.repeat(50_000)}1}`
  const answer = exchange(client, parse('', 'SELECT $1::numeric[]'), bind('', [array]), SYNC)
  const charges = new Set<number>()
  while (frontend.gate.lines.bytes < 20 << 20) charges.add((await nextIteration(frontend.gate.lines)).bytes)
  // A slice is a length of time, so a faster machine needs fewer.
  assert.ok(charges.size > 8, `${charges.size} slices`)
  assert.equal(await answer, '1 2 Z')
  const json = `[${'1,'.repeat(limits.postgresParsedLength / 2)}1]`
  assert.equal(await exchange(client, run('SELECT $1::json IS NULL', json), SYNC), '1 E(54000) Z')
})

test('R20: a query stops while its client does not read, and can be canceled there', async (t) => {
  const { client, raw, frontend } = await withTable(t)
  client.socket.write(query("SELECT n, repeat('x', 1000) FROM generate_series(1, 1000000) n"))
  await eventually(() => frontend.gate.replies.bytes > 0 || frontend.stats.bytesOut > 1e8)
  const [connection] = frontend.clients.all.values()
  assert.ok(must(connection, 'connection').replyBytes < 256 * 1024)
  assert.equal(frontend.gate.inFlight.commands, 0)
  await exchange(raw(), cancelRequest(client.key))
  assert.equal(transcript((await client.untilReady()).slice(-2)), 'E(57014) Z')
  assert.equal(await exchange(client, COUNT), EMPTY)
})

test('P24: a CancelRequest needs the secret, and has no effect on later statements', async (t) => {
  const { client, raw, frontend } = await withTable(t)
  await exchange(raw(), cancelRequest(client.key))
  client.socket.write(SLEEP)
  await eventually(() => frontend.gate.inFlight.commands === 1)
  assert.equal(await exchange(raw(), cancelRequest(Buffer.concat([client.key.subarray(0, 4), int32(0)]))), '')
  assert.equal(frontend.gate.inFlight.commands, 1)
  await exchange(raw(), cancelRequest(client.key))
  assert.match(await exchange(client), /E\(57014\) Z$/)
})

test('CLIENT LIST, KILL and PAUSE, the slow log and the metrics cover the port', async (t) => {
  const fixture = await withTable(t)
  const { client, frontend } = fixture
  const redis = await fixture.redisClient()
  await redis.replies('CONFIG SET slowlog-log-slower-than 0', 'CLIENT PAUSE 60000 WRITE')
  assert.equal(await exchange(client, COUNT), EMPTY)
  client.socket.write(query('INSERT INTO t VALUES (4711)'))
  await eventually(() => frontend.gate.pause.waitingCount === 1)
  assert.match(
    await redis.replies('CLIENT LIST', 'CLIENT UNPAUSE'),
    /cmd=query user=default .*speaks=postgres/,
  )
  assert.equal(await exchange(client), 'C(INSERT 0 1) Z')
  assert.match(await redis.replies('SLOWLOG GET'), /INSERT INTO t VALUES \(\?\)/)
  await client.query('ALTER USER ann PASSWORD unquoted-secret')
  assert.match(await redis.replies('SLOWLOG GET'), /ALTER USER ann PASSWORD \?(?!.*secret)/s)
  const { text } = await fixture.http('/metrics')
  assert.match(text, /^kvorum_postgres_connections 1$/m)
  assert.match(text, /^kvorum_postgres_errors_total\{sqlstate="42601"\} 1$/m)
  await redis.replies(`CLIENT KILL ADDR 127.0.0.1:${client.socket.localPort}`)
  assert.equal(await client.next(), null)
})

test('R17: at shutdown a running statement is answered, and then every session ends with 57P01', async (t) => {
  const { client, root, frontends, executor } = await withTable(t)
  const idle = await root()
  const sleeping = await root()
  sleeping.socket.write(SLEEP)
  await eventually(() => frontends.frontend.gate.inFlight.commands === 1)
  executor.isHolding = true
  client.socket.write(query('INSERT INTO t VALUES (1)'))
  await eventually(() => executor.held > 0)
  const closed = new Promise<void>((resolve) => frontends.close(resolve))
  assert.equal(await exchange(idle), 'E(57P01)')
  executor.isHolding = false
  executor.release()
  assert.equal(await exchange(client), 'C(INSERT 0 1) Z')
  assert.equal(await exchange(client), 'E(57P01)')
  assert.match(await exchange(sleeping), /E\(57P01\)$/)
  await closed
})
