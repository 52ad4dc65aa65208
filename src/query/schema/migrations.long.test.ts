/** Tests of schema changes in transactions, and of rewrites, beyond what PostgreSQL can tell us. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { until } from '../../testing/live/live-node.ts'
import { LiveQueryMirror } from '../../testing/live/mirror.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

/** Sends the statements one by one. Returns the rows of the last, or the SQLSTATE of the first error. */
async function run(session: LocalSession, ...statements: string[]): Promise<string> {
  let last = ''
  for (const statement of statements) {
    const answer = await session.query(statement)
    if ('error' in answer) return answer.error.C ?? ''
    last = answer.rows.join(';')
  }
  return last
}

async function withRows(count: number): Promise<LocalSession> {
  const session = new LocalSession()
  await run(session, 'CREATE TABLE t (id int PRIMARY KEY, v varchar(20))')
  for (let from = 1; from <= count; from += 2_000) {
    const numbers = `generate_series(${from}, ${Math.min(count, from + 1_999)}) n`
    assert.equal(await run(session, `INSERT INTO t SELECT n, n FROM ${numbers}`), '')
  }
  return session
}

test('P21: rollbacks use up neither OIDs nor table ids', async () => {
  const session = new LocalSession()
  const { tables } = session.node.executor.engine
  const create = ['BEGIN', 'CREATE TABLE t (id serial PRIMARY KEY)']
  await run(session, ...create, 'ROLLBACK')
  const { nextOid } = tables.definitions
  for (let round = 0; round < 60; round++) await run(session, ...create, 'ROLLBACK')
  await run(session, 'BEGIN', 'SAVEPOINT s')
  for (let round = 0; round < 60; round++) await run(session, 'CREATE TABLE t (id serial)', 'ROLLBACK TO s')
  assert.equal(await run(session, 'CREATE TABLE t (id serial)', 'COMMIT'), '')
  assert.equal(tables.definitions.nextOid, nextOid)
})

test('P21: a statement may need more OIDs than a block has left', async () => {
  const session = await withRows(0)
  const columns = Array.from({ length: 300 }, (_, at) => `c${at} serial`).join(', ')
  const created = [
    'CREATE TABLE a (id serial)',
    `CREATE TABLE wide (${columns})`,
    'CREATE TABLE b (id serial)',
  ]
  await run(session, 'BEGIN', 'CREATE TABLE first (id serial)')
  await run(new LocalSession(session.node), 'CREATE SEQUENCE after_the_block')
  assert.equal(await run(session, ...created, 'COMMIT'), '')
  assert.equal(await run(session, "SELECT count(DISTINCT oid) FROM pg_class WHERE relkind = 'S'"), '304')
})

test('P21: a type cannot be dropped under an uncommitted column', async () => {
  const session = new LocalSession()
  await run(session, "CREATE TYPE mood AS ENUM ('ok')", 'BEGIN', 'CREATE TABLE t (m mood)')
  const dropped = run(new LocalSession(session.node), 'DROP TYPE mood')
  await until(() => session.node.executor.engine.locks.stats.waiters === 1)
  assert.equal(await run(session, 'COMMIT'), '')
  assert.equal(await dropped, '2BP01')
})

test('P21: the commit writes an audit record for each statement, and a rollback writes none', async () => {
  const session = await withRows(2)
  const change = ['BEGIN', 'CREATE SEQUENCE s', 'CREATE INDEX ON t (v)']
  await run(session, ...change, 'ROLLBACK', ...change, 'COMMIT', 'ALTER TABLE t ALTER v TYPE int USING 1')
  const actions = await session.node.rows('SELECT action FROM system.audit_log')
  assert.deepEqual(actions.flat().sort(), ['ALTER_TABLE', 'CREATE_INDEX', 'CREATE_SEQUENCE', 'CREATE_TABLE'])
})

test('P21: a live query follows a commit that changes its table and its rows', async () => {
  const session = await withRows(1)
  const { node } = session
  const mirror = new LiveQueryMirror()
  const request = { id: 's', connection: 'c', sql: 'SELECT id, v FROM default.t', from: null, lastRows: null }
  node.executor.live.open({ ...request, batchRows: 100 }, node.options(), mirror)
  await until(() => mirror.isComplete)
  await run(session, 'BEGIN', 'CREATE INDEX ON t (v)', "INSERT INTO t VALUES (2, 'new')", 'COMMIT')
  await until(() => mirror.rows.size === 2)
  await run(session, 'BEGIN', 'ALTER TABLE t ADD n int', "INSERT INTO t VALUES (3, 'wider', 3)", 'COMMIT')
  await until(() => mirror.rows.size === 3)
  assert.match(mirror.texts[2] ?? '', /^3,"wider",/)
  await run(session, 'ALTER TABLE t ALTER id TYPE int USING id + 1')
  await until(() => mirror.error !== null)
})

test('P21: a transaction may drop and create an index more often than a table may have indexes', async () => {
  const session = await withRows(1)
  await run(session, 'BEGIN')
  for (let round = 0; round <= limits.sqlIndexes; round++)
    assert.equal(await run(session, 'CREATE INDEX i ON t (v)', 'DROP INDEX i'), '')
})

test('P22: a large table gets unique indexes and other limits without a rewrite, unless values change', async () => {
  const session = await withRows(limits.sqlChangedRows + 1)
  const { id } = session.node.table('t')
  assert.equal(await run(session, 'ALTER TABLE t ALTER v TYPE varchar(3)'), '22001')
  assert.equal(
    await run(session, 'ALTER TABLE t ALTER v TYPE varchar(4)', "UPDATE t SET v = '12345' WHERE id = 1"),
    '22001',
  )
  const same = 'ALTER TABLE t ALTER v TYPE varchar(4) USING v::varchar(4), ALTER id TYPE integer'
  const migration = [
    same,
    'CREATE UNIQUE INDEX ON t (v)',
    'ALTER TABLE t ALTER id TYPE bigint, ALTER v TYPE text',
  ]
  assert.equal(await run(session, 'BEGIN', ...migration, "SELECT id FROM t WHERE v = '4321'"), '4321')
  assert.equal(await run(session, 'COMMIT', "INSERT INTO t VALUES (0, '5001')"), '23505')
  assert.equal(session.node.table('t').id, id)
  const shorter = 'ALTER TABLE t ALTER v TYPE varchar(3) USING v::varchar(3)'
  await run(session, 'DROP INDEX t_v_idx')
  assert.equal(await run(session, shorter, 'SELECT v FROM t WHERE id = 4321'), '432')
})

test('P22: a rewrite with an idempotency key happens once', async () => {
  const session = await withRows(1)
  const idempotency = { key: Buffer.from('k'), fingerprint: Buffer.from('f') }
  const text = 'ALTER TABLE t ALTER id TYPE int USING id * 10'
  const send = () => session.node.answer(text, [], {}, { dialect: 'postgres', idempotency })
  const answers = [...(await Promise.all([send(), send()])), await send()]
  assert.deepEqual(answers.at(-1)?.results, answers[0]?.results)
  assert.equal(await run(session, 'SELECT id FROM t'), '10')
})

test('P22, Q12: an index on a USER table covers all owners, and its failure shows no value', async () => {
  const node = new SqlNode().withBackfill()
  await node.rows('CREATE USER TABLE t (id INT PRIMARY KEY, v TEXT, w TEXT)')
  const [ann, bob] = [new TestAccount('ann', 'user').principal, new TestAccount('bob', 'user').principal]
  for (const user of [ann, bob])
    await node.rowsAs(user, "INSERT INTO t VALUES (1, 'a', 'secret'), (2, 'b', 'secret')")
  const session = new LocalSession(node)
  await run(session, 'BEGIN')
  const refused = JSON.stringify(await session.query('CREATE UNIQUE INDEX ON t (w)'))
  assert(refused.includes('23505') && !refused.includes('secret'), refused)
  assert.equal(await run(session, 'ROLLBACK', 'BEGIN', 'CREATE UNIQUE INDEX ON t (v)', 'COMMIT'), '')
  await assert.rejects(node.rowsAs(bob, "INSERT INTO t VALUES (3, 'b', '')"), { code: 'DUPLICATE_VALUE' })
  assert.equal(await run(session, 'ALTER TABLE t ADD n serial'), '0A000')
})
