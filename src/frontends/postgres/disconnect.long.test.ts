/** Tests of what becomes of a client's statements when it closes or loses its connection (R15). */
import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { eventually } from '../../testing/frontends/frontend-fixture.ts'
import { query, run, SYNC, transcript } from '../../testing/postgres/messages.ts'
import { postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'
import { scramLogin } from '../../testing/postgres/scram-client.ts'
import { answerText, wireMessage } from '../../testing/postgres/wire-client.ts'

const TERMINATE = wireMessage('X')
const SLEEP = 'SELECT pg_sleep(600)'
const UPDATE = 'UPDATE t SET v = v + 1 WHERE id = 0'
const ENDLESS_READS = [
  SLEEP,
  'SELECT pg_advisory_lock(1)',
  'SELECT count(*) FROM generate_series(1, 100000) a, generate_series(1, 100000) b WHERE a + b = 0',
  'DO $$ BEGIN PERFORM pg_sleep(600); EXCEPTION WHEN OTHERS THEN PERFORM pg_sleep(600); END $$',
  'DO $$ BEGIN LOOP END LOOP; END $$',
]

/** `owner` has locked the only row, and the advisory lock 1. */
async function withLocks(t: TestContext) {
  const fixture = await postgresFixtureFor(t)
  const owner = await fixture.root()
  await owner.query('CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (0, 0)')
  await owner.query('BEGIN; SELECT FROM t FOR UPDATE; SELECT pg_advisory_xact_lock(1)')
  const sendAndClose = async (...messages: Buffer[]): Promise<void> => {
    const client = await fixture.root()
    client.socket.write(Buffer.concat(messages), () => client.close())
  }
  const untilOthers = (count: number) =>
    eventually(() => fixture.frontends.frontend.stats.postgres.connections === count + 1)
  const totals = async () => answerText(await owner.query('SELECT count(*), sum(v) FROM t'))
  return { root: fixture.root, owner, sendAndClose, untilOthers, totals }
}

describe('R15: disconnects', { concurrency: true }, () => {
  test('a statement that sleeps, waits or computes ends with its connection', async (t) => {
    const { owner, sendAndClose, untilOthers, totals } = await withLocks(t)
    const writes = [UPDATE, `DO 'BEGIN ${UPDATE}; END'`, `INSERT INTO t VALUES (1, 1); ${SLEEP}`]
    for (const text of [...writes, 'INSERT INTO t SELECT 2, 1 FROM pg_sleep(600)', ...ENDLESS_READS])
      await sendAndClose(query(text))
    for (const text of ENDLESS_READS) await sendAndClose(run(text), SYNC, TERMINATE)
    // The node stops reading before it gets to the end of this input.
    await sendAndClose(query(SLEEP), query(`SELECT '${'x'.repeat(300_000)}'`))
    await untilOthers(0)
    await owner.query('COMMIT')
    assert.equal(await totals(), '1,0')
  })

  test('a pipeline of writes runs to its end although nobody takes the replies', async (t) => {
    const { sendAndClose, untilOthers, totals } = await withLocks(t)
    const inserts = (from: number) =>
      Array.from({ length: 20 }, (_, at) => query(`INSERT INTO t VALUES (${from + at}, 1)`))
    await sendAndClose(...inserts(100))
    await sendAndClose(query('BEGIN'), ...inserts(200), query('COMMIT'), TERMINATE)
    await sendAndClose(query('BEGIN'), ...inserts(300), TERMINATE)
    await untilOthers(0)
    assert.equal(await totals(), '41,40')
  })

  test('the session of a user outlasts its socket only for the SQL timeout', async (t) => {
    const { sql, raw, frontends } = await postgresFixtureFor(t, { sqlTimeoutMs: 2_000 })
    await sql("CREATE USER ann WITH PASSWORD 'one'")
    for (const texts of [
      ["DO 'BEGIN PERFORM pg_sleep(600); NOTIFY c; END'"],
      [SLEEP, 'SELECT 1'],
      new Array<string>(1_000).fill('SELECT pg_sleep(0.2)'),
    ]) {
      const client = raw()
      await scramLogin(client, 'ann', 'one', 1)
      client.socket.write(Buffer.concat([...texts.map((text) => query(text)), TERMINATE]), () =>
        client.close(),
      )
    }
    await eventually(() => frontends.frontend.stats.postgres.connections === 0)
  })

  test('a write keeps waiting after a half-close or a Terminate', async (t) => {
    const { root, owner, sendAndClose, untilOthers, totals } = await withLocks(t)
    const wait = 'SELECT pg_advisory_xact_lock(1)'
    const halfClosed = await root()
    await halfClosed.query(`CREATE FUNCTION f() RETURNS int AS '${UPDATE} RETURNING v' LANGUAGE sql`)
    halfClosed.socket.end(query(UPDATE))
    await sendAndClose(query(UPDATE), TERMINATE)
    await sendAndClose(query(`DO 'BEGIN ${UPDATE}; END'`), TERMINATE)
    await sendAndClose(query("DO 'DECLARE v int := f(); BEGIN END'"), TERMINATE)
    await sendAndClose(query(wait), query(UPDATE), TERMINATE)
    await sendAndClose(run('INSERT INTO t VALUES (1, 1)'), run(wait), SYNC, TERMINATE)
    // Once this connection has ended, the earlier ones have been checked too.
    await sendAndClose(query(SLEEP))
    await untilOthers(6)
    await owner.query('COMMIT')
    assert.match(transcript(await halfClosed.untilReady()), /C\(UPDATE 1\) Z$/)
    await untilOthers(0)
    assert.equal(await totals(), '2,6')
  })
})
