/** Tests of databases, the search path, and names between the dialects. PostgreSQL's answers are in names.sql. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

/** Runs each statement, and returns the values of the last one, or the SQLSTATE of the first error. */
async function run(session: LocalSession, ...statements: string[]): Promise<string> {
  let values = ''
  for (const statement of statements) {
    const answer = await session.query(statement)
    if ('error' in answer) return answer.error.C ?? ''
    values = answer.rows.flat().join(' ')
  }
  return values
}

test('P3: databases have the same names side by side, and classic reaches them all', async () => {
  const node = new SqlNode()
  const main = new LocalSession(node, { database: 'postgres' })
  const names = ['shop', 'Shop', 'shop.public']
  for (const name of names) assert.equal(await run(main, `CREATE DATABASE "${name}" ENCODING 'UTF8'`), '')
  assert.equal(await run(main, 'CREATE SCHEMA "shop.public"'), '')
  const sessions = [main, ...names.map((database) => new LocalSession(node, { database }))]
  for (const [n, session] of sessions.entries())
    assert.equal(
      await run(session, 'CREATE TABLE t (n int)', `INSERT INTO t VALUES (${n})`, 'TABLE public.t'),
      `${n}`,
    )
  const shop = sessions[1] as LocalSession
  assert.equal(await run(shop, 'TABLE shop.public.t'), '1')
  assert.equal(await run(main, 'TABLE "shop.public".t'), '42P01')
  assert.equal(await run(main, 'TABLE shop.public.t'), '0A000')
  assert.deepEqual(await node.rows('SELECT a.n, b.n, c.n FROM t a, shop.public.t b, "Shop.public".t c'), [
    [0, 1, 2],
  ])

  assert.equal(await run(main, 'CREATE DATABASE shop'), '42P04')
  assert.equal(await run(main, "CREATE DATABASE other ENCODING 'LATIN1'"), '0A000')
  assert.equal(await run(shop, 'DROP DATABASE shop'), '55006')
  assert.equal(await run(shop, 'DROP DATABASE postgres'), '55006')
  assert.equal(await run(shop, 'CREATE VIEW v AS TABLE t'), '')
  assert.equal(
    await run(main, 'DROP DATABASE shop', 'DROP DATABASE IF EXISTS shop', 'DROP DATABASE shop'),
    '3D000',
  )
  assert.equal(await run(shop, 'CREATE SCHEMA app'), '3D000')
  assert.equal(await run(sessions[2] as LocalSession, 'TABLE t'), '2')
  assert.equal(await run(main, 'CREATE DATABASE shop'), '')
  assert.equal(await run(shop, 'TABLE v'), '3D000')
  assert.equal(await run(new LocalSession(node, { database: 'shop' }), 'TABLE v'), '42P01')
})

test('P3: the search path decides what a name means, to the statement and to its authorization', async () => {
  const node = new SqlNode()
  const root = new LocalSession(node)
  const open = "CREATE TABLE t (n int) WITH (access_level = 'public')"
  assert.equal(
    await run(root, 'CREATE SCHEMA app', open, 'INSERT INTO t VALUES (1)', 'CREATE VIEW v AS TABLE t'),
    '',
  )
  assert.equal(await run(root, 'SET search_path = missing, app, public', 'CREATE TABLE t (n int)'), '')
  assert.equal(await run(root, 'INSERT INTO t VALUES (2)', 'SELECT * FROM t, v, app.t a'), '2 1 2')
  assert.equal(await run(root, "SET search_path = ''", 'CREATE TABLE u (n int)'), '3F000')
  await node.rows("CREATE USER ann WITH PASSWORD 'long enough 1' ROLE user")
  const ann = new LocalSession(node, { principal: await node.principalOf('ann') })
  assert.equal(await run(ann, 'TABLE t'), '1')
  assert.equal(await run(root, 'CREATE SCHEMA "not.ann"'), '')
  assert.equal(await run(ann, 'CREATE TABLE "not.ann".shared (n int)'), '42501')
  assert.equal(await run(ann, 'SET search_path = app, public', 'TABLE t'), '42501')
})

test('P2: classic ignores the case of all names, and postgres that of the names that classic gave', async () => {
  const node = new SqlNode()
  const session = new LocalSession(node)
  await node.rows('CREATE TABLE "Old" ("Id" INT PRIMARY KEY); INSERT INTO old VALUES (1)')
  assert.equal(await run(session, 'SELECT id FROM (SELECT * FROM old WHERE old.id = 1) t'), '1')
  assert.equal(await run(session, 'CREATE TABLE "OLD" (n int)'), '42P07')
  assert.equal(
    await run(session, 'CREATE TABLE "New" ("Id" int)', 'INSERT INTO "New" VALUES (2)', 'TABLE new'),
    '42P01',
  )
  assert.deepEqual(await node.rows('SELECT id FROM new'), [[2]])
  assert.equal(await run(session, 'CREATE TABLE "NEW" (id int)'), '')
  assert.deepEqual(await node.rows('SELECT id FROM "New"'), [[2]])
  await assert.rejects(node.rows('SELECT id FROM new'), { code: 'TABLE_NOT_FOUND' })
  await assert.rejects(node.rows('CREATE TABLE new (id INT PRIMARY KEY)'), { code: 'NAME_TAKEN' })
})

test('P1: INSERT … SELECT * in classic has the system columns only if there is room for them', async () => {
  const node = new SqlNode()
  await node.rows(`CREATE TABLE a (id INT PRIMARY KEY); CREATE TABLE b (id INT PRIMARY KEY);
    CREATE TABLE log (id INT PRIMARY KEY, seq BIGINT, gone BOOLEAN); INSERT INTO a VALUES (1), (2)`)
  await node.rows(
    'INSERT INTO b SELECT * FROM a WHERE id = 1; INSERT INTO b SELECT * FROM a ORDER BY id DESC LIMIT 1',
  )
  assert.deepEqual(await node.rows('SELECT id FROM b'), [[1], [2]])
  assert.deepEqual(await node.rows('INSERT INTO log SELECT * FROM a WHERE id = 1; SELECT gone FROM log'), [
    [false],
  ])
})

test('a comment is kept with its object, and DESCRIBE shows that of a column', async () => {
  const node = new SqlNode()
  const comments = [
    "COMMENT ON COLUMN t.n IS 'first'",
    "COMMENT ON TABLE t IS 'gone'",
    'COMMENT ON TABLE t IS NULL',
  ]
  assert.equal(
    await run(new LocalSession(node), 'CREATE TABLE t (n int)', ...comments, 'ALTER TABLE t RENAME n TO m'),
    '',
  )
  assert.equal((await node.rows('DESCRIBE t'))[0]?.[7], 'first')
  assert.equal(node.table('t').comment, undefined)
})

test('a column keeps the rules of postgres for type changes after classic renames it', async () => {
  const node = new SqlNode()
  const session = new LocalSession(node)
  const columns = 'a int, g int GENERATED ALWAYS AS (a + 1) STORED, i int GENERATED ALWAYS AS IDENTITY'
  await run(session, `CREATE TABLE t (${columns})`, 'INSERT INTO t VALUES (1)')
  for (const name of ['g', 'i']) await node.rows(`ALTER TABLE t RENAME COLUMN ${name} TO ${name}2`)
  await assert.rejects(node.rows('ALTER TABLE t MODIFY COLUMN i2 TEXT'), { code: 'INVALID_OPTION' })
  await node.rows('ALTER TABLE t MODIFY COLUMN g2 TEXT')
  assert.equal(await run(session, 'INSERT INTO t VALUES (5) RETURNING g2 || i2'), '62')
})

test('R20: a user cannot fill the schema with copies of a large enum', async () => {
  const node = new SqlNode()
  const list = (length: number, item: (at: number) => string): string =>
    Array.from({ length }, (_, at) => item(at)).join()
  await run(
    new LocalSession(node),
    "CREATE USER ann WITH PASSWORD 'a-long-password' ROLE user",
    `CREATE TYPE large AS ENUM (${list(1000, (at) => `'${`${at}`.padEnd(60)}'`)})`,
    'CREATE USER TABLE t (id int PRIMARY KEY)',
  )
  const ann = new LocalSession(node, { principal: await node.principalOf('ann') })
  assert.equal(await run(ann, `ALTER TABLE t ${list(20, (at) => `ADD c${at} large`)}`), '54000')
  assert.equal(await run(ann, 'ALTER TABLE t ADD c large'), '')
})

test('P3: CREATE NAMESPACE public hides nothing from postgres', async () => {
  for (const [create, key] of [
    ['NAMESPACE public', 'PRIMARY KEY'],
    ['SCHEMA IF NOT EXISTS "PUBLIC"', ''],
  ]) {
    const session = new LocalSession()
    const { node } = session
    const listing = "SELECT tablename FROM pg_tables WHERE schemaname = 'public' ORDER BY 1"
    await run(session, 'CREATE TABLE a AS SELECT 1 AS n')
    await assert.rejects(node.rows('DROP TABLE IF EXISTS public.a'), /'default\.a'/)
    await node.rows(`CREATE ${create}; CREATE TABLE public.b (n INT ${key}); INSERT INTO public.b VALUES (2)`)
    assert.equal(await run(session, 'TABLE a UNION ALL TABLE public.b'), '1 2')
    assert.deepEqual(await node.rows('USE public; SELECT n FROM b'), [[2]])
    await assert.rejects(node.rows('CREATE NAMESPACE public'), /already exists/)
    await assert.rejects(node.rows('DROP NAMESPACE public CASCADE'), /alias of 'default'/)
    await node.rows('DROP NAMESPACE public')
    assert.deepEqual((await node.rows('SHOW NAMESPACES')).length, 1)
    assert.equal(await run(session, listing), 'a b')
  }
})

test('P3: a namespace public that is older than the tables of default stays separate', async () => {
  const session = new LocalSession()
  await session.node.rows('CREATE NAMESPACE public')
  await run(session, 'CREATE TABLE t AS SELECT 1 AS n', 'CREATE TABLE "default".t AS SELECT 2 AS n')
  assert.deepEqual(await session.node.rows('SELECT a.n, b.n FROM public.t a, t b'), [[1, 2]])
})

test('P3: the alias public is listed, and has a compatibility mode of its own', async () => {
  const node = new SqlNode()
  const width = async (text: string) => (await node.rows(text))[0]?.length
  await node.rows('CREATE TABLE a (n INT PRIMARY KEY); INSERT INTO a VALUES (1); CREATE NAMESPACE public')
  await node.rows("ALTER NAMESPACE public SET OPTIONS (compatibility = 'postgresql')")
  assert.equal(await width('SELECT * FROM a'), 3)
  await node.rows('USE public; CREATE TABLE b (n INT); INSERT INTO b VALUES (1)')
  for (const text of ['SELECT * FROM public.b', 'USE public; SELECT * FROM b'])
    assert.equal(await width(text), 1, text)
  await node.rows("ALTER NAMESPACE public SET OPTIONS (compatibility = '')")
  assert.equal(await width('SELECT * FROM public.b'), 3)
  assert.deepEqual(
    (await node.rows('SHOW NAMESPACES')).map(([name]) => name),
    ['default', 'public'],
  )
})

test('P3: with the alias turned off, public is a separate namespace', async () => {
  const node = new SqlNode()
  await node.rows(
    `CREATE TABLE t (n INT PRIMARY KEY); ALTER NAMESPACE "default" SET OPTIONS (public_alias = 'off')`,
  )
  await node.rows(
    'CREATE NAMESPACE public; CREATE TABLE public.t (s TEXT PRIMARY KEY); DROP NAMESPACE public CASCADE',
  )
  assert.deepEqual(await node.rows('SELECT n FROM t'), [])
})

test('ALTER TABLE on an index or view requires the privileges of ALTER INDEX or ALTER VIEW', async () => {
  const node = new SqlNode()
  await run(
    new LocalSession(node),
    "CREATE USER ann WITH PASSWORD 'a-long-password' ROLE user",
    'CREATE USER TABLE t (id int PRIMARY KEY); CREATE VIEW v AS TABLE t',
  )
  const ann = new LocalSession(node, { principal: await node.principalOf('ann') })
  for (const name of ['t_pkey', 'v'])
    assert.equal(await run(ann, `ALTER TABLE ${name} RENAME TO other`), '42501')
})
