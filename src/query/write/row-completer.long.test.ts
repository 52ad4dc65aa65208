/** Gateway expressions on the routes and with the roles that PostgreSQL lacks. gateway-expressions.sql has the rest. */

import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { lowerRowLimit } from '../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { COPY_DONE, copyData, exchange, query } from '../../testing/postgres/messages.ts'
import { postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'

after(lowerRowLimit())

const MANY = 2 * limits.sqlChangedRows
const TABLE = `CREATE FUNCTION twice(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 2 * n; END';
  CREATE TABLE t (id int PRIMARY KEY, n int DEFAULT twice(2), other int CHECK (other > 0))`
const INDEX = 'CREATE UNIQUE INDEX doubled ON t (twice(id + n))'
const COUNT = 'SELECT count(*) FROM t WHERE twice(id + n) = 2 * (id + n)'

/** The rows of the last result, or the SQLSTATE and the detail of the first error. */
async function run(session: Pick<LocalSession, 'query'>, ...statements: string[]): Promise<string> {
  let rows = ''
  for (const text of statements) {
    const answer = await session.query(text)
    if ('error' in answer) return `${answer.error.C} ${answer.error.D ?? ''}`.trim()
    rows = answer.rows.join(';')
  }
  return rows
}

async function sessionWith(...setup: string[]): Promise<LocalSession> {
  const session = new LocalSession()
  assert.equal(await run(session, TABLE, ...setup), '')
  return session
}

function sessionOf({ node }: LocalSession, role: 'service' | 'user'): LocalSession {
  return new LocalSession(node, { principal: new TestAccount(role, role).principal })
}

test('F15, F16: large statements, batches, COPY and rewrites fill hidden columns', async (t) => {
  const client = await (await postgresFixtureFor(t)).root()
  const insert = `INSERT INTO t SELECT generate_series(1, ${MANY})`
  assert.equal(await run(client, TABLE, insert, `BEGIN; ${INDEX}; REINDEX TABLE t; COMMIT`, COUNT), `${MANY}`)
  assert.match(await run(client, 'EXPLAIN SELECT * FROM t WHERE twice(id + n) = 10'), /doubled/)
  const lines = Array.from({ length: MANY }, (_none, id) => `${-id}\n`).join('')
  for (const setting of ['RESET wide_statements', "SET wide_statements = 'batches'"]) {
    assert.equal(await run(client, 'TRUNCATE t', setting, insert, `UPDATE t SET n = ${9 * MANY}`), '')
    await exchange(client, query('COPY t (id) FROM STDIN'), copyData(lines), COPY_DONE)
    assert.equal(await run(client, 'UPDATE t SET other = 1', COUNT), `${2 * MANY}`, setting)
  }
})

test('F15: only a write that needs an expression takes locks', async () => {
  const session = await sessionWith()
  const { executor } = session.node
  const locks = async (text: string): Promise<boolean> => {
    executor.isRecording = true
    executor.seen.length = 0
    assert.equal(await run(session, text), '')
    return executor.seen.some(({ command }) => command.spec.name.includes('lock'))
  }
  assert.equal(await locks('INSERT INTO t VALUES (1, 1)'), false)
  await run(session, INDEX)
  assert.equal(await locks('UPDATE t SET n = 2 WHERE id = 1'), true)
  assert.equal(await locks('UPDATE t SET other = 2 WHERE id = 1'), false)
  assert.equal(await run(session, COUNT), '1')
  assert.equal(await locks('DELETE FROM t WHERE id = 1'), false)
})

test('F15: errors name the expression and show no hidden value, and an empty table reuses the column', async () => {
  const session = await sessionWith(
    INDEX,
    'INSERT INTO t VALUES (1)',
    'DROP INDEX doubled',
    'DELETE FROM t',
    INDEX,
    'INSERT INTO t VALUES (1)',
    'ALTER TABLE t RENAME n TO m',
  )
  assert.equal(
    await run(session, 'INSERT INTO t VALUES (2, 3)'),
    '23505 Key (twice(id + m))=(10) already exists.',
  )
  assert.equal(await run(session, 'UPDATE t SET other = 0'), '23514 Failing row contains (1, 4, 0).')
  assert.equal(await run(session, "SELECT relnatts FROM pg_class WHERE relname = 't'"), '4')
})

test('F16: a routine cannot change the table whose rows it validates', async () => {
  const session = await sessionWith('INSERT INTO t VALUES (1)')
  for (const [body, state] of [
    ['DELETE FROM t', '54000'],
    ['DROP TABLE t', '55006'],
  ]) {
    const create = `CREATE OR REPLACE FUNCTION f() RETURNS bool LANGUAGE plpgsql AS 'BEGIN ${body}; RETURN true; END'`
    assert.equal(await run(session, create, 'ALTER TABLE t ADD CHECK (f())'), state)
  }
})

test('F16: a routine cannot read a table that has only some of its rewritten rows', async () => {
  const session = await sessionWith('INSERT INTO t VALUES (1)', 'CREATE VIEW v AS SELECT id FROM t')
  for (const body of ['max(id) FROM t', 'id FROM t WHERE id = 1', 'id FROM v']) {
    const create = `CREATE OR REPLACE FUNCTION f() RETURNS int STABLE LANGUAGE sql AS 'SELECT ${body}'`
    assert.equal(await run(session, create, 'ALTER TABLE t ADD m int DEFAULT f()'), '0A000', body)
  }
})

test('F16, P17: a write cannot skip a gateway check that is newer than its snapshot', async () => {
  const other = await sessionWith('INSERT INTO t VALUES (1)', 'ALTER TABLE t ADD CONSTRAINT c CHECK (true)')
  const writer = new LocalSession(other.node)
  const writes = ['INSERT INTO t VALUES (2, 50)', 'UPDATE t SET n = 50', 'INSERT INTO t SELECT 3, 50']
  for (const [at, write] of writes.entries()) {
    assert.equal(await run(writer, 'BEGIN ISOLATION LEVEL REPEATABLE READ', 'SELECT 1'), '1')
    const replace = `ALTER TABLE t DROP CONSTRAINT c, ADD CONSTRAINT c CHECK (twice(n) < ${10 + at})`
    assert.equal(await run(other, replace), '')
    assert.equal(await run(writer, write), '40001', write)
    assert.match(await run(writer, 'ROLLBACK', write), /^23514/)
  }
})

test('F16: USING calls a routine for each row of a large table', async () => {
  const session = await sessionWith(INDEX, `INSERT INTO t SELECT generate_series(1, ${MANY})`)
  const alter = 'ALTER TABLE t ALTER n TYPE int USING twice(id)'
  assert.equal(await run(session, alter, `${COUNT} AND n = 2 * id`), `${MANY}`)
})

test("F26: a cast gives the check of a service's domain neither USER rows nor privileges", async () => {
  const root = await sessionWith(
    "CREATE TABLE u (id int PRIMARY KEY) WITH (TYPE = 'USER')",
    "CREATE TABLE secret (n int) WITH (ACCESS_LEVEL = 'dba')",
  )
  const service = sessionOf(root, 'service')
  const domains = `CREATE DOMAIN calls AS int CHECK (twice(VALUE) > 0); CREATE DOMAIN derived AS calls;
    CREATE DOMAIN peeks AS text CHECK (to_regclass(VALUE) IS NULL)`
  assert.equal(await run(service, domains), '')
  assert.deepEqual(
    [
      await run(service, 'ALTER TABLE u ADD CHECK (id::derived > 0)'),
      await run(root, "SELECT 'secret'::peeks"),
    ],
    ['42501', 'secret'],
  )
})

test('F2: a gateway expression that a cascade can reach outdates write plans, even without routines', async () => {
  const session = new LocalSession()
  await run(
    session,
    'CREATE TABLE a (k text PRIMARY KEY); CREATE TABLE b (k text PRIMARY KEY)',
    'CREATE TABLE c (k text REFERENCES b ON UPDATE CASCADE)',
  )
  const epoch = (): number => session.node.executor.engine.tables.definitions.rulesEpoch
  assert.equal(epoch(), 0)
  for (const change of ["c ADD CHECK (k ~ 'a')", 'b ADD FOREIGN KEY (k) REFERENCES a ON UPDATE CASCADE']) {
    const before = epoch()
    assert.equal(await run(session, `ALTER TABLE ${change}`), '')
    assert.ok(epoch() > before, change)
  }
})

test('F26: an expression has no privilege that its author lacks, also after a dump', async () => {
  const root = await sessionWith(
    "CREATE TABLE secret (n int) WITH (ACCESS_LEVEL = 'dba')",
    "CREATE FUNCTION peek() RETURNS int LANGUAGE sql AS 'SELECT count(*) FROM secret'",
  )
  const setDefault = (text: string): string => `ALTER TABLE t ALTER n SET DEFAULT ${text}`
  assert.equal(await run(root, setDefault('peek()'), 'INSERT INTO t VALUES (1) RETURNING n'), '0')
  assert.equal(await run(sessionOf(root, 'service'), setDefault('peek()')), '')
  assert.equal(await run(root, 'INSERT INTO t VALUES (2)'), '42501')
  const dumped = await run(
    root,
    'SET application_name = pg_dump',
    'SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef',
  )
  assert.equal(await run(root, setDefault('1'), setDefault(dumped), 'INSERT INTO t VALUES (2)'), '42501')
})

test('F26: only an administrator attaches a routine to a USER table', async () => {
  const root = await sessionWith(
    "CREATE TABLE u (id int PRIMARY KEY CHECK (twice(id) < 9)) WITH (TYPE = 'USER')",
  )
  const [service, user] = [sessionOf(root, 'service'), sessionOf(root, 'user')]
  assert.equal(await run(service, 'CREATE INDEX ON u (twice(id))'), '42501')
  assert.equal(
    await run(user, 'INSERT INTO u VALUES (1)', 'INSERT INTO u VALUES (5)'),
    '23514 Failing row contains (5).',
  )
  assert.equal(await run(service, "ALTER TABLE u ADD CHECK (id::text ~ '1')"), '')
  // F16: an error reveals nothing about the row.
  assert.doesNotMatch(JSON.stringify(await root.query("CREATE INDEX ON u ((('x' || twice(id))::int))")), /x2/)
  assert.equal(await run(root, 'CREATE INDEX ON u (twice(id))', 'CHECK DATABASE'), '')
  assert.equal(await run(user, 'SELECT id FROM u WHERE twice(id) = 2'), '1')
})

test('F15: a search uses the hidden column, but neither `classic` nor a topic shows it', async () => {
  const session = await sessionWith(
    'CREATE TABLE notes (id int PRIMARY KEY, body text)',
    "CREATE INDEX words ON notes USING gin (to_tsvector('english', body))",
    "INSERT INTO notes SELECT n, 'cats' FROM generate_series(1, 200) n; ANALYZE notes",
    'CREATE TOPIC news',
    "ALTER TOPIC news ADD SOURCE notes ON UPDATE WITH (payload = 'full')",
  )
  await session.node.rows("UPDATE notes SET body = 'running dogs' WHERE id = 1")
  const search = "FROM notes WHERE to_tsvector('english', body) @@ 'run'"
  assert.equal(await run(session, `SELECT * ${search}`), '1,running dogs')
  assert.match(await run(session, `EXPLAIN DELETE ${search}`), /using index words/)
  for (const text of ['SELECT * FROM notes WHERE id = 1', 'CONSUME FROM news FROM EARLIEST']) {
    const shown = `${await session.node.rows(text)}`
    assert.match(shown, /running dogs/)
    assert.doesNotMatch(shown, /'dog'/)
  }
})

test('F15: a new column type is refused if no cast keeps the meaning of a constant', async () => {
  const session = await sessionWith(
    "CREATE TYPE level AS ENUM ('low', 'high')",
    'CREATE TABLE tasks (name text, urgency level, began timestamp, due date)',
    "CREATE INDEX ON tasks (name) WHERE name ~ 'a' AND urgency > 'low' AND '2020-01-01 12:00' BETWEEN began AND due",
  )
  for (const change of ['urgency TYPE text', 'due TYPE timestamp'])
    assert.equal(await run(session, `ALTER TABLE tasks ALTER ${change}`), '0A000')
  assert.equal(await run(session, 'ALTER TABLE tasks ALTER name TYPE varchar(9)'), '')
})
