/** The corrections of JSON in the `classic` dialect, and its view of jsonb and array columns. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LocalSession } from '../testing/postgres/local-session.ts'
import { SqlNode } from '../testing/queries/sql-node.ts'

const [FIRST, SECOND, TEN, NINE] = ['{"a":1, "b":2}', '{"b":2.0,"a":1}', '10', '9']

async function withDocuments(node = new SqlNode()): Promise<SqlNode> {
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY, doc JSON)')
  await node.rows('INSERT INTO t VALUES (1, $1), (2, $2), (3, $3), (4, $4)', FIRST, SECOND, TEN, NINE)
  return node
}

async function assertAnswers(
  node: SqlNode,
  answers: Readonly<Record<string, readonly unknown[]>>,
): Promise<void> {
  for (const [query, expected] of Object.entries(answers))
    assert.deepEqual((await node.rows(query)).flat(), expected, query)
}

test('P1: JSON is compared, sorted and grouped by value, and keeps its text', async () => {
  await assertAnswers(await withDocuments(), {
    'SELECT id FROM t WHERE doc = \'{"b": 2, "a": 1}\'': [1, 2],
    "SELECT id FROM t WHERE doc IN ('1e1', '[]')": [3],
    'SELECT id FROM t WHERE doc IN (SELECT doc FROM t WHERE id = 2) ORDER BY id': [1, 2],
    'SELECT COUNT(*) FROM t a JOIN t b USING (doc)': [6],
    'SELECT doc FROM t ORDER BY doc, id DESC': [NINE, TEN, SECOND, FIRST],
    'SELECT DISTINCT doc FROM t ORDER BY doc': [NINE, TEN, FIRST],
    'SELECT doc, COUNT(*) FROM t GROUP BY doc ORDER BY doc DESC LIMIT 1': [FIRST, 2],
    "SELECT doc ->> 'a' FROM t GROUP BY doc HAVING doc > '10'": ['1'],
    'SELECT (SELECT COUNT(*) FROM t u WHERE u.doc = t.doc) FROM t GROUP BY doc ORDER BY 1': [1, 1, 2],
    'SELECT doc FROM t GROUP BY doc HAVING EXISTS (SELECT 1 FROM t u WHERE u.doc = t.doc AND u.id = 2)': [
      FIRST,
    ],
    'SELECT doc FROM t GROUP BY ROLLUP (doc) ORDER BY doc': [NINE, TEN, FIRST, null],
    "SELECT * FROM (SELECT doc FROM t GROUP BY doc) g WHERE doc = '9.0'": [NINE],
    'SELECT doc FROM t WHERE id = 1 UNION SELECT doc FROM t WHERE id = 2': [FIRST],
    'SELECT doc FROM t EXCEPT SELECT doc FROM t WHERE id = 2 ORDER BY doc': [NINE, TEN],
    'SELECT DENSE_RANK() OVER (ORDER BY doc) FROM t ORDER BY id': [3, 3, 2, 1],
    'SELECT COUNT(DISTINCT doc), MIN(doc), JSON_AGG(id ORDER BY doc, id) FROM t': [3, NINE, '[4,3,1,2]'],
    'SELECT JSON_AGG(DISTINCT doc) FROM t': [`[${FIRST},10,9]`],
    "SELECT GREATEST(doc, '9'), NULLIF(doc, '10.0') FROM t WHERE id = 3": [TEN, null],
    "DELETE FROM t WHERE doc = '9.00'; SELECT COUNT(*) FROM t": [3],
  })
})

test('P1: ARRAY[…] passed to a JSON function or operator is not an embedding', async () => {
  await assertAnswers(await withDocuments(), {
    "SELECT TO_JSONB(ARRAY[16777217]), JSON_BUILD_OBJECT('k', ARRAY['a', NULL])": [
      '[16777217]',
      '{"k":["a",null]}',
    ],
    "SELECT CAST(ARRAY[[0.1], [2]] AS JSON), '[1, 16777217]'::JSON @> ARRAY[16777217]": ['[[0.1],[2]]', true],
    "SELECT doc ?& ARRAY['a', 'b'], doc #>> ARRAY['b'], JSONB_SET(doc, ARRAY['a'], '0') FROM t WHERE id = 1":
      [true, '2', '{"a":0, "b":2}'],
    'SELECT L2_DISTANCE(ARRAY[0, 3], ARRAY[4, 0])': [5],
  })
})

test('the JSON functions of classic work on jsonb columns, and ARRAY[…] on array columns', async () => {
  const session = new LocalSession()
  await session.query('CREATE TABLE p (id int PRIMARY KEY, doc jsonb, ids int[], tags text[])')
  await session.node.rows(
    `INSERT INTO p VALUES (1, JSON_BUILD_OBJECT('b', ARRAY[1], 'a', 2), ARRAY[16777217], ARRAY['x'])`,
  )
  await session.node.rows(`UPDATE p SET doc = JSON_SET(doc, '{a}', '3') || JSONB_BUILD_OBJECT('c', TRUE)`)
  await assertAnswers(session.node, {
    "SELECT doc ->> 'a', JSON_GET_INT(doc, 'b', 0), JSON_TYPEOF(doc), JSON_LENGTH(doc) FROM p": [
      '3',
      1,
      'object',
      3,
    ],
    "SELECT doc ?| ARRAY['c'], doc -> 'b' = JSON_BUILD_ARRAY(1), JSONB_OBJECT_KEYS(doc) FROM p": [
      true,
      true,
      '["a","b","c"]',
    ],
    "SELECT key FROM p, JSON_EACH(doc) WHERE value = 'true'": ['c'],
    "SELECT UNNEST(ids) FROM p WHERE 'x' = ANY (tags) AND tags @> ARRAY['x']": [16777217],
    'SELECT TO_JSON(p) FROM p': [
      '{"id":1,"doc":{"a": 3, "b": [1], "c": true},"ids":[16777217],"tags":["x"]}',
    ],
  })
})
