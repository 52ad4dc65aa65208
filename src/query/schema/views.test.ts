/** Tests of views in `classic`, between the dialects, and between accounts. PostgreSQL's answers are in views.sql. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { viewText } from '../../sql/binder/view-inputs.ts'
import { exportedQuery } from '../../sql/printer/deparse/exported-view.ts'
import type { ViewDefinition } from '../../sql/schema/objects.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { storeWithoutReferences } from '../../testing/queries/early-views.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

async function withItems(): Promise<SqlNode> {
  const node = new SqlNode()
  await node.rows(
    `CREATE TABLE item (id INT PRIMARY KEY, "Name" TEXT); INSERT INTO item VALUES (1, 'a'), (2, 'b')`,
  )
  return node
}

test('P10: a view has the meaning of its own dialect and namespace, and no system columns', async () => {
  const node = await withItems()
  const session = new LocalSession(node)
  await node.rows(
    'CREATE VIEW whole AS SELECT * FROM item; CREATE VIEW half AS SELECT sum(id::BIGINT) / 2 AS n FROM item',
  )
  await session.query('CREATE VIEW exact AS SELECT sum(id::bigint) / 2 AS n FROM item')
  await node.rows('CREATE NAMESPACE other; CREATE TABLE other.item (id INT PRIMARY KEY)')
  assert.deepEqual(await node.rows('USE other; SELECT * FROM default.whole WHERE id = 2'), [[2, 'b']])
  assert.deepEqual(await node.rows('SELECT half.n, exact.n > 1.4 FROM half, exact'), [[1, true]])
  const answer = await session.query('SELECT half.n, exact.n, name FROM half, exact, whole WHERE id = 1')
  assert.deepEqual('rows' in answer && answer.rows, [['1', '1.5000000000000000', 'a']])
  assert.deepEqual(
    (await node.rows('DESCRIBE whole')).map(([name]) => name),
    ['id', 'Name'],
  )
  assert.deepEqual(
    await node.rows("SELECT table_type FROM information_schema.tables WHERE table_name = 'half'"),
    [['VIEW']],
  )
  assert.equal((await node.rows('SHOW TABLES IN default')).length, 4)
})

test('a cached plan keeps the literals of its views apart from those of the statement', async () => {
  const node = await withItems()
  for (const id of [1, 2])
    await node.rows(
      `CREATE VIEW v AS SELECT name, ${id}0 AS n FROM item WHERE id = ${id}; ALTER VIEW v RENAME TO v${id}`,
    )
  for (const add of [1, 2])
    assert.deepEqual(await node.rows(`SELECT v1.name, v2.name, v1.n + ${add}, v2.n + $1 FROM v1, v2`, add), [
      ['a', 'b', 10 + add, 20 + add],
    ])
})

test('the text of a view follows its tables, and creates the same view again', async () => {
  const node = await withItems()
  await node.rows('CREATE VIEW v AS SELECT item.*, b.id AS other FROM item JOIN item b USING (name)')
  await node.rows(
    'ALTER TABLE item ADD COLUMN more INT; ALTER TABLE item RENAME name TO label; ALTER TABLE item RENAME TO thing',
  )
  const { definitions } = node.executor.engine.tables
  await node.rows(
    `CREATE VIEW w AS ${viewText(definitions, definitions.member('default', 'v') as ViewDefinition)}`,
  )
  for (const view of ['v', 'w'])
    assert.deepEqual(await node.rows(`SELECT * FROM ${view} WHERE name = 'b'`), [[2, 'b', 2]])
})

test('a whole row keeps its columns in `classic` and follows its table in `postgres`, also in an export', async () => {
  const node = await withItems()
  const session = new LocalSession(node)
  const query = 'SELECT to_json(item)::text AS j FROM item WHERE id = 1'
  await node.rows(`CREATE VIEW kept AS ${query}`)
  await session.query(`CREATE VIEW followed AS ${query}`)
  await node.rows('ALTER TABLE item ADD COLUMN more INT; ALTER TABLE item RENAME name TO label')
  const rows = [['{"id":1,"Name":"a"}', '{"id":1,"label":"a","more":null}']]
  assert.deepEqual(await node.rows('SELECT * FROM kept, followed'), rows)
  const { definitions } = node.executor.engine.tables
  const exported = exportedQuery(definitions, definitions.member('default', 'followed') as ViewDefinition)
  await session.query(
    `CREATE VIEW b AS ${exported}; DO $$ BEGIN EXECUTE 'CREATE VIEW a AS ' || pg_get_viewdef('kept'); END $$`,
  )
  assert.deepEqual(await node.rows('SELECT * FROM a, b'), rows)
})

test('P10: a star that was one record before cluster version 17 stays one in a stored view', async () => {
  const node = await withItems()
  const session = new LocalSession(node)
  const query = `SELECT x::text FROM item, LATERAL (VALUES (item.*)) v (x) WHERE id = 1`
  const compared = `${query} AND ROW(item.*) IN (SELECT i FROM item i) AND (item.*, 1) = (SELECT item, 1)
    AND ROW(item.*) <= ALL (SELECT i FROM item i) AND item IN (VALUES ((item).*))`
  // The tables keep their token numbers, so with the other text this is the definition of a released version.
  await session.query(`CREATE VIEW stored AS ${compared.replaceAll('item.*', '(item)').replace('.*', '')}`)
  await session.query(`CREATE VIEW expanded AS ${query}`)
  const { definitions } = node.executor.engine.tables
  const view = Object.assign(definitions.member('default', 'stored') as ViewDefinition, { text: compared })
  assert.deepEqual(await node.rows('SELECT * FROM stored, expanded'), [['(1,a)', '1']])
  await session.query(`CREATE VIEW exported AS ${viewText(definitions, view)};
    DO $$ BEGIN EXECUTE 'CREATE VIEW dumped AS ' || pg_get_viewdef('stored'); END $$`)
  assert.deepEqual(await node.rows('SELECT * FROM exported, dumped'), [['(1,a)', '(1,a)']])
})

test('F10: a view over a function keeps its columns in a dump and an export after its row type changes', async () => {
  const node = await withItems()
  const session = new LocalSession(node)
  await session.query(`CREATE FUNCTION items() RETURNS SETOF item LANGUAGE sql AS 'TABLE item';
    CREATE VIEW stored AS SELECT * FROM items() WITH ORDINALITY WHERE id = 1`)
  await node.rows('ALTER TABLE item ADD COLUMN extra INT')
  const { definitions } = node.executor.engine.tables
  const exported = exportedQuery(definitions, definitions.member('default', 'stored') as ViewDefinition)
  await session.query(`CREATE VIEW exported AS ${exported};
    DO $$ BEGIN EXECUTE 'CREATE VIEW dumped AS ' || pg_get_viewdef('stored'); END $$`)
  for (const view of ['stored', 'exported', 'dumped'])
    assert.equal(String(await node.rows(`SELECT * FROM ${view}`)), '1,a,1')
})

test('a whole row keeps its columns in a view that an early release has stored', async () => {
  const node = new SqlNode()
  await node.rows('CREATE TABLE item (id INT PRIMARY KEY); INSERT INTO item VALUES (1)')
  await new LocalSession(node).query('CREATE VIEW kept AS SELECT to_json(item)::text FROM item')
  await storeWithoutReferences(node, 'kept')
  await node.rows('ALTER TABLE item ADD COLUMN more INT')
  assert.deepEqual(await node.rows('SELECT * FROM kept'), [['{"id":1}']])
})

test('Q12: a view shows its reader only their own rows, and no table that they may not read', async () => {
  const node = await withItems()
  await node.rows(`CREATE USER TABLE note (id INT PRIMARY KEY); INSERT INTO note VALUES (1);
    CREATE VIEW notes AS SELECT id FROM note; CREATE VIEW items AS SELECT id FROM item;
    CREATE VIEW outer_items AS SELECT (SELECT max(id) FROM items) AS id;
    CREATE VIEW users AS SELECT username FROM system.users;
    CREATE USER ann WITH PASSWORD 'long enough 1' ROLE user`)
  const ann = await node.principalOf('ann')
  await node.rowsAs(ann, 'INSERT INTO note VALUES (2)')
  assert.deepEqual(await node.rows('SELECT * FROM notes'), [[1]])
  assert.deepEqual(await node.rowsAs(ann, 'SELECT * FROM notes'), [[2]])
  for (const view of ['items', 'outer_items', 'users', 'missing'])
    assert.equal(await node.message(`SELECT * FROM ${view}`, ann), 'Requested table is not available')
  assert.deepEqual(
    await node.rowsAs(ann, "SELECT table_name FROM information_schema.tables WHERE table_type = 'VIEW'"),
    [['notes']],
  )
  assert.match(await node.message('CREATE VIEW mine AS SELECT 1', ann), /create views/)
  await assert.rejects(node.rows("EXECUTE AS USER 'ann' (SELECT * FROM outer_items)"), {
    code: 'SHARED_AS_USER',
  })
  // In postgres this WITH query does not hide the table.
  const hidden = await new LocalSession(node, { principal: ann }).query(
    'WITH "Item" AS (SELECT 1) SELECT * FROM item',
  )
  assert.equal('error' in hidden && hidden.error.C, '42501')
})

test('views cannot form a cycle, nest without bound, or expand to a huge plan', async () => {
  const node = new SqlNode()
  await node.rows('CREATE VIEW v1 AS SELECT 1 AS n; CREATE VIEW d0 AS SELECT 1 AS n')
  for (let level = 2; level <= limits.sqlViewNesting; level++)
    await node.rows(`CREATE VIEW v${level} AS SELECT n FROM v${level - 1}`)
  const last = `v${limits.sqlViewNesting}`
  assert.deepEqual(await node.rows(`SELECT * FROM ${last}`), [[1]])
  await assert.rejects(node.rows(`CREATE VIEW deeper AS SELECT n FROM ${last}`), /sqlViewNesting/)
  await assert.rejects(node.rows('CREATE OR REPLACE VIEW v1 AS SELECT n FROM d0'), /sqlViewNesting/)
  await assert.rejects(node.rows('CREATE OR REPLACE VIEW v1 AS SELECT n FROM v3'), { code: 'RECURSIVE_VIEW' })
  const double = async (level: number): Promise<void> => {
    await node.rows(`CREATE VIEW d${level} AS SELECT a.n FROM d${level - 1} a, d${level - 1} b`)
    await double(level + 1)
  }
  await assert.rejects(double(1), { code: 'PLAN_TOO_COMPLEX' })
})

test('classic drops a view that only its own views use, unless RESTRICT is written', async () => {
  const node = await withItems()
  await node.rows('CREATE VIEW a AS SELECT id FROM item; CREATE VIEW b AS TABLE a; CREATE VIEW c AS TABLE b')
  await new LocalSession(node).query('CREATE VIEW d AS TABLE c')
  for (const text of ['DROP VIEW a RESTRICT', 'DROP VIEW c'])
    await assert.rejects(node.rows(text), { code: 'HAS_DEPENDENTS' })
  assert.match(await node.message('DROP VIEW a'), /These views no longer work: default\.b$/)
  await assert.rejects(node.rows('TABLE c'), { code: 'TABLE_NOT_FOUND' })
  assert.deepEqual(await node.rows('SELECT count(warning) FROM system.definitions'), [[3]])
  assert.deepEqual(await node.rows('CREATE OR REPLACE VIEW b AS SELECT 7 AS id; TABLE c'), [[7]])
})

test('concurrent changes of objects all succeed', async () => {
  const node = new SqlNode()
  await Promise.all(Array.from({ length: 50 }, (_, n) => node.rows(`CREATE VIEW v${n} AS SELECT 1 AS n`)))
  assert.equal(new Set(node.executor.engine.tables.definitions.objects.map(({ oid }) => oid)).size, 50)
})
