/** Tests of SQL authorization by role. */

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ExecuteOptions } from '../api/execute.ts'
import { type AccountRole, ROLES } from '../engine/accounts/account.ts'
import { TestAccount } from '../testing/queries/accounts.ts'
import { SqlNode } from '../testing/queries/sql-node.ts'

const ACCOUNTS = Object.fromEntries(ROLES.map((role) => [role, new TestAccount(`a_${role}`, role)]))

function accountOf(role: AccountRole): TestAccount {
  return ACCOUNTS[role] as TestAccount
}

/** Returns '' on success, or else the error message. */
async function tryAs(
  node: SqlNode,
  { principal }: TestAccount,
  text: string,
  options: Partial<ExecuteOptions> = {},
): Promise<string> {
  const { error } = await node.answer(text, [], { principal, ...options })
  if (error === null) return ''
  return error.kind === 'sql' ? error.failure.message : error.code
}

async function nodeWithTables(): Promise<SqlNode> {
  const node = new SqlNode()
  for (const level of ['public', 'private', 'restricted', 'dba']) {
    await node.rows(`CREATE TABLE ${level}_t (id INT PRIMARY KEY, n INT) WITH (ACCESS_LEVEL = '${level}')`)
    await node.rows(`INSERT INTO ${level}_t VALUES (1, 1)`)
  }
  await node.rows("CREATE TABLE empty (id INT PRIMARY KEY, n INT) WITH (ACCESS_LEVEL = 'public')")
  await node.rows('CREATE USER TABLE own (id INT PRIMARY KEY, n INT, gone INT)')
  return node
}

const HIDDEN = 'Requested table is not available'

describe('what roles may do', () => {
  /** Statements, each with what undoes it, and the roles that may run them. */
  const matrix: readonly (readonly [text: string, roles: string, refusal: RegExp])[] = [
    ['SELECT * FROM public_t', 'user service dba system', /^$/],
    ['SELECT * FROM private_t', 'service dba system', /not available/],
    ['SELECT * FROM restricted_t', 'service dba system', /not available/],
    [
      'SELECT * FROM dba_t',
      'dba system',
      /not available|read shared table 'default.dba_t' \(Access Level: Dba\)/,
    ],
    [
      'UPDATE public_t SET n = n + 1',
      'service dba system',
      /Insufficient privileges to write to shared table/,
    ],
    ['DELETE FROM public_t WHERE id = 7', 'service dba system', /write to/],
    ['INSERT INTO public_t VALUES (1, 1) ON CONFLICT DO NOTHING', 'service dba system', /write to/],
    ['DELETE FROM private_t WHERE id = 7', 'service dba system', /not available/],
    ['DELETE FROM dba_t WHERE id = 7', 'dba system', /not available|read/],
    [
      'CREATE SHARED TABLE IF NOT EXISTS s (id INT PRIMARY KEY)',
      'service dba system',
      /create shared tables/,
    ],
    ['ALTER TABLE public_t SET ACCESS LEVEL public', 'service dba system', /alter shared table/],
    ['CREATE INDEX IF NOT EXISTS i ON empty (n)', 'service dba system', /alter shared table/],
    ['ALTER TABLE own ADD COLUMN IF NOT EXISTS more INT', 'user service dba system', /^$/],
    ['ALTER TABLE own ADD COLUMN IF NOT EXISTS least INT DEFAULT -1', 'user service dba system', /^$/],
    ['ALTER TABLE own DROP COLUMN IF EXISTS gone', 'service dba system', /except with ADD COLUMN name type/],
    ['CREATE UNIQUE INDEX IF NOT EXISTS u ON own (n)', 'service dba system', /alter table 'default.own'/],
    ['STORAGE FLUSH TABLE public_t', 'service dba system', /flush tables/],
    [
      'DROP TABLE IF EXISTS gone',
      'dba system',
      /^Admin privileges \(DBA or System role\) required for DROP TABLE$/,
    ],
    ['TRUNCATE public_t', 'dba system', /^Admin privileges/],
    ['CREATE NAMESPACE IF NOT EXISTS n', 'dba system', /^Admin privileges .* namespace operations$/],
    ['ALTER NAMESPACE n SET OPTIONS (a = 1)', 'dba system', /^Admin privileges/],
    ['DROP NAMESPACE IF EXISTS m', 'dba system', /^Admin privileges/],
    ['DROP STORAGE IF EXISTS s', 'dba system', /^Admin privileges/],
    ['SELECT * FROM system.users', 'dba system', /access system table 'system.users'/],
    ['SHOW TABLES', 'dba system', /^Admin privileges/],
    ['SHOW COLUMNS FROM public_t', 'dba system', /^Admin privileges/],
    ['DESCRIBE public_t', 'dba system', /^Admin privileges/],
    ['EXPLAIN SELECT * FROM public_t', 'dba system', /^Admin privileges .* EXPLAIN commands$/],
    ["SET timezone = 'UTC'", 'dba system', /^Admin privileges/],
    ["SET wide_statements = 'batches'", 'user service dba system', /^$/],
    ['USE default', 'user service dba system', /^$/],
    ['BEGIN; SELECT n FROM public_t WHERE id = 1; COMMIT', 'user service dba system', /^$/],
    ['BEGIN; DELETE FROM public_t WHERE id = 7; COMMIT', 'service dba system', /write to/],
  ]

  test('is the same for every statement, alone and behind others', async () => {
    const node = await nodeWithTables()
    for (const role of ROLES) {
      for (const [text, roles, refusal] of matrix) {
        const isFree = roles.split(' ').includes(role)
        for (const whole of [text, `SELECT 1; ${text}`]) {
          const said = await tryAs(node, accountOf(role), whole)
          assert.equal(said === '', isFree, `${role}: ${whole}: ${said}`)
          if (!isFree) assert.match(said, refusal, `${role}: ${whole}`)
        }
      }
    }
  })

  test('a new column of a user neither tells of the rows of others nor keeps them from writing', async () => {
    const node = await nodeWithTables()
    await node.rows('INSERT INTO own (id, n) VALUES (1, 42)')
    for (const column of [
      'INT CHECK (n <> 42)',
      'INT CHECK (n <> 41)',
      'INT UNIQUE',
      'INT NOT NULL',
      "INT DEFAULT CASE WHEN CURRENT_USER() = 'a_user' THEN 1 ELSE 1 / 0 END",
    ]) {
      const said = await tryAs(node, accountOf('user'), `ALTER TABLE own ADD COLUMN c ${column}`)
      assert.match(said, /alter table 'default.own' except with/, column)
    }
  })

  test('is judged before anything of a request is done, in every part of a query', async () => {
    const node = await nodeWithTables()
    const service = accountOf('service')
    assert.match(
      await tryAs(node, service, 'INSERT INTO public_t VALUES (2, 2); CREATE NAMESPACE x'),
      /Admin/,
    )
    assert.match(
      await tryAs(node, service, 'DELETE FROM public_t; USE system; SELECT * FROM users'),
      /access system/,
    )
    assert.deepEqual(await node.rows('SELECT id FROM public_t'), [[1]])
    for (const text of [
      'SELECT * FROM (SELECT * FROM system.users) AS u',
      'SELECT 1 WHERE 1 IN (SELECT 1 FROM system.users)',
      'SELECT n FROM public_t JOIN system.users ON TRUE',
      'WITH u AS (SELECT * FROM system.users) SELECT * FROM u',
      'INSERT INTO public_t SELECT 1, 2 FROM system.users',
      'TABLE system.users',
    ]) {
      assert.match(await tryAs(node, service, text), /access system table/, text)
    }
  })

  test('a WITH name hides a table only where it is in scope', async () => {
    const node = await nodeWithTables()
    const { principal } = accountOf('user')
    const own = 'private_t AS (SELECT 7 AS n)'
    const read = 'SELECT n FROM private_t'
    for (const text of [
      `WITH ${own} ${read}`,
      `WITH "PRIVATE_T" AS (SELECT 7 AS n) ${read}`,
      `WITH ${own} SELECT n FROM "Private_T"`,
      `WITH ${own}, b AS (${read}) TABLE b`,
      `WITH RECURSIVE b AS (${read}), ${own} TABLE b`,
      `WITH RECURSIVE private_t AS (SELECT 7 AS n UNION ${read}) ${read}`,
      `WITH ${own} SELECT (WITH private_t AS (${read}) ${read})`,
      `WITH ${own} SELECT (WITH b AS (${read}), private_t AS (SELECT 8 AS n) TABLE b)`,
      `WITH ${own} SELECT 7 UNION ${read} LIMIT (${read})`,
      `WITH ${own} SELECT b.n FROM public_t, LATERAL (${read}) b`,
    ]) {
      assert.deepEqual(await node.rowsAs(principal, text), [[7]], text)
    }
    for (const text of [
      `WITH private_t AS (${read}) ${read}`,
      `WITH b AS (${read}), ${own} TABLE b`,
      `WITH ${own} SELECT n FROM default.private_t`,
      `WITH unused AS (${read}) SELECT 1`,
      `SELECT * FROM (WITH ${own} ${read}) a, private_t`,
      `SELECT (WITH ${own} ${read}), (${read})`,
      `(WITH ${own} ${read}) UNION ${read}`,
      `WITH b AS (WITH ${own} ${read}) ${read}`,
      `WITH RECURSIVE b AS (WITH private_t AS (${read}) ${read}) TABLE b`,
      'SELECT 1 FROM public_t private_t WHERE EXISTS (TABLE private_t)',
      `SELECT 1 FROM generate_series(1, (${read}))`,
      `SELECT SUM(n) OVER (ROWS (${read}) PRECEDING) FROM public_t`,
      `SELECT COUNT(*) FILTER (WHERE n = ANY (${read})) FROM public_t`,
      `SELECT 1 FROM public_t GROUP BY ROLLUP ((${read}))`,
    ]) {
      assert.equal(await node.message(text, principal), HIDDEN, text)
    }
  })

  test('a denied statement is not planned, because its duration would reveal hidden columns', async (t) => {
    const node = await nodeWithTables()
    const estimates = t.mock.method(node.executor.engine.tables, 'rowsOf').mock
    const text = 'SELECT id FROM private_t WHERE n = 1'
    assert.equal(await tryAs(node, accountOf('user'), text), HIDDEN)
    assert.equal(estimates.callCount(), 0)
    assert.equal(await tryAs(node, accountOf('service'), text), '')
    assert.ok(estimates.callCount() > 0)
  })

  test('an assignment that a later one overrides is authorized, also with a cached plan', async () => {
    const node = await nodeWithTables()
    const text = 'UPDATE own SET n = (SELECT n FROM private_t), n = 1'
    assert.equal(await tryAs(node, accountOf('service'), text), '')
    assert.equal(await tryAs(node, accountOf('user'), text), HIDDEN)
  })

  test('no other error in a statement tells a hidden table from a missing one', async () => {
    const node = await nodeWithTables()
    const { principal } = accountOf('user')
    for (const text of [
      'SELECT * FROM (SELECT nothing) a, private_t',
      'SELECT nothing, (SELECT 1 FROM private_t) FROM public_t',
      'SELECT * FROM missing, private_t',
      'WITH unused AS (TABLE private_t) SELECT 1',
      'INSERT INTO own (nothing) SELECT n FROM private_t',
      'INSERT INTO missing SELECT n FROM private_t',
      'DELETE FROM own WHERE id IN (SELECT n FROM private_t)',
      'UPDATE private_t SET n = 1 FROM own',
      'BEGIN; SELECT * FROM own, private_t; COMMIT',
    ]) {
      const [hidden, missing] = await Promise.all(
        [text, text.replace('private_t', 'privata_t')].map(async (one) => {
          const { error } = await node.answer(one, [], { principal })
          return error?.kind === 'sql' ? [error.failure.message, error.failure.at] : []
        }),
      )
      assert.equal(hidden?.[0], HIDDEN, text)
      assert.deepEqual(missing, hidden, text)
    }
  })

  test('tells a user the same of tables that are hidden and of those that are not there', async () => {
    const node = await nodeWithTables()
    const user = accountOf('user')
    for (const text of [
      'SELECT * FROM private_t',
      'SELECT * FROM privat_t',
      'SELECT * FROM nowhere.private_t',
      'UPDATE privat_t SET n = 1',
      'BEGIN; DELETE FROM privat_t; COMMIT',
    ]) {
      assert.equal(await tryAs(node, user, text), HIDDEN, text)
    }
    assert.match(await tryAs(node, accountOf('service'), 'SELECT * FROM privat_t'), /'privat_t' not found/)
    const listed = async (role: AccountRole): Promise<string> => {
      const text =
        "SELECT table_name FROM information_schema.tables WHERE table_schema <> 'information_schema'"
      return (await node.rowsAs(accountOf(role).principal, text)).flat().join(' ')
    }
    assert.equal(await listed('user'), 'empty own public_t')
    assert.equal(await listed('service'), 'empty own private_t public_t restricted_t')
    assert.match(await listed('dba'), /^dba_t empty own private_t public_t restricted_t .*users/)
  })
})

test('a change of the account counts for the statement that is under way', async () => {
  const node = await nodeWithTables()
  const account = new TestAccount('a', 'service')
  const { execute } = node.executor
  // Makes the change at the time when the reply to a read arrives.
  const changing = async (text: string, change: () => void): Promise<string> => {
    let isChanged = false
    node.executor.execute = (command, options, done) =>
      execute.call(node.executor, command, options, (result) => {
        if (!isChanged) change()
        isChanged = true
        done(result)
      })
    const said = await tryAs(node, account, text)
    node.executor.execute = execute
    return said
  }
  assert.equal(
    await changing('SELECT * FROM private_t WHERE id = 1', () => account.change({ email: 'a@b' })),
    '',
  )
  assert.equal(
    await changing('SELECT * FROM private_t WHERE id = 1', () => account.change({ role: 'user' })),
    HIDDEN,
  )
  account.change({ role: 'service' })
  assert.equal(
    await changing('SELECT COUNT(*) FROM private_t', () => account.change({ role: 'user' })),
    HIDDEN,
  )
  account.change({ role: 'service' })
  const search = 'UPDATE private_t SET n = 9 WHERE n < 9'
  assert.equal(await changing(search, () => account.change({ role: 'user' })), HIDDEN)
  assert.deepEqual(await node.rows('SELECT n FROM private_t WHERE n = 9'), [])
  assert.equal(await changing('SELECT * FROM public_t', () => account.change(null)), 'UNAUTHENTICATED')
  assert.equal(await tryAs(node, account, 'SELECT 1'), 'UNAUTHENTICATED')
})

/** The code of the request's error, or ''. */
async function postgresError(node: SqlNode, text: string, options: Partial<ExecuteOptions> = {}) {
  const { error } = await node.answer(text, [], options, { dialect: 'postgres' })
  return error?.kind === 'sql' ? error.failure.code : (error?.code ?? '')
}

test('P6: a user cannot advance the sequence of a table that it may only read', async () => {
  const node = new SqlNode()
  const { principal } = new TestAccount('ann', 'user')
  const setup = `CREATE SCHEMA ann; CREATE TABLE plans (id serial PRIMARY KEY) WITH (ACCESS_LEVEL = 'public');
    CREATE TABLE codes (code text DEFAULT 'c' || nextval('plans_id_seq')) WITH (ACCESS_LEVEL = 'public');
    CREATE TABLE items (id int GENERATED ALWAYS AS IDENTITY, n int DEFAULT 1) WITH (ACCESS_LEVEL = 'public');
    CREATE TABLE tagged (tags int[]) WITH (ACCESS_LEVEL = 'public'); CREATE INDEX ON tagged USING gin (tags);
    CREATE VIEW drawn AS SELECT nextval('plans_id_seq') AS id`
  assert.equal(await postgresError(node, setup), '')
  for (const text of [
    'CREATE TABLE ann.own (id serial PRIMARY KEY)',
    'CREATE TABLE ann.a (LIKE ann.own INCLUDING ALL); INSERT INTO ann.a DEFAULT VALUES',
    'CREATE TABLE ann.b (LIKE items INCLUDING ALL); INSERT INTO ann.b DEFAULT VALUES',
    'CREATE TABLE ann.c (LIKE plans INCLUDING ALL EXCLUDING DEFAULTS)',
  ])
    assert.equal(await postgresError(node, text, { principal }), '', text)
  for (const text of [
    'CREATE TABLE ann.d (LIKE tagged INCLUDING INDEXES)',
    'CREATE TABLE ann.d (LIKE plans INCLUDING DEFAULTS)',
    'BEGIN; CREATE TABLE ann.d (LIKE ann.own, LIKE codes INCLUDING ALL); COMMIT',
    "CREATE TABLE ann.d (id int DEFAULT nextval('plans_id_seq'))",
    'CREATE TABLE ann.d AS SELECT * FROM drawn',
    'INSERT INTO ann.own SELECT * FROM drawn',
    "INSERT INTO ann.own SELECT * FROM nextval('plans_id_seq')",
  ])
    assert.equal(await postgresError(node, text, { principal }), 'NOT_PERMITTED', text)
})

test('P6: a service cannot advance the sequence of a table that only administrators may use', async () => {
  const node = new SqlNode().withBackfill()
  const { principal } = new TestAccount('app', 'service')
  const setup = `CREATE TABLE plans (id serial PRIMARY KEY) WITH (ACCESS_LEVEL = 'dba');
    CREATE TABLE t (id serial PRIMARY KEY, n bigint); INSERT INTO t VALUES (0, 0)`
  assert.equal(await postgresError(node, setup), '')
  const statements = (name: string): string[] => [
    `INSERT INTO t (n) VALUES (nextval('${name}_id_seq'))`,
    `INSERT INTO t (n) VALUES (nextval('${name}' || '_id_seq'))`,
    `BEGIN; UPDATE t SET n = nextval('${name}_id_seq'); COMMIT`,
    `UPDATE t SET n = nextval('${name}' || '_id_seq')`,
    `INSERT INTO t VALUES (0, 0) ON CONFLICT (id) DO UPDATE SET n = nextval('${name}_id_seq')`,
    `INSERT INTO t VALUES (0, 0) ON CONFLICT (id) DO UPDATE SET n = nextval('${name}' || '_id_seq')`,
    `CREATE TABLE u (n bigint DEFAULT nextval('${name}_id_seq'))`,
    `ALTER TABLE t ALTER n SET DEFAULT nextval('${name}_id_seq')`,
    `ALTER TABLE t ADD m bigint DEFAULT nextval('${name}_id_seq')`,
  ]
  for (const text of statements('plans'))
    assert.equal(await postgresError(node, text, { principal }), 'NOT_PERMITTED', text)
  for (const text of statements('t')) assert.equal(await postgresError(node, text, { principal }), '', text)
  // An administrator can still share the sequence through a default.
  assert.equal(await postgresError(node, "ALTER TABLE t ALTER n SET DEFAULT nextval('plans_id_seq')"), '')
  const shared =
    'INSERT INTO t DEFAULT VALUES; ALTER TABLE t ADD x int; CREATE TABLE v (LIKE t INCLUDING ALL)'
  assert.equal(await postgresError(node, shared, { principal }), '')
})
