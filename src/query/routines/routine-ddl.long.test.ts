/** Tests of routines as schema objects, where PostgreSQL is no reference: account roles, limits and upgrades. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AccountRole } from '../../engine/accounts/account.ts'
import type { Task } from '../../lib/scheduler.ts'
import { limits } from '../../protocol/limits.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { until } from '../../testing/processes/wait.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

/** The session answers with its rows, or with the SQLSTATE of an error. */
function sessionOn(node: SqlNode, role: AccountRole = 'dba'): (text: string) => Promise<string> {
  const session = new LocalSession(node, { principal: new TestAccount(`a_${role}`, role).principal })
  return async (text) => {
    const answer = await session.query(text)
    return 'error' in answer ? `${answer.error.C}` : answer.rows.join(' ')
  }
}

const OWNERS = 'SELECT proname, pg_get_userbyid(proowner) FROM pg_proc WHERE oid >= 16384 ORDER BY 1'

test('F25: services change only their own routines, and accounts see only those that they may call', async () => {
  const node = new SqlNode()
  const [admin, service, user] = [sessionOn(node), sessionOn(node, 'service'), sessionOn(node, 'user')]
  assert.equal(await user('CREATE FUNCTION f() RETURNS int RETURN 1'), '42501')
  await service('CREATE FUNCTION theirs() RETURNS int SECURITY DEFINER RETURN 1')
  assert.equal(await user('DROP FUNCTION IF EXISTS f'), '')
  assert.equal(await user('DROP FUNCTION IF EXISTS theirs'), '42501')
  await admin(`CREATE FUNCTION roots() RETURNS int RETURN theirs();
    CREATE SHARED TABLE secrets (id int PRIMARY KEY) WITH (access_level = 'dba');
    CREATE FUNCTION hidden() RETURNS SETOF secrets LANGUAGE sql AS 'TABLE secrets';
    CREATE OR REPLACE FUNCTION theirs() RETURNS int SECURITY DEFINER RETURN 2`)
  for (const text of [
    'CREATE OR REPLACE FUNCTION roots() RETURNS int RETURN 2',
    'ALTER FUNCTION roots SECURITY DEFINER',
    "COMMENT ON FUNCTION roots IS 'mine'",
    'DROP FUNCTION roots',
    'DROP FUNCTION theirs CASCADE',
    'CREATE FUNCTION f(secrets.id%TYPE) RETURNS int RETURN 1',
    'DROP FUNCTION f(secrets.id%TYPE)',
    'CREATE FUNCTION f() RETURNS int RETURN (SELECT missing FROM secrets)',
    "CREATE FUNCTION f() RETURNS int LANGUAGE sql AS 'SELECT missing FROM secrets'",
  ])
    assert.equal(await service(text), '42501', text)
  for (const parameter of ['secrets', 'int = (NULL::secrets).missing'])
    assert.equal(await service(`CREATE FUNCTION f(${parameter}) RETURNS int RETURN 1`), '42704')
  await service('ALTER FUNCTION theirs OWNER TO root')
  assert.equal(await service(OWNERS), 'roots,root theirs,kvorum_service')
  assert.equal(await user(OWNERS), 'roots,root')
  assert.equal(await user(`SELECT pg_get_functiondef(${await admin("SELECT 'theirs'::regproc::oid")})`), '')
  await admin('ALTER FUNCTION roots OWNER TO kvorum_service')
  assert.equal(await service('DROP FUNCTION theirs CASCADE'), '')
  assert.equal(await admin(OWNERS), 'hidden,root')
})

test('P21: an uncommitted routine is invisible, and holds its name, schema and types', async () => {
  const node = new SqlNode()
  const [first, second] = [sessionOn(node), sessionOn(node)]
  const create = 'CREATE FUNCTION s.f(e) RETURNS int RETURN 1'
  await first("CREATE SCHEMA s; CREATE TYPE e AS ENUM ('a')")
  await first(`BEGIN; ${create}`)
  assert.equal(await second(OWNERS), '')
  const waiting = [create, 'DROP TYPE e', 'DROP SCHEMA s'].map((text) => sessionOn(node)(text))
  await until(
    'all wait',
    async () => (await second('SELECT count(*) FROM pg_locks WHERE NOT granted')) === '3' || null,
  )
  await first('COMMIT')
  assert.deepEqual(await Promise.all(waiting), ['42723', '2BP01', '2BP01'])
})

test('F1: a printed body restores after the columns that it uses have swapped their names', async () => {
  const run = sessionOn(new SqlNode())
  const pairs = Array.from({ length: 600 }, (_, n) => `(${n}, 2)`)
  await run(`CREATE TABLE t (a int, b int, list int[]); INSERT INTO t VALUES (1, 2);
    CREATE FUNCTION f(n int) RETURNS text BEGIN ATOMIC
      INSERT INTO t (list[1], a, list[n]) SELECT b, '7', f.n + 1 FROM t WHERE (a, b) IN (${pairs})
      RETURNING concat(TRY_CAST(a AS text), TRY_CAST('x' AS int), TRY_CAST(NULL AS int), list);
    END;
    ALTER TABLE t RENAME a TO c; ALTER TABLE t RENAME b TO a; ALTER TABLE t RENAME c TO b;
    ALTER FUNCTION f RENAME TO g`)
  assert.equal(await run(`${await run("SELECT pg_get_functiondef('g'::regproc)")}; SELECT g(2)`), '7{2,3}')
  assert.equal(await run('SELECT max(b) FROM t'), '7')
})

test('F1: a body is refused if its dump would be too long, and restores if it has gained nodes', async () => {
  const run = sessionOn(new SqlNode())
  const create = (body: string) => run(`CREATE PROCEDURE p() BEGIN ATOMIC ${body} END`)
  await run(`CREATE TABLE t (${Array.from({ length: 100 }, (_, n) => `${'c'.repeat(60)}${n} int`)})`)
  assert.equal(await create('TABLE t;'.repeat(20)), '54000')
  assert.equal(await create(`SELECT ${Array(100).fill("''")};`.repeat(30)), '')
  const printed = await run("SELECT pg_get_functiondef('p'::regproc)")
  assert.equal(await run(`SET check_function_bodies = off; ${printed}`), '')
})

test('F1: a body that has lost its constraint does not restore with another of that name', async () => {
  const run = sessionOn(new SqlNode())
  await run(`CREATE TABLE t (a int CONSTRAINT k UNIQUE, b int UNIQUE);
    CREATE PROCEDURE p() BEGIN ATOMIC INSERT INTO t VALUES (1) ON CONFLICT ON CONSTRAINT k DO NOTHING; END;
    ALTER TABLE t DROP CONSTRAINT k; ALTER TABLE t RENAME CONSTRAINT t_b_key TO k`)
  assert.equal(await run(await run("SELECT pg_get_functiondef('p'::regproc)")), '42883')
})

test('P26: writing to a catalog is unsupported for an administrator, and forbidden for others', async () => {
  const node = new SqlNode()
  const update = 'UPDATE pg_class SET reltuples = 1'
  assert.deepEqual(
    [await sessionOn(node)(update), await sessionOn(node, 'service')(update)],
    ['0A000', '42501'],
  )
})

test('F1: a temporary routine cannot read a dropped column', async () => {
  const run = sessionOn(new SqlNode())
  await run(`CREATE TABLE t (a int, b int); INSERT INTO t VALUES (1, 2);
    CREATE FUNCTION pg_temp.f() RETURNS int RETURN (SELECT b FROM t);
    CREATE FUNCTION pg_temp.g() RETURNS int BEGIN ATOMIC DELETE FROM t RETURNING b; END; ALTER TABLE t DROP b`)
  assert.deepEqual([await run('SELECT pg_temp.f()'), await run('SELECT pg_temp.g()')], ['42703', '42703'])
})

test('F1: an unquoted body is authorized for its table, not for the one that has taken its name', async () => {
  const node = new SqlNode()
  const root = sessionOn(node)
  await root(`CREATE TABLE t (n int) WITH (access_level = 'dba');
    CREATE FUNCTION reads() RETURNS int RETURN (SELECT n FROM t);
    CREATE PROCEDURE writes() BEGIN ATOMIC DELETE FROM t; END;
    ALTER TABLE t RENAME TO secret; CREATE TABLE t (n int)`)
  const app = sessionOn(node, 'service')
  assert.deepEqual(
    [await app('TABLE t'), await app('SELECT reads()'), await app('CALL writes()')],
    ['', '42501', '42501'],
  )
})

test('R20: the length, inputs and overloads of a routine are limited', async () => {
  const run = sessionOn(new SqlNode())
  const create = (inputs: number, body = ''): string =>
    `CREATE OR REPLACE PROCEDURE p(${Array(inputs).fill('int')}) LANGUAGE sql AS '${body}';`
  assert.equal(await run(create(0, ' '.repeat(limits.sqlRoutineLength + 1))), '54000')
  assert.equal(await run(create(limits.sqlRoutineInputs + 1)), '54023')
  assert.equal(
    await run(Array.from({ length: limits.sqlRoutineOverloads }, (_, n) => create(n)).join('')),
    '',
  )
  assert.deepEqual([await run(create(limits.sqlRoutineOverloads)), await run(create(0))], ['54000', ''])
})

test('F1: the catalogs print an unquoted body that refers to a parameter by number', async () => {
  const run = sessionOn(new SqlNode())
  await run('CREATE FUNCTION f(int) RETURNS int RETURN abs($1)')
  assert.equal(await run("SELECT pg_get_function_sqlbody('f'::regproc)"), 'RETURN abs($1)')
})

test('Q11: creating a routine does not bind thousands of statements in one step', async () => {
  const run = sessionOn(new SqlNode())
  const create = (body: string) => run(`CREATE PROCEDURE p() LANGUAGE sql ${body}`)
  const many = 'SELECT 1 + 1;'.repeat(limits.sqlRoutineNodes / 2)
  assert.equal(await create(`BEGIN ATOMIC ${many} END`), '54000')
  assert.equal(await create(`AS 'TABLE absent; ${many}'`), '42P01')
  assert.equal(await create(`AS '${many} TABLE absent'`), '')
  assert.equal(await run('CALL p()'), '42P01')
})

test('F1: the values of a temporary routine do not move to other columns when theirs is dropped', async () => {
  const run = sessionOn(new SqlNode())
  await run('CREATE TABLE t (a int, b int, c int)')
  await run('CREATE FUNCTION pg_temp.f() RETURNS void BEGIN ATOMIC INSERT INTO t VALUES (1, 2); END')
  await run('ALTER TABLE t DROP a')
  assert.deepEqual([await run('SELECT pg_temp.f()'), await run('TABLE t')], ['42601', ''])
})

test('Q11: new fields do not make the rows of a stored text grow without a limit', async () => {
  const run = sessionOn(new SqlNode())
  await run(`CREATE TYPE r AS (a int);
    CREATE FUNCTION made() RETURNS int RETURN cardinality(ARRAY[${Array(70).fill('ROW(1)::r')}]);
    CREATE FUNCTION written() RETURNS int RETURN cardinality('{${Array(700).fill('(1)')}}'::r[])`)
  assert.equal(await run('SELECT made(), written()'), '70,700')
  await run(`ALTER TYPE r ${Array.from({ length: 250 }, (_, n) => `ADD ATTRIBUTE a${n} int`)}`)
  assert.deepEqual([await run('SELECT made()'), await run('SELECT written()')], ['54001', '54001'])
  assert.match(
    await run("SELECT pg_get_function_sqlbody('written'::regproc)"),
    /^RETURN pg_catalog.outdated_definition/,
  )
})

test('F1: a row that is cast by position follows the fields of its type, or is refused', async () => {
  const run = sessionOn(new SqlNode())
  await run('CREATE TYPE r AS (a int, b int); CREATE FUNCTION same(r) RETURNS r RETURN $1')
  const create = (name: string, row: string) =>
    run(`CREATE FUNCTION ${name}() RETURNS r RETURN (SELECT ${row} FROM (VALUES (1, 2)) q)`)
  for (const [n, row] of ['ROW(q.*)::r', 'q::r', 'q.same'].entries()) await create(`f${n}`, row)
  assert.equal(await create('computed', 'same((SELECT q))'), '0A000')
  await create('united', 'NULL::r WHERE false UNION SELECT q')
  assert.equal(await run('ALTER TYPE r DROP ATTRIBUTE a, ADD ATTRIBUTE c int'), '')
  assert.equal(await run('SELECT f0(), f1(), f2(), united()'), '(2,),(2,),(2,),(2,)')
})

test('Q11: other statements run while a long body is checked, and the check notices their changes', async () => {
  const node = new SqlNode()
  const [first, second] = [sessionOn(node), sessionOn(node)]
  await first('CREATE TABLE t (n int)')
  const created = first(`CREATE PROCEDURE p() BEGIN ATOMIC ${'TABLE t;'.repeat(300)} END`)
  assert.deepEqual([await second('DROP TABLE t'), await created], ['', '42P01'])
})

test('Q11: the check of a long body uses its whole time slice when other queries run', async () => {
  // With a clock that stands still, a slice ends after a fixed number of steps.
  const node = new SqlNode({ clock: { ...realClock, monotonicMs: () => 0 } })
  let rivalSlices = 0
  let isCreated = false
  const rival: Task = {
    step: (slice) => {
      rivalSlices++
      while (slice.hasTime());
      return isCreated ? 'done' : 'again'
    },
  }
  node.executor.scheduler.wake(rival, 'low')
  const answer = await sessionOn(node)(`CREATE PROCEDURE p() BEGIN ATOMIC ${'SELECT 1;'.repeat(500)} END`)
  isCreated = true
  assert.equal(answer, '')
  assert.ok(rivalSlices < 100, `${rivalSlices} slices`)
})

test('an unsupported statement in an unquoted body is refused by its name', async () => {
  const answer = await new LocalSession().query('CREATE PROCEDURE p() BEGIN ATOMIC CHECKPOINT; END')
  assert.equal('error' in answer && answer.error.M, 'CHECKPOINT is not supported')
})
