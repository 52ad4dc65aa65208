/** Tests of types (F10) and of the names in stored texts, for which PostgreSQL has no answer to compare with. */

import assert from 'node:assert/strict'
import { afterEach, test } from 'node:test'
import type { SqlConnectionOptions } from '../../api/sql-connection.ts'
import type { ObjectDdl } from '../../sql/printer/ddl-objects.ts'
import { SchemaDdl } from '../../sql/printer/object-ddl.ts'
import { rowTypeOfRelation } from '../../sql/schema/user-types.ts'
import { postgresBinary, readPostgresBinary } from '../../sql/types/postgres/binary-form.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'
import { storeWithoutReferences } from '../../testing/queries/early-views.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

/** Returns the rows, or the SQLSTATE of the error. */
type Client = (text: string) => Promise<string>

const sessions: LocalSession[] = []

// A node renews the lease of open locks on a timer, which would keep the process alive.
afterEach(async () => {
  for (const session of sessions.splice(0)) (await session.connection()).close()
})

function connect(node: SqlNode, options: Partial<SqlConnectionOptions> = {}): Client {
  const session = new LocalSession(node, options)
  sessions.push(session)
  return async (text) => {
    const answer = await session.query(text)
    return 'error' in answer ? `${answer.error.C}` : answer.rows.join(';')
  }
}

const SCHEMA = `CREATE DOMAIN positive AS int DEFAULT 1 CHECK (VALUE > 0);
  CREATE DOMAIN digit AS positive NOT NULL CHECK (VALUE < 10);
  CREATE TABLE item (id positive PRIMARY KEY, n digit);
  CREATE VIEW whole AS SELECT item FROM item;
  CREATE TYPE pack AS (items item[], shown whole);
  CREATE DOMAIN filled AS pack CHECK (cardinality((VALUE).items) > 0);
  ALTER DOMAIN digit ADD CONSTRAINT lucky CHECK (VALUE <> 4) NOT VALID`

async function withSchema(): Promise<{ node: SqlNode; root: Client }> {
  const node = new SqlNode().withBackfill()
  const root = connect(node)
  assert.equal(await root(SCHEMA), '')
  return { node, root }
}

async function assertSchemaWorks(client: Client): Promise<void> {
  assert.equal(await client('INSERT INTO item DEFAULT VALUES RETURNING item, pg_typeof(n)'), '(1,1),digit')
  for (const n of [0, 4, 10]) assert.equal(await client(`UPDATE item SET n = ${n}`), '23514')
  assert.equal(await client('ALTER DOMAIN digit DROP CONSTRAINT lucky; UPDATE item SET n = 4'), '')
  assert.equal(await client('SELECT (ROW(ARRAY[item], whole)::filled).items[1].n FROM whole'), '4')
  assert.equal(await client("SELECT '({},)'::filled"), '23514')
}

function ddlOf(node: SqlNode): ObjectDdl[] {
  return [...new SchemaDdl(node.executor.engine.tables.definitions).objects()]
}

test('the generated DDL recreates the types in an order that works', async () => {
  const { node } = await withSchema()
  const restored = connect(new SqlNode())
  for (const { statements } of ddlOf(node))
    for (const text of statements) assert.equal(await restored(text), '', text)
  await assertSchemaWorks(restored)
})

test('the copy of a database has its own types', async () => {
  const node = new SqlNode()
  const root = connect(node)
  await root('CREATE DATABASE original')
  await connect(node, { database: 'original' })(SCHEMA)
  assert.equal(await root('CREATE DATABASE twin TEMPLATE original'), '')
  assert.equal(await root('DROP DATABASE original'), '')
  await assertSchemaWorks(connect(node, { database: 'twin' }))
})

test('classic statements obey a domain, and compare its values as the base type', async () => {
  const { node } = await withSchema()
  await node.rows('INSERT INTO item (id) VALUES (2)')
  await assert.rejects(node.rows('UPDATE item SET n = n - 1'), { code: 'DOMAIN_CHECK' })
  assert.deepEqual(await node.rows("SELECT least(0, n) FROM item WHERE id > '-1'"), [[0]])
})

test('keys and indexes serve the columns of a domain', async () => {
  const { root } = await withSchema()
  await root('CREATE UNIQUE INDEX following ON item ((id + 1))')
  await root('INSERT INTO item SELECT generate_series(1, 300)')
  assert.match(await root('EXPLAIN SELECT n FROM item WHERE id = 3'), /Read .* where id = 3/)
  assert.match(await root('EXPLAIN SELECT id FROM item WHERE id + 1 = 3'), /following/)
})

test('F10: ALTER DOMAIN sees the rows and columns of the transactions that it waits for', async () => {
  for (const change of ['INSERT INTO item VALUES (1, 7)', 'CREATE TABLE late AS SELECT 7::digit']) {
    const { node, root } = await withSchema()
    const other = connect(node)
    assert.equal(await other(`BEGIN; ${change}`), '')
    const altered = root('ALTER DOMAIN positive ADD CHECK (VALUE <> 7)')
    while ((await other('SELECT count(*) FROM pg_locks WHERE NOT granted')) === '0');
    assert.equal(await other('COMMIT'), '')
    assert.equal(await altered, '23514')
  }
})

test('a user learns nothing from a hidden row type, and cannot impose a domain on other users', async () => {
  const { node, root } = await withSchema()
  await node.rows("CREATE TABLE notes (id INT PRIMARY KEY) WITH (TYPE = 'USER')")
  const user = connect(node, { principal: new TestAccount('ann', 'user').principal })
  for (const type of ['item', '_item', 'whole', 'pack', 'filled', 'absent']) {
    await root(`SELECT NULL::${type}`)
    assert.equal(await user(`SELECT NULL::${type}`), '42704', type)
    assert.equal(await user(`DO $$ DECLARE v ${type}; BEGIN END $$`), '42704', type)
    assert.equal(
      await user(`SELECT to_regtype('${type}') IS NULL, count(*) FROM pg_type WHERE typname = '${type}'`),
      't,0',
    )
  }
  assert.equal(await user("SELECT '(1)'::notes, 1::digit"), '(1),1')
  assert.equal(await user('ALTER TABLE notes ADD n digit'), '42501')
  assert.equal(await user('ALTER TABLE notes ADD n int'), '')
})

test('short statements cannot make huge types or definitions', async () => {
  const root = connect(new SqlNode())
  let answer = await root('CREATE TYPE t0 AS (a int)')
  for (let n = 0; n < 20 && answer === ''; n++)
    answer = await root(`CREATE TYPE t${n + 1} AS (a t${n}, b t${n})`)
  assert.equal(answer, '0A000')
  const names = Array.from({ length: 100 }, (_, at) => `c${at}`)
  assert.equal(await root(`ALTER TYPE t0 ${names.map((name) => `ADD ATTRIBUTE ${name} int`)}`), '0A000')
  assert.equal(await root(`CREATE DOMAIN many AS int ${'CHECK (VALUE > 0) '.repeat(101)}`), '54000')
  await root(`CREATE DOMAIN long AS text CHECK (VALUE <> '${'x'.repeat(100_000)}')`)
  assert.equal(await root(`CREATE TABLE wide (${names.map((name) => `${name} long`)})`), '54000')
})

test('a row has a binary form, which is refused if it is cut short', async () => {
  const { node } = await withSchema()
  const type = rowTypeOfRelation(node.table('item'), node.executor.engine.tables.definitions)
  const bytes = postgresBinary([null, 2], type)
  assert.deepEqual(readPostgresBinary(bytes, type), [null, 2])
  for (let length = 0; length < bytes.length; length++)
    assert.throws(() => readPostgresBinary(bytes.subarray(0, length), type), { code: 'INVALID_BINARY' })
})

test('newer functions do not take over the calls of built-in ones, even in the generated DDL', async () => {
  const node = new SqlNode().withBackfill()
  const [root, restored] = [connect(node), connect(new SqlNode().withBackfill())]
  const schema = `CREATE DOMAIN word AS varchar CHECK (length(VALUE) > 0);
    CREATE TABLE t (v varchar, w word, n int DEFAULT length('a'::varchar) CONSTRAINT c CHECK (length(v) > n));
    CREATE VIEW shown AS SELECT length(v), nvl(x, 0) FROM t, abs(3) length(x);
    CREATE FUNCTION f(a int DEFAULT nvl(4, 0)) RETURNS int BEGIN ATOMIC SELECT 1; SELECT nvl(a, 0); END;
    CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
    CREATE TRIGGER empty BEFORE INSERT ON t FOR EACH ROW WHEN (length(NEW.v) = 0) EXECUTE FUNCTION skip()`
  const rivals = `CREATE FUNCTION length(varchar) RETURNS int RETURN 0;
    CREATE FUNCTION nvl(int, int) RETURNS int RETURN 0`
  assert.equal(await root(`${schema}; ${rivals}`), '')
  assert.equal(await restored(rivals), '')
  for (const { statements } of ddlOf(node).filter(({ name }) => !/^(length|nvl)/.test(name)))
    for (const text of statements) assert.equal(await restored(text), '', text)
  for (const client of [root, restored]) {
    assert.equal(
      await client("SELECT pg_get_constraintdef(oid, true) FROM pg_constraint WHERE conname = 'c'"),
      'CHECK (length(v::text) > n)',
    )
    assert.equal(await client("ALTER TABLE t ALTER n TYPE numeric; INSERT INTO t VALUES ('ab')"), '')
    assert.equal(await client('SELECT n, shown.*, f() FROM t, shown'), '1,2,3,4')
  }
})

test('the generated DDL warns of objects that need each other', async () => {
  const node = new SqlNode()
  await connect(node)(`CREATE VIEW v AS SELECT 1 AS a; CREATE FUNCTION f(v) RETURNS int RETURN 1;
    CREATE OR REPLACE VIEW v AS SELECT f(NULL) AS a; CREATE VIEW other AS TABLE v`)
  assert.deepEqual(
    ddlOf(node).flatMap(({ name, warning }) => (warning === '' ? [] : name)),
    ['v'],
  )
})

test('an unquoted body keeps the fields that it reads', async () => {
  const root = connect(new SqlNode())
  await root(`CREATE TYPE pair AS (a int, b int); CREATE TABLE t (c int, d int, e int);
    CREATE FUNCTION f(p pair, r t) RETURNS int RETURN p.a + r.c + ($2).d`)
  assert.equal(await root('ALTER TYPE pair RENAME ATTRIBUTE a TO z'), '')
  assert.equal(await root('ALTER TYPE pair DROP ATTRIBUTE z'), '2BP01')
  assert.equal(await root('ALTER TABLE t DROP d'), '2BP01')
  assert.equal(
    await root('ALTER TYPE pair DROP ATTRIBUTE b; ALTER TABLE t DROP e; ALTER TABLE t RENAME TO u'),
    '',
  )
  assert.equal(await root("SELECT f('(1)', '(2,3)')"), '6')
})

test('the text of a view has the casts of ROW that PostgreSQL requires', async () => {
  const root = connect(new SqlNode())
  await root('CREATE TABLE t (a int)')
  for (const query of ['SELECT t FROM t UNION SELECT ROW(7)', 'VALUES (NULL::t), (ROW(7))']) {
    assert.equal(await root(`CREATE OR REPLACE VIEW v (r) AS ${query}`), '')
    assert.match(await root("SELECT pg_get_viewdef('v')"), /ROW\(7\)::t/)
  }
})

test('a view from an older cluster version keeps its anonymous rows', async () => {
  const node = new SqlNode()
  const query = 'SELECT to_json(coalesce(ROW(2), t))::text FROM t'
  await connect(node)(`CREATE TABLE t (a int); INSERT INTO t VALUES (1); CREATE VIEW kept AS ${query}`)
  await storeWithoutReferences(node, 'kept')
  assert.equal(await connect(node)(`SELECT *, (${query}) FROM kept`), '{"f1":2},{"a":2}')
})
