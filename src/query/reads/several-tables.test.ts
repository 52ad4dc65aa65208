/** Tests of P10: a statement reads all its tables from one snapshot, with one schema and one time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { list } from '../../testing/queries/expensive-queries.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const ACCOUNTS = 3_000

test('P10: the total of two tables is constant while money and rows move between them', async () => {
  const node = new SqlNode()
  for (const name of ['a', 'b']) {
    await node.rows(`CREATE TABLE ${name} (id INT PRIMARY KEY, money INT)`)
    await node.rows(`INSERT INTO ${name} VALUES ${list(ACCOUNTS, (id) => `(${id}, 100)`)}`)
  }
  const money = 200 * ACCOUNTS
  // A slow expression makes the query span many time slices.
  const slowly = "WHERE MD5(REPEAT('x', 500 + a.id % 2)) <> ''"
  let moved = 0
  for (const [text, expected] of [
    [`SELECT (SELECT SUM(money) FROM a ${slowly}) + (SELECT SUM(money) FROM b)`, money],
    [`SELECT (SELECT COUNT(*) FROM a ${slowly}) + (SELECT COUNT(*) FROM b)`, 2 * ACCOUNTS],
    [
      `SELECT SUM(COALESCE(a.money, 0) + COALESCE(b.money, 0)) FROM (SELECT * FROM a ${slowly}) a FULL JOIN b USING (id)`,
      money,
    ],
    [`SELECT SUM(money) FROM (SELECT money FROM a ${slowly} UNION ALL SELECT money FROM b) u`, money],
    [`SELECT MAX(money + (SELECT money FROM b WHERE b.id = a.id)) FROM a ${slowly}`, 200],
    [`SELECT MAX(a.money + b.money) FROM a JOIN b USING (id) ${slowly}`, 200],
  ] as const) {
    let isRunning = true
    const running = node.rows(text).finally(() => (isRunning = false))
    const before = moved
    for (; isRunning; moved++) {
      const last = ACCOUNTS - 1 - moved
      await node.rows(`BEGIN;
        UPDATE a SET money = money - 1 WHERE id = ${last}; UPDATE b SET money = money + 1 WHERE id = ${last};
        DELETE FROM a WHERE id = ${moved}; INSERT INTO b VALUES (${ACCOUNTS + moved}, 100); COMMIT`)
    }
    assert.deepEqual(await running, [[expected]], text)
    assert.ok(moved - before > 2, `${moved - before} transfers during ${text}`)
  }
})

test('Q15: each stream table of a query hides its own expired rows', async () => {
  const node = new SqlNode()
  await node.rows(`CREATE STREAM TABLE short (id INT PRIMARY KEY, n INT) WITH (TTL_SECONDS = 10);
    CREATE STREAM TABLE long (id INT PRIMARY KEY, n INT) WITH (TTL_SECONDS = 20);
    CREATE TABLE kept (id INT PRIMARY KEY, n INT); CREATE INDEX ON short (n); CREATE INDEX ON long (n)`)
  // The rows from 100 on make lookups cheaper than scans.
  const others = (id: number): string => list(500, (at) => `(${100 + 500 * id + at}, NULL)`)
  for (const id of [1, 2, 3]) {
    if (id > 1) node.executor.pass(11_000)
    await node.rows(`INSERT INTO kept VALUES (${id}, ${id})`)
    for (const name of ['short', 'long'])
      await node.rows(`INSERT INTO ${name} VALUES (${id}, ${id}), ${others(id)}`)
  }
  for (const text of [
    'SELECT k.id, s.id, l.id FROM kept k LEFT JOIN short s USING (id) LEFT JOIN long l USING (id)',
    'SELECT k.id, s.id, l.id FROM kept k LEFT JOIN long l USING (n) LEFT JOIN short s USING (n)',
    'SELECT k.id, s.id, l.id FROM short s FULL JOIN long l USING (id) FULL JOIN kept k USING (id) WHERE id < 9',
    'SELECT id, (SELECT id FROM short WHERE id = k.id), (SELECT MAX(id) FROM long WHERE n = k.n) FROM kept k',
  ]) {
    const expected = [
      [1, null, null],
      [2, null, 2],
      [3, 3, 3],
    ]
    assert.deepEqual(await node.rows(`${text} ORDER BY 1`), expected, text)
  }
  const counts = list(3, (at) => `(SELECT COUNT(*) FROM ${['short', 'long', 'kept'][at]})`)
  assert.deepEqual(await node.rows(`SELECT ${counts}`), [[501, 1_002, 3]])
})

test('Q5: a query is planned again if any of its tables changes before the snapshot', async () => {
  for (const text of [
    'SELECT b.n FROM a JOIN b USING (id)',
    'SELECT (SELECT n FROM b) FROM a WHERE id = 1',
    'SELECT n FROM b WHERE EXISTS (TABLE a)',
    'WITH c AS MATERIALIZED (TABLE b) SELECT c.n FROM a, c',
    'SELECT n FROM a WHERE n < 0 UNION SELECT n FROM b',
    "SELECT n FROM system.tables, b WHERE table_name = 'a'",
  ]) {
    const node = new SqlNode()
    const { executor } = node
    const create = (name: string, n: number): string =>
      `CREATE TABLE ${name} (id INT PRIMARY KEY, n INT); INSERT INTO ${name} VALUES (1, ${n})`
    await node.rows(`${create('a', 1)}; ${create('b', 2)}`)
    assert.deepEqual(await node.rows(text), [[2]], text)
    executor.isHolding = true
    const running = node.rows(text)
    while (executor.held === 0) await new Promise(setImmediate)
    executor.isHolding = false
    await node.rows(`DROP TABLE b; ${create('b', 3)}`)
    executor.release()
    assert.deepEqual(await running, [[3]], text)
  }
})

test('Q12: system tables in a join show what they show alone', async () => {
  const node = new SqlNode()
  await node.rows(`CREATE USER ann PASSWORD 'x'; CREATE TABLE secret (id INT PRIMARY KEY);
    CREATE USER TABLE notes (name TEXT PRIMARY KEY); INSERT INTO notes VALUES ('secret'), ('notes'), ('ann')`)
  const ann = await node.principalOf('ann')
  await node.rowsAs(ann, "INSERT INTO notes VALUES ('secret'), ('notes')")
  const tables = 'SELECT name FROM notes JOIN information_schema.tables ON table_name = name ORDER BY 1'
  assert.deepEqual(await node.rows(tables), [['notes'], ['secret']])
  assert.deepEqual(await node.rowsAs(ann, tables), [['notes']])
  assert.deepEqual(await node.rows(`EXECUTE AS USER 'ann' (${tables})`), [['notes']])
  assert.deepEqual(await node.rows('SELECT name FROM notes JOIN system.users ON username = name'), [['ann']])
  const audited =
    "SELECT COUNT(*) FROM system.audit_log, notes WHERE action = 'EXECUTE_AS_USER' AND name = 'ann'"
  assert.deepEqual(await node.rows(audited), [[1]])
  assert.match(
    await node.message("EXECUTE AS USER 'ann' (SELECT (TABLE secret) FROM notes)"),
    /on SHARED tables/,
  )
  const shadowed = "EXECUTE AS USER 'ann' (WITH secret AS (TABLE notes) SELECT COUNT(*) FROM secret)"
  assert.deepEqual(await node.rows(shadowed), [[2]])
})

test('a column that is qualified with a namespace belongs to the table of that namespace', async () => {
  const node = new SqlNode()
  await node.rows(`CREATE SCHEMA live; CREATE TABLE live.users (id INT PRIMARY KEY);
    CREATE SCHEMA past; CREATE TABLE past.users (id INT PRIMARY KEY, reason TEXT);
    INSERT INTO live.users VALUES (1), (2); INSERT INTO past.users VALUES (2, 'left'), (3, 'left')`)
  const where = (query: string) => node.rows(`SELECT live.users.* FROM live.users WHERE EXISTS (${query})`)
  assert.deepEqual(await where('SELECT 1 FROM past.users WHERE past.users.id = LIVE.users.id'), [[2]])
  assert.deepEqual(await where('SELECT 1 FROM live.users users WHERE users.id > live.users.id'), [[1]])
  assert.deepEqual(await where("SELECT 1 FROM past.users WHERE TO_JSON(live.users.*)->>'id' = '1'"), [[1]])
  await assert.rejects(where('SELECT live.users.reason FROM past.users'), { code: 'UNKNOWN_COLUMN' })
  assert.deepEqual(await node.rows('SELECT public.users.id FROM live.users ORDER BY 1'), [[1], [2]])
})

test('a condition on _deleted in ON does not replace the rows that an outer join preserves', async () => {
  const node = new SqlNode()
  await node.rows(
    'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1), (2); DELETE FROM t WHERE id = 2',
  )
  const joined = (join: string) => node.rows(`SELECT a.id, b.id FROM t a ${join} ORDER BY 1`)
  assert.deepEqual(await joined('LEFT JOIN t b ON b._deleted'), [[1, 2]])
  assert.deepEqual(await joined('LEFT JOIN t b ON a._deleted'), [[1, null]])
  assert.deepEqual(await joined('FULL JOIN t b ON b._deleted'), [
    [1, null],
    [null, 1],
  ])
})
