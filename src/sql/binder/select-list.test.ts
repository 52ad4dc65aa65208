/** Tests of select list names: how result columns are named, and which clauses may refer to them. */

import assert from 'node:assert/strict'
import { before, test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const node = new SqlNode()

before(async () => {
  await node.rows('CREATE SCHEMA plain')
  for (const table of ['t', 'plain.t']) {
    await node.rows(`CREATE TABLE ${table} (id INT PRIMARY KEY, kind TEXT, age INT)`)
    await node.rows(`INSERT INTO ${table} VALUES (1, 'a', 5), (2, 'a', 6), (3, 'b', 7)`)
  }
})

async function namesOf(text: string): Promise<readonly string[]> {
  const { results } = await node.answer(text)
  const result = must(results.at(-1), 'result')
  const shown = result.kind === 'changed' ? result.returned : result.kind === 'rows' ? result : null
  return must(shown, 'rows').columns.map(({ name }) => name)
}

test("computed columns have names of their own in KalamDB's namespaces", async () => {
  const cases: Readonly<Record<string, readonly string[]>> = {
    'SELECT COUNT(*), COUNT(age), COUNT(id) FROM t': ['count', 'count_2', 'count_3'],
    'SELECT COUNT(*), age AS count, COUNT(age) AS count_2 FROM t GROUP BY age': [
      'count_3',
      'count',
      'count_2',
    ],
    'SELECT 1, 2': ['?column?', '?column?_2'],
    'SELECT (SELECT 1 AS a UNION SELECT 1), (VALUES (1))': ['a', 'column1'],
    'SELECT id, id FROM t': ['id', 'id'],
    'UPDATE t SET age = 5 WHERE id = 1 RETURNING id + 1, age + 1': ['?column?', '?column?_2'],
    'SELECT COUNT(*), COUNT(age) FROM plain.t': ['count', 'count'],
    'UPDATE plain.t SET age = 5 WHERE id = 1 RETURNING id + 1, age + 1': ['?column?', '?column?'],
    'USE plain; SELECT 1, 2': ['?column?', '?column?'],
  }
  for (const [text, names] of Object.entries(cases)) assert.deepEqual(await namesOf(text), names, text)
})

test('HAVING may name an item of the list where no column has the name', async () => {
  const having = 'SELECT kind, COUNT(*) AS n, MAX(age) AS age FROM t GROUP BY kind'
  assert.deepEqual(await node.rows(`${having} HAVING n > 1`), [['a', 2, 6]])
  await assert.rejects(node.rows(`${having} HAVING age > 1`), { code: 'UNGROUPED_COLUMN' })
  await assert.rejects(node.rows(`${having} HAVING SUM(n) > 1`), { code: 'UNKNOWN_COLUMN' })
  await assert.rejects(node.rows(`SELECT age + 1 AS more FROM t WHERE more > 1`), { code: 'UNKNOWN_COLUMN' })
})

test('rows may be keys of groups', async () => {
  const text = 'SELECT kind, age, COUNT(*) FROM t GROUP BY (kind, age) ORDER BY age DESC LIMIT 1'
  assert.deepEqual(await node.rows(text), [['b', 7, 1]])
})
