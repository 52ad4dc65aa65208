/** Tests of INSERT, UPDATE, DELETE and transactions, as frontends submit them. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ROOT } from '../../api/execute.ts'
import type { ParameterValue, SqlRunResult } from '../../api/sql.ts'
import { kvCommand } from '../../engine/kv/kv-command.ts'
import { limits } from '../../protocol/limits.ts'
import type { Value } from '../../sql/types/value.ts'
import { kvRequest } from '../../testing/engine/kv-requests.ts'
import { RowList, SqlNode } from '../../testing/queries/sql-node.ts'

const PEOPLE = 'CREATE TABLE people (id BIGINT PRIMARY KEY, name TEXT NOT NULL, age INT)'

async function people(...rows: readonly string[]): Promise<SqlNode> {
  const node = new SqlNode()
  await node.rows(PEOPLE)
  if (rows.length > 0) await node.rows(`INSERT INTO people VALUES ${rows.join()}`)
  return node
}

/** Each statement's result, including its rows, followed by the error. */
function resultsOf({ results, error }: SqlRunResult): unknown[] {
  const items = results.map((result): unknown => {
    if (result.kind === 'done') return result.message
    if (result.kind === 'rows') return (result.sink as RowList).rows
    const { verb, count, returned } = result
    return returned === null ? `${verb} ${count}` : [count, (returned.sink as RowList).rows]
  })
  if (error === null) return items
  return [...items, error.kind === 'sql' ? `error: ${error.failure.message}` : error.code]
}

async function run(
  node: SqlNode,
  text: string,
  ...parameters: readonly ParameterValue[]
): Promise<unknown[]> {
  return resultsOf(await node.answer(text, parameters))
}

function names(node: SqlNode): Promise<Value[][]> {
  return node.rows('SELECT id, name, age FROM people')
}

test('INSERT in all its forms', async () => {
  const node = await people()
  const cases: readonly (readonly [string, unknown])[] = [
    ["INSERT INTO people VALUES (1, 'Alice', 30), (2, 'Bob', NULL)", 'insert 2'],
    ["INSERT INTO people (name, id) VALUES ('Car' || 'ol', 1 + 2)", 'insert 1'],
    ["INSERT INTO people VALUES ('4', 'Dan')", 'insert 1'],
    [
      "INSERT INTO people (id, name, age) VALUES (5, 'Eve', DEFAULT) RETURNING id, UPPER(name) AS n",
      [1, [[5, 'EVE']]],
    ],
    ['INSERT INTO people SELECT id + 10, name, age FROM people WHERE age IS NULL AND id < 3', 'insert 1'],
    ["INSERT INTO people SELECT 20, 'count', COUNT(*)::INT FROM people", 'insert 1'],
    ['INSERT INTO people SELECT id + 30, name, 1 FROM people ORDER BY name DESC LIMIT 1', 'insert 1'],
    ["INSERT INTO people SELECT 40, 'one', 1", 'insert 1'],
    [
      "INSERT INTO people VALUES (1, 'again', 1)",
      "error: Primary key violation: value '1' already exists in column 'id'",
    ],
    ["INSERT INTO people VALUES (1, 'x', 1) ON CONFLICT DO NOTHING", 'insert 0'],
    [
      "INSERT INTO people AS p VALUES (1, 'x', 1) ON CONFLICT (id) DO UPDATE SET age = p.age + excluded.age RETURNING age",
      [1, [[31]]],
    ],
    [
      "INSERT INTO people VALUES (1, 'x', 1) ON CONFLICT (id) DO UPDATE SET age = 0 WHERE excluded.age > 5",
      'insert 0',
    ],
    ['INSERT INTO people (id, nam) VALUES (1, 2)', 'error: column "nam" does not exist'],
    ["INSERT INTO people (id) VALUES (50, 'x')", 'error: INSERT has 1 columns but 2 values'],
    ["INSERT INTO people VALUES (50, 'x', 1), (51)", 'error: VALUES lists must all be the same length'],
    ['INSERT INTO people DEFAULT VALUES', "error: NOT NULL constraint violation: column 'id' cannot be NULL"],
    ["INSERT INTO people VALUES ('x', 'x')", 'error: invalid input syntax for type BIGINT: "x"'],
    [
      "INSERT INTO people VALUES (60, 'x') ON CONFLICT (age) DO NOTHING",
      'error: there is no unique constraint on the columns of ON CONFLICT',
    ],
  ]
  for (const [text, expected] of cases) assert.deepEqual(await run(node, text), [expected], text)
  assert.deepEqual(await names(node), [
    [1, 'Alice', 31],
    [2, 'Bob', null],
    [3, 'Carol', null],
    [4, 'Dan', null],
    [5, 'Eve', null],
    [12, 'Bob', null],
    [20, 'count', 6],
    [40, 'one', 1],
    [50, 'count', 1],
  ])
})

test('UPDATE and DELETE by keys and by conditions', async () => {
  const node = await people("(1, 'Alice', 30)", "(2, 'Bob', 40)", "(3, 'Charlie', 50)")
  const cases: readonly (readonly [string, unknown])[] = [
    ["UPDATE people SET name = 'Bobby' WHERE name = 'Bob'", 'update 1'],
    ["UPDATE people SET name = 'Bobby' WHERE name = 'Bobby'", 'update 0'],
    ['UPDATE people SET age = age + 1, id = id + 1 WHERE id >= 2', 'update 2'],
    ['UPDATE people SET age = 1 WHERE id = 99', 'update 0'],
    ["UPDATE people SET age = 1 WHERE id = '1' RETURNING *", [1, [[1, 'Alice', 1]]]],
    ['UPDATE people SET _seq = 1', "error: column '_seq' cannot be set"],
    ['UPDATE people SET age = 1, age = 30 WHERE id = 1', 'update 1'],
    ["DELETE FROM people WHERE id = '3' RETURNING name", [1, [['Bobby']]]],
    ['DELETE FROM people WHERE id = 3', 'delete 0'],
    ['DELETE FROM people WHERE age > 0', 'delete 2'],
    ["INSERT INTO people VALUES (3, 'again', 0)", 'insert 1'],
    ['DELETE FROM people', 'delete 1'],
  ]
  for (const [text, expected] of cases) {
    const [answer] = await run(node, text)
    // RETURNING * shows system columns, too.
    const shown = Array.isArray(answer)
      ? [answer[0], (answer[1] as Value[][]).map((row) => row.slice(0, 3))]
      : answer
    assert.deepEqual(shown, expected, text)
  }
  assert.deepEqual(await node.rows('SELECT id FROM people WHERE _deleted = true'), [[1], [2], [3], [4]])
})

test('parameters stand for any value', async () => {
  const node = await people()
  assert.deepEqual(await run(node, 'INSERT INTO people VALUES ($1, $2, $3)', '42', "o'clock", 7), [
    'insert 1',
  ])
  assert.deepEqual(await run(node, 'UPDATE people SET age = $2 WHERE id = $1', 42, null), ['update 1'])
  assert.deepEqual(await names(node), [[42, "o'clock", null]])
})

test('system tables are written by nobody', async () => {
  const node = await people()
  for (const text of ['DELETE FROM system.tables', 'UPDATE system.jobs SET status = 1']) {
    assert.match(String(await run(node, text)), /^error: .*system/)
  }
})

test('a transaction sees what it did, and does all of it or nothing', async () => {
  const node = await people("(1, 'Alice', 30)")
  const both =
    "BEGIN; INSERT INTO people VALUES (2, 'Bob', 40); UPDATE people SET age = 0 WHERE age > 35; " +
    'SELECT name, age FROM people WHERE age < 35 ORDER BY name DESC; SELECT COUNT(*) FROM people; COMMIT'
  const [begin, ...rest] = await run(node, both)
  assert.match(String(begin), /^Transaction started \(\S+\)$/)
  assert.match(String(rest.pop()), /^Transaction committed \(\S+\)$/)
  assert.deepEqual(rest, [
    'insert 1',
    'update 1',
    [
      ['Bob', 0],
      ['Alice', 30],
    ],
    [[2]],
  ])
  const failing =
    "BEGIN; INSERT INTO people VALUES (3, 'Carol', 1); INSERT INTO people VALUES (2, 'x', 1); COMMIT"
  assert.deepEqual(await run(node, failing), [
    "error: Primary key violation: value '2' already exists in column 'id'",
  ])
  const open = "BEGIN; INSERT INTO people VALUES (3, 'Carol', 1)"
  assert.deepEqual(await run(node, open), [
    'error: Request completed with an open explicit transaction; rolled back automatically',
  ])
  const back = await run(node, 'BEGIN; DELETE FROM people; SELECT COUNT(*) FROM people; ROLLBACK')
  assert.deepEqual(back.slice(1, 3), ['DELETE of 2 row(s), rolled back', [[0]]])
  assert.match(String(back[3]), /^Transaction rolled back/)
  assert.equal((await names(node)).length, 2)
})

test('rows come back by their keys, whatever led to them', async () => {
  const node = await people()
  await node.rows('CREATE INDEX ON people (age)')
  await node.rows("INSERT INTO people VALUES (1, 'c', 3), (2, 'b', 2), (3, 'a', 1), (4, 'x', 9)")
  const select = 'SELECT id FROM people WHERE age < 5'
  const answers = await run(
    node,
    `BEGIN; ${select}; ${select} ORDER BY id DESC; ${select} ORDER BY name; COMMIT`,
  )
  assert.deepEqual(answers.slice(1, 4), [
    [[1], [2], [3]],
    [[3], [2], [1]],
    [[3], [2], [1]],
  ])
  const changed = await run(node, 'UPDATE people SET age = 0 WHERE age < 5 RETURNING id')
  assert.deepEqual(changed, [[3, [[1], [2], [3]]]])
})

test('Q8: a write or a read that is too long for a command goes on in a transaction', async () => {
  const node = await people()
  for (let first = 0; first < 6_000; first += 3_000) {
    const rows = Array.from({ length: 3_000 }, (_none, i) => `(${first + i}, 'x')`)
    await node.rows(`INSERT INTO people VALUES ${rows.join()}`)
  }
  assert.deepEqual(await run(node, 'UPDATE people SET age = 1'), ['update 6000'])
  const { results } = await node.answer(
    'BEGIN; DELETE FROM people WHERE id = 0; SELECT id FROM people; ROLLBACK',
  )
  assert.equal(results[2]?.count, 5_999)
  assert.deepEqual(await run(node, 'DELETE FROM people WHERE id < 2000'), ['delete 2000'])
})

test('Q6: a search that was overtaken is brought up to date', async () => {
  const node = await people("(1, 'Alice', 30)", "(2, 'Bob', 40)", "(3, 'Carol', 40)")
  const { executor } = node
  executor.isHolding = true
  const answer = run(node, 'UPDATE people SET age = 0 WHERE age = 40')
  // First the read barrier of the search, then the write plan.
  while (executor.held === 0) await new Promise(setImmediate)
  executor.release()
  while (executor.held === 0) await new Promise(setImmediate)
  executor.isHolding = false
  const rows = Array.from(
    { length: limits.sqlChangesSince + 1 },
    (_none, i) => `(${100 + i}, 'x', ${i === 5 ? 40 : 1})`,
  )
  await node.rows(`INSERT INTO people VALUES ${rows.join()}`)
  await node.rows('UPDATE people SET age = 41 WHERE id = 2')
  await node.rows("DELETE FROM people WHERE id = 3; INSERT INTO people VALUES (3, 'Carol', 40)")
  executor.release()
  assert.deepEqual(await answer, ['update 2'])
  assert.deepEqual(await node.rows('SELECT id FROM people WHERE age = 0'), [[3], [105]])
})

test('R13: under an idempotency key a statement takes effect once', async () => {
  const node = await people("(1, 'Alice', 30)")
  const { executor } = node
  const optionsOf = () =>
    ({
      session: executor.openSession(),
      consistency: 'linearizable',
      deadlineMs: Number.POSITIVE_INFINITY,
      principal: ROOT,
    }) as const
  const ask = (text: string, key: string): Promise<unknown[]> =>
    new Promise((resolve) => {
      const idempotency = { key: Buffer.from(key), fingerprint: Buffer.from(text) }
      const rows = (columns: ConstructorParameters<typeof RowList>[0]): RowList => new RowList(columns)
      const request = { text, parameters: [], namespace: 'default', idempotency, rows }
      executor.sql.run(request, optionsOf(), (answer) => resolve(resultsOf(answer)))
    })
  const text = 'UPDATE people SET age = age + 1 WHERE id = 1'
  assert.deepEqual(
    [await ask(text, 'a'), await ask(text, 'a'), await ask(text, 'b')],
    [['update 1'], ['update 1'], ['update 1']],
  )
  assert.deepEqual(await names(node), [[1, 'Alice', 32]])
  const anew = 'TRUNCATE TABLE pets; INSERT INTO pets VALUES (1)'
  assert.match(String(await ask(anew, 'd')), /^error: .*pets/)
  await ask('CREATE TABLE pets (id INT PRIMARY KEY)', 'e')
  const [first, repeat] = [await ask(anew, 'd'), await ask(anew, 'd')]
  assert.doesNotMatch(String(first), /error|earlier/)
  assert.deepEqual(repeat, first)
  assert.match(String(await ask('CREATE TABLE pets (id INT PRIMARY KEY)', 'e')), /created/)
  assert.deepEqual(await node.rows('SELECT id FROM pets'), [[1]])
  // The second request arrives while the first is in progress.
  const together = await Promise.all([ask('DROP TABLE pets', 'f'), ask('DROP TABLE pets', 'f')])
  assert.match(String(together), /dropped.*dropped/)
  const begun = { key: Buffer.from('g#b0'), fingerprint: Buffer.from('TRUNCATE TABLE people') }
  await new Promise((resolve) =>
    executor.execute(kvCommand(0, kvRequest({ idempotency: begun })), optionsOf(), resolve),
  )
  assert.match(String(await ask('TRUNCATE TABLE people', 'g')), /UNKNOWN_OUTCOME/)
  assert.deepEqual(await ask(`${text} RETURNING age`, 'c'), [[1, [[33]]]])
  assert.deepEqual(await ask(`${text} RETURNING age`, 'c'), [[1, [[33]]]])
  const transaction = `BEGIN; ${text}; INSERT INTO people VALUES (2, 'Bob', 1); SELECT COUNT(*) FROM people; COMMIT`
  assert.match(String(await ask(transaction, 'e')), /IDEMPOTENCY_REUSED/)
  const committed = await ask(transaction, 'h')
  assert.equal(committed.length, 5)
  assert.deepEqual(await ask(transaction, 'h'), committed)
  await node.rows('DELETE FROM people WHERE id = 2')
  const failing = "INSERT INTO people VALUES (1, 'x', 1)"
  assert.match(String(await ask(failing, 'i')), /already exists/)
  await node.rows('DELETE FROM people')
  assert.deepEqual(await ask(failing, 'i'), ['insert 1'])
})

test('a table without a primary key keeps its rows in the order in which they came', async () => {
  const node = new SqlNode()
  await node.rows("CREATE NAMESPACE pg WITH (compatibility = 'postgresql')")
  await node.rows('CREATE TABLE pg.log (line TEXT, size INT DEFAULT 1)')
  const lines = async (): Promise<string> => (await node.rows('SELECT line FROM pg.log')).join('')
  assert.deepEqual(await run(node, "INSERT INTO pg.log (line) VALUES ('b'), ('a'), ('b'), ('c')"), [
    'insert 4',
  ])
  assert.equal(await lines(), 'babc')
  assert.deepEqual(await run(node, "UPDATE pg.log SET line = 'x' WHERE line = 'b'"), ['update 2'])
  assert.deepEqual(await run(node, 'INSERT INTO pg.log SELECT line, size + 1 FROM pg.log'), ['insert 4'])
  assert.equal(await lines(), 'xaxcxaxc')
  assert.deepEqual(await run(node, "DELETE FROM pg.log WHERE line = 'x' AND size = 1"), ['delete 2'])
  assert.deepEqual(await run(node, "INSERT INTO pg.log VALUES ('z', 1) ON CONFLICT DO NOTHING RETURNING *"), [
    [1, [['z', 1]]],
  ])
  assert.equal(await lines(), 'acxaxcz')
})

test('of rows with one key that come together one is stored', async () => {
  const node = await people()
  const answers = await Promise.all(
    ['a', 'b', 'c'].map((name) => run(node, `INSERT INTO people VALUES (1, '${name}', 1)`)),
  )
  assert.equal(answers.flat().filter((answer) => answer === 'insert 1').length, 1)
  assert.equal((await names(node)).length, 1)
  await Promise.all(
    Array.from({ length: 10 }, () => run(node, "UPDATE people SET age = age + 1 WHERE name <> ''")),
  )
  assert.equal((await names(node))[0]?.[2], 11)
})

test('defaults make ids, times and names', async () => {
  const node = new SqlNode()
  await node.rows(`CREATE TABLE made (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), uuid TEXT DEFAULT UUID_V7(),
    ulid TEXT DEFAULT ULID(), who TEXT DEFAULT CURRENT_USER(), made_at TIMESTAMP DEFAULT NOW(),
    yes BOOLEAN DEFAULT true, n INT)`)
  for (let n = 0; n < 5; n++) await node.rows(`INSERT INTO made (n) VALUES (${n})`)
  const rows = await node.rows('SELECT id, uuid, ulid, who, made_at, yes, n FROM made')
  assert.deepEqual(
    rows.map((row) => row[6]),
    [0, 1, 2, 3, 4],
  )
  for (const column of [1, 2]) {
    const texts = rows.map((row) => String(row[column]))
    assert.deepEqual([...new Set(texts)].sort(), texts)
  }
  const [first] = rows
  assert.match(String(first?.[1]), /^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/)
  assert.match(String(first?.[2]), /^[0-9A-HJKMNP-TV-Z]{26}$/)
  assert.deepEqual([first?.[3], first?.[5]], ['root', true])
  assert.equal(Number(first?.[4]) % 1000, 0)
})

test('Q1: an expression that replicas could not take apart is refused, however its rows are found', async () => {
  const node = await people("(1, 'Alice', 1)")
  const others = Array(99).fill('age').join()
  let nested = 'age'
  for (let level = 0; level < 8; level++)
    nested = `CASE WHEN (${others}, ${nested}) < (${others}, 5) THEN 1 ELSE 0 END`
  for (const where of [`id = 1 AND ${nested} = 1`, `${nested} = 1`]) {
    const [items] = await run(node, `UPDATE people SET age = 2 WHERE ${where}`)
    assert.match(String(items), /error: (an|the) expression/)
  }
  assert.deepEqual(await names(node), [[1, 'Alice', 1]])
})

test('what fails behind the search of another statement is told, too', async () => {
  const node = await people("(1, 'Alice', 1)")
  await node.rows('CREATE TABLE counts (id BIGINT PRIMARY KEY, n INT)')
  const [items] = await run(
    node,
    `BEGIN; DELETE FROM counts WHERE n > 0; INSERT INTO counts SELECT COUNT(*), 1 / 0 FROM people; COMMIT`,
  )
  assert.equal(items, 'error: division by zero')
})

test('a string or NULL in the select list of INSERT … SELECT takes the type of its column', async () => {
  const node = new SqlNode()
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY, day DATE, n INT)')
  const ifAbsent = 'INSERT INTO t SELECT $1, $2, NULL WHERE NOT EXISTS (SELECT 1 FROM t WHERE id = $1)'
  for (const day of ['1970-01-02', '1970-01-03']) await node.rows(ifAbsent, '1', day)
  await node.rows("INSERT INTO t SELECT id + 1, NULL, '7' FROM t")
  await node.rows("INSERT INTO t SELECT p.*, '1970-01-05', q.* FROM (SELECT 3) p, (SELECT 8) q")
  await node.rows("INSERT INTO t SELECT MAX(id) + 1, '1970-01-06', NULL FROM t GROUP BY 2, 3")
  assert.deepEqual(await node.rows('SELECT id, day, n FROM t'), [
    [1, 1, null],
    [2, null, 7],
    [3, 4, 8],
    [4, 5, null],
  ])
  await assert.rejects(node.rows(ifAbsent, '9', 'never'), /invalid input syntax/)
  await assert.rejects(node.rows("INSERT INTO t SELECT 3, NULL, '7'::TEXT"), { code: 'CANNOT_CAST' })
})
