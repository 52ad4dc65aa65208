/** What the transactions of one account can take from, or do to, the other clients of a node. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import type { AccountRole } from '../../engine/accounts/account.ts'
import type { Clock } from '../../lib/clock.ts'
import { limits } from '../../protocol/limits.ts'
import { extendedTest } from '../../testing/extended.ts'
import { eventually } from '../../testing/frontends/frontend-fixture.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { patch } from '../../testing/patch.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { answerText } from '../../testing/postgres/wire-client.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'
import { list } from '../../testing/queries/expensive-queries.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { SqlMemoryPool } from '../runtime/query-memory.ts'
import { transactionMemoryPool } from '../runtime/transaction-memory.ts'

const MiB = 2 ** 20

async function setUp(clock?: Clock) {
  const node = new SqlNode(clock && { clock }).withBackfill()
  const terminated: string[] = []
  let processId = 0
  const connect = (account?: TestAccount) => {
    const terminate = (reason: string): void => void terminated.push(reason)
    const session = new LocalSession(node, {
      processId: ++processId,
      terminate,
      ...(account && { principal: account.principal }),
    })
    return async (text: string): Promise<string> => {
      const answer = await session.query(text)
      return 'error' in answer ? `ERROR ${answer.error.C}` : answerText(answer)
    }
  }
  const root = connect()
  await root("CREATE TABLE notes (id int PRIMARY KEY, v text) WITH (type = 'user')")
  await root('CREATE TABLE t (id int PRIMARY KEY, v text)')
  await root('INSERT INTO t SELECT generate_series(1, 10)')
  const waiters = (count: number) => eventually(() => node.executor.engine.locks.stats.waiters === count)
  return { node, connect, root, waiters, terminated }
}

const account = (name: string, role: AccountRole = 'user'): TestAccount => new TestAccount(name, role)

test('P11: ordinary users can fill only a part of the memory of transactions', () => {
  const pool = transactionMemoryPool()
  const fill = (name: string, role?: AccountRole): void =>
    pool.open(account(name, role).principal).take(limits.sqlUserTransactionsBytes, '')
  fill('ann')
  assert.throws(() => fill('ann'), /limit sqlUserTransactionsBytes/)
  for (let user = 0; user < 5; user++) fill(`user${user}`)
  assert.throws(() => fill('bob'), /limit sqlTransactionsBytes/)
  // The third fits into the reserve.
  for (let count = 0; count < 3; count++) fill('app', 'service')
  assert.throws(() => fill('app', 'service'), /limit sqlTransactionsBytes/)
})

test("P11: a user's write sets and lock waits count toward that user's memory", async () => {
  const { connect, waiters } = await setUp()
  const ann = account('ann')
  const [a, b, c] = [connect(ann), connect(ann), connect(ann)]
  const insert = (id: number): string => `INSERT INTO notes VALUES (${id}, repeat('x', 14000000))`
  for (const [id, ask] of [a, b].entries()) assert.equal(await ask(`BEGIN; ${insert(id)}`), 'INSERT 0 1')
  assert.equal(await c(`BEGIN; ${insert(2)}`), 'ERROR 53200')
  await c('ROLLBACK')
  assert.equal(await connect(account('bob'))(`BEGIN; ${insert(0)}`), 'INSERT 0 1')
  const longInsert = `INSERT INTO notes VALUES (0, '${'x'.repeat(300_000)}')`
  assert.equal(await c(longInsert), 'ERROR 53200')
  await b('ROLLBACK')
  const waiting = c(longInsert)
  await waiters(1)
  await a('ROLLBACK')
  assert.equal(await waiting, 'INSERT 0 1')
})

extendedTest('P11: transactions and lock waits keep little more memory than is counted', async (t) => {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as () => void
  const used = (): number => {
    collect()
    collect()
    const { heapUsed, arrayBuffers } = process.memoryUsage()
    return heapUsed + arrayBuffers
  }
  // A connection opens memory for transactions before it runs a query.
  let pool: SqlMemoryPool | undefined
  t.after(
    patch(SqlMemoryPool.prototype, 'open', (open) => {
      return function (this: SqlMemoryPool, ...how) {
        pool ??= this
        return open.apply(this, how)
      }
    }),
  )
  const { connect, root, waiters } = await setUp()
  const check = async (what: string, hold: () => Promise<unknown>): Promise<void> => {
    const before = used()
    await root('BEGIN')
    await hold()
    const uncounted = used() - before - (pool?.bytes ?? 0)
    assert.ok(uncounted < 6 * MiB, `${what}: ${uncounted / MiB} MiB`)
    await root('ROLLBACK')
  }
  await check('schema changes', () =>
    root(list(600, (n) => `SAVEPOINT s; COMMENT ON TABLE t IS '${n}'`, ';')),
  )
  const statements = [
    'SAVEPOINT #',
    "SAVEPOINT s; SET a.b = '#'",
    'LISTEN #',
    'CREATE TABLE # (id int)',
    'DECLARE # CURSOR FOR SELECT FROM t FOR UPDATE',
  ]
  for (const statement of statements)
    await check(statement, async () => {
      for (let n = 0; n < 15; n++)
        assert.doesNotMatch(
          await root(`${statement.replace('#', `a_name_in_message_${n}`)} --${'x'.repeat(800_000)}`),
          /ERROR/,
        )
    })
  assert.equal(pool?.bytes, 0)
  await check('a lock wait', async () => {
    await root('SELECT * FROM t FOR UPDATE')
    void connect()("BEGIN; UPDATE t SET v = repeat('x', 1500000)")
    await waiters(1)
  })
})

test("P17: an account with too many snapshots loses its own, and not another's", async () => {
  let nowMs = 0
  const { connect, root } = await setUp({
    ...realClock,
    monotonicMs: () => nowMs,
    setTimer: () => ({ cancel() {} }),
  })
  await root('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT * FROM t')
  const ann = account('ann')
  await connect(ann)('INSERT INTO notes VALUES (1), (2)')
  const asks = Array.from({ length: 5 }, () => connect(ann))
  for (const ask of asks) {
    nowMs += 2_000
    await ask('BEGIN')
    for (let n = 0; n < 210; n++)
      await ask(`DECLARE c${n} CURSOR FOR SELECT * FROM notes, generate_series(1, 999); FETCH c${n}`)
  }
  assert.equal(await root('SELECT count(*) FROM t'), '10')
  assert.equal(await asks[0]?.('FETCH c0'), 'ERROR 72000')
})

test('P13: an ordinary user can neither hold nor wait for the exclusive lock of a table that others use', async () => {
  const { connect } = await setUp()
  const [ann, bob] = [connect(account('ann')), connect(account('bob'))]
  const alter = 'ALTER TABLE notes ADD COLUMN extra int'
  await ann('BEGIN')
  assert.equal(await ann(alter), 'ERROR 42501')
  await ann('ROLLBACK')
  await bob('BEGIN; INSERT INTO notes VALUES (1)')
  assert.equal(await ann(alter), 'ERROR 55P03')
  await bob('COMMIT')
  assert.equal(await ann(alter), 'ALTER TABLE')
  const own = "CREATE TABLE own (id int PRIMARY KEY) WITH (type = 'user'); ALTER TABLE own ADD COLUMN n int"
  assert.equal(await ann(own), 'ALTER TABLE')
})

test('P18: an account that is demoted loses its locks', async () => {
  const { connect, root, terminated } = await setUp(realClock)
  const app = account('app', 'service')
  await connect(app)('BEGIN; LOCK t')
  app.change({ role: 'user' })
  await root('SET lock_timeout = 5000')
  assert.equal(await root('DELETE FROM t'), 'DELETE 10')
  assert.deepEqual(terminated, ['because its account has lost privileges'])
})

test('P18: a request that waits for a lock learns that its account was demoted', async () => {
  const { node, root, waiters } = await setUp(realClock)
  const app = account('app', 'service')
  await root('SELECT pg_advisory_lock(2)')
  const text = 'SELECT pg_advisory_lock(1), pg_advisory_lock(2)'
  const answer = node.answer(text, [], { principal: app.principal }, { dialect: 'postgres' })
  await waiters(1)
  app.change({ role: 'user' })
  const { error } = await answer
  await root('SELECT pg_advisory_unlock_all()')
  assert.equal(error?.kind === 'sql' && error.failure.code, 'PRIVILEGES_CHANGED')
})

test('P12: CASCADE drops only the foreign keys of tables that the account may alter', async () => {
  const { connect, root } = await setUp()
  await root("CREATE TABLE child (id int REFERENCES t) WITH (access_level = 'dba')")
  const app = connect(account('app', 'service'))
  for (const change of ['DROP CONSTRAINT t_pkey', 'DROP COLUMN id'])
    assert.equal(await app(`ALTER TABLE t ${change} CASCADE`), 'ERROR 42501')
  assert.equal(await app('ALTER TABLE t RENAME id TO key'), 'ALTER TABLE')
  assert.equal(await root('INSERT INTO child VALUES (11)'), 'ERROR 23503')
})
