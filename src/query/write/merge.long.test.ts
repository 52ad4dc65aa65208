/** MERGE (F13) on the routes that PostgreSQL lacks. merge.sql and the interleavings in merge.txt have the rest. */

import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { lowerRowLimit } from '../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'

after(lowerRowLimit())

const MANY = 10 * limits.sqlChangedRows
const TABLE = 'CREATE TABLE t (id int PRIMARY KEY, n int)'
const UPSERT = `MERGE INTO t USING (SELECT 1 AS k) s ON id = k
  WHEN MATCHED THEN UPDATE SET n = n + 1 WHEN NOT MATCHED THEN INSERT VALUES (k, 1)`

/** The rows or the tag of the last result, or the SQLSTATE of the first error. */
async function run(session: LocalSession, ...statements: string[]): Promise<string> {
  let result = ''
  for (const text of statements) {
    const answer = await session.query(text)
    if ('error' in answer) return `${answer.error.C}`
    result = answer.columns === null ? answer.tag : answer.rows.join(';')
  }
  return result
}

test('F13, P23: a large MERGE runs in batches, and finds a second action on the row of an earlier one', async () => {
  const session = new LocalSession()
  await run(
    session,
    TABLE,
    'CREATE TABLE c (t int REFERENCES t ON DELETE CASCADE)',
    `INSERT INTO t SELECT g, 0 FROM generate_series(1, ${MANY}) g`,
    'INSERT INTO c SELECT id FROM t',
  )
  const merge = (key: string): string => `MERGE INTO t USING generate_series(1, ${10 * MANY}) g ON id = ${key}
    WHEN MATCHED AND g % 2 = 0 THEN DELETE WHEN MATCHED THEN UPDATE SET n = 1
    WHEN NOT MATCHED THEN INSERT VALUES (g, 2)`
  for (const repeated of [1, 2])
    assert.equal(await run(session, merge(`CASE g WHEN ${10 * MANY} THEN ${repeated} ELSE g END`)), '21000')
  assert.equal(await run(session, 'SELECT count(*), sum(n) FROM t'), `${MANY},0`)
  assert.equal(await run(session, merge('g')), `MERGE ${10 * MANY}`)
  assert.equal(
    await run(session, 'SELECT n, count(*) FROM t GROUP BY n ORDER BY n'),
    `1,${MANY / 2};2,${9 * MANY}`,
  )
  assert.equal(await run(session, 'SELECT count(*) FROM c', 'CHECK DATABASE'), '')
  assert.equal(await run(session, 'SELECT count(*) FROM c'), `${MANY / 2}`)
})

test('F13: a MERGE of one row reads only that row', async () => {
  const session = new LocalSession()
  await run(session, TABLE, 'INSERT INTO t SELECT g, 0 FROM generate_series(1, 1000) g')
  assert.match(await run(session, `EXPLAIN ANALYZE ${UPSERT}`), /^Merge into .*Changed 1 row, read 1 row/)
  assert.equal(await run(session, 'SELECT sum(n) FROM t'), '1')
})

test('F13: in a request, MERGE is a write of the postgres dialect', async () => {
  const session = new LocalSession()
  const { node } = session
  await run(session, TABLE, "CREATE TABLE notes (id int, n int) WITH (ACCESS_LEVEL = 'public')")
  const { results } = await node.answer(UPSERT, [], {}, { dialect: 'postgres' })
  assert.deepEqual(results, [{ kind: 'changed', verb: 'merge', count: 1, returned: null }])
  assert.match(await node.message(UPSERT), /MERGE.*not supported/)
  const user = new LocalSession(node, { principal: new TestAccount('user', 'user').principal })
  assert.equal(await run(user, 'SELECT count(*) FROM notes'), '0')
  assert.equal(await run(user, UPSERT.replace('INTO t', 'INTO notes')), '42501')
  const reading = 'MERGE INTO notes USING t ON true WHEN MATCHED THEN DO NOTHING'
  assert.equal(await run(user, reading), '42501')
})

test('F1: an unquoted body needs the columns that its MERGE only assigns', async () => {
  const session = new LocalSession()
  await session.query(`CREATE TABLE t (a int, b int, c int, d int, unused int);
    CREATE PROCEDURE p() BEGIN ATOMIC MERGE INTO t USING (SELECT 1 AS x, 2 AS y) s ON true
      WHEN MATCHED THEN UPDATE SET c = 1
      WHEN NOT MATCHED AND x = 1 THEN INSERT VALUES (s.*) WHEN NOT MATCHED THEN INSERT (d) VALUES (DEFAULT); END`)
  for (const column of 'abcd')
    assert.match(JSON.stringify(await session.query(`ALTER TABLE t DROP ${column}`)), /2BP01/, column)
  const printed = await session.query("ALTER TABLE t DROP unused; SELECT pg_get_functiondef('p'::regproc)")
  assert.match(JSON.stringify(printed), /INSERT \(a, b\).*VALUES \(s.x, s.y\)/)
})
