/** The limits on lists refuse only new text, say what they refuse, and do not change what a long list means. */
import assert from 'node:assert/strict'
import { before, test } from 'node:test'
import { limits } from '../protocol/limits.ts'
import { parse, parseViewQuery } from '../sql/parser/parse.ts'
import { tablesInFrom } from '../sql/parser/walk.ts'
import { LocalSession, runAll } from '../testing/postgres/local-session.ts'
import { withItems } from '../testing/sql/grammar-lists.ts'

/** A statement with this many values joins its IN lists. */
const JOINED = 41_000
const TOO_MANY = limits.sqlTargetEntries + 1
const QUERY = withItems('SELECT id FROM t ORDER BY «id»', TOO_MANY)
const BY_ID = '(CASE «WHEN (t.id = #) THEN #¦ » ELSE NULL END)::integer'
const BODIES = [`sql AS $$${QUERY}$$`, `plpgsql AS $$BEGIN RETURN (${QUERY}); END$$`]

const session = new LocalSession()
const run = (...statements: string[]): Promise<string> => runAll(session, ...statements)
before(() =>
  run(
    'CREATE TABLE t (id int PRIMARY KEY, c char(3), r real)',
    "INSERT INTO t VALUES (1, 'a', 16777216)",
    'CREATE TABLE parted (a int) PARTITION BY LIST (a)',
  ),
)

test('definitions that were stored without the limits keep working', async (t) => {
  t.mock.property(limits as { sqlTargetEntries: number }, 'sqlTargetEntries', TOO_MANY)
  const created = await run(
    `CREATE VIEW v AS ${QUERY}`,
    ...BODIES.map((body, at) => `CREATE FUNCTION f${at}() RETURNS int LANGUAGE ${body}`),
    `CREATE FUNCTION f2() RETURNS int BEGIN ATOMIC ${QUERY}; END`,
    `CREATE POLICY p ON t USING (id IN (${QUERY}))`,
  )
  assert.equal(created, '')
  t.mock.restoreAll()
  assert.equal(await run(`${QUERY} LIMIT 1`), '54011')
  assert.equal(await run('ALTER TABLE t RENAME id TO n', 'SELECT id, f2() FROM v'), '1,1')
  assert.equal(await run('ALTER TABLE t RENAME n TO id', 'SELECT f0(), f1()'), '1,1')
  assert.match(await run("SELECT pg_get_viewdef('v')"), /ORDER BY/)
  assert.match(await run('SELECT qual FROM pg_policies'), /ORDER BY/)
})

test('a stored view keeps the token numbers by which it finds its tables', () => {
  const text = withItems('SELECT 1 IN («1») FROM t', JOINED)
  assert.equal(tablesInFrom(parseViewQuery(text, 'postgres').query)[0]?.at, 2 * JOINED + 5)
})

test('a request does not pass the limits by repeating a stored text', () => {
  const text = withItems('SELECT «a»', TOO_MANY)
  for (let use = 0; use < 2; use++) parseViewQuery(text, 'postgres')
  assert.throws(() => parse(text, 'postgres'), { code: 'TOO_MANY_TARGETS' })
})

test('a new routine cannot exceed the limits, even if its body is not checked', async () => {
  await run('SET check_function_bodies = off')
  // The parse cache has the texts that the higher limit accepted.
  for (const body of BODIES.map((each) => each.replace('FROM t', 'FROM t t')))
    assert.equal(await run(`CREATE FUNCTION n() RETURNS int LANGUAGE ${body}`), '54011')
  assert.equal(await run("CREATE FUNCTION n() RETURNS int LANGUAGE sql AS 'SELECT FROM FROM'"), '')
})

test('a long IN list compares as a short one does', async () => {
  for (const form of ["SELECT c IN («'a '::text») FROM t", 'SELECT r IN («16777217») FROM t'])
    for (const count of [2, JOINED]) assert.equal(await run(withItems(form, count)), 't', form)
})

test('a long statement does not change the others of its request', async () => {
  const partition = withItems('CREATE TABLE part PARTITION OF parted FOR VALUES IN («#»)', 600)
  assert.equal(await run(`${partition}; ${withItems('SELECT 1 IN («#»)', JOINED)}`), 't')
})

test('negative numbers and the statements of Django and Prisma fit into long lists', () => {
  for (const [form, count] of [
    ['INSERT INTO t VALUES «(-#, -1, -1)»', 20_000],
    ['SELECT id IN («-#») FROM t', 26_000],
    ['INSERT INTO t VALUES «(CAST($#::text AS e))»', 20_000],
    ['SELECT id FROM t WHERE «(t.a = $# AND t.b = $#)¦ OR »', 13_000],
    [`UPDATE t SET a = ${BY_ID}, b = ${BY_ID} WHERE t.id IN («#»)`, 11_000],
  ] as const)
    assert.equal(parse(withItems(form, count), 'postgres').length, 1)
  const decimals = withItems('SELECT id IN («-#.5») FROM t', 30_000)
  assert.throws(() => parse(decimals, 'postgres'), { code: 'STATEMENT_TOO_COMPLEX' })
})

test('the error names the list that is too long', () => {
  for (const [form, what] of [
    ['SELECT «1»', 'target lists'],
    ['SELECT 1 FROM t x («c#»)', 'lists of names'],
    ['VALUES («1»)', 'rows of VALUES'],
    ["SELECT * FROM json_table('[]', '$' COLUMNS («c# int»))", 'COLUMNS clauses'],
    ['CREATE SCHEMA n «CREATE TABLE n# (a int)¦ »', 'CREATE SCHEMA'],
  ] as const) {
    assert.equal(parse(withItems(form, TOO_MANY - 1), 'postgres').length, 1)
    const message = `${what} can have at most 1664 entries`
    assert.throws(() => parse(withItems(form, TOO_MANY), 'postgres'), { message })
  }
})
