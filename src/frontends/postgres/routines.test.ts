/** COPY and DO while they run, over sockets. Their ordinary answers are in exchanges.ts and plpgsql.sql. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { copyData, exchange, query } from '../../testing/postgres/messages.ts'
import { postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'

const COPY = query('COPY t FROM STDIN CSV')

test('P26: statement_timeout ends an endless block despite its handlers, and a COPY without input', async (t) => {
  const client = await (await postgresFixtureFor(t)).root()
  await client.query('CREATE TABLE t (id int PRIMARY KEY)')
  await client.query('SET statement_timeout = 100')
  for (const body of ['', 'BEGIN PERFORM pg_sleep(5); EXCEPTION WHEN OTHERS THEN NULL; END;']) {
    const block = `DO 'BEGIN INSERT INTO t VALUES (1); LOOP ${body} END LOOP; END'`
    assert.equal(await exchange(client, query(block)), 'E(57014) Z')
  }
  assert.equal(await exchange(client, COPY, copyData('1\n')), 'G E(57014) Z')
  assert.equal(
    await exchange(client, query('RESET statement_timeout; TABLE t')),
    'C(RESET) T(id:23) C(SELECT 0) Z',
  )
})

test('P26: the notices of a block arrive while it runs', async (t) => {
  const { root } = await postgresFixtureFor(t)
  const [client, other] = [await root(), await root()]
  await other.query('SELECT pg_advisory_lock(1)')
  await client.query('SET lock_timeout = 5000')
  client.socket.write(query("DO $$ BEGIN RAISE NOTICE 'waiting'; PERFORM pg_advisory_lock(1); END $$"))
  assert.equal((await client.next())?.type, 'N')
  await other.query('SELECT pg_advisory_unlock(1)')
  assert.equal((await client.untilReady())[0]?.type, 'C')
})
