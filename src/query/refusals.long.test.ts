/** Tests that live queries, definitions and transactions refuse the query features that they lack, each by its name. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LiveNode } from '../testing/live/live-node.ts'
import { SqlNode } from '../testing/queries/sql-node.ts'

const FEATURES: readonly (readonly [name: string, query: string])[] = [
  ['a join', 'SELECT a.id FROM a JOIN b USING (id)'],
  ['a join', 'SELECT a.id FROM a, a other'],
  ['a subquery', 'SELECT id FROM (SELECT id FROM a) s'],
  ['a subquery', 'SELECT (SELECT MAX(id) FROM b) FROM a'],
  ['a subquery', 'SELECT id FROM a WHERE EXISTS (TABLE b)'],
  ['a subquery', 'SELECT id FROM a WHERE id NOT IN (SELECT id FROM b)'],
  ['a subquery', 'SELECT id FROM a WHERE id > ALL (SELECT 0)'],
  ['WITH', 'WITH c AS (SELECT id FROM a) TABLE c'],
  ['UNION', 'SELECT id FROM a UNION SELECT id FROM b'],
  ['a window function', 'SELECT RANK() OVER (ORDER BY n) FROM a'],
  ['a grouping set', 'SELECT id FROM a GROUP BY ROLLUP (id)'],
  ['a set-returning function', 'SELECT generate_series(1, n) FROM a'],
  ['WITH TIES', 'SELECT id FROM a ORDER BY n FETCH FIRST 1 ROW WITH TIES'],
  ['EXCEPT', 'SELECT id FROM a EXCEPT SELECT 1'],
]

async function withTables<Node extends SqlNode | LiveNode>(node: Node): Promise<Node> {
  await node.rows(`CREATE TABLE a (id INT PRIMARY KEY, n INT); CREATE TABLE b (id INT PRIMARY KEY);
    CREATE TABLE target (id INT PRIMARY KEY); INSERT INTO a VALUES (1, 1); INSERT INTO b VALUES (1)`)
  return node
}

async function assertRefused(node: SqlNode, text: string, what: string, request = {}): Promise<void> {
  const { error, effect } = await node.answer(text, [], {}, request)
  assert.ok(error?.kind === 'sql', text)
  const { message, form, hint, at } = error.failure
  assert.deepEqual([message, form.state, effect], [`${what} is not supported`, '0A000', 'none'], text)
  assert.ok(hint !== '' && at >= 0, `${text} has a hint and a position`)
}

test('a live query names the feature that it cannot have', async () => {
  const node = await withTables(new LiveNode())
  for (const [name, query] of FEATURES) {
    const { error } = await node.subscribed(query)
    assert.equal(error?.code, 'INVALID_SQL', query)
    assert.ok(error.text.startsWith(`${name} in a live query is not supported`), `${query}: ${error.text}`)
  }
  await assert.rejects(
    node.rows('SUBSCRIBE TO SELECT id FROM a FOR SHARE'),
    /a locking clause in a live query/,
  )
  await assert.rejects(node.rows('SUBSCRIBE TO a WHERE id IN (TABLE b)'), /a subquery in a live query/)
})

test('a query or a definition names the feature that it cannot have', async () => {
  const node = await withTables(new SqlNode())
  const one = '(SELECT id FROM b)'
  for (const [text, what] of [
    ['WITH RECURSIVE c AS (SELECT 1 AS n) CYCLE n SET seen USING path TABLE c', 'CYCLE in WITH'],
    [`CREATE TABLE c (id INT PRIMARY KEY DEFAULT ${one})`, 'a subquery in DEFAULT'],
    [`ALTER TABLE a ADD CHECK (id IN ${one})`, 'a subquery in CHECK'],
  ] as const) {
    await assertRefused(node, text, what)
  }
  assert.deepEqual(await node.rows('SELECT id, n FROM a UNION ALL SELECT id, 0 FROM target'), [[1, 1]])
})

test('INSERT … SELECT may use every feature if it reads at most one table', async () => {
  const node = await withTables(new SqlNode())
  for (const [query, expected] of [
    ['SELECT x + y FROM (VALUES (1), (2)) v (x), (VALUES (10)) w (y)', [11, 12]],
    ['SELECT a.id + other.n FROM a, a other UNION SELECT MAX(id) FROM a', [1, 2]],
    ['SELECT n * n FROM generate_series(1, 3) n', [1, 4, 9]],
    ['SELECT 1 UNION SELECT (SELECT 2)', [1, 2]],
    ['WITH RECURSIVE a (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM a WHERE n < 3) TABLE a', [1, 2, 3]],
  ] as const) {
    for (const text of [`INSERT INTO target ${query}`, `BEGIN; INSERT INTO target ${query}; COMMIT`]) {
      await node.rows(`DELETE FROM target; ${text}`)
      assert.deepEqual((await node.rows('SELECT id FROM target')).flat(), expected, text)
    }
  }
})
