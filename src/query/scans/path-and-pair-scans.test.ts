/** Tests of F46: the indexes on hstore and ltree, and the bounds of matching. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LocalSession, runAll } from '../../testing/postgres/local-session.ts'
import { CountingSession } from '../../testing/queries/counting-session.ts'

const EXTENSIONS = 'CREATE EXTENSION hstore; CREATE EXTENSION ltree'
/** It is longer than a token. */
const LONG = 'é'.repeat(70)

test('F46: indexes find the same rows as a scan, and serve the selective conditions', async () => {
  const session = new CountingSession()
  await session.run(
    EXTENSIONS,
    'CREATE TABLE t (id int PRIMARY KEY, h hstore, path ltree, paths ltree[])',
    'CREATE INDEX t_h ON t USING gin (h); CREATE INDEX t_path ON t USING gist (path)',
    'CREATE INDEX t_paths ON t USING gist (paths)',
    `INSERT INTO t SELECT g, hstore(ARRAY['all', 'k' || g % 100], ARRAY[(g % 100)::text, NULL]), p, ARRAY[p, 'x']
      FROM generate_series(1, 600) g, text2ltree(format('top.n%s.m%s', g % 100, g)) p`,
    `INSERT INTO t VALUES (0, '', '', '{}'), (-1, NULL, 'top', '{""}'), (-2, '${LONG}=>1', '${LONG}.a', NULL),
      (-3, '${LONG}b=>1', '${LONG}b.a', NULL)`,
    'CREATE TABLE plain AS SELECT * FROM t',
  )
  const served = [
    "h @> 'all=>7'",
    "'k7=>NULL' <@ h",
    "h ? 'k7'",
    `h ? '${LONG}'`,
    "h ?| '{k7,k8,NULL}'",
    "h ?& '{all,k7}'",
    "path <@ 'top.n7'",
    `'${LONG}' @> path`,
    "path @> 'top.n7.m7.x'",
    "path = 'top.n7.m7'",
    "path ~ 'top.n7.*'",
    "'top.n7.m1*'::lquery ~ path",
    "path ? '{top.n7.*,top.n8.m8}'",
    "path <@ '{top.n7,top.n8}'::ltree[]",
    "paths <@ 'top.n7'::ltree",
    "paths @> 'top.n7.m7.x'::ltree",
    "paths ~ 'top.n7.!m7'",
  ]
  const others = [
    "h @> ''",
    "h ?& '{}'",
    "path <@ ''",
    "path ~ 'top.n7*.*'",
    "path ~ 'top{0}.*'",
    "paths <@ '{x}'::ltree[]",
  ]
  for (const condition of [...served, ...others]) {
    const query = (table: string): string => `SELECT id FROM ${table} WHERE ${condition} ORDER BY id + 0`
    const expected = await session.run(query('plain'))
    assert.notDeepEqual(expected, [], condition)
    assert.deepEqual(await session.run(query('t')), expected, condition)
    if (served.includes(condition))
      assert.match((await session.run(`EXPLAIN ${query('t')}`)).join(), /t_(?:h|paths?)\b/, condition)
  }
})

test('F46: matching does not backtrack or recurse, and refuses what would take too long', async () => {
  const session = new CountingSession()
  const path = (labels: number): string => `(repeat('a.', ${labels}) || 'a')::ltree`
  const stars = (count: number): string => `(repeat('*.a.', ${count}) || 'b')::lquery`
  await session.run(EXTENSIONS)
  assert.deepEqual(await session.run(`SELECT 1 WHERE ${path(200)} ~ ${stars(100)}`), [])
  const nested = "(repeat('!(', 20000) || 'a' || repeat(')', 20000))::ltxtquery"
  assert.equal((await session.run(`SELECT 1 WHERE ${path(1)} @ ${nested}`)).length, 1)
  const other = new LocalSession()
  assert.equal(await runAll(other, `${EXTENSIONS}; SELECT ${path(20_000)} ~ ${stars(10_000)}`), '54000')
})
