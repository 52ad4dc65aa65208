/** Tests that the exported text of a `postgres` view creates the same view in a session with default settings. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { exportedQuery } from '../../sql/printer/deparse/exported-view.ts'
import type { ViewDefinition } from '../../sql/schema/objects.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const ADD_COLUMN = 'ALTER TABLE item ADD more int'
const CASES: Readonly<Record<string, { before?: string; query: string; after?: string }>> = {
  'grouping by a primary key': { query: 'SELECT name, count(*) FROM item GROUP BY id', after: ADD_COLUMN },
  'two tables of one name': {
    before: 'CREATE SCHEMA a; CREATE TABLE a.item (id int)',
    query: 'SELECT public.item.id FROM item LEFT JOIN a.item ON true',
    after: 'ALTER TABLE item RENAME TO thing',
  },
  'a time without an offset': {
    before: "SET TIME ZONE 'Asia/Tokyo'",
    query: "SELECT timestamptz '2020-01-01'",
  },
  'types of two schemas': {
    before: `CREATE SCHEMA a; CREATE TYPE a.size AS ENUM ('s'); CREATE SCHEMA b; CREATE TYPE b.color AS ENUM ('red');
      SET search_path = a, b`,
    query: "SELECT 's'::size, 'red'::color",
  },
  'TRY_CAST of a row that has gained a column': {
    query: 'SELECT TRY_CAST(to_json(item) AS text) FROM item',
    after: ADD_COLUMN,
  },
  'a long list of rows': {
    query: `SELECT to_json(item) FROM item WHERE (id, 1) IN (${Array(101).fill('(1, 1)')})`,
    after: ADD_COLUMN,
  },
  'a time in a text that is too long when printed': {
    before: "SET TIME ZONE 'Asia/Tokyo'",
    query: `SELECT timestamptz '2020-01-01', '${'x'.repeat(60_000)}' BETWEEN name AND 'z' FROM item`,
    after: ADD_COLUMN,
  },
  'a subquery that is repeated as a key': {
    query: 'SELECT DISTINCT ON (1) (SELECT max(id) FROM item) FROM item ORDER BY 1',
    after: ADD_COLUMN,
  },
  'a Unicode escape': { query: "SELECT U&'\\0061' AS letter FROM item" },
  'a row with its original columns, whose table is grouped elsewhere': {
    query: `SELECT to_json(item), (item).* FROM item WHERE name IN (SELECT name FROM item other GROUP BY id)`,
    after: ADD_COLUMN,
  },
}

for (const [name, { before = '', query, after = '' }] of Object.entries(CASES))
  test(`an exported view keeps its meaning: ${name}`, async () => {
    const node = new SqlNode()
    const rows = async (text: string): Promise<unknown> => {
      const answer = await new LocalSession(node).query(text)
      assert.ok('rows' in answer, JSON.stringify(answer))
      return answer.rows
    }
    await rows("CREATE TABLE item (id int PRIMARY KEY, name text); INSERT INTO item VALUES (1, 'a')")
    await rows(`${before}; CREATE VIEW public.original AS ${query}; ${after}`)
    const { definitions } = node.executor.engine.tables
    const view = definitions.member('default', 'original') as ViewDefinition
    await rows(`CREATE VIEW restored AS ${exportedQuery(definitions, view)}`)
    assert.deepEqual(await rows('TABLE restored'), await rows('TABLE original'))
  })
