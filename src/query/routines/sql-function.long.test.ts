/** The plans and limits of calls. postgres/scripts/routine-calls.sql has PostgreSQL's answers. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LocalSession, RecordedOutput } from '../../testing/postgres/local-session.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

/** The cells of the result, or the SQLSTATE of the error. */
async function ask(session: LocalSession, text: string): Promise<string> {
  const answer = await session.query(text)
  return 'error' in answer ? `${answer.error.C}` : answer.rows.flat().join(' ')
}

test('F4: a call selects a key range unless it is volatile', async () => {
  const session = new LocalSession()
  await ask(
    session,
    `CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 50);
    CREATE FUNCTION f(n int) RETURNS int STABLE RETURN n + 1`,
  )
  const query = 'SELECT id FROM t WHERE id = f(6)'
  assert.match(await ask(session, `EXPLAIN ${query}`), /t where id = f\(6\)/)
  assert.equal(await ask(session, query), '7')
  await ask(session, 'ALTER FUNCTION f VOLATILE')
  assert.doesNotMatch(await ask(session, `EXPLAIN ${query}`), /where id =/)
  assert.equal(await ask(session, query), '7')
})

test('sessions share no plan of a temporary function, which goes with its types', async () => {
  const node = new SqlNode()
  const [first, second, third] = [new LocalSession(node), new LocalSession(node), new LocalSession(node)]
  await ask(first, "CREATE TYPE mood AS ENUM ('sad')")
  await ask(first, "CREATE FUNCTION pg_temp.f() RETURNS mood RETURN 'sad'::mood")
  await ask(second, 'CREATE FUNCTION pg_temp.f() RETURNS int RETURN 2')
  const answers = (): Promise<string[]> =>
    Promise.all([first, second, third].map((session) => ask(session, 'SELECT pg_temp.f()')))
  for (const _round of [1, 2]) assert.deepEqual(await answers(), ['sad', '2', '42883'])
  await ask(third, 'DROP TYPE mood')
  assert.deepEqual(await answers(), ['42883', '2', '42883'])
})

test('defaults that multiply or lead back to themselves end with an error', async () => {
  const session = new LocalSession()
  const create = (name: string, value: string): Promise<string> =>
    ask(session, `CREATE OR REPLACE FUNCTION ${name}(n int DEFAULT ${value}) RETURNS int RETURN n`)
  for (const name of ['a', 'b', 'c', 'd']) await create(name, '1')
  for (const [name, next] of ['ab', 'bc', 'cd'])
    assert.equal(await create(`${name}`, `coalesce(${Array(90).fill(`${next}()`)})`), '')
  assert.equal(await ask(session, 'SELECT a()'), '54001')
  assert.equal(await create('d', 'd()'), '')
  assert.equal(await ask(session, 'SELECT d()'), '54001')
})

test('F26: a body reveals nothing about a table that its author cannot read', async () => {
  const node = new SqlNode()
  await ask(new LocalSession(node), 'CREATE TABLE secret (a int PRIMARY KEY)')
  const user = new LocalSession(node, { principal: new TestAccount('ann', 'user').principal })
  for (const column of ['a', 'missing'])
    assert.equal(
      await ask(
        user,
        `CREATE FUNCTION pg_temp.f() RETURNS int LANGUAGE sql AS 'SELECT ${column} FROM secret'`,
      ),
      '42501',
    )
  assert.equal(
    await ask(user, "CREATE FUNCTION pg_temp.f(OUT r secret) LANGUAGE plpgsql AS 'BEGIN END'"),
    '42704',
  )
})

test('an error names its function and statement', async () => {
  const session = new LocalSession()
  await ask(session, "CREATE FUNCTION f(int) RETURNS int LANGUAGE sql AS 'SELECT 1; SELECT 1 / $1'")
  const connection = await session.connection()
  const output = new RecordedOutput(connection)
  connection.query('SELECT f(0)', output)
  assert.equal((await output.ended)?.context, 'SQL function "f" statement 2')
})
