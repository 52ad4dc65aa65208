/** The bounds of COPY and DO, over sockets. Their ordinary answers are in exchanges.ts and plpgsql.sql. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { COPY_DONE, copyData, exchange, query } from '../../testing/postgres/messages.ts'
import { postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'
import { fieldsOf } from '../../testing/postgres/wire-client.ts'

const COPY = query('COPY t FROM STDIN CSV')

function lines(count: number): Buffer {
  return copyData(Array.from({ length: count }, (_, at) => `${at}\n`).join(''))
}

test('Q8: COPY is refused at the first row beyond the limit, and errors name their line', async (t) => {
  const client = await (await postgresFixtureFor(t)).root()
  await client.query('CREATE TABLE t (id int PRIMARY KEY)')
  assert.equal(await exchange(client, COPY, lines(limits.sqlChangedRows + 1)), 'G E(54000) Z')
  for (const [data, context] of [
    ['\ufeff1\r\nx\r\n', 'COPY t, line 2, column id: "x"'],
    ['1\n2\n1\n', 'COPY t, line 3'],
  ] as const) {
    client.socket.write(Buffer.concat([COPY, copyData(data), COPY_DONE]))
    assert.equal(fieldsOf(must((await client.untilReady())[1], 'error').body).W, context)
  }
  assert.equal(await exchange(client, COPY, lines(limits.sqlChangedRows), COPY_DONE), 'G C(COPY 5000) Z')
  assert.equal(await exchange(client, query("COPY t FROM '/file'")), 'E(0A000) Z')
})

test('P26: statement_timeout ends an endless block despite its handlers, and a COPY without input', async (t) => {
  const client = await (await postgresFixtureFor(t)).root()
  await client.query('CREATE TABLE t (id int PRIMARY KEY)')
  await client.query('SET statement_timeout = 100')
  for (const body of ['', 'BEGIN PERFORM pg_sleep(5); EXCEPTION WHEN OTHERS THEN NULL; END;']) {
    const block = `DO 'BEGIN INSERT INTO t VALUES (1); LOOP ${body} END LOOP; END'`
    assert.equal(await exchange(client, query(block)), 'E(57014) Z')
  }
  assert.equal(await exchange(client, COPY, lines(1)), 'G E(57014) Z')
  assert.equal(
    await exchange(client, query('RESET statement_timeout; TABLE t')),
    'C(RESET) T(id:23) C(SELECT 0) Z',
  )
})
