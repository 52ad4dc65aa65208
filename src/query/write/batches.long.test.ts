/** Tests of SET wide_statements = 'batches', which splits an oversized write into several. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const ROWS = 2 * limits.sqlChangedRows + 100
const WIDE = "SET wide_statements = 'batches'; "

async function numbers(columns: string, rest = '1'): Promise<SqlNode> {
  const node = new SqlNode()
  await node.rows("CREATE NAMESPACE plain WITH (compatibility = 'postgresql')")
  await node.rows(`CREATE TABLE plain.t (${columns})`)
  for (let from = 0; from < ROWS; from += limits.sqlChangedRows) {
    const count = Math.min(limits.sqlChangedRows, ROWS - from)
    const values = Array.from({ length: count }, (_none, at) => `(${from + at}, ${rest})`)
    await node.rows(`INSERT INTO plain.t VALUES ${values.join()}`)
  }
  return node
}

/** The number of rows that the last statement changed, or its error. */
async function run(node: SqlNode, text: string): Promise<number | string> {
  const { results, error } = await node.answer(text)
  if (error !== null) return error.kind === 'sql' ? error.failure.message : error.code
  const last = results.at(-1)
  return last?.kind === 'changed' ? last.count : String(last?.kind)
}

test('Q8: each row of a wide UPDATE or DELETE is changed once, when the request allows several steps', async () => {
  for (const columns of ['id INT PRIMARY KEY, n INT', 'id INT, n INT']) {
    const node = await numbers(columns)
    const update = 'UPDATE plain.t SET n = n + 1 WHERE n > 0'
    assert.equal(await run(node, WIDE + update), ROWS)
    assert.deepEqual(await node.rows('SELECT MIN(n), MAX(n), COUNT(*) FROM plain.t'), [[2, 2, ROWS]])
    // The setting does not carry over to the next request, which therefore fails as a whole.
    assert.equal(await run(node, `UPDATE plain.t SET n = 5 / (id - ${ROWS - 1})`), 'division by zero')
    assert.equal(await run(node, `${WIDE}DELETE FROM plain.t WHERE id >= 50`), ROWS - 50)
    assert.deepEqual(await node.rows('SELECT COUNT(*), MAX(id) FROM plain.t'), [[50, 49]])
  }
})

test('a wide statement that fails on its way tells what stays done', async () => {
  const node = await numbers('id INT PRIMARY KEY, n INT')
  const bad = ROWS - 10
  assert.equal(
    await run(node, `${WIDE}UPDATE plain.t SET n = 5 / (id - ${bad})`),
    `${2 * limits.sqlChangedRows} row(s) were changed and committed in 2 batch(es) before this error: division by zero`,
  )
  assert.deepEqual(await node.rows('SELECT COUNT(*) FROM plain.t WHERE n = 1'), [[100]])
})

test('a step whose outcome is not known is told as such, with what is surely changed', async () => {
  const node = await numbers('id INT PRIMARY KEY, n INT')
  const { executor } = node
  const execute = executor.execute.bind(executor)
  let changes = 0
  executor.execute = (command, options, done) => {
    const isLost = command.spec === writePlanCommands.changeRows && ++changes === 2
    execute(command, options, (result) => done(isLost ? { ...result, error: 'UNKNOWN_OUTCOME' } : result))
  }
  const { error } = await node.answer(`${WIDE}UPDATE plain.t SET n = 2`)
  const detail = `${limits.sqlChangedRows} row(s) were changed and committed in 1 batch(es) before this error`
  assert.deepEqual(error, { kind: 'cluster', code: 'UNKNOWN_OUTCOME', detail })
  assert.deepEqual(await node.rows('SELECT COUNT(*) FROM plain.t WHERE n = 1'), [[100]])
})

test('each step goes on behind the last one, whatever leads to its rows', async () => {
  const cases = [
    ['k INT, n INT, PRIMARY KEY (n, k)', 'n = 1'],
    ['k INT, n INT', 'k >= 50'],
    ['k INT PRIMARY KEY, n INT', 'k >= 50'],
    ['k INT PRIMARY KEY, n INT, m INT DEFAULT 0, UNIQUE (n, k)', 'n = 1 AND k >= 50'],
  ] as const
  for (const [columns, where] of cases) {
    const node = await numbers(columns)
    const { store } = node.executor
    const pin = store.pin.bind(store)
    let visited = 0
    store.pin = () => {
      const state = pin()
      return {
        ...state,
        walk: (range, visit, ready) => state.walk(range, (row) => ++visited > 0 && visit(row), ready),
      }
    }
    const left = where === 'n = 1' ? 0 : 50
    assert.equal(await run(node, `${WIDE}DELETE FROM plain.t WHERE ${where}`), ROWS - left)
    assert.deepEqual(await node.rows('SELECT COUNT(*) FROM plain.t'), [[left]])
    // Rows are read once by the search that finds too many and once by the batches, plus some index entries.
    assert.ok(visited < 2.5 * ROWS, `${visited} rows for ${columns}`)
  }
})

test('what cannot be done in steps is refused by name', async () => {
  const node = await numbers('id INT PRIMARY KEY, n INT')
  assert.match(
    String(await run(node, `${WIDE}DELETE FROM plain.t RETURNING id`)),
    /^RETURNING in a statement that runs in batches/,
  )
  assert.match(
    String(await run(node, `${WIDE}UPDATE plain.t SET id = id + 1`)),
    /^changing the primary key in/,
  )
  // A transaction never commits in batches.
  assert.equal(await run(node, `${WIDE}BEGIN; DELETE FROM plain.t; SELECT 1 / 0; COMMIT`), 'division by zero')
  assert.match(String(await run(node, "SET wide_statements = 'yes'")), /must be 'refuse' or 'batches'$/)
  assert.deepEqual(await node.rows(`${WIDE}SHOW wide_statements`), [['batches']])
  assert.deepEqual(await node.rows('SELECT COUNT(*) FROM plain.t'), [[ROWS]])
})

test('Q8: a batch continues after the last one, also if its search switches from an index to the table', async () => {
  const node = await numbers('id INT PRIMARY KEY, n INT, gone INT UNIQUE', '1, NULL')
  const update = 'UPDATE plain.t SET n = n + 1 WHERE gone IS NULL'
  assert.match(`${await node.rows(`EXPLAIN ${update}`)}`, /using index/)
  assert.equal(await run(node, WIDE + update), ROWS)
  assert.deepEqual(await node.rows('SELECT MIN(n), MAX(n) FROM plain.t'), [[2, 2]])
})

test('F2: only a trigger that it could fire ends a wide statement between two batches', async () => {
  const node = await numbers('id INT PRIMARY KEY, n INT')
  const session = new LocalSession(node)
  await session.query(`CREATE TABLE child (id int REFERENCES plain.t ON DELETE CASCADE); CREATE TABLE other ();
    CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'`)
  const { executor } = node
  const execute = executor.execute.bind(executor)
  const withNewTrigger = (table: string, text: string): Promise<number | string> => {
    let batches = 0
    executor.execute = (command, ...rest) => {
      const isBatch = [writePlanCommands.changeRows, writePlanCommands.deleteRows].some(
        (spec) => spec === command.spec,
      )
      if (!isBatch || ++batches !== 2) return execute(command, ...rest)
      void session
        .query(`CREATE TRIGGER g AFTER DELETE ON ${table} EXECUTE FUNCTION f()`)
        .then(() => execute(command, ...rest))
    }
    return run(node, WIDE + text)
  }
  assert.equal(await withNewTrigger('other', 'UPDATE plain.t SET n = n + 1'), ROWS)
  assert.match(`${await withNewTrigger('child', 'DELETE FROM plain.t')}`, /in 1 batch.*schema/)
})

test('P20: a batched insert whose query ends while its first batch is in doubt has an unknown outcome', async () => {
  const node = new SqlNode()
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY)')
  const { executor } = node
  const execute = executor.execute.bind(executor)
  executor.execute = (command, options, done) =>
    execute(command, options, (result) => {
      if (command.spec !== writePlanCommands.changeRows) return done(result)
      Object.assign(options, { deadlineMs: 0 })
      setImmediate(() => done({ ...result, error: 'UNKNOWN_OUTCOME' }))
    })
  const insert = `INSERT INTO t SELECT n FROM generate_series(1, ${ROWS}) AS numbers (n)`
  const { error, effect } = await node.answer(WIDE + insert, [], {}, { dialect: 'postgres' })
  assert.deepEqual([error?.kind === 'cluster' && error.code, effect], ['UNKNOWN_OUTCOME', 'unknown'])
})

test('a schema change between two batches does not invite a retry, which would repeat the committed ones', async () => {
  const cases = [
    ['UPDATE plain.t SET n = n + 1', 'SELECT COUNT(*) FROM plain.t WHERE n = 2'],
    [
      `INSERT INTO plain.t SELECT -n, 2 FROM generate_series(1, ${3 * ROWS}) AS numbers (n)`,
      'SELECT COUNT(*) FROM plain.t WHERE id < 0',
    ],
  ] as const
  for (const [write, count] of cases) {
    const node = await numbers('id INT PRIMARY KEY, n INT')
    const { executor } = node
    const execute = executor.execute.bind(executor)
    let batches = 0
    executor.execute = (command, ...rest) => {
      if (command.spec !== writePlanCommands.changeRows || ++batches !== 2) return execute(command, ...rest)
      void node.rows('ALTER TABLE plain.t ADD COLUMN added INT').then(() => execute(command, ...rest))
    }
    const { error, effect } = await node.answer(WIDE + write, [], {}, { dialect: 'postgres' })
    const committed = await node.rows(count)
    assert.equal(effect, 'partial')
    assert.match(
      error?.kind === 'sql' ? error.failure.message : '',
      new RegExp(`^${committed} row.* in 1 batch.*concurrent schema or privilege change$`),
    )
  }
})
