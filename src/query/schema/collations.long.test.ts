/** The locales of databases, and the versions, plans and exports of collations. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { textOrder } from '../../sql/collation/orders.ts'
import { withCurrentNames } from '../../sql/printer/current-names.ts'
import { SchemaDdl } from '../../sql/printer/object-ddl.ts'
import { CollatedText } from '../../sql/types/kinds/collated.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

type Run = (text: string) => Promise<string>

/** The function returns the rows as text, or the error. */
function connect(node: SqlNode, database = 'kvorum'): Run {
  const session = new LocalSession(node, { database })
  return async (text) => {
    const answer = await session.query(text)
    return 'error' in answer ? `${answer.error.C} ${answer.error.M}` : answer.rows.join(' ')
  }
}

async function shop(): Promise<{ readonly node: SqlNode; readonly run: Run }> {
  const node = new SqlNode().withBackfill()
  await connect(node)("CREATE DATABASE shop LOCALE 'en_US.UTF-8'")
  const run = connect(node, 'shop')
  await run('CREATE TABLE t (name text PRIMARY KEY)')
  await run("INSERT INTO t VALUES ('Cherry'), ('Zoe'), ('apple'), ('Émile'), ('a z')")
  return { node, run }
}

const [COLLATED, BYTEWISE] = ['apple a z Cherry Émile Zoe', 'Cherry Zoe a z apple Émile']
const SORTED = 'SELECT name FROM t ORDER BY name'

test('D16: a database sorts by its locale, and a copy by that of its template unless it has its own', async () => {
  const { node, run } = await shop()
  assert.equal(await run(SORTED), COLLATED)
  assert.equal(await run('SHOW lc_collate'), 'en_US.UTF-8')
  const classic = await node.rows('SELECT name FROM shop.public.t ORDER BY name')
  assert.equal(classic.join(' '), BYTEWISE)
  const root = connect(node)
  await root('CREATE DATABASE same TEMPLATE shop')
  await root("CREATE DATABASE plain TEMPLATE shop LOCALE 'C'")
  await root("CREATE DATABASE unknown TEMPLATE shop LOCALE 'xx_YY'")
  await root("CREATE DATABASE icu TEMPLATE shop LOCALE_PROVIDER icu ICU_LOCALE 'en'")
  const orders = ['same', 'plain', 'unknown', 'icu'].map((name) => connect(node, name)(SORTED))
  assert.deepEqual(await Promise.all(orders), [COLLATED, BYTEWISE, BYTEWISE, 'a z apple Cherry Émile Zoe'])
  assert.equal(
    await root(
      "SELECT datlocprovider, datcollate, daticulocale FROM pg_database WHERE datname IN ('icu', 'same')",
    ),
    'c,en_US.UTF-8, i,en_US.UTF-8,en',
  )
})

test('D16: the default database gets a locale only while it is empty, and passes it on', async () => {
  const node = new SqlNode()
  const run = connect(node)
  assert.equal(await run("SELECT 'a' < 'B'"), 'f')
  assert.match(await run("ALTER DATABASE kvorum LOCALE 'xx_YY'"), /^0A000 the locale/)
  assert.equal(await run("ALTER DATABASE postgres LOCALE 'en_US.utf8'"), '')
  assert.equal(await run("SELECT 'a' < 'B'"), 't')
  await run('CREATE DATABASE later')
  assert.equal(await connect(node, 'later')("SELECT 'a' < 'B'"), 't')
  await run('CREATE TABLE t (name text)')
  assert.match(await run("ALTER DATABASE kvorum LOCALE 'C'"), /^0A000 .*has objects/)
})

test('D18: a bytewise key serves equality and prefixes, but no collated order or range', async () => {
  const { run } = await shop()
  const plain = connect(new SqlNode())
  await plain(
    "CREATE TABLE t (name text PRIMARY KEY); INSERT INTO t VALUES ('a'), ('b'), ('c'), ('d'), ('e')",
  )
  for (const [here, there = here] of [
    ["WHERE name = 'Zoe'"],
    ["WHERE name IN ('Zoe', 'apple')"],
    ["WHERE name LIKE 'Z%'"],
    ['WHERE name COLLATE "C" > \'a\' ORDER BY name COLLATE "C"', "WHERE name > 'a' ORDER BY name"],
  ]) {
    const plan = await run(`EXPLAIN SELECT * FROM t ${here}`)
    assert.equal(plan.replace('shop.public', 'default'), await plain(`EXPLAIN SELECT * FROM t ${there}`))
  }
  assert.equal(
    await run("SELECT name FROM t WHERE name > 'b' AND name < 'f' ORDER BY name LIMIT 9"),
    'Cherry Émile',
  )
  assert.equal(await run('SELECT min(name), max(name) FROM t'), 'apple,Zoe')
  await run(`CREATE TABLE r (name text) PARTITION BY RANGE (name);
    CREATE TABLE r1 PARTITION OF r FOR VALUES FROM (MINVALUE) TO ('a');
    CREATE TABLE r2 PARTITION OF r FOR VALUES FROM ('a') TO (MAXVALUE); INSERT INTO r TABLE t`)
  assert.equal(await run("SELECT name FROM r WHERE name > 'b' ORDER BY name LIMIT 9"), 'Cherry Émile Zoe')
})

test("D18: checks, policies, functions and views follow their database's locale", async () => {
  const { node, run } = await shop()
  const created =
    await run(`CREATE FUNCTION same(v text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN v; END';
    CREATE TABLE c (a text CHECK (a < 'm'), b text CHECK (b ~ '.' AND b < 'm'), d text CHECK (same(d) < 'm'));
    CREATE VIEW v AS SELECT max(name) FROM t;
    CREATE ROLE reader; GRANT CONNECT ON DATABASE shop TO reader; GRANT SELECT ON t TO reader;
    ALTER TABLE t ENABLE ROW LEVEL SECURITY; CREATE POLICY low ON t USING (name < 'd')`)
  assert.equal(created, '')
  assert.equal(await run("INSERT INTO c VALUES ('É', 'É', 'É')"), '')
  for (const column of ['a', 'b', 'd'])
    assert.match(await run(`INSERT INTO c (${column}) VALUES ('Z')`), /^23514/)
  assert.deepEqual(await node.rows('SELECT * FROM shop.public.v'), [['Zoe']])
  await run('SET ROLE reader')
  assert.equal(await run(SORTED), 'apple a z Cherry')
})

test('D18: a COLLATE that an earlier release has ignored stays ignored', () => {
  const { definitions } = new SqlNode().executor.engine.tables
  const source = `upper('é' COLLATE pg_catalog."C")`
  assert.match(withCurrentNames({ source, references: [] }, { columns: [] }, definitions), /^upper\('é' *\)$/)
})

test('D16: COLLATE "C" in an expression or a variable maps only ASCII letters from version 19 on', async () => {
  const { node, run } = await shop()
  const create = `CREATE FUNCTION f(x text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS
    $$ DECLARE v text COLLATE "C" = x; BEGIN RETURN lower(v) || lower(x COLLATE "C"); END $$`
  const mapped = `SELECT f('É'), 'É' COLLATE "C" ILIKE 'é', 'É' COLLATE "C" ~* 'é'`
  assert.equal(await connect(node)(`${create}; ${mapped}`), 'ÉÉ,f,f')
  assert.equal(await run(`${create}; ${mapped}`), 'ÉÉ,f,f')
  const earlier = connect(new SqlNode({ engineLevel: 18 }))
  assert.equal(await earlier(`${create}; ${mapped}`), 'éé,t,t')
  await earlier(`CREATE TABLE u (a text, c text COLLATE "C"); CREATE UNIQUE INDEX ON u (lower(a))`)
  const insert = `INSERT INTO u VALUES ('É', 'É'), ('é', 'é') ON CONFLICT (lower(a COLLATE "C")) DO NOTHING`
  assert.equal(await earlier(`${insert} RETURNING lower(c COLLATE "C")`), 'É')
})

test('D16: COLLATE "C" is accepted where earlier releases ignored it', async () => {
  const { run } = await shop()
  assert.equal(await run('SELECT name AS n FROM t ORDER BY n COLLATE "C"'), BYTEWISE)
  assert.equal(
    await run('SELECT name AS n FROM t GROUP BY n COLLATE "C" ORDER BY name COLLATE "C"'),
    BYTEWISE,
  )
  // After a position it would have no effect.
  assert.match(await run('SELECT name FROM t ORDER BY 1 COLLATE "C"'), /^42804/)
  assert.equal(await run(`SELECT 'a' COLLATE "C" = 'a' COLLATE "default"`), 't')
  for (const text of [
    'CREATE TABLE p (a text) PARTITION BY RANGE (a COLLATE "C")',
    'CREATE UNIQUE INDEX i ON t (name COLLATE "C"); ALTER TABLE t ADD UNIQUE USING INDEX i',
    'CREATE VIEW v AS SELECT name AS n FROM t ORDER BY n COLLATE "C"',
  ])
    assert.equal(await run(text), '', text)
  assert.equal(await run('SELECT * FROM v'), BYTEWISE)
  assert.match(await run("SELECT pg_get_viewdef('v')"), /ORDER BY .*name\) COLLATE "C"/)
})

test('D18: a long value that is compared with many short ones is read once', (t) => {
  const { collator } = textOrder('icu:und')
  const compare = t.mock.method(collator, 'compare')
  const sortKey = t.mock.method(collator, 'sortKey')
  const long = new CollatedText(`a${'\u0301'.repeat(1_000)}`, textOrder('icu:und'))
  for (const text of ['a', 'A', 'á']) assert.equal(long.compare(new CollatedText(text, long.order)), 1)
  assert.equal(long.compare(new CollatedText('b', long.order)), -1)
  const calls = [...compare.mock.calls, ...sortKey.mock.calls]
  assert.equal(calls.filter((call) => call.arguments[0] === long.text).length, 1)
})

test('D20: keys that are stored by their bytes refuse a nondeterministic collation', async () => {
  const { run } = await shop()
  await run("CREATE COLLATION ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false)")
  for (const text of [
    'CREATE TABLE u (a text COLLATE ci PRIMARY KEY)',
    'CREATE TABLE u (a text COLLATE ci REFERENCES t)',
    'CREATE TABLE u (a text COLLATE ci) PARTITION BY LIST (a)',
    'CREATE TABLE u (a text COLLATE ci UNIQUE DEFERRABLE)',
    "CREATE UNIQUE INDEX ON t (regexp_replace(name, 'a', 'b') COLLATE ci)",
    'ALTER TABLE t ALTER name TYPE text COLLATE ci',
    "SELECT name COLLATE ci LIKE 'a' FROM t",
  ])
    assert.match(await run(text), /^0A000 nondeterministic/, text)
  await run(
    'CREATE TABLE u (a text COLLATE ci, CONSTRAINT u_a UNIQUE (a)); INSERT INTO u SELECT generate_series(1, 200)',
  )
  assert.match(await run("EXPLAIN SELECT * FROM u WHERE a = 'x'"), /u_a/)
})

test('D18: an export recreates locales and collations', async () => {
  const { node, run } = await shop()
  const created =
    await run(`CREATE COLLATION ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
    COMMENT ON COLLATION ci IS 'caseless'; CREATE DOMAIN d AS text COLLATE ci; CREATE TYPE p AS (a text COLLATE "C");
    CREATE TABLE u (a d UNIQUE, b d COLLATE "default", c text CHECK (c COLLATE "C" < 'a'), e text CHECK (e < 'm'));
    CREATE INDEX ON u (c COLLATE ci, lower(e) COLLATE "C" DESC); CREATE VIEW v AS SELECT c COLLATE ci FROM u`)
  assert.equal(created, '')
  const exported = ({ executor }: SqlNode) =>
    [...new SchemaDdl(executor.engine.tables.definitions).objects()].map(({ database, statements }) => ({
      database,
      statements,
    }))
  const copy = new SqlNode()
  for (const { database, statements } of exported(node))
    for (const text of statements) assert.equal(await connect(copy, database || 'kvorum')(text), '', text)
  assert.deepEqual(exported(copy), exported(node))
  const restored = connect(copy, 'shop')
  assert.equal(
    await restored("INSERT INTO u VALUES ('a', 'a', 'Z', 'É'); SELECT a = 'A', b = 'A' FROM u"),
    't,f',
  )
  assert.match(await restored("INSERT INTO u (a) VALUES ('A')"), /^23505/)
  assert.equal(await restored("SELECT count(*) FROM v WHERE c = 'z'"), '1')
})
