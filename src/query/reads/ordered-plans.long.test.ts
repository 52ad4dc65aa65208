/** Tests of order and limits (O3, O4, O8, O9): a page reads few rows, however many the tables have. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CountingSession } from '../../testing/queries/counting-session.ts'

const [SMALL, LARGE] = [400, 4_000]
const AUTHORS = 20

/** Three posts share each time, and each has one reply. Blog 2 has only the oldest twentieth of the posts. */
async function load(posts: number): Promise<CountingSession> {
  const session = new CountingSession()
  await session.run(
    'CREATE TABLE authors (id int PRIMARY KEY, name text)',
    'CREATE TABLE posts (id int PRIMARY KEY, blog int, author int, at int NOT NULL, score int, closed int)',
    'CREATE TABLE replies (id int PRIMARY KEY, post int, at int NOT NULL)',
    ...[
      'posts (at)',
      'posts (blog)',
      'posts (author)',
      'posts (closed)',
      'replies (post)',
      'replies (at)',
    ].map((key) => `CREATE INDEX ON ${key}`),
    `INSERT INTO authors SELECT g, 'a' || g FROM generate_series(1, ${AUTHORS}) g`,
    `INSERT INTO posts SELECT g, CASE WHEN g <= ${posts / 20} THEN 2 ELSE 1 END, 1 + g % ${AUTHORS},
       g / 3, g * 37 % 101, CASE WHEN g % 10 = 0 THEN g END FROM generate_series(1, ${posts}) g`,
    `INSERT INTO replies SELECT g, ${posts + 1} - g, g / 3 FROM generate_series(1, ${posts}) g`,
    'ANALYZE',
  )
  return session
}

const [small, large] = [await load(SMALL), await load(LARGE)]
const PAGE = 4

// The first site has three quarters of the visits, and each other site has one.
await large.run(
  'CREATE TABLE sites (id int PRIMARY KEY, name text UNIQUE)',
  'CREATE TABLE visits (id int PRIMARY KEY, site int, note text)',
  'CREATE INDEX ON visits (site)',
  `INSERT INTO sites SELECT g, 's' || g FROM generate_series(1, ${LARGE / 4}) g`,
  `INSERT INTO visits SELECT g, CASE WHEN g % 4 = 0 THEN g / 4 ELSE 1 END FROM generate_series(1, ${LARGE}) g`,
  'ANALYZE sites, visits',
)

/** Compares a page with the first rows of a full sort, which MATERIALIZED forces. */
async function assertPage(
  session: CountingSession,
  query: string,
  order: string,
  most: number,
): Promise<void> {
  const all = await session.run(`WITH q AS MATERIALIZED (${query}) SELECT * FROM q ORDER BY ${order}`)
  assert.deepEqual(
    await session.assertReads(`${query} ORDER BY ${order} LIMIT ${PAGE}`, most),
    all.slice(0, PAGE),
  )
}

const VISITS = 'SELECT v.id, note FROM sites s JOIN visits v ON site = s.id'
const REPLIED = 'posts p LEFT JOIN replies r ON r.post = p.id'
const PAGES: Record<string, readonly [query: string, order: string]> = {
  'a join': [
    'SELECT p.at, p.id, name FROM authors a JOIN posts p ON author = a.id WHERE blog = 1',
    '1 DESC, 2 DESC',
  ],
  'a join with many matches': ['SELECT a.id, name FROM authors a JOIN posts p ON author = a.id', '1 DESC'],
  'a semi-join with many matches': [
    'SELECT id FROM authors a WHERE EXISTS (SELECT FROM posts WHERE author = a.id)',
    '1',
  ],
  'an incremental sort': ['SELECT at, score FROM posts', '1 DESC, 2'],
  'a sort by two tables': ['SELECT p.at, name FROM posts p JOIN authors a ON author = a.id', '1, 2 DESC'],
  DISTINCT: [`SELECT DISTINCT p.at, r.at AS replied FROM ${REPLIED}`, '1 DESC, 2'],
  'DISTINCT ON': ['SELECT DISTINCT ON (at) at FROM posts', '1 DESC'],
  'a grouping': ['SELECT at, sum(score) FROM posts GROUP BY at HAVING count(*) > 2', '1 DESC'],
  'a grouping by primary key': [`SELECT p.at, p.id, count(r.id) FROM ${REPLIED} GROUP BY p.id`, '1 DESC, 2'],
  'a grouped subquery in a join': [
    'SELECT post, n, score FROM (SELECT post, count(*) AS n FROM replies GROUP BY post) c JOIN posts ON id = post',
    '1 DESC',
  ],
  'a sorted subquery': ['SELECT * FROM (SELECT at FROM posts ORDER BY at DESC) s', '1 DESC'],
  'UNION ALL': [
    `SELECT at, 'post' AS kind, id FROM posts UNION ALL SELECT at, 'reply', id FROM replies`,
    '1 DESC, 2, 3',
  ],
  UNION: ['SELECT at FROM posts UNION SELECT at FROM replies UNION SELECT -1', '1'],
}

for (const [name, [query, order]] of Object.entries(PAGES)) {
  test(`O8: order and limit pass through ${name}`, async () => {
    for (const session of [small, large]) await assertPage(session, query, order, 120)
  })
}

test('O8: a limit without an order stops a join or a grouping', async () => {
  for (const query of [
    'SELECT p.score, r.at FROM posts p JOIN replies r ON r.post = p.id JOIN authors a ON a.id = author',
    `SELECT p.id, count(r.id) FROM ${REPLIED} GROUP BY p.id`,
  ])
    assert.equal((await large.assertReads(`${query} LIMIT ${PAGE}`, 80)).length, PAGE)
})

test('O8: groups and ties that span batches stay whole', async () => {
  const query = 'SELECT at, count(*), sum(score) FROM posts GROUP BY at ORDER BY at DESC'
  assert.match(`${await large.run(`EXPLAIN ${query} LIMIT 60`)}`, /presorted/)
  const all = await large.run(query)
  for (const limit of [1, 2, 3, 60])
    assert.deepEqual(await large.run(`${query} LIMIT ${limit}`), all.slice(0, limit))
  await assertPage(large, 'SELECT author, score, id FROM posts', '1, 2, 3', LARGE / 4)
})

test('O8: an outer order does not change the rows that a subquery selects', async () => {
  const first = 'SELECT DISTINCT ON (at) at, id FROM posts ORDER BY at, id'
  assert.deepEqual(await small.run(`SELECT id FROM (${first}) s ORDER BY id DESC LIMIT 1`), [['399']])
})

test('O8: each MIN and MAX has its own probe, which skips NULLs', async () => {
  const query = 'SELECT min(id), max(at), min(closed), max(closed) FROM posts'
  assert.deepEqual(await large.assertReads(query, 80), [['1', '1333', '10', '4000']])
  assert.deepEqual(await large.run(`${query} WHERE score > 100`), [[null, null, null, null]])
})

test('O8: a probe keeps the order of its index in a table that is small enough for a point read', async () => {
  await small.run(
    'CREATE TABLE few (id int PRIMARY KEY, n int NOT NULL)',
    'CREATE INDEX ON few (n)',
    'INSERT INTO few SELECT g, g * 7 % 200 FROM generate_series(1, 200) g',
  )
  assert.deepEqual(await small.assertReads('SELECT min(id), max(n) FROM few', 40), [['1', '199']])
})

test('O9: joins and subqueries that only the select list needs run after the limit', async () => {
  const replies = 'FROM replies WHERE post = p.id'
  for (const query of [
    'SELECT score, p.id, r.at FROM posts p LEFT JOIN replies r ON r.id = p.id',
    `SELECT score, id, list FROM posts p LEFT JOIN LATERAL (SELECT json_agg(at) AS list ${replies}) r ON true`,
    `SELECT score, id, r.at FROM posts p LEFT JOIN LATERAL (SELECT * FROM (SELECT at ${replies} LIMIT 1) s) r ON true`,
    'SELECT score, id, n FROM posts LEFT JOIN (SELECT post, count(*) AS n FROM replies GROUP BY post) c ON post = id',
    `SELECT * FROM (SELECT score, id, (SELECT max(at) ${replies}) FROM posts p) s`,
  ])
    await assertPage(large, query, '1, 2', LARGE + 40)
})

test('O9: a join that can repeat a row, or that the order needs, runs before the limit', async () => {
  const any = Number.POSITIVE_INFINITY
  for (const limit of [1, 2]) {
    const posts = `SELECT id AS post FROM posts WHERE author = a.id ORDER BY id LIMIT ${limit}`
    const query = `SELECT name, post % ${AUTHORS} FROM authors a LEFT JOIN LATERAL (${posts}) p ON true`
    for (const order of ['1', '2']) await assertPage(small, query, order, any)
  }
})

test('O4: an ordered plan that does not find its rows restarts with the other plan', async () => {
  for (const query of [
    'SELECT at, p.id FROM posts p WHERE blog = 2',
    'SELECT at, p.id, name FROM posts p JOIN authors a ON a.id = author WHERE blog = 2',
  ]) {
    assert.match(`${await large.run(`EXPLAIN ${query} ORDER BY 1 DESC, 2 DESC LIMIT ${PAGE}`)}`, /Restart/)
    // The first plan finds this row before it gives up.
    await large.run('BEGIN', `UPDATE posts SET blog = 2 WHERE id = ${LARGE}`)
    await assertPage(large, query, '1 DESC, 2 DESC', LARGE / 2)
    await large.run('ROLLBACK')
  }
  await large.assertReads('SELECT max(at) FROM posts WHERE blog = 2', LARGE / 2)
})

test('O4: a join that finds far more rows than expected restarts with the ordered plan', async () => {
  await assertPage(large, `${VISITS} WHERE name IN ('s1', 's2')`, '1 DESC', LARGE / 4)
})

test('O4: an ordered join that runs out of memory restarts with the other plan', async () => {
  const pages = "SELECT id % 1000 AS post, repeat('x', 100000) AS body FROM sites OFFSET 0"
  const query = `SELECT id, length(body) FROM posts JOIN (${pages}) s ON post = id ORDER BY id LIMIT 2`
  assert.equal((await large.run(query)).join(' '), '1,100000 2,100000')
})

test('O8: in the classic dialect, a limit does not reverse the rows of an aggregate', async () => {
  const query = "SELECT string_agg(CAST(id AS TEXT), ',') FROM posts GROUP BY at ORDER BY at DESC LIMIT 1"
  assert.deepEqual(await small.node.rows(query), [[`${SMALL - 1},${SMALL}`]])
})

test('O8: a table with a single matching row fixes the first column of an ordered index', async () => {
  for (const site of ['s1', 's7', 'none'])
    await assertPage(large, `${VISITS} WHERE name = '${site}'`, '1 DESC', 40)
})

test('O4: an incremental sort is tried even if most values have many ties', async () => {
  await large.run('CREATE INDEX ON posts ((id <= 10))', 'ANALYZE posts')
  await assertPage(large, 'SELECT id <= 10, score FROM posts', '1 DESC, 2', 120)
})

test('O8: a join that keeps its order does not collect the matches of a very common key', async () => {
  await assertPage(large, 'SELECT s.id, note FROM sites s LEFT JOIN visits ON site = s.id', '1', 300)
})

test('O8: a bound on ROW_NUMBER() is a limit', async () => {
  const numbered = (window: string): string =>
    `SELECT n FROM (SELECT row_number() OVER (${window}) AS n FROM posts) s`
  const newest = numbered('ORDER BY at DESC')
  assert.deepEqual(await large.assertReads(`${newest} WHERE n BETWEEN 2 AND 3`, 40), [['2'], ['3']])
  assert.deepEqual(await small.run(`${newest} WHERE n <= -1`), [])
  assert.equal((await small.run(`${numbered('PARTITION BY author')} WHERE n = 1`)).length, AUTHORS)
})

test('O4: volatile and locking queries do not restart', async () => {
  for (const end of ['ORDER BY at DESC LIMIT 1 FOR UPDATE', 'AND random() < 2 ORDER BY at DESC LIMIT 1'])
    assert.doesNotMatch(`${await large.run(`EXPLAIN SELECT id FROM posts WHERE blog = 2 ${end}`)}`, /Restart/)
})
