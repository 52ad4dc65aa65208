/** Tests of the rewrites of views, subqueries and joins: a query for a few rows reads few, at any size of table. */
import assert from 'node:assert/strict'
import { before, describe, test } from 'node:test'
import { CountingSession } from '../../testing/queries/counting-session.ts'

/** Each post has two comments, each comment an author of its own, and every second comment a flag. */
function schemaOf(posts: number): string[] {
  return [
    'CREATE TABLE posts (id int PRIMARY KEY, slug text UNIQUE, kind int, score int)',
    'CREATE TABLE comments (id int PRIMARY KEY, post int, slug text, author int)',
    'CREATE TABLE users (id int PRIMARY KEY, name text)',
    'CREATE TABLE flags (comment int, kind int, PRIMARY KEY (comment, kind))',
    'CREATE INDEX ON posts (kind)',
    'CREATE INDEX ON comments (post)',
    'CREATE INDEX ON comments (slug)',
    `INSERT INTO posts SELECT g, 'p' || g, g % 5, g % 3 FROM generate_series(1, ${posts}) g`,
    `INSERT INTO comments SELECT g, g / 2, 'p' || g / 2, g FROM generate_series(2, ${2 * posts + 1}) g`,
    `INSERT INTO users SELECT g, 'u' || g FROM generate_series(2, ${2 * posts + 1}) g`,
    `INSERT INTO flags SELECT 2 * g, g % 5 FROM generate_series(1, ${posts}) g`,
    'CREATE VIEW scored AS SELECT *, 6 / score AS share FROM posts WHERE score <> 0',
    `CREATE VIEW threads AS SELECT c.id, p.slug, p.share, u.name
       FROM comments c JOIN scored p ON p.slug = c.slug LEFT JOIN users u ON u.id = c.author`,
    'CREATE VIEW totals AS SELECT slug, count(*) AS n FROM comments GROUP BY slug',
    'ANALYZE',
  ]
}

const AUTHORS = 'comments c JOIN users u ON u.id = c.author'

/** For each subject: queries, the most records that each may read, and its rows. */
const CASES: Readonly<Record<string, readonly (readonly [text: string, most: number, rows: string])[]>> = {
  'O7: a view is read like its tables': [
    ['SELECT id, name FROM threads ORDER BY id LIMIT 2', 30, '2,u2 3,u3'],
    [
      'SELECT p.id FROM comments c LEFT JOIN scored p USING (slug) WHERE c.id IN (4, 6) ORDER BY c.id',
      8,
      '2 ',
    ],
    ['WITH w AS (SELECT * FROM scored) SELECT min(id) FROM w', 4, '1'],
    [
      'SELECT id FROM scored p WHERE EXISTS (SELECT 1 FROM users WHERE id = p.share) ORDER BY id LIMIT 1',
      12,
      '1',
    ],
    ['SELECT id FROM scored ORDER BY id LIMIT 1 FOR UPDATE', 8, '1'],
  ],
  'O7: the subqueries of a view run before it is joined': [
    [
      `SELECT name FROM (SELECT (SELECT max(id) FROM comments WHERE post = p.id) AS last FROM posts p WHERE id = 7) s
         JOIN users ON id = last`,
      8,
      'u15',
    ],
    [
      `SELECT count(*) FROM (SELECT * FROM posts WHERE id < 3 AND id NOT IN (SELECT id FROM posts WHERE id < 3)) s
         JOIN posts USING (kind)`,
      8,
      '0',
    ],
  ],
  'P9: a join, grouping or union is read only for the keys that it is joined with': [
    [`SELECT name FROM posts p LEFT JOIN (${AUTHORS}) USING (slug) WHERE p.id = 7 ORDER BY 1`, 8, 'u14 u15'],
    [
      `SELECT id FROM posts p WHERE id = 7 AND EXISTS (SELECT 1 FROM ${AUTHORS} WHERE c.slug = p.slug)`,
      8,
      '7',
    ],
    [
      `SELECT id FROM posts p WHERE id = 7 AND NOT EXISTS (SELECT 1 FROM ${AUTHORS} AND c.slug = p.slug)`,
      8,
      '',
    ],
    ['SELECT id, n FROM posts LEFT JOIN totals USING (slug) WHERE id IN (1, 2)', 12, '1,2 2,2'],
    ['SELECT n FROM posts JOIN totals USING (slug) WHERE id = 7', 6, '2'],
    ["SELECT n FROM posts LEFT JOIN totals USING (slug) WHERE slug = 'p7'", 6, '2'],
    [
      `SELECT count(*) FROM posts JOIN (SELECT slug FROM posts UNION ALL SELECT slug FROM comments) s USING (slug)
         WHERE id = 7`,
      8,
      '3',
    ],
  ],
  'P9: a subquery on the left row is the key of a left join': [
    [
      `SELECT u.name FROM posts p LEFT JOIN users u ON u.id = (SELECT comment FROM flags WHERE comment = p.id)
         WHERE p.id IN (7, 8) ORDER BY p.id`,
      6,
      ' u8',
    ],
  ],
  'P9: a NOT EXISTS within EXISTS may refer to the outermost table': [
    [
      `SELECT id FROM posts p WHERE id = 7 AND EXISTS (SELECT 1 FROM ${AUTHORS} WHERE c.slug = p.slug
         AND NOT EXISTS (SELECT 1 FROM flags f WHERE f.comment = c.id AND f.kind = p.kind))`,
      10,
      '7',
    ],
    [
      `SELECT id FROM posts p WHERE id = 8 AND EXISTS (SELECT 1 FROM posts other WHERE other.kind = p.kind
         AND NOT EXISTS (SELECT 1 FROM flags f WHERE f.comment = p.id))`,
      20,
      '',
    ],
  ],
  'P9: a condition that discards rows of NULLs lets the right side of a left join come first': [
    [
      'SELECT count(*) FROM comments c LEFT JOIN posts p ON p.id = c.post WHERE p.id = 7 OR p.id = 8',
      10,
      '4',
    ],
    ["SELECT count(*) FROM comments c LEFT JOIN posts p ON p.id = c.post WHERE p.id = ANY ('{7}')", 6, '2'],
  ],
  'P9: a subquery for the latest row with one of a few values reads an index in order': [
    [
      `SELECT sum((SELECT id FROM posts WHERE score = p.score AND id < p.id ORDER BY id DESC LIMIT 1))
         FROM posts p WHERE id BETWEEN 101 AND 140`,
      190,
      '4700',
    ],
  ],
  'P9: an unused left join is not read, unless it can repeat rows': [
    [
      'SELECT c.id FROM comments c LEFT JOIN posts p USING (slug) LEFT JOIN users u ON u.id = p.id WHERE c.id = 7',
      1,
      '7',
    ],
    ['SELECT id FROM posts LEFT JOIN totals USING (slug) WHERE id = 7', 1, '7'],
    ['SELECT DISTINCT p.id FROM posts p LEFT JOIN comments USING (slug) WHERE p.id = 7', 1, '7'],
    ['SELECT p.id FROM posts p LEFT JOIN comments USING (slug) WHERE p.id = 7', 5, '7 7'],
  ],
}

for (const posts of [200, 2_000]) {
  describe(`with ${posts} posts`, () => {
    const session = new CountingSession()
    before(() => session.run(...schemaOf(posts)))
    test('P9: EXISTS under OR runs once if many rows ask for it', async () => {
      const text = `SELECT count(*) FROM comments c
        WHERE id = 2 OR EXISTS (SELECT 1 FROM posts p WHERE p.id = c.post AND p.slug LIKE 'p199%' AND p.id < 200)`
      assert.deepEqual(await session.assertReads(text, 2 * posts + 30), [['3']])
    })
    test('P9: EXISTS does not fail for a row that nothing asks for', async () => {
      const text = `SELECT count(*) FROM comments c
        WHERE post % 3 = 0 OR EXISTS (SELECT 1 FROM posts p WHERE p.id = c.post AND 6 / score > 0)`
      assert.deepEqual(await session.run(text), [[`${2 * posts}`]])
    })
    for (const [subject, cases] of Object.entries(CASES)) {
      test(subject, async () => {
        for (const [text, most, rows] of cases)
          assert.equal((await session.assertReads(text, most)).join(' '), rows, text)
      })
    }
  })
}

describe('estimates that are far too low', () => {
  const ROWS = 3_000
  const session = new CountingSession()
  before(() =>
    session.run(
      'CREATE TABLE events (id int PRIMARY KEY, tenant int, size int)',
      'CREATE INDEX ON events (tenant)',
      `INSERT INTO events SELECT g, g % 50, 1 FROM generate_series(1, ${ROWS}) g`,
      'ANALYZE',
    ),
  )

  test('O4: a join that runs for each row restarts as an ordinary join', async () => {
    const text = `SELECT sum(total) FROM events
      LEFT JOIN (SELECT tenant, sum(size) AS total FROM events GROUP BY tenant) t USING (tenant)
      WHERE size + 1 = 2 AND id * 0 = 0 AND tenant * 0 = 0`
    assert.match(`${await session.run(`EXPLAIN ${text}`)}`, /Lateral/)
    assert.deepEqual(await session.assertReads(text, 4 * ROWS), [[`${60 * ROWS}`]])
  })

  test('O4: a hash join whose right table does not fit in memory holds its left side instead', async () => {
    await session.run(
      'CREATE TABLE pages (id int PRIMARY KEY, event int, body text)',
      ...Array.from(
        { length: 20 },
        (_none, i) =>
          `INSERT INTO pages SELECT g, g, repeat('x', 100000) FROM generate_series(${40 * i + 1}, ${40 * i + 40}) g`,
      ),
    )
    const text =
      'SELECT count(*), sum(e.size), sum(length(body)) FROM events e LEFT JOIN pages ON event = e.id'
    assert.match(`${await session.run(`EXPLAIN ${text}`)}`, /holding the second input/)
    assert.deepEqual(await session.run(text), [[`${ROWS}`, `${ROWS}`, '80000000']])
  })

  test('P9: EXISTS runs for each row if its keys do not fit in memory', async () => {
    const text = `SELECT count(*) FROM (SELECT id, '' AS body FROM events OFFSET 0) e WHERE id > 1 OR EXISTS (
      SELECT 1 FROM (SELECT repeat('x', 30000) || id AS body FROM events OFFSET 0) long WHERE long.body = e.body)`
    assert.deepEqual(await session.run(text), [[`${ROWS - 1}`]])
  })
})

describe('merged views', () => {
  const session = new CountingSession()
  const rowsOf = async (text: string): Promise<string> => (await session.run(text)).join(' ')
  before(() => session.run(...schemaOf(3)))

  test("O7: a view's condition still guards its calculations", async () => {
    assert.equal(await rowsOf('SELECT id FROM scored WHERE share > 3'), '1')
    assert.equal(
      await rowsOf('SELECT p.id FROM users u JOIN scored p ON p.share > 3 AND u.id = p.share'),
      '1',
    )
    for (const from of [
      "scored p LEFT JOIN users u ON 6 / score > 3 WHERE u.name = 'u6' AND p.id IN (1, 3)",
      `(SELECT * FROM posts WHERE score > (SELECT min(score) FROM posts)) p
         JOIN users u ON u.id = 6 / score AND u.name = 'u6'`,
      `(SELECT a.id, 6 / score AS share FROM posts a JOIN flags f ON f.kind > a.kind) p
         JOIN users u ON u.id = share AND u.name = 'u6'`,
    ])
      assert.equal(await rowsOf(`SELECT DISTINCT p.id FROM ${from}`), '1')
  })

  test('DISTINCT keeps the subtotals of grouping sets, which share a primary key or have none', async () => {
    for (const distinct of ['DISTINCT', 'DISTINCT ON (id, kind)']) {
      const text = `SELECT ${distinct} id, kind FROM posts WHERE id = 1 GROUP BY CUBE (id, kind) ORDER BY 1, 2`
      assert.equal(await rowsOf(text), '1,1 1, ,1 ,')
    }
  })

  test('O7: a computed column is NULL for a row that an outer join fills in', async () => {
    const text = 'SELECT one FROM posts LEFT JOIN (SELECT id, 1 AS one FROM scored) s USING (id) ORDER BY id'
    assert.equal(await rowsOf(text), '1 1 ')
  })

  test('O7: a costly column is computed before a join repeats its row', async () => {
    const text = `SELECT count(*) FROM (SELECT id, md5(slug) AS hash FROM posts) p
      JOIN comments ON post = p.id AND hash > slug`
    assert.doesNotMatch(await rowsOf(`EXPLAIN ${text}`), /md5\(\S+\) >/i)
  })

  test('O7: a volatile column is computed once, and an ordered subquery keeps its order', async () => {
    assert.equal(await rowsOf('SELECT r = r FROM (SELECT random() AS r FROM posts) s'), 't t t')
    assert.equal(await rowsOf('SELECT id FROM (SELECT id FROM posts ORDER BY id DESC) s'), '3 2 1')
  })

  test('O7: a statement that is too complex with its views merged is planned without that', async () => {
    const view =
      '(SELECT id FROM users a JOIN users b USING (id) JOIN users c USING (id) JOIN users d USING (id))'
    const operands = Array.from({ length: 48 }, () => `SELECT id FROM ${view} x JOIN ${view} y USING (id)`)
    assert.equal(await rowsOf(`${operands.join(' UNION ')} ORDER BY 1`), '2 3 4 5 6 7')
  })

  test('O7: nested views that repeat a calculation do not grow exponentially', async () => {
    let text = 'SELECT id::bigint AS n FROM posts WHERE id = 1'
    for (let depth = 0; depth < 40; depth++) text = `SELECT n + n AS n FROM (${text}) s`
    assert.equal(await rowsOf(text), `${2 ** 40}`)
  })
})
