/** Deferrable unique constraints (F14) on the routes that PostgreSQL lacks. deferrable-unique.sql has the rest. */

import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { lowerRowLimit } from '../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { COPY_DONE, copyData, exchange, query } from '../../testing/postgres/messages.ts'
import { postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'

after(lowerRowLimit())

const MANY = 5 * limits.sqlChangedRows
const TIMINGS = ['DEFERRABLE', 'DEFERRABLE INITIALLY DEFERRED']
const COUNTS = 'SELECT count(*), count(DISTINCT u) FROM t'

function table(timing: string): string {
  return `DROP TABLE IF EXISTS t; CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE ${timing})`
}

/** The rows of the last result, or the SQLSTATE of the first error. */
async function run(session: Pick<LocalSession, 'query'>, ...statements: string[]): Promise<string> {
  let rows = ''
  for (const text of statements) {
    const answer = await session.query(text)
    if ('error' in answer) return `${answer.error.C}`
    rows = answer.rows.join(';')
  }
  return rows
}

test('F14, P23: large statements and transactions may swap values across batches, but keep no duplicate', async () => {
  const session = new LocalSession()
  for (const timing of TIMINGS) {
    await run(session, table(timing))
    const insert = (modulus: number): string =>
      `INSERT INTO t SELECT g, g % ${modulus} FROM generate_series(1, ${MANY}) g`
    assert.equal(await run(session, insert(MANY - 1)), '23505', timing)
    assert.equal(await run(session, insert(MANY), `UPDATE t SET u = ${MANY - 1} - u`), '', timing)
    const collide = `UPDATE t SET u = id % ${MANY - 1}`
    assert.equal(await run(session, collide), '23505', timing)
    assert.equal(await run(session, 'BEGIN', collide), timing === 'DEFERRABLE' ? '23505' : '')
    assert.equal(
      await run(session, 'SET CONSTRAINTS ALL IMMEDIATE'),
      timing === 'DEFERRABLE' ? '25P02' : '23505',
    )
    await run(session, 'ROLLBACK', 'BEGIN', 'SET CONSTRAINTS ALL DEFERRED')
    assert.equal(await run(session, collide, 'UPDATE t SET u = -1 WHERE id = 1', 'COMMIT'), '', timing)
    assert.equal(await run(session, `ALTER TABLE t ALTER u TYPE bigint USING u / 2`), '23505', timing)
    assert.equal(await run(session, COUNTS), `${MANY},${MANY}`, timing)
  }
})

test('F14: COPY keeps no duplicate, whether it is small, large or in batches', async (t) => {
  const client = await (await postgresFixtureFor(t)).root()
  for (const timing of TIMINGS) {
    for (const setting of ['RESET wide_statements', "SET wide_statements = 'batches'"]) {
      for (const count of [2, MANY]) {
        await run(client, setting, table(timing))
        const lines = Array.from({ length: count }, (_none, id) => `${id}\t${id % (count - 1)}\n`).join('')
        await exchange(client, query('COPY t FROM STDIN'), copyData(lines), COPY_DONE)
        const kept = count === MANY && setting.startsWith('SET')
        assert.match(
          await run(client, COUNTS),
          kept ? /^(\d+),\1$/ : /^0,0$/,
          `${timing} ${setting} ${count}`,
        )
      }
    }
  }
})

test('F14: replicas enforce the constraint in the write plans of the classic dialect', async () => {
  const session = new LocalSession()
  const { node } = session
  await run(session, table('INITIALLY DEFERRED'), 'INSERT INTO t VALUES (1, 1), (2, 2)')
  for (const text of [
    'INSERT INTO t VALUES (3, 1)',
    'INSERT INTO t VALUES (3, 1) ON CONFLICT DO NOTHING',
    'BEGIN; UPDATE t SET u = 2 WHERE id = 1; INSERT INTO t VALUES (3, 3); COMMIT',
  ])
    assert.match(await node.message(text), /duplicate key value violates unique constraint "t_u_key"/)
  await node.rows('BEGIN; UPDATE t SET u = 2 WHERE id = 1; UPDATE t SET u = 1 WHERE id = 2; COMMIT')
  assert.equal(await run(session, 'SELECT * FROM t ORDER BY id'), '1,2;2,1')
})

test('F14, Q12: in a user table, values are unique for each owner', async () => {
  const root = new LocalSession()
  const user = new LocalSession(root.node, { principal: new TestAccount('user', 'user').principal })
  await run(root, "CREATE TABLE t (id int PRIMARY KEY, u int, v int) WITH (TYPE = 'USER')")
  assert.equal(await run(root, 'INSERT INTO t VALUES (1, 1, 1)'), '')
  assert.equal(await run(user, 'INSERT INTO t VALUES (1, 1, 1), (2, 2, 1)'), '')
  assert.equal(await run(root, 'ALTER TABLE t ADD UNIQUE (v) DEFERRABLE'), '23505')
  assert.equal(await run(root, 'ALTER TABLE t ADD UNIQUE (u) DEFERRABLE', 'INSERT INTO t VALUES (2, 2)'), '')
  assert.equal(await run(user, 'INSERT INTO t VALUES (3, 2)'), '23505')
})
