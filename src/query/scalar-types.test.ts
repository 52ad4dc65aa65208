/** Tests of cidr, macaddr, money, point, timetz and xml where PostgreSQL cannot be the reference (F47). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LocalSession, runAll } from '../testing/postgres/local-session.ts'
import { SqlNode } from '../testing/queries/sql-node.ts'

async function cellsOf(session: LocalSession, text: string): Promise<string> {
  const answer = await session.query(text)
  return 'error' in answer ? `${answer.error.C} ${answer.error.M}` : answer.rows.flat().join('|')
}

test("F47: a database's own types and functions of these names keep their meaning", async () => {
  const node = new SqlNode()
  const session = new LocalSession(node)
  const setup = `CREATE DOMAIN money AS numeric(8, 3); CREATE TYPE xml AS ENUM ('a');
    CREATE TABLE point (x int, y int); INSERT INTO point VALUES (1, 2);
    CREATE FUNCTION slope(p point) RETURNS int LANGUAGE plpgsql AS $$ DECLARE q point := p; BEGIN RETURN q.y; END $$;
    CREATE FUNCTION network(inet) RETURNS text RETURN 'own';
    CREATE TABLE t (id int PRIMARY KEY, price money DEFAULT 1::money); INSERT INTO t VALUES (1);
    CREATE VIEW v AS SELECT 2::money AS price`
  assert.equal(await cellsOf(session, setup), '')
  const query = `SELECT t.price, v.price, 3::money, pg_typeof('a'::xml)::oid = 142, slope(point), network('::1'::inet)
    FROM t, v, point`
  const expected = '1.000|2.000|3.000|f|2|own'
  assert.equal(await cellsOf(session, query), expected)
  const later = new LocalSession(node)
  assert.equal(await cellsOf(later, `${query} WHERE true`), expected)
  assert.equal(
    await runAll(later, "ALTER TABLE t ADD at point DEFAULT '1,2', ADD fee pg_catalog.money DEFAULT 4"),
    '',
  )
  assert.equal(await cellsOf(later, 'SELECT at, fee FROM t'), '(1,2)|$4.00')
})

test('F47: a view keeps the built-in type when a domain gets its name', async () => {
  const session = new LocalSession()
  const setup = 'CREATE VIEW v AS SELECT 2::money::text AS price; CREATE DOMAIN money AS int'
  assert.equal(await runAll(session, setup), '')
  assert.equal(await cellsOf(session, 'SELECT price, 2::money FROM v'), '$2.00|2')
})

test('F47: a comparison of a cidr with a literal uses its index', async () => {
  const session = new LocalSession()
  await runAll(session, 'CREATE TABLE t (id int PRIMARY KEY, net cidr UNIQUE)')
  await runAll(session, "INSERT INTO t SELECT g, inet '10.0.0.0' + g FROM generate_series(1, 300) g")
  assert.match(await cellsOf(session, "EXPLAIN SELECT * FROM t WHERE net = '10.0.0.0/8'"), /t_net_key/)
})

test("F47: a time without an offset gets today's offset of a named zone", async () => {
  const session = new LocalSession()
  await runAll(session, "SET TimeZone = 'Asia/Tokyo'; CREATE TABLE t (id int PRIMARY KEY, a text, b timetz)")
  await runAll(session, "INSERT INTO t VALUES (1, '10:00'), (2, '11:00'); UPDATE t SET b = a::timetz")
  assert.equal(await cellsOf(session, 'SELECT b FROM t ORDER BY id'), '10:00:00+09|11:00:00+09')
})

test('F47: nested entities are stored without being expanded', async () => {
  const levels = Array.from({ length: 50 }, (_, at) => `<!ENTITY e${at + 1} "&e${at};&e${at};">`)
  const text = `<!DOCTYPE a [<!ENTITY e0 "a">${levels.join('')}]><a>&e50;</a>`
  assert.equal(await cellsOf(new LocalSession(), `SELECT '${text}'::xml`), text)
})

test('F47: the catalogs qualify a built-in type where its name would be read as another', async () => {
  const session = new LocalSession()
  const setup = `CREATE TABLE point (at point DEFAULT '1,2'); CREATE DOMAIN money AS int;
    CREATE FUNCTION f(money, pg_catalog.money, pg_catalog.point[]) RETURNS int RETURN 1`
  assert.equal(await runAll(session, setup), '')
  const query = `SELECT 'f'::regproc::regprocedure, format_type(790, NULL), format_type(600, NULL), 142::regtype,
    pg_get_expr(adbin, adrelid) FROM pg_attrdef`
  assert.equal(
    await cellsOf(session, query),
    "f(money,pg_catalog.money,pg_catalog.point[])|pg_catalog.money|point|xml|'(1,2)'::pg_catalog.point",
  )
})

test('F47: a point cannot be a key of an exclusion constraint', async () => {
  const text = 'CREATE TABLE t (p point, EXCLUDE USING gist (p WITH =))'
  assert.equal(await runAll(new LocalSession(), text), '0A000')
})
