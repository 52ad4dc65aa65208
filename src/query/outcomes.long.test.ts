/** Tests of the effects of a failed request, of how they are reported, and of the answer to a retry. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { describe, type TestContext, test } from 'node:test'
import type { ExecuteOptions } from '../api/execute.ts'
import type { SqlRunResult } from '../api/sql.ts'
import { commandRow } from '../engine/commands/command-table.ts'
import { errorCodeReply } from '../protocol/reply.ts'
import { IndexBackfill } from '../services/jobs/index-backfill.ts'
import { runLeaderJobs } from '../testing/leader-jobs.ts'
import { TestAccount } from '../testing/queries/accounts.ts'
import { type RowList, SqlNode } from '../testing/queries/sql-node.ts'

const DEBIT = 'UPDATE t SET n = n - 1 WHERE id = 1'
const BEFORE = [
  [1, 1, 'a'],
  [2, 5, 'b'],
]

async function withRows(): Promise<SqlNode> {
  const node = new SqlNode()
  await node.rows(
    `CREATE TABLE t (id INT PRIMARY KEY, n INT, s TEXT); INSERT INTO t VALUES (1, 1, 'a'), (2, 5, 'b')`,
  )
  return node
}

function ask(
  node: SqlNode,
  text: string,
  key = 'k',
  options: Partial<ExecuteOptions> = {},
): Promise<SqlRunResult> {
  const idempotency = { key: Buffer.from(key), fingerprint: createHash('sha256').update(text).digest() }
  return node.answer(text, [], options, { idempotency })
}

/** Runs the leader's validation of pending schema changes, now and after each command. */
function validateRows(t: TestContext, node: SqlNode): void {
  const { executor } = node
  const { engine, store } = executor
  const execute = executor.execute.bind(executor)
  const jobs = runLeaderJobs([new IndexBackfill(engine)], store, {
    leaderTimeMs: Date.now,
    submit: ({ code, args }, done) =>
      execute({ spec: commandRow(code), database: 0, args }, node.options(), done),
  })
  jobs.tick(0)
  t.mock.method(executor, 'execute', (...[command, options, done]: Parameters<typeof execute>) =>
    execute(command, options, (result) => {
      jobs.tick(0)
      setImmediate(done, result)
    }),
  )
}

/** The error's code, the failed statement from 1, and the effect. */
function summary({ error, failed, effect }: SqlRunResult): string {
  if (error === null) return `ok ${effect}`
  return `${error.kind === 'sql' ? error.failure.code : error.code} ${failed + 1} ${effect}`
}

/** Everything that a frontend builds its response from. */
function shown(answer: SqlRunResult): unknown {
  const { results, users, error } = answer
  const failure = error?.kind === 'sql' ? [error.failure.message, error.failure.at] : null
  const contents = results.map((result) => {
    if (result.kind === 'done') return [result.message, result.count]
    const table = result.kind === 'rows' ? result : result.returned
    const columns = table?.columns.map(({ name, type, isKey }) => [name, type.kind, isKey])
    return [result.kind, result.count, columns, (table?.sink as RowList | undefined)?.rows]
  })
  return [summary(answer), failure, users, contents]
}

describe('R16: an error in a result undoes the statement or transaction', () => {
  const big = "REPEAT('x', 12000000 + n)"
  const cases = {
    [`${DEBIT} RETURNING 10 / n`]: 'DIVISION_BY_ZERO 1',
    [`${DEBIT} RETURNING QUOTE_IDENT(s), 1 / n`]: 'DIVISION_BY_ZERO 1',
    'INSERT INTO t VALUES (3, 1), (4, 0) RETURNING 10 / n': 'DIVISION_BY_ZERO 1',
    'DELETE FROM t RETURNING 10 / (n - 5)': 'DIVISION_BY_ZERO 1',
    'INSERT INTO t VALUES (1, 0) ON CONFLICT (id) DO UPDATE SET n = 0 RETURNING 1 / n': 'DIVISION_BY_ZERO 1',
    [`${DEBIT} RETURNING ${Array(6).fill(big)}`]: 'QUERY_TOO_LARGE 1',
    [`${DEBIT} RETURNING REPEAT(CHR(1), 12000000 + n)`]: 'QUERY_TOO_LARGE 1',
    [`BEGIN; ${DEBIT}; SELECT 10 / n FROM t WHERE id = 1; COMMIT`]: 'DIVISION_BY_ZERO 3',
    [`BEGIN; ${DEBIT}; SELECT id FROM t ORDER BY 10 / n; COMMIT`]: 'DIVISION_BY_ZERO 3',
    [`BEGIN; ${DEBIT}; SELECT 1 / (SUM(n) - 5) FROM t; COMMIT`]: 'DIVISION_BY_ZERO 3',
    [`BEGIN; ${DEBIT}; SELECT id FROM t LIMIT -1; COMMIT`]: 'NEGATIVE_LIMIT 3',
    [`BEGIN; ${DEBIT}; SELECT 1; SELECT 1 / FLOOR(RANDOM())::INT; COMMIT`]: 'DIVISION_BY_ZERO 4',
    [`BEGIN; ${DEBIT}; SELECT 1 / (COUNT(*) * 0) FROM system.tables; COMMIT`]: 'DIVISION_BY_ZERO 3',
  }
  for (const [text, wanted] of Object.entries(cases)) {
    test(text.slice(0, 120), async () => {
      const node = await withRows()
      assert.equal(summary(await node.answer(text)), `${wanted} none`)
      assert.deepEqual(await node.rows('SELECT id, n, s FROM t'), BEFORE)
    })
  }

  test('a result that costs too much is refused by the cost meter', async () => {
    const node = await withRows()
    await node.rows("UPDATE t SET s = REPEAT('x', 4000000)")
    const aggregates = Array.from({ length: 40 }, (_, i) => `MAX(s) FILTER (WHERE n > -${i}) IS NULL`)
    const answer = await node.answer(`BEGIN; DELETE FROM t WHERE id = 2; SELECT ${aggregates} FROM t; COMMIT`)
    assert.equal(summary(answer), 'CPU_LIMIT 3 none')
    assert.deepEqual(await node.rows('SELECT COUNT(*) FROM t'), [[2]])
  })
})

test('a SELECT gives the same rows inside a transaction as outside', async () => {
  const node = await withRows()
  await node.rows("INSERT INTO t VALUES (3, 5, NULL), (4, NULL, 'b'), (5, 9, 'é')")
  for (const query of [
    'SELECT DISTINCT n FROM t ORDER BY n DESC NULLS LAST LIMIT 2 OFFSET 1',
    'SELECT DISTINCT ON (s) id FROM t ORDER BY s, id DESC',
    `SELECT s, COUNT(*), AVG(n), STRING_AGG(id::TEXT, '-' ORDER BY id DESC) FROM t
     GROUP BY s HAVING MAX(id) > 1 ORDER BY 1`,
    'SELECT COUNT(DISTINCT n) FILTER (WHERE id > 1), MIN(id), PERCENTILE_CONT(0.5) WITHIN GROUP (ORDER BY n) FROM t',
    "SELECT id, 1.50 * n, INTERVAL '1 day', CASE WHEN id = 1 THEN VERSION() END FROM t WHERE n < 6 ORDER BY s, id",
    'SELECT MAX(n) FROM t WHERE id = 77',
  ]) {
    const { results, error } = await node.answer(`BEGIN; ${query}; COMMIT`)
    assert.equal(error, null)
    assert.ok(results[1]?.kind === 'rows')
    assert.deepEqual((results[1].sink as RowList).rows, await node.rows(query), query)
  }
})

test('R16: an error states the effect of the whole request', async () => {
  const cases = {
    'SELECT 1; SELECT 1 / 0': 'DIVISION_BY_ZERO 2 none',
    [`${DEBIT}; SELECT 1 / 0`]: 'DIVISION_BY_ZERO 2 partial',
    'DELETE FROM t WHERE id = 9; SELECT 1 / 0': 'DIVISION_BY_ZERO 2 none',
    'CREATE NAMESPACE app; SELECT 1 / 0': 'DIVISION_BY_ZERO 2 partial',
    [`BEGIN; ${DEBIT}; INSERT INTO t VALUES (2); COMMIT`]: 'DUPLICATE_KEY 3 none',
    [`BEGIN; ${DEBIT}; ROLLBACK; INSERT INTO t VALUES (2)`]: 'DUPLICATE_KEY 4 none',
    [`BEGIN; ${DEBIT}; COMMIT; INSERT INTO t VALUES (2)`]: 'DUPLICATE_KEY 4 partial',
    [`${DEBIT}; BEGIN; ${DEBIT}`]: 'OPEN_TRANSACTION 2 partial',
  }
  for (const [text, wanted] of Object.entries(cases)) {
    assert.equal(summary(await (await withRows()).answer(text)), wanted, text)
  }
})

describe('R13: a repeat gets the first answer and changes nothing', () => {
  const inserts = Array.from({ length: 400 }, (_, i) => `INSERT INTO t VALUES (${i + 10})`).join(';')
  for (const text of [
    'INSERT INTO t VALUES (3, 3, UUID_V7()::TEXT) RETURNING *, NOW(), RANDOM()',
    'DELETE FROM t RETURNING s',
    `BEGIN; SELECT n FROM t; ${DEBIT}; SELECT RANDOM(); ${DEBIT} RETURNING n; SELECT SUM(n) FROM t; COMMIT`,
    `BEGIN; ${inserts}; COMMIT`,
    `SELECT n, RANDOM() FROM t; ${DEBIT}; BEGIN; ${DEBIT}; SELECT n FROM t; ROLLBACK; ${DEBIT}`,
    'INSERT INTO t (id, n) VALUES (3, 3) RETURNING n; SELECT n FROM t; ALTER TABLE t RENAME COLUMN n TO m',
    'INSERT INTO t (id, n) VALUES (3, 3); DROP TABLE t',
    `CREATE NAMESPACE a; USE a; CREATE TABLE u (id INT PRIMARY KEY); INSERT INTO u VALUES (1);
     DROP NAMESPACE a CASCADE`,
    `CREATE USER TABLE u (id INT PRIMARY KEY); CREATE USER bob PASSWORD 'x';
     EXECUTE AS USER 'bob' (INSERT INTO u VALUES (1) RETURNING id); DROP USER bob`,
  ]) {
    test(text.slice(0, 120), async () => {
      const node = await withRows()
      const first = await ask(node, text)
      const { revision } = node.executor.engine
      const repeat = await ask(node, text)
      assert.equal(summary(first), 'ok applied')
      assert.deepEqual(shown(repeat), shown(first))
      assert.deepEqual(
        [first.isReplay, repeat.isReplay, node.executor.engine.revision],
        [false, true, revision],
      )
    })
  }

  test('also of a request that failed halfway, when the cause is gone', async () => {
    for (const [failing, fix] of [
      ['INSERT INTO t VALUES (2)', 'DELETE FROM t WHERE id = 2'],
      ['BEGIN; SELECT 1; INSERT INTO t VALUES (2); COMMIT', 'DELETE FROM t WHERE id = 2'],
      ['SELECT x FROM t', 'ALTER TABLE t ADD COLUMN x INT'],
      ['ALTER TABLE t DROP COLUMN x', 'ALTER TABLE t ADD COLUMN x INT'],
    ] as const) {
      const node = await withRows()
      const text = `${DEBIT}; ${failing}; ${DEBIT}`
      const first = await ask(node, text)
      await node.rows(fix)
      assert.equal(first.effect, 'partial')
      assert.deepEqual(shown(await ask(node, text)), shown(first))
      assert.deepEqual(await node.rows('SELECT n FROM t WHERE id = 1'), [[0]])
    }
  })

  test('also when the request took away the privileges that it needs', async () => {
    const node = await withRows()
    const account = new TestAccount('sam', 'service')
    const repeat = () => ask(node, `${DEBIT} RETURNING n; ${DEBIT}`, 'k', { principal: account.principal })
    const first = await repeat()
    account.change({ role: 'user' })
    assert.equal(summary(first), 'ok applied')
    assert.deepEqual(shown(await repeat()), shown(first))
  })

  test('a repeat completes a request whose client went away', async () => {
    const node = await withRows()
    const text = `${DEBIT} RETURNING REPEAT(s, 5000); SELECT RANDOM(); ${DEBIT}`
    const session = { ...node.executor.openSession(), closed: true }
    assert.match(summary(await ask(node, text, 'k', { session })), / partial$/)
    assert.equal(summary(await ask(node, text)), 'REPLY_NOT_KEPT 1 applied')
    assert.deepEqual(await node.rows('SELECT n FROM t WHERE id = 1'), [[-1]])
  })

  for (const [text, wanted, checks] of [
    ['ALTER TABLE t ADD COLUMN x INT', 'ok applied', 0],
    ['ALTER TABLE t ADD CHECK (n > 0)', 'ok applied', 1],
    ['ALTER TABLE t DROP COLUMN s, ADD CHECK (n > 1)', 'ROW_BREAKS_CHECK 1 none', 0],
  ] as const) {
    for (const isSent of [true, false]) {
      test(`also if the node died ${isSent ? 'after' : 'before'} it proposed ${text}`, async (t) => {
        const node = await withRows()
        const { executor } = node
        const execute = executor.execute.bind(executor)
        await new Promise((died) => {
          t.mock.method(executor, 'execute', (...[command, options, done]: Parameters<typeof execute>) => {
            if (command.spec.name !== 'internal|schema') execute(command, options, done)
            else if (isSent) execute(command, options, died)
            else died(null)
          })
          void ask(node, text)
        })
        t.mock.restoreAll()
        validateRows(t, node)
        assert.equal(summary(await ask(node, text)), wanted)
        assert.equal(node.table('t').checks.length, checks)
      })
    }
  }

  test('also if both copies of a schema statement run at once', async (t) => {
    const node = await withRows()
    validateRows(t, node)
    const answers = await Promise.all([1, 2].map(() => ask(node, 'ALTER TABLE t ADD CHECK (n > 0)')))
    assert.deepEqual(answers.map(summary), ['ok applied', 'ok applied'])
    assert.equal(node.table('t').checks.length, 1)
  })

  test('but not an answer above 4 KiB', async () => {
    const node = await withRows()
    const sized = (size: number) => `${DEBIT} RETURNING REPEAT(s, ${size})`
    for (const [key, [text, wanted]] of [
      [sized(4000), 'ok applied'],
      [sized(4100), 'REPLY_NOT_KEPT 1 applied'],
      [`BEGIN; ${DEBIT}; SELECT REPEAT('x', 5000); COMMIT`, 'REPLY_NOT_KEPT 1 applied'],
      [`${DEBIT}; SELECT REPEAT('x', 5000)`, 'REPLY_NOT_KEPT 2 applied'],
    ].entries()) {
      assert.equal(summary(await ask(node, text as string, `${key}`)), 'ok applied')
      assert.equal(summary(await ask(node, text as string, `${key}`)), wanted)
    }
    assert.deepEqual(await node.rows('SELECT n FROM t WHERE id = 1'), [[-3]])
  })

  test('a reply that the dedupe table has dropped is not taken for a success', async (t) => {
    const node = await withRows()
    const { executor } = node
    const execute = executor.execute.bind(executor)
    t.mock.method(executor, 'execute', (...[command, options, done]: Parameters<typeof execute>) =>
      execute(command, options, (result) =>
        done(
          command.spec.name === 'internal|once'
            ? { error: null, reply: errorCodeReply('REPLY_NOT_KEPT') }
            : result,
        ),
      ),
    )
    assert.equal(
      summary(await ask(node, `INSERT INTO t VALUES (1); ${DEBIT}`, 'a')),
      'REPLY_NOT_KEPT 1 unknown',
    )
    assert.equal(summary(await ask(node, `${DEBIT} RETURNING n`, 'b')), 'ok applied')
    assert.deepEqual(await node.rows('SELECT n FROM t WHERE id = 1'), [[0]])
  })

  test('and a key that another request has used runs nothing', async () => {
    const node = await withRows()
    await ask(node, DEBIT)
    assert.equal(summary(await ask(node, `SELECT 1; ${DEBIT}`)), 'IDEMPOTENCY_REUSED 1 none')
    assert.deepEqual(await node.rows('SELECT n FROM t WHERE id = 1'), [[0]])
  })
})
