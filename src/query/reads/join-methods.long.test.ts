/** Tests of how joins read their tables: by lookups or by a scan, in chunks, and through key filters. */
import assert from 'node:assert/strict'
import { before, test } from 'node:test'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { runSql } from '../../testing/node-sim/sql-client.ts'

const PARENTS = 2_000
const CHILDREN = 2 * PARENTS
/** Beyond 2^53, where neighboring integers are the same double. */
const BASE = 2n ** 60n

/** Only a node's real store offers rows in spans. */
const cluster = new SmallCluster({ names: ['n1'] })
const rowsOf = (text: string) => runSql(cluster, cluster.leader, text)

before(() => {
  const values = (count: number, row: (n: number) => string) =>
    Array.from({ length: count }, (_, n) => `(${row(n)})`)
  rowsOf('CREATE NAMESPACE app')
  rowsOf('CREATE TABLE parents (id INT PRIMARY KEY, flag INT, big BIGINT)')
  rowsOf('CREATE TABLE children (parent INT, line INT, big BIGINT, PRIMARY KEY (parent, line))')
  rowsOf(`INSERT INTO parents VALUES ${values(PARENTS, (n) => `${n}, 1, ${BASE + BigInt(n)}`)}`)
  rowsOf('CREATE TABLE notes (id INT PRIMARY KEY, parent INT)')
  rowsOf('CREATE INDEX notes_parent ON notes (parent)')
  rowsOf(`INSERT INTO notes VALUES ${values(CHILDREN, (n) => `${n}, ${(CHILDREN - n) % PARENTS}`)}`)
  const child = (n: number) => `${n >> 1}, ${n & 1}, ${n % 5 === 4 ? 'NULL' : BASE + BigInt(n)}`
  rowsOf(`INSERT INTO children VALUES ${values(CHILDREN, child)}`)
})

/** The line of the analyzed plan that matches `pattern`. */
function planLine(text: string, pattern: RegExp): string {
  const lines = [...rowsOf(`EXPLAIN ANALYZE ${text}`)].map(String)
  return lines.find((line) => pattern.test(line)) ?? assert.fail(lines.join('\n'))
}

const JOIN = 'parents p JOIN children c ON c.parent = p.id'

test('a lookup join scans instead if it gets far more keys than expected', () => {
  const text = `SELECT COUNT(*) FROM ${JOIN} WHERE p.flag + 1 = 2 AND p.id % 2 = 0`
  assert.deepEqual(rowsOf(text), [[PARENTS]])
  assert.match(planLine(text, /Read .*children/), new RegExp(`actually ${CHILDREN}$`))
})

test('a hash join looks up its keys instead if it gets far fewer than expected', () => {
  const text = `SELECT COUNT(*) FROM ${JOIN} WHERE p.id + p.flag < 4`
  assert.deepEqual(rowsOf(text), [[6]])
  assert.match(planLine(text, /Scan .*children/), /actually 6$/)
})

test('a left side that is larger than the memory of a query is joined in chunks', () => {
  // OFFSET keeps the subquery from being merged, so that the join holds the long values.
  const long = `SELECT id, repeat(CAST(id AS TEXT), 10000) AS t FROM parents WHERE flag + 1 = 2 OFFSET 0`
  const text = `SELECT COUNT(*), COUNT(c.line), SUM(length(t))
    FROM (${long}) p LEFT JOIN children c ON c.parent = p.id + 500`
  const digits = 2 * (10 + 2 * 90 + 3 * 900 + 4 * 500) + 4 * 500
  assert.deepEqual(rowsOf(text), [[2 * 1_500 + 500, 2 * 1_500, 10_000 * digits]])
  assert.match(planLine(text, /children/), /in \d+ runs$/)
})

test('a hash table that is larger than the memory of a query is joined in chunks, even without an index', () => {
  const long = `(SELECT big, repeat(CAST(id AS TEXT), 10000) AS t FROM parents WHERE flag + 1 = 2 OFFSET 0) p`
  const sum = (text: string) => rowsOf(`SELECT COUNT(*), SUM(length(t)) FROM ${text}`)
  const digits = 10 + 2 * 90 + 3 * 900 + 4 * 1_000
  // Every fifth parent has no child with its value.
  assert.deepEqual(sum(`${long} JOIN children USING (big)`), [[0.8 * PARENTS, 8_000 * digits]])
  assert.deepEqual(sum(`children JOIN ${long} USING (big)`), [[0.8 * PARENTS, 8_000 * digits]])
  assert.deepEqual(sum(`${long} LEFT JOIN children USING (big)`), [[PARENTS, 10_000 * digits]])
  const childless = `${long} WHERE NOT EXISTS (SELECT 1 FROM children c WHERE c.big = p.big)`
  assert.deepEqual(sum(childless), [[0.2 * PARENTS, 2_000 * digits]])
})

test('a key filter drops rows without a match in the scan', () => {
  const text = `SELECT COUNT(*) FROM parents p JOIN children c ON c.line = p.id
    WHERE p.id BETWEEN 1 AND 9 AND c.parent >= 0`
  assert.deepEqual(rowsOf(text), [[PARENTS]])
  assert.match(planLine(text, /Filter.*c\.parent/), new RegExp(`actually ${PARENTS}$`))
})

test('a key filter keeps every match of the largest integers, and the unmatched rows of an outer join', () => {
  const few = '(SELECT big FROM parents WHERE id BETWEEN 1 AND 10) p'
  assert.deepEqual(rowsOf(`SELECT COUNT(*) FROM children JOIN ${few} USING (big)`), [[8]])
  assert.deepEqual(rowsOf(`SELECT COUNT(*) FROM children LEFT JOIN ${few} USING (big)`), [[CHILDREN]])
})

test('a few keys are looked up below a grouping or another join', () => {
  const counts = '(SELECT parent AS id, COUNT(*) AS n FROM notes GROUP BY parent) g USING (id)'
  // The planner expects many parents here. For a few, it would choose a parameterized join.
  const grouped = `SELECT id, n FROM parents LEFT JOIN ${counts} WHERE id + flag IN (8, 9) ORDER BY id`
  assert.deepEqual(rowsOf(grouped).toString(), '7,2,8,2')
  assert.match(planLine(grouped, /app\.notes/), /actually 4$/)
  const exists = `SELECT id FROM parents p WHERE abs(id - 7) < 1
    AND EXISTS (SELECT 1 FROM notes n JOIN children c ON c.parent = n.id % 100 WHERE n.parent = p.id)`
  assert.deepEqual(rowsOf(exists), [[7]])
  assert.match(planLine(exists, /app\.notes/), /actually 2$/)
})

test('a key filter stops at a limit and at the nullable side of an outer join', () => {
  const join = (query: string) => rowsOf(`SELECT t.* FROM (VALUES (2)) v (k) JOIN (${query}) t USING (k)`)
  assert.deepEqual(join('SELECT parent AS k FROM children ORDER BY parent, line LIMIT 5'), [[2]])
  assert.deepEqual(
    join(
      'SELECT n.id AS k, 2 / COUNT(n.id) FROM children c LEFT JOIN notes n ON n.id = c.parent GROUP BY n.id',
    ),
    [[2, 1]],
  )
})

test('a lookup join reads only its keys if outer values also bound its index', () => {
  rowsOf('CREATE TABLE events (id INT PRIMARY KEY, parent INT, n INT)')
  rowsOf('CREATE INDEX events_parent ON events (parent, n)')
  rowsOf(
    'INSERT INTO events SELECT id, CASE WHEN id <= 300 THEN 1 ELSE id END, 1 FROM generate_series(1, 4000) id',
  )
  const join = 'parents p JOIN events e ON e.parent = p.flag WHERE p.id = 5 AND e.n BETWEEN o.flag AND o.id'
  const text = `SELECT (SELECT COUNT(*) FROM ${join}) FROM parents o WHERE o.id = 7`
  assert.deepEqual(rowsOf(text), [[300]])
  assert.match(planLine(text, /Read .*events/), /actually 300$/)
})

const STRING_KEYS = {
  UUID: 'CAST(md5(CAST(id AS TEXT)) AS UUID)',
  TEXT: "CAST(id AS TEXT) || repeat('x', id % 2 * 100) || repeat('é', id % 3)",
}

for (const [type, key] of Object.entries(STRING_KEYS)) {
  test(`keys of type ${type} filter a scan, and a few are looked up`, () => {
    const table = `by_${type}`
    rowsOf(`CREATE TABLE ${table} (k ${type} PRIMARY KEY, other ${type}, id INT)`)
    rowsOf(`INSERT INTO ${table} SELECT ${key}, CASE WHEN id <> 5 THEN ${key} END, id FROM parents`)
    const stored = `SELECT COUNT(*) FROM ${table} a JOIN ${table} b USING (other)
      WHERE a.id IN (1, 5, 700, 701, 702, 703) AND b.id >= 0`
    assert.deepEqual(rowsOf(stored), [[5]])
    assert.match(planLine(stored, /Filter.*b\.id/), /actually \d\d?$/)
    const grouped = (count: number) => `SELECT COUNT(n) FROM ${table} a
      LEFT JOIN (SELECT k, COUNT(*) AS n FROM ${table} b GROUP BY k) g USING (k) WHERE a.id + 0 < ${count}`
    assert.deepEqual(rowsOf(grouped(300)), [[300]])
    assert.deepEqual(rowsOf(grouped(2)), [[2]])
    assert.match(planLine(grouped(2), / as b/), /actually 2$/)
  })
}
