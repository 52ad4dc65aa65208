/** O4 to O6: the conditions that ORMs send read only the rows and index entries that they need. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CountingSession } from '../../testing/queries/counting-session.ts'

/** The rare values are in the first 200 rows, whatever the size. */
async function itemsOf(rows: number): Promise<CountingSession> {
  const session = new CountingSession()
  await session.run(
    "CREATE TYPE mood AS ENUM ('calm', 'wild')",
    `CREATE TABLE items (id int PRIMARY KEY, kind int NOT NULL, owner int, pinned boolean, slug varchar(20),
      mood mood, rank int NOT NULL, gone int, note text)`,
    ...['(kind)', '(owner)', '(pinned)', '(slug)', '(gone)', '(upper(slug))', '(rank DESC)'].map(
      (keys) => `CREATE INDEX ON items ${keys}`,
    ),
    "CREATE INDEX ON items (note) WHERE mood = 'wild' AND NOT pinned",
    `INSERT INTO items SELECT g, g % 5, CASE WHEN g NOT IN (7, 107) THEN g / 2 END, g IN (9, 109), 's_' || g || '.',
      CASE WHEN g IN (3, 9, 103) THEN 'wild' ELSE 'calm' END::mood, g, CASE WHEN g IN (11, 111) THEN g END, 'n' || g
      FROM generate_series(1, ${rows}) g`,
    'ANALYZE',
  )
  return session
}

/** Each query follows SELECT id, note FROM items, and has the ids of its rows and the most records that it may read. */
const PAGES: readonly (readonly [string, string, number])[] = [
  ['WHERE owner IS NULL', '7,107', 4],
  ['WHERE owner IS NULL OR owner = 1', '2,3,7,107', 8],
  ['WHERE gone IS NOT NULL ORDER BY gone DESC NULLS LAST LIMIT 1', '111', 4],
  ['WHERE 1 = 0', '', 0],
  ['WHERE note IN (NULL)', '', 0],
  ['WHERE NOT (rank > 2)', '1,2', 4],
  ["WHERE slug LIKE 's/_15.%' ESCAPE '/'", '15', 2],
  ["WHERE upper(slug) = (SELECT 'S_5.')", '5', 2],
  ['WHERE owner = coalesce(50, owner)', '100,101', 4],
  ['WHERE CASE WHEN 1 = 1 THEN owner = 50 ELSE true END', '100,101', 4],
  ['WHERE pinned <> false', '9,109', 4],
  ['JOIN (VALUES (50)) v (n) ON owner = n OR rank = n WHERE gone IS NULL', '50,100,101', 6],
  ['WHERE pinned', '9,109', 4],
  ['WHERE pinned IS TRUE', '9,109', 4],
  ['WHERE pinned IS NOT FALSE', '9,109', 4],
  ["WHERE 1 = 1 AND slug::text LIKE 's\\_15.' || '%'", '15', 2],
  ["WHERE 1 = 1 AND mood = CAST('wild'::text AS mood) AND pinned = false ORDER BY id", '3,103', 4],
  ["WHERE owner = ANY ('{1,50}')", '2,3,100,101', 8],
  ['WHERE owner = 50 OR rank = 100 OR id = 4 ORDER BY id DESC', '101,100,4', 7],
  ['WHERE 50 IS NULL OR owner = 50', '100,101', 4],
  ['WHERE rank > 0 AND rank > 150 ORDER BY rank LIMIT 2', '151,152', 8],
  ['WHERE (kind, id) < (2, 12) ORDER BY kind DESC, id DESC LIMIT 2', '7,2', 8],
  ['WHERE kind < 2 OR (kind = 2 AND id < 12) ORDER BY kind DESC, id DESC LIMIT 2', '7,2', 8],
  ['WHERE rank < 9 OR (rank = 9 AND id > 9) ORDER BY rank DESC, id LIMIT 2', '8,7', 8],
  ["JOIN (VALUES ('S_5.')) v (name) ON upper(slug) = name", '5', 2],
  ["JOIN (VALUES ('n3')) v (name) ON note = name AND mood = 'wild' AND pinned IS FALSE", '3', 2],
]

for (const size of [260, 2_600]) {
  test(`conditions become key ranges in a table of ${size} rows`, async () => {
    const session = await itemsOf(size)
    for (const [text, ids, most] of PAGES) {
      const rows = await session.assertReads(`SELECT id, note FROM items ${text}`, most)
      assert.equal(rows.map(([id]) => id).join(), ids, text)
    }
    const offset = size > 2_000 ? 1_300 : 20
    await session.assertReads(`SELECT note FROM items ORDER BY rank LIMIT 4 OFFSET ${offset}`, offset + 8)
    const suffix = 'SELECT id FROM items WHERE kind = 1 AND id > 200 ORDER BY id LIMIT 2'
    assert.equal(`${await session.assertReads(suffix, 2)}`, '201,206')
    const previous = `SELECT (SELECT note FROM items p WHERE p.kind = i.kind AND p.rank < i.rank
      ORDER BY rank DESC LIMIT 1) FROM items i WHERE id BETWEEN 201 AND 205`
    assert.equal(`${await session.assertReads(previous, 220)}`, 'n196,n197,n198,n199,n200')
    await session.assertReads("UPDATE items SET note = '' WHERE owner IS NULL OR pinned", 30)
  })
}

test('a cached plan depends on whether an optional condition is in effect', async () => {
  const session = await itemsOf(250)
  await session.run('PREPARE page (int) AS SELECT count(note) FROM items WHERE $1 IS NULL OR owner = $1')
  for (let round = 0; round < 3; round++) {
    assert.equal(`${await session.assertReads('EXECUTE page (50)', 4)}`, '2')
    assert.equal(`${await session.run('EXECUTE page (NULL)')}`, '250')
  }
})

test('no row is fetched if its entry is enough, unless the transaction is serializable', async () => {
  const session = await itemsOf(250)
  const count = 'SELECT count(*) FROM items WHERE owner IN (0, 1, 2, 3, 4)'
  for (const [text, answer, fetched] of [
    [count, '8', 0],
    ['SELECT sum(id) FROM items WHERE kind = 0', '6375', 0],
    ["SELECT note FROM items WHERE mood = 'wild' AND NOT pinned ORDER BY note", 'n103,n3', 0],
    ['SELECT note FROM items ORDER BY rank DESC LIMIT 2 OFFSET 20', 'n230,n229', 2],
    ['SELECT note FROM items WHERE rank < 10 AND id % 4 = 0', 'n4,n8', 2],
    ["SELECT note FROM items WHERE rank < 4 AND note <> 'n2' AND 1 / (rank - 2) = 1", 'n3', 2],
  ] as const) {
    const { tableRows } = await session.reads(async () => assert.equal(`${await session.run(text)}`, answer))
    assert.equal(tableRows, fetched, text)
  }
  await session.run('BEGIN ISOLATION LEVEL SERIALIZABLE')
  assert.equal((await session.reads(count)).tableRows, 8)
})

test('a scan whose range is far wider than expected continues on another index', async () => {
  const session = new CountingSession()
  await session.run(
    'CREATE TABLE t (id int PRIMARY KEY, a int, b int, c int); CREATE INDEX ON t (a); CREATE INDEX by_b ON t (b)',
    'INSERT INTO t SELECT g, CASE WHEN g % 2 = 0 THEN 0 ELSE g END, g % 100, 0 FROM generate_series(1, 1000) g',
    'ANALYZE',
  )
  // The planner cannot know that a subquery returns the one common value.
  for (const direction of ['ASC', 'DESC']) {
    const text = `SELECT id + c FROM t WHERE a = (SELECT 0) AND b = 2 ORDER BY id ${direction}`
    const ids = Array.from({ length: 10 }, (_id, at) => 100 * (direction === 'ASC' ? at : 9 - at) + 2)
    assert.equal(`${await session.assertReads(text, 250)}`, `${ids}`)
    assert.match(`${await session.run(`EXPLAIN ANALYZE ${text}`)}`, /switched to index by_b/)
  }
})

test('a long list next to an OR is not repeated in each branch of its union', async () => {
  const session = new CountingSession()
  await session.run(
    'CREATE TABLE t (id int PRIMARY KEY, a int, b int, c int); CREATE INDEX ON t (a, c); CREATE INDEX ON t (b, c)',
    'INSERT INTO t SELECT g, g, g, g FROM generate_series(1, 500) g',
    'ANALYZE',
  )
  const list = Array.from({ length: 200 }, (_item, at) => at)
  for (const inList of [`IN (${list})`, `= ANY ('{${list}}')`])
    assert.equal(
      `${await session.assertReads(`SELECT id FROM t WHERE (a = 1 OR b = 300) AND c ${inList}`, 4)}`,
      '1',
    )
})
