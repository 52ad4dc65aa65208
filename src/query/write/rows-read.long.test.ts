/** Tests that writes and locking reads find their rows as well as SELECT does, on every route. */

import assert from 'node:assert/strict'
import { before, test } from 'node:test'
import { CountingSession } from '../../testing/queries/counting-session.ts'

const ROWS = 2_000
/** A target is also read by each attempt of a local run, and at apply. */
const READS_PER_TARGET = 8

const session = new CountingSession()

before(() =>
  session.run(
    `CREATE TABLE t (a int, b int, state text, owner int, helper int, flag boolean, name text, x int, y int,
      sent int, n int DEFAULT 0, PRIMARY KEY (a, b))`,
    ...['state', 'owner', 'helper', 'flag', 'name', 'lower(name)', 'x, y'].map(
      (key) => `CREATE INDEX ON t (${key})`,
    ),
    'CREATE INDEX ON t (b) WHERE sent IS NULL',
    `INSERT INTO t SELECT g / 40, g % 40, CASE WHEN g % 700 = 0 THEN 'rare' ELSE 'common' END, g / 3,
      nullif(g % 900, 0), g % 800 = 0, 'N' || g, g % 40, g / 40, nullif(g % 950, 0) FROM generate_series(1, ${ROWS}) g`,
    'ANALYZE',
  ),
)

const PAIRS = Array.from({ length: 20 }, (_none, at) => `(${at + 1}, ${2 * at})`)
const CONDITIONS = [
  "state = 'common' AND owner = 7",
  '(x, y) < (0, 4)',
  '(owner < 1 AND b > 0) OR (owner < 3 AND b > 6)',
  "state = 'rare' AND x < 30",
  "state = 'common' AND a >= 50",
  'helper IS NULL',
  'flag',
  'owner = 7 OR helper = 7',
  'owner = ANY (ARRAY[7, 9]) AND 1 = 1',
  '(7 IS NULL OR owner = 7)',
  "name LIKE 'N123%'",
  "lower(name) = 'n77'",
  'sent IS NULL',
  'x = 7 AND y % 25 = 0',
  `(a, b) IN (${PAIRS})`,
  `(x, y) IN (${PAIRS})`,
  '(a, b) > (49, 37)',
  '(a, b) IN (VALUES (1, 2), (3, 4))',
  '(a, b) IN (SELECT a, b FROM t WHERE owner = 7)',
  'owner = (SELECT max(owner) FROM t)',
]

async function request(text: string): Promise<void> {
  assert.equal((await session.node.answer(text)).error, null)
}

const ROUTES: Record<string, (text: string) => Promise<unknown>> = {
  autocommit: (text) => session.run(text),
  'read committed': (text) => session.run('BEGIN', text, 'COMMIT'),
  serializable: (text) => session.run('BEGIN ISOLATION LEVEL SERIALIZABLE', text, 'COMMIT'),
  request,
  'transaction in a request': (text) => request(`BEGIN; ${text}; COMMIT`),
}

for (const where of CONDITIONS) {
  test(`O5: writes read what SELECT reads for ${where.slice(0, 50)}`, async () => {
    const keys = async (text: string): Promise<string[]> => (await session.run(text)).map(String).sort()
    const expected = await keys(`SELECT a, b FROM t WHERE CASE WHEN ${where} THEN true END`)
    assert.notDeepEqual(expected, [])
    const sum = async (): Promise<number> => Number(await session.run('SELECT sum(n) FROM t'))
    const sumBefore = await sum()
    for (const [route, run] of Object.entries(ROUTES)) {
      const select = route === 'serializable' ? run : (text: string) => session.run(text)
      const { total } = await session.reads(() => select(`SELECT * FROM t WHERE ${where}`))
      assert.ok(total < ROWS / 10, `SELECT reads ${total} records`)
      const read = await session.reads(() => run(`UPDATE t SET n = n + 1 WHERE ${where}`))
      assert.ok(
        read.total <= total + READS_PER_TARGET * expected.length,
        `${route}: ${read.total}, SELECT ${total}`,
      )
    }
    assert.equal((await sum()) - sumBefore, Object.keys(ROUTES).length * expected.length)
    await session.run('BEGIN')
    for (const text of [
      `SELECT a, b FROM t WHERE ${where} FOR UPDATE`,
      `DELETE FROM t WHERE ${where} RETURNING a, b`,
    ])
      assert.deepEqual((await session.assertReads(text, ROWS / 10)).map(String).sort(), expected)
    await session.run('ROLLBACK')
  })
}

test('O5: EXPLAIN of a write shows the path that SELECT takes', async () => {
  const indexes = async (text: string) =>
    (await session.run(`EXPLAIN ${text}`)).join().match(/Scan|using \w+/g)
  for (const where of CONDITIONS.filter((one) => !/SELECT|VALUES/.test(one)))
    assert.deepEqual(
      await indexes(`DELETE FROM t WHERE ${where}`),
      await indexes(`SELECT * FROM t WHERE ${where}`),
      where,
    )
})

test('a search that has no index finds each of its rows, and a guarded condition does not fail', async () => {
  const count = async (where: string): Promise<number> =>
    (await session.run(`UPDATE t SET n = n WHERE ${where} RETURNING a`)).length
  assert.equal(await count('y IN (3, 9) AND b <> 5'), 78)
  assert.equal(await count('x = 7 AND sent <> 7 AND 10 / y = 5'), 1)
})

test('claims of jobs and cascades read no more at ten times the rows', async () => {
  await session.run(
    'CREATE TABLE jobs (id serial PRIMARY KEY, state text, priority int)',
    'CREATE INDEX ON jobs (state, priority, id)',
    'CREATE TABLE notes (id serial PRIMARY KEY, job int REFERENCES jobs ON DELETE CASCADE)',
  )
  const next = "SELECT id FROM jobs WHERE state = 'new' ORDER BY priority, id FOR UPDATE SKIP LOCKED LIMIT"
  const claims = [
    `${next} 2`,
    `UPDATE jobs SET state = 'taken' WHERE id = (${next} 1)`,
    `UPDATE jobs SET state = 'taken' WHERE id = ANY (ARRAY(${next} 2))`,
    `UPDATE jobs SET state = 'taken' FROM (${next} 2) next WHERE jobs.id = next.id`,
    `WITH next AS (${next} 2) UPDATE jobs SET state = 'taken' FROM next WHERE jobs.id = next.id`,
    `DELETE FROM jobs WHERE id IN (${next} 2)`,
  ]
  for (const added of [200, 1_800]) {
    await session.run(
      `WITH added AS (INSERT INTO jobs (state, priority) SELECT 'new', g % 3 FROM generate_series(1, ${added}) g
        RETURNING id) INSERT INTO notes (job) SELECT id FROM added`,
      'ANALYZE jobs, notes',
    )
    for (const [route, run] of Object.entries(ROUTES)) {
      for (const claim of claims) {
        const { total } = await session.reads(() => run(claim))
        assert.ok(total <= 50, `${route}: ${total} records for ${claim}`)
      }
    }
  }
})

test('P17: a serializable transaction reads a page of a large join in order', async () => {
  await session.run(
    'CREATE TABLE posts (id int PRIMARY KEY, author int, state text, made int)',
    'CREATE TABLE authors (id int PRIMARY KEY)',
    'CREATE INDEX ON posts (state)',
    'CREATE INDEX ON posts (made)',
    'INSERT INTO authors SELECT generate_series(0, 99)',
    "INSERT INTO posts SELECT g, g % 100, 'public', g FROM generate_series(1, 6000) g",
    'ANALYZE posts, authors',
    'BEGIN ISOLATION LEVEL SERIALIZABLE',
  )
  const page = `SELECT p.id FROM posts p JOIN authors a ON a.id = p.author
    WHERE state = 'public' ORDER BY made DESC LIMIT 3`
  assert.equal(String(await session.assertReads(page, 200)), '6000,5999,5998')
  await session.run('COMMIT')
})
