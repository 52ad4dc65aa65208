/** Tests of batches, and of transactions with parameters, through /v1/api/sql on one in-process node. */
import assert from 'node:assert/strict'
import { after, before, beforeEach, describe, test } from 'node:test'
import { limits } from '../../../protocol/limits.ts'
import { redactSql } from '../../../sql/parser/redact.ts'
import { type FrontendFixture, openFixture } from '../../../testing/frontends/frontend-fixture.ts'
import { SlowCommands } from '../../stats/slow-commands.ts'
import type { EnvelopeError } from './envelope.ts'

type Item = string | readonly [sql: string, ...params: unknown[]]

interface Answer {
  readonly status: number
  readonly isReplay: boolean
  readonly results: readonly { readonly rows?: unknown[][]; readonly row_count: number }[]
  readonly error: EnvelopeError
}

const DEBIT: Item = ['UPDATE t SET n = n - $1 WHERE id = $2', 3, 1]
const BEFORE = [
  [1, 10],
  [2, 20],
]

let fixture: FrontendFixture

before(async () => {
  fixture = await openFixture()
})
after(() => fixture.close())
beforeEach(() =>
  fixture.sql(`DROP TABLE IF EXISTS t; CREATE TABLE t (id INT PRIMARY KEY, n INT CHECK (n >= 0));
    INSERT INTO t VALUES (1, 10), (2, 20)`),
)

async function post(body: object, headers: Record<string, string> = {}): Promise<Answer> {
  const response = await fetch(`http://127.0.0.1:${fixture.frontends.httpPort}/v1/api/sql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(body),
  })
  const isReplay = response.headers.get('idempotency-replayed') === 'true'
  return { ...((await response.json()) as Answer), status: response.status, isReplay }
}

function batch(items: readonly Item[], headers: Record<string, string> = {}): Promise<Answer> {
  const statements = items.map((item) =>
    typeof item === 'string' ? { sql: item } : { sql: item[0], params: item.slice(1) },
  )
  return post({ statements }, headers)
}

/** The rows of each result, or its count if it has none. */
function shown({ results, error }: Answer): unknown[] {
  assert.equal(error, null)
  return results.map(({ rows, row_count }) => rows ?? row_count)
}

async function table(): Promise<unknown> {
  return shown(await post({ sql: 'SELECT id, n FROM t ORDER BY id' }))[0]
}

describe('a batch', () => {
  test('has one result for each statement, and each sees the changes of the earlier ones', async () => {
    const answer = await batch([
      DEBIT,
      ['UPDATE t SET n = n + $1 -- a comment to the end', 1],
      ['SELECT $1::TEXT;', "'; COMMIT; --"],
      ['INSERT INTO t VALUES ($1, $2) RETURNING n', 3, 30],
      ['INSERT INTO t VALUES ($1, $2) RETURNING n', 4, 40],
      ['SELECT id, n FROM t WHERE n < $1 ORDER BY id', 35],
      ['DELETE FROM t WHERE id = $1', 9],
    ])
    const seen = [
      [1, 8],
      [2, 21],
      [3, 30],
    ]
    assert.deepEqual(shown(answer), [1, 2, [["'; COMMIT; --"]], [[30]], [[40]], seen, 0])
    assert.deepEqual(await table(), [...seen, [4, 40]])
    assert.deepEqual(shown(await batch([])), [])
  })

  const failures: readonly [item: Item, message: RegExp, position?: string][] = [
    [['UPDATE t SET n = $1 WHERE id = 2', -1], /CHECK constraint/],
    ['SELECT 1 / (n - 7) FROM t', /division by zero/],
    ['VALUES (1), (1 / 0)', /division by zero/],
    ['DELETE FROM t WHERE id = 2 RETURNING 1 / (id - 2)', /division by zero/],
    ['SELECT id,\n  nam FROM t', /"nam" does not exist/, '2:3'],
    ['DELETE FROM nowhere', /nowhere/, '1:13'],
    ['SELECT id FROM t WHERE WHERE', /syntax error/, '1:24'],
    [['SELECT $2', 1], /has 2 parameters, but 1 were given/],
    ['COMMIT', /COMMIT cannot run inside a batch/, '1:1'],
    ['ROLLBACK', /ROLLBACK cannot run inside a batch/],
    ['BEGIN', /BEGIN cannot run inside a batch/],
    ["SET wide_statements = 'batches'", /SET cannot run inside a batch/],
    ['DROP TABLE t', /DROP TABLE cannot run inside a batch/],
    ['SAVEPOINT a', /SAVEPOINT cannot run inside a batch/],
    ['SELECT 1; COMMIT', /exactly one statement, but this one contains 2/, '1:11'],
    ['', /contains 0/],
    ['; -- nothing', /contains 0/],
    ['SELECT 1 /* open', /unterminated/i, '1:10'],
    ["SELECT 'open", /unterminated/i, '1:8'],
  ]
  for (const [item, message, position] of failures) {
    test(`changes nothing, and names the statement that failed: ${JSON.stringify(item)}`, async () => {
      const { status, error } = await batch([DEBIT, 'SELECT 1', item, "SELECT 2 -- */ '", DEBIT])
      assert.match(error.message, /^Statement 3 failed: /)
      assert.match(error.message, message)
      const text = typeof item === 'string' ? item : item[0]
      assert.deepEqual([status, error.statement_index, error.details, error.effect], [400, 2, text, 'none'])
      if (position !== undefined) assert.equal(`${error.line}:${error.column}`, position)
      assert.deepEqual(await table(), BEFORE)
    })
  }

  test('is subject to the limits of one request as a whole', async () => {
    const times = (count: number, item: Item): Item[] => Array.from({ length: count }, () => item)
    const cases: readonly [Item[], RegExp][] = [
      [times(limits.sqlStatements, 'SELECT 1'), /10001 elements; the limit is 10000/],
      [times(2, `SELECT '${'x'.repeat(limits.sqlBytes / 2)}'`), /limit sqlBytes/],
      [times(2, ['SELECT 1', ...times(limits.sqlParameters / 2 + 1, '')]), /limit sqlParameters/],
      [times(1_000, `SELECT 1${',1'.repeat(limits.sqlTokens / 2_000)}`), /limit sqlTokens/],
    ]
    for (const [items, message] of cases) {
      const { error } = await batch([DEBIT, ...items])
      assert.match(error.message, message)
      assert.doesNotMatch(error.message, /^Statement/)
      assert.deepEqual([error.statement_index, error.effect], [undefined, 'none'])
    }
    assert.deepEqual(await table(), BEFORE)
  })

  test('is charged for a plan each time that it uses it', async () => {
    const columns = Array.from({ length: 990 }, (_, at) => `c${at} INT`)
    await fixture.sql(`CREATE TABLE wide (id INT PRIMARY KEY, ${columns.join()})`)
    const { error } = await batch(Array(500).fill('SELECT * FROM wide WHERE id = 1'))
    assert.match(error?.message, /limit commandMemoryBytes/)
  })

  test('needs a well-formed body', async () => {
    const cases: readonly [object, RegExp][] = [
      [{ statements: [], sql: 'SELECT 1' }, /together with statements/],
      [{ statements: [], params: [] }, /together with statements/],
      [{ statements: null }, /must contain the string field sql/],
      [{ statements: 'SELECT 1' }, /statements is .*an array/],
      [{ statements: ['SELECT 1'] }, /statements\[0\] is .*an object/],
      [{ statements: [{ sql: 'SELECT 1' }, {}] }, /statements\[1\] must contain the string field sql/],
      [{ statements: [{ sql: 'SELECT 1', args: [] }] }, /one of sql, params$/],
    ]
    for (const [body, message] of cases) {
      const { status, error } = await post(body)
      assert.deepEqual([status, error?.code], [400, 'INVALID_INPUT'])
      assert.match(error.message, message)
    }
  })

  test('takes effect once under an idempotency key, which covers every statement and parameter', async () => {
    const key = { 'idempotency-key': 'once' }
    const items = (id: number): Item[] => [DEBIT, 'SELECT 5', ['SELECT n FROM t WHERE id = $1', id], DEBIT]
    const [first, again] = [await batch(items(1), key), await batch(items(1), key)]
    assert.deepEqual(shown(first), [1, [[5]], [[7]], 1])
    assert.deepEqual([again.results, again.isReplay], [first.results, true])
    const { error } = await batch(items(2), key)
    assert.deepEqual([error.code, error.statement_index], ['IDEMPOTENCY_REUSED', undefined])
    assert.deepEqual(await table(), [[1, 4], BEFORE[1]])
  })

  test('has the privileges of a transaction', async () => {
    await fixture.sql(`CREATE USER ann WITH PASSWORD 'a long password';
      CREATE USER TABLE notes (id INT PRIMARY KEY)`)
    const ann = { authorization: `Basic ${btoa('ann:a long password')}` }
    const note: Item = ['INSERT INTO notes VALUES ($1)', 1]
    const denied = await batch([note, DEBIT, 'SELECT 1'], ann)
    assert.deepEqual([denied.status, denied.error.statement_index], [403, 1])
    const asRoot = "EXECUTE AS USER 'root' (SELECT id FROM notes)"
    const acting = await batch([note, asRoot, 'SELECT 1'], ann)
    assert.deepEqual([acting.status, acting.error.statement_index], [403, 1])
    const audit = await post({ sql: "SELECT COUNT(*) FROM system.audit_log WHERE action LIKE '%DENIED'" })
    assert.deepEqual(shown(audit), [[['1']]])
    const { error } = await batch([note, "EXECUTE AS USER 'ann' (SELECT id FROM notes)", 'SELECT 1'])
    assert.match(error.message, /^Statement 2 failed: EXECUTE AS USER cannot run inside a transaction/)
    assert.deepEqual(shown(await batch([note, 'SELECT id FROM notes'], ann)), [1, [[1]]])
    assert.deepEqual(shown(await batch(['SELECT id FROM notes'])), [[]])
  })

  test('is in the slow log without its literals', async (t) => {
    const noteSql = t.mock.method(SlowCommands.prototype, 'noteSql')
    await batch(["SELECT 'secret' -- why", DEBIT])
    await batch(["SELECT 'open", "SELECT 'secret'"])
    assert.deepEqual(
      noteSql.mock.calls.map((call) => redactSql(call.arguments[0])),
      ['BEGIN; SELECT ? ; UPDATE t SET n = n - $1 WHERE id = $2 ; COMMIT'],
    )
  })
})

describe('parameters of several statements', () => {
  const MOVE = 'UPDATE t SET n = n - $1 WHERE id = $2; UPDATE t SET n = n + $1 WHERE id = $3'

  test('are numbered across a request that is one transaction', async () => {
    shown(await post({ sql: `BEGIN; ${MOVE}; COMMIT;`, params: [4, 1, 2] }))
    assert.deepEqual(await table(), [
      [1, 6],
      [2, 24],
    ])
  })

  test('are refused in any other request, with a pointer to batches', async () => {
    for (const sql of [MOVE, `BEGIN; ${MOVE}`, `${MOVE}; COMMIT`, `BEGIN; COMMIT; BEGIN; ${MOVE}; COMMIT`]) {
      const { error } = await post({ sql, params: [4, 1, 2] })
      assert.equal(error.code, 'PARAMS_WITH_BATCH')
      assert.match(error.hint ?? '', /batch\(\)/)
    }
    assert.deepEqual(await table(), BEFORE)
  })

  test('count once for each statement', async () => {
    const sql = `BEGIN; ${'SELECT 1;'.repeat(1_000)} COMMIT`
    for (const params of [Array(66).fill(0), ['x'.repeat(limits.requestBytes / 999)]]) {
      const { error } = await post({ sql, params })
      assert.match(error.message, /^1000 statements share/)
    }
    assert.equal((await post({ sql, params: Array(65).fill(0) })).status, 200)
  })
})

test('P1: a batch has a dialect and a database, and its idempotency key covers both', async () => {
  const statements = [{ sql: 'UPDATE t SET n = n WHERE id = 1' }]
  const key = { 'idempotency-key': 'dialect' }
  assert.equal((await post({ statements })).results[0]?.row_count, 0)
  assert.equal((await post({ statements, dialect: 'postgres' }, key)).results[0]?.row_count, 1)
  assert.equal((await post({ statements, dialect: 'postgres' }, key)).isReplay, true)
  assert.match((await post({ statements }, key)).error.message, /idempotency key/i)
  assert.equal(
    (await post({ sql: 'SELECT 1', dialect: 'postgres', database: 'none' })).error.sqlstate,
    '3D000',
  )
  assert.match((await post({ statements, dialect: 'mysql' })).error.message, /one of classic, postgres/)
})
