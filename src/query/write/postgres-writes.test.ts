/** Tests of writes in the `postgres` dialect that its scripts cannot express. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ParameterValue } from '../../api/sql.ts'
import { LOCAL_RUN } from '../../engine/write-plans/private-context.ts'
import { decodeInputs } from '../../sql/write-format/codec.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'

async function sessionWith(...statements: readonly string[]): Promise<LocalSession> {
  const session = new LocalSession()
  for (const text of statements) assert.equal(await answerOf(session, text), '')
  return session
}

/** The rows, or the SQLSTATE. */
async function answerOf(session: LocalSession, text: string): Promise<string> {
  const answer = await session.query(text)
  return 'error' in answer ? `${answer.error.C}` : answer.rows.join(' ')
}

test('P25: a violation names its constraint, table, column and values', async () => {
  const session = await sessionWith(
    'CREATE TABLE t (id int PRIMARY KEY, "Mail" text NOT NULL, ok boolean CHECK (ok), UNIQUE ("Mail", ok))',
    'ALTER TABLE t RENAME "Mail" TO lower',
    'CREATE UNIQUE INDEX ON t (lower(lower))',
    'ALTER TABLE t RENAME lower TO "Mail"',
    "INSERT INTO t VALUES (1, 'a', true)",
  )
  for (const [row, expected] of Object.entries({
    "1, 'b', true": { C: '23505', n: 't_pkey', D: 'Key (id)=(1) already exists.' },
    "2, 'a', true": { C: '23505', n: 't_Mail_ok_key', D: 'Key ("Mail", ok)=(a, t) already exists.' },
    "2, 'A', true": { C: '23505', n: 't_lower_idx', D: 'Key (lower("Mail"))=(a) already exists.' },
    '2, NULL, true': { C: '23502', c: 'Mail', D: 'Failing row contains (2, null, t).' },
    "2, 'b', false": { C: '23514', n: 't_ok_check', D: 'Failing row contains (2, b, f).' },
  })) {
    const answer = await session.query(`INSERT INTO t VALUES (${row})`)
    assert.ok('error' in answer, row)
    const { M: _message, ...fields } = answer.error
    assert.deepEqual(fields, { s: 'public', t: 't', ...expected })
  }
})

test('P6: a write plan that fails draws nothing, but a rollback does not return values', async () => {
  const session = await sessionWith('CREATE TABLE t (id serial PRIMARY KEY, n int CHECK (n > 0))')
  assert.equal(await answerOf(session, 'INSERT INTO t (n) VALUES (1), (0)'), '23514')
  assert.equal(await answerOf(session, 'BEGIN; INSERT INTO t (n) VALUES (1); ROLLBACK'), '')
  assert.equal(await answerOf(session, 'INSERT INTO t (n) VALUES (1) RETURNING id'), '2')
  await session.query('INSERT INTO t (n) VALUES (1); INSERT INTO t (n) VALUES (lastval())')
  assert.equal(await answerOf(session, 'SELECT n FROM t WHERE id = 4'), '4')
  assert.equal(await answerOf(session, 'INSERT INTO t (n) VALUES (1); SELECT lastval()'), '5')
  assert.equal(await answerOf(new LocalSession(session.node), 'SELECT lastval()'), '55000')
  assert.equal(
    await answerOf(session, "SELECT count(nextval('t_id_seq')) FROM generate_series(1, 5000)"),
    '5000',
  )
  assert.equal(await answerOf(session, "SELECT nextval('t_id_seq')"), '5006')
})

test('P6: an ordinary user draws values only through defaults', async () => {
  const root = await sessionWith(
    "CREATE USER ann WITH PASSWORD 'long enough, 123' ROLE user",
    'CREATE USER TABLE t (id serial PRIMARY KEY)',
    "CREATE VIEW v AS SELECT setval('t_id_seq', 1)",
  )
  const ann = new LocalSession(root.node, { principal: await root.node.principalOf('ann') })
  assert.equal(await answerOf(ann, 'INSERT INTO t DEFAULT VALUES RETURNING id'), '1')
  assert.equal(await answerOf(ann, 'SELECT lastval()'), '1')
  for (const text of [
    "SELECT setval('t_id_seq', 1)",
    "INSERT INTO t VALUES (nextval('t_id_seq'))",
    "CREATE USER TABLE own (id int PRIMARY KEY DEFAULT nextval('t_id_seq'))",
    'SELECT * FROM v',
    'ALTER SEQUENCE t_id_seq RESTART',
    'ALTER TABLE t ADD twice int GENERATED ALWAYS AS (1 / id) STORED',
  ])
    assert.equal(await answerOf(ann, text), '42501', text)
})

test('P1: columns keep their meaning when the other dialect writes them', async () => {
  const session = await sessionWith(
    `CREATE TABLE t (id serial PRIMARY KEY, s varchar(2), n numeric(4, 1), at timestamp(0),
      twice numeric GENERATED ALWAYS AS (2 * n) STORED)`,
    'CREATE UNIQUE INDEX ON t (lower(s) DESC)',
  )
  const { node } = session
  await node.rows("INSERT INTO t (s, n, at) VALUES ('a', 1.25, '2020-01-01 00:00:00.6')")
  assert.equal(await answerOf(session, 'SELECT * FROM t'), '1,a,1.3,2020-01-01 00:00:01,2.6')
  assert.match(await node.message("INSERT INTO t (s) VALUES ('abc')"), /too long/)
  assert.match(await node.message("INSERT INTO t (s) VALUES ('A')"), /t_lower_idx/)
  for (const text of [
    'SHOW INDEXES FROM t',
    'DESCRIBE t',
    'SELECT * FROM information_schema.key_column_usage',
  ])
    assert.equal(await node.message(text), 'rows')
  await node.rows('CREATE TABLE c (id SERIAL PRIMARY KEY, s VARCHAR(2), n NUMERIC)')
  assert.equal(await answerOf(session, "INSERT INTO c (s) VALUES ('abc')"), '22001')
  assert.equal(
    await answerOf(session, 'INSERT INTO c (n) VALUES (1.5) RETURNING pg_typeof(id), n'),
    'bigint,1.5000000000',
  )
})

test('a write by key with typed parameters is one command, without a search', async () => {
  const { node } = await sessionWith(
    'CREATE TABLE t (id int, s varchar(9), n int, PRIMARY KEY (id, s))',
    "INSERT INTO t VALUES (1, 'a', 0)",
  )
  node.executor.isRecording = true
  for (const kind of ['smallint', 'int', 'bigint'] as const) {
    for (const type of [{ kind: 'text' }, { kind: 'text', variant: 'varchar' }] as const) {
      const parameters: ParameterValue[] = [
        { type: { kind }, value: 1 },
        { type, value: 'a' },
      ]
      await node.answer(
        'UPDATE t SET n = n + 1 WHERE id = $1 AND s = $2',
        parameters,
        {},
        { dialect: 'postgres' },
      )
      const [sent, ...others] = node.executor.seen
        .splice(0)
        .filter(({ command }) => command.spec.code !== LOCAL_RUN.code)
      const { keys, found } = decodeInputs(sent?.command.args[2] as Buffer)
      assert.deepEqual([keys.length, found, others], [1, null, []])
    }
  }
})
