/** Tests of which executions may share a cached plan. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CountingSession } from '../testing/queries/counting-session.ts'

const TABLE = 'CREATE TABLE t (id int PRIMARY KEY, a int); CREATE INDEX ON t (a)'

test("O5: a switch that compares a value with a view's literal is decided for each execution", async () => {
  const session = new CountingSession()
  await session.run(
    TABLE,
    'INSERT INTO t VALUES (1, 5), (2, 6)',
    "CREATE VIEW v AS SELECT 'x'::text AS kind, a FROM t",
  )
  for (const operand of ['kind', 'lower(kind)'])
    for (const kind of 'yxy')
      assert.deepEqual(await session.run(`SELECT count(*) FROM v WHERE ${operand} = '${kind}' OR a = 5`), [
        [kind === 'x' ? '2' : '1'],
      ])
})

test('O2: a transaction plans for the rows that it has inserted', async () => {
  const session = new CountingSession()
  const plan = async () => `${await session.run('EXPLAIN SELECT * FROM t WHERE a = 5')}`
  await session.run(TABLE)
  const empty = await plan()
  await session.run('BEGIN', 'INSERT INTO t SELECT g, g FROM generate_series(1, 400) g')
  assert.match(await plan(), /using index/)
  await session.run('ROLLBACK')
  assert.equal(await plan(), empty)
})
