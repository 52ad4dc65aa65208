/** Tests that errors name the row and the statement that caused them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sourcePositionOf } from '../../sql/parser/source-position.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const ITEMS = `CREATE TABLE items (id BIGINT PRIMARY KEY, name TEXT NOT NULL UNIQUE,
  price DECIMAL(6, 2) CHECK (price >= 0))`

async function items(): Promise<SqlNode> {
  const node = new SqlNode()
  await node.rows(ITEMS)
  await node.rows("INSERT INTO items VALUES (1, 'tea', 3.5)")
  return node
}

/** The message, the SQL text at the error's position, and the 1-based number of the statement. */
async function failure(node: SqlNode, text: string): Promise<[string, string, number]> {
  const { error, failed } = await node.answer(text)
  assert.ok(error?.kind === 'sql', text)
  const { message, at } = error.failure
  const token = at === -1 ? '' : text.slice(sourcePositionOf(text, at).offset).split(/[\s,);]/, 1)[0]
  return [message, token ?? '', failed + 1]
}

test('an error of one row among several names the row and its place', async () => {
  const node = await items()
  const cases: readonly (readonly [row: string, error: string | RegExp, token: string])[] = [
    ['(22, NULL, 1)', "NOT NULL constraint violation: column 'name' cannot be NULL (row 2)", '22'],
    ["(22, 'b', -1)", /^CHECK constraint violation: .* \(row 2\)$/, '22'],
    [
      "(22, 'tea', 1)",
      "Unique constraint violation: value 'tea' already exists in column 'name' (row 2)",
      '22',
    ],
    ["(1, 'b', 1)", "Primary key violation: value '1' already exists in column 'id' (row 2)", '1'],
    ["(22, 'b', 'cheap')", /^invalid input syntax for type DECIMAL\(6, 2\): "cheap" \(row 2\)$/, "'cheap'"],
    ["(22, 'b', 12345.5)", 'numeric field overflow (row 2)', '12345.5'],
    ["(22, 'b', true)", 'cannot cast type BOOLEAN to DECIMAL(6, 2) (row 2)', 'true'],
  ]
  for (const [row, error, token] of cases) {
    const [message, shown, statement] = await failure(node, `INSERT INTO items VALUES (20, 'a', 1), ${row}`)
    if (typeof error === 'string') assert.equal(message, error)
    else assert.match(message, error)
    assert.deepEqual([shown, statement], [token, 1], row)
  }
  // With only one row, no row number is reported.
  const alone = await failure(node, 'INSERT INTO items VALUES (30, NULL, 1)')
  assert.deepEqual(alone, ["NOT NULL constraint violation: column 'name' cannot be NULL", '30', 1])
  // These rows do not appear in the statement's text.
  const copied = await failure(node, 'INSERT INTO items SELECT id + 1, name, price FROM items')
  assert.deepEqual(copied.slice(0, 2), [
    "Unique constraint violation: value 'tea' already exists in column 'name'",
    '',
  ])
  assert.deepEqual(await node.rows('SELECT id FROM items'), [[1]])
})

test('a statement that is never executed is refused before those in front of it are', async () => {
  const node = await items()
  const insert = "INSERT INTO items VALUES (9, 'x', 1)"
  const view = await failure(node, `${insert}; CREATE MATERIALIZED VIEW v AS SELECT 1`)
  assert.deepEqual(view, ['CREATE MATERIALIZED VIEW is not supported', 'CREATE', 2])
  const savepoint = await failure(node, `BEGIN; ${insert}; SAVEPOINT s; COMMIT`)
  assert.deepEqual([savepoint[0], savepoint[2]], ['SAVEPOINT in a request is not supported', 3])
  assert.deepEqual(await node.rows('SELECT id FROM items'), [[1]])
})

test('an error between BEGIN and COMMIT names the statement that failed', async () => {
  const node = await items()
  const first = "UPDATE items SET price = 1; INSERT INTO items VALUES (2, 'cup', 1)"
  for (const [statement, error] of [
    ['UPDATE items SET price = 1 / 0 WHERE id = 1', 'division by zero'],
    ['UPDATE items SET price = 1 / (price - 1)', 'division by zero'],
    ["INSERT INTO items VALUES (3, 'pot', 1), (4, 'tea', 1)", /'tea' already exists .* \(row 2\)$/],
    ['DELETE FROM nothing', /^Table 'nothing' not found/],
    ['CREATE TABLE items (id INT PRIMARY KEY)', /already exists/],
    ['USE default', /^USE NAMESPACE cannot run inside/],
  ] as const) {
    const [message, , number] = await failure(node, `SELECT 1; BEGIN; ${first}; ${statement}; COMMIT`)
    if (typeof error === 'string') assert.equal(message, error)
    else assert.match(message, error)
    assert.equal(number, 5, statement)
  }
  assert.deepEqual(await node.rows('SELECT id, price FROM items WHERE price > 3'), [
    [1, { units: 350n, scale: 2 }],
  ])
})

test('an ambiguous column in an upsert has its position', async () => {
  const node = await items()
  for (const value of ['(SELECT price)', 'price']) {
    const text = `INSERT INTO items VALUES (1, 'tea', 1) ON CONFLICT (id) DO UPDATE SET price = ${value}`
    const { error } = await node.answer(text, [], {}, { dialect: 'postgres' })
    assert.ok(error?.kind === 'sql' && error.failure.code === 'AMBIGUOUS_NAME', text)
    assert.equal(sourcePositionOf(text, error.failure.at).offset, text.lastIndexOf('price'), text)
  }
})

test('an insert that runs in batches counts its rows from the first', async (t) => {
  t.after(lowerLimits({ sqlChangedRows: 20, sqlCommitRows: 40 }))
  for (const node of [await items(), new SqlNode()]) {
    await node.rows(ITEMS.replace('TABLE', 'TABLE IF NOT EXISTS'))
    const text = "INSERT INTO items SELECT g + 1, 'n' || g, 90 - g FROM generate_series(1, 100) g"
    assert.match((await failure(node, text))[0], /^CHECK constraint violation: .* \(row 91\)$/)
  }
})
