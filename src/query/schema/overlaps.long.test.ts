/** Tests of transactions and DDL that overlap the job of a schema change, which runs only when a test lets it. */

import assert from 'node:assert/strict'
import { afterEach, describe, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { commandRow, internalCommands } from '../../engine/commands/command-table.ts'
import { IndexBackfill } from '../../services/jobs/index-backfill.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { runLeaderJobs } from '../../testing/leader-jobs.ts'
import { until } from '../../testing/live/live-node.ts'
import {
  lowerLimits,
  lowerRowLimit,
  withoutStoredLocks,
} from '../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

/** Sends the statements one by one. Returns the rows of the last, or the SQLSTATE of the first error. */
type Client = (...statements: string[]) => Promise<string>

const sessions: LocalSession[] = []

// A node renews the lease of open locks on a timer, which would keep the process alive.
afterEach(async () => {
  for (const session of sessions.splice(0)) (await session.connection()).close()
})

class PausedNode extends SqlNode {
  connect(): Client {
    const session = new LocalSession(this)
    sessions.push(session)
    const send: Client = async (text = '', ...rest) => {
      const answer = await session.query(text)
      if ('error' in answer) return `${answer.error.C}`
      return rest.length === 0 ? answer.rows.join(';') : send(...rest)
    }
    return send
  }

  /** Starts a pending change. The function that it returns runs the job to its end, and gives the outcome. */
  async begin(text: string): Promise<() => Promise<string>> {
    const outcome = this.connect()(text)
    await until(() => this.executor.engine.tables.definitions.tables.some(({ pending }) => pending))
    return () => this.runJobs().then(() => outcome)
  }

  /**
   * Lets the statements that were sent get as far as they can, and then applies the job's first commands. The function
   * that it returns applies the next one.
   */
  async runJobs(commands = Number.POSITIVE_INFINITY): Promise<() => void> {
    let applyNext = (): void => {}
    const { executor } = this
    let left = commands
    for (let turn = 0; turn < 50; turn++) await setImmediate()
    runLeaderJobs([new IndexBackfill(executor.engine)], executor.store, {
      leaderTimeMs: Date.now,
      submit: ({ code, args }, done) => {
        applyNext = () =>
          executor.execute({ spec: commandRow(code), database: 0, args }, this.options(), done)
        if (left-- > 0) applyNext()
      },
    }).tick(0)
    await setImmediate()
    return applyNext
  }
}

const BUILD = 'CREATE UNIQUE INDEX CONCURRENTLY ON t (u)'
const BY_INDEX = 'SELECT id, u FROM t WHERE u BETWEEN -9 AND 9 ORDER BY u'

describe('Q18, P21: overlaps', { timeout: 60_000 }, () => {
  async function setUp(...more: string[]): Promise<{ node: PausedNode; run: Client }> {
    const node = new PausedNode({ clock: realClock })
    const run = node.connect()
    const outcome = await run(
      'CREATE TABLE t (id int PRIMARY KEY, u int, v text)',
      'CREATE TABLE p (id int PRIMARY KEY)',
      "INSERT INTO t VALUES (1, 1, 'old'), (2, 2, 'old')",
      'INSERT INTO p VALUES (1), (2)',
      ...more,
    )
    assert.equal(outcome, '')
    return { node, run }
  }

  test('a value that a transaction gave up before it was indexed stays free', async () => {
    const { node, run } = await setUp()
    const finish = await node.begin(BUILD)
    await run('BEGIN', 'UPDATE t SET u = -1 WHERE id = 2', 'SAVEPOINT s')
    await node.runJobs(1)
    assert.equal(await run('INSERT INTO t VALUES (3, 2)', 'ROLLBACK TO s'), '')
    assert.equal(await finish(), '')
    assert.equal(await run(BY_INDEX), '2,-1;1,1')
    const upsert = "INSERT INTO t VALUES (3, 2, 'new') ON CONFLICT (u) DO UPDATE SET v = excluded.v"
    assert.equal(await run('ROLLBACK TO s', upsert, 'COMMIT', 'TABLE t'), '1,1,old;2,-1,old;3,2,new')
  })

  test('a duplicate that the build could not see fails its transaction, and hides no row', async () => {
    const { node, run } = await setUp()
    const finish = await node.begin(BUILD)
    await run('BEGIN', 'SAVEPOINT clean', 'INSERT INTO t VALUES (3, 2)', 'SAVEPOINT duplicate')
    await run('UPDATE t SET u = 3 WHERE id = 3')
    assert.equal(await finish(), '')
    assert.equal(await run(BY_INDEX), '1,1;2,2;3,3')
    assert.equal(await run('ROLLBACK TO duplicate', BY_INDEX), '23505')
    assert.equal(await run('ROLLBACK TO clean', BY_INDEX), '1,1;2,2')
  })

  test('L2: spilled rows that take the values of later batches catch up with an index', async (context) => {
    const { node, run } = await setUp('INSERT INTO t SELECT n, n FROM generate_series(3, 40) n')
    context.after(lowerLimits({ sqlChangedRows: 5, sqlWriteSetBytes: 2_000 }))
    const finish = await node.begin(BUILD)
    assert.equal(await run('BEGIN', 'UPDATE t SET u = u + 7', 'SAVEPOINT s'), '')
    assert.equal(await finish(), '')
    assert.equal(await run(BY_INDEX, 'ROLLBACK TO s', 'INSERT INTO t VALUES (41, 47)'), '23505')
    assert.equal(await run('ROLLBACK TO s', 'INSERT INTO t VALUES (41, 7)', BY_INDEX), '41,7;1,8;2,9')
    assert.equal(await run('COMMIT', 'CHECK DATABASE'), '')
  })

  test('an index does not inherit uncommitted entries of one that failed', async () => {
    const { node, run } = await setUp()
    const finish = await node.begin('ALTER TABLE t ADD UNIQUE (u), ADD CHECK (id > 1)')
    await run('BEGIN', 'INSERT INTO t VALUES (3, 3)')
    assert.equal(await finish(), '23514')
    await run('UPDATE t SET u = 4 WHERE id = 3', 'CREATE UNIQUE INDEX ON t (u)')
    assert.equal(await run('INSERT INTO t VALUES (4, 3)', BY_INDEX), '1,1;2,2;4,3;3,4')
  })

  test('a late end of one removal does not forget the entries of another abandoned index', async () => {
    const { node, run } = await setUp('BEGIN', 'CREATE INDEX ON t (v)', 'ROLLBACK')
    const applyEnd = await node.runJobs(1)
    await run('BEGIN', 'CREATE INDEX ON t (u)', 'ROLLBACK')
    applyEnd()
    await run('UPDATE t SET u = u + 2')
    await node.runJobs()
    assert.equal(
      await run('BEGIN', 'CREATE INDEX ON t (v)', 'CREATE INDEX ON t (u)', 'COMMIT', 'CHECK DATABASE'),
      '',
    )
  })

  test('ON CONFLICT can use an index that is newer than the snapshot of its transaction', async () => {
    const { run } = await setUp('BEGIN ISOLATION LEVEL REPEATABLE READ')
    await run('TABLE t', 'ALTER TABLE t ADD UNIQUE (u)')
    const upsert = "INSERT INTO t VALUES (3, 2) ON CONFLICT (u) DO UPDATE SET v = 'new'"
    assert.equal(await run(upsert, 'COMMIT', 'TABLE t'), '1,1,old;2,2,new')
  })

  test('NOT NULL has its own SQLSTATE while it is being validated', async () => {
    const { node, run } = await setUp()
    const finish = await node.begin('ALTER TABLE t ALTER u SET NOT NULL')
    assert.deepEqual([await run('INSERT INTO t VALUES (3)'), await finish()], ['23502', ''])
  })

  test('a large write is planned again if its table is dropped while it waits', async (context) => {
    const { node, run } = await setUp(
      'INSERT INTO t SELECT generate_series(3, 20)',
      'BEGIN',
      'DELETE FROM t WHERE id = 1',
    )
    context.after(lowerRowLimit())
    context.after(withoutStoredLocks())
    const large = node.connect()('UPDATE t SET u = 0 WHERE id > 1')
    await until(() =>
      node.executor.engine.locks.holders().some(({ waiting }) => waiting?.mode === 'exclusive'),
    )
    assert.equal(await run('DROP TABLE t', 'COMMIT'), '')
    assert.equal(await large, '42P01')
  })

  test('the removal of an index does not fail a repeatable read transaction', async () => {
    const { node, run } = await setUp('BEGIN ISOLATION LEVEL REPEATABLE READ')
    assert.equal(await run('TABLE t', 'SAVEPOINT s', 'ALTER TABLE t ADD UNIQUE (v)'), '23505')
    await run('ROLLBACK TO s')
    await node.runJobs()
    assert.deepEqual(node.table('t').indexes, [])
    const writes = ['UPDATE t SET v = id', 'SELECT FROM t FOR UPDATE', 'ALTER TABLE t ADD UNIQUE (v)']
    assert.equal(await run(...writes, 'COMMIT', "SELECT id FROM t WHERE v = '2'"), '2')
  })

  test('a cascade does not write rows that the snapshot of its transaction cannot read', async () => {
    const { node, run } = await setUp(
      'CREATE TABLE c (a int, p int REFERENCES p ON DELETE SET NULL, b int)',
      'INSERT INTO c VALUES (7, 1, 8)',
    )
    await run('BEGIN ISOLATION LEVEL REPEATABLE READ', 'SELECT 1')
    await node.connect()('ALTER TABLE c DROP a')
    assert.equal(await run('DELETE FROM p', 'TABLE c'), '40001')
  })

  test('a rewrite waits for the validation of a key that references its table', async () => {
    const { node, run } = await setUp()
    const finish = await node.begin('ALTER TABLE t ADD FOREIGN KEY (id) REFERENCES p')
    const rewritten = run('BEGIN', 'ALTER TABLE p ALTER id TYPE int USING id + 10')
    assert.deepEqual([await finish(), await rewritten], ['', '23503'])
  })

  test('a drop waits for the job of a table that it reaches', async () => {
    const { node, run } = await setUp("CREATE TYPE mood AS ENUM ('ok')", 'ALTER TABLE t ADD m mood')
    const finish = await node.begin('ALTER TABLE t ADD FOREIGN KEY (id) REFERENCES p')
    const drops = [run('DROP TABLE p'), node.connect()('BEGIN', 'DROP TYPE mood CASCADE', 'COMMIT')]
    assert.deepEqual(await Promise.all([finish(), ...drops]), ['', '2BP01', ''])
  })

  test('a transaction obeys a NOT VALID key whose index is being built', async () => {
    const { node, run } = await setUp()
    const finish = await node.begin('ALTER TABLE t ADD FOREIGN KEY (u) REFERENCES p NOT VALID')
    assert.equal(await run('BEGIN', 'INSERT INTO t VALUES (3, 3)'), '23503')
    const deleted = run('ROLLBACK', 'BEGIN', 'DELETE FROM p')
    assert.deepEqual([await finish(), await deleted], ['', '23503'])
  })

  test('a rewrite validates a key that references a generated column', async () => {
    const { run } = await setUp(
      'CREATE TABLE g (a int, b int UNIQUE GENERATED ALWAYS AS (a) STORED)',
      'CREATE TABLE c (b int REFERENCES g (b))',
      'INSERT INTO g VALUES (1); INSERT INTO c VALUES (1)',
    )
    assert.equal(await run('ALTER TABLE g ALTER a TYPE int USING a + 1'), '23503')
  })

  test('a new object waits only for a job that drops or changes a column that it needs', async () => {
    const { node, run } = await setUp()
    const finish = await node.begin('ALTER TABLE t DROP v, ALTER u TYPE bigint, ADD CHECK (id > 0)')
    assert.equal(await run('CREATE VIEW unaffected AS SELECT id FROM t'), '')
    const outcomes = [
      ['CREATE VIEW a AS SELECT v FROM t'],
      ['BEGIN', 'CREATE VIEW b AS SELECT v FROM t'],
      ['CREATE VIEW unread AS WITH w AS (SELECT 1) SELECT EXISTS (SELECT v FROM t)'],
      ['CREATE SEQUENCE s OWNED BY t.v'],
      [
        'CREATE VIEW c AS SELECT u FROM t',
        "SELECT atttypid FROM pg_attribute WHERE attrelid = 'c'::regclass",
      ],
    ].map((statements) => node.connect()(...statements))
    assert.equal(await finish(), '')
    assert.deepEqual(await Promise.all(outcomes), ['42703', '42703', '42703', '42703', '20'])
  })

  test('a key can become immediate once its deferred checks pass, and never at the end of a job', async () => {
    const { node, run } = await setUp('CREATE TABLE c (id int CONSTRAINT k REFERENCES p INITIALLY DEFERRED)')
    const alter = 'ALTER TABLE c ALTER CONSTRAINT k'
    const writes = ['BEGIN', 'INSERT INTO c VALUES (3)', 'INSERT INTO p VALUES (3)']
    assert.equal(await run(...writes, `${alter} DEFERRABLE`, 'COMMIT'), '')
    const altered = run(`${alter} NOT DEFERRABLE, ADD CHECK (id > 0)`)
    await node.runJobs()
    assert.equal(await altered, '')
    assert.deepEqual(await node.rows('SELECT count(*) FROM system.jobs'), [[0]])
  })

  test('a transaction does not wait for a backfill that its own lock stops', async () => {
    const { run } = await setUp(
      'CREATE TABLE c (a int REFERENCES p, b int); CREATE INDEX i ON c (a, b)',
      'INSERT INTO c VALUES (1)',
      'DROP INDEX i',
    )
    assert.equal(await run('BEGIN', 'LOCK TABLE c', 'ALTER TABLE c ADD n int'), '55P03')
  })

  test('a write draws again if its sequence is set back before it has its locks', async () => {
    for (const reset of ['ALTER SEQUENCE s_id_seq RESTART', "SELECT setval('s_id_seq', 1, false)"]) {
      const { node, run } = await setUp('CREATE TABLE s (id serial)', 'BEGIN')
      const { executor } = node
      const execute = executor.execute.bind(executor)
      executor.execute = (command, options, done) => {
        if (command.spec !== internalCommands.takeLocks) return execute(command, options, done)
        executor.execute = execute
        void node
          .connect()(reset)
          .then(() => execute(command, options, done))
      }
      const insert = 'INSERT INTO s DEFAULT VALUES'
      assert.equal(await run(insert, insert, 'COMMIT', 'TABLE s'), '1;2', reset)
    }
  })

  test('a write that queues behind a waiting reset keeps neither its values nor their locks', async () => {
    const insert = 'INSERT INTO s DEFAULT VALUES'
    for (const [first = '', ...rest] of [
      ['LOCK TABLE s', "SELECT setval('s_id_seq', max(id)) FROM s"],
      ['ALTER SEQUENCE s_id_seq RESTART WITH 2'],
    ]) {
      const { node, run } = await setUp('CREATE TABLE s (id serial PRIMARY KEY)', 'BEGIN', insert)
      const reset = node.connect()('BEGIN', first, ...rest, insert, 'COMMIT')
      await until(() => node.executor.engine.locks.stats.waiters === 1)
      const queued = node.connect()('BEGIN', insert, 'COMMIT')
      await until(() => node.executor.engine.locks.stats.waiters === 2)
      assert.deepEqual(await Promise.all([run('COMMIT'), reset, queued]), ['', '', ''], first)
      assert.equal(await run('TABLE s'), '1;2;3')
    }
  })

  test('new options of a sequence forget no value that another session draws', async () => {
    const { node, run } = await setUp('CREATE SEQUENCE s AS int', 'BEGIN', 'ALTER SEQUENCE s AS bigint')
    const inserted = node.connect()("INSERT INTO t VALUES (3, nextval('s')) RETURNING u")
    await node.runJobs()
    assert.deepEqual([await run('COMMIT'), await inserted, await run("SELECT nextval('s')")], ['', '1', '2'])
  })

  test('a new owner of a sequence does not wait for writes that draw nothing', async () => {
    const { node } = await setUp('CREATE TABLE s (id serial)', 'BEGIN', 'INSERT INTO s VALUES (7)')
    const alter = 'ALTER SEQUENCE s_id_seq OWNED BY NONE'
    assert.equal(await node.connect()('SET lock_timeout = 1', 'BEGIN', alter), '')
  })

  test('a wait for a job obeys lock_timeout, and can be canceled', async () => {
    const { node, run } = await setUp('SET lock_timeout = 1')
    const finish = await node.begin('ALTER TABLE t ADD FOREIGN KEY (id) REFERENCES p')
    const other = node.connect()
    const connection = await sessions.at(-1)?.connection()
    for (const text of ['ALTER TABLE t ADD n int', 'DROP TABLE p', 'DELETE FROM p']) {
      const waiting = other(text)
      await node.runJobs(0)
      connection?.cancel()
      assert.equal(await waiting, '57014', text)
      assert.equal(await run(text), '55P03', text)
    }
    assert.equal(await finish(), '')
  })

  test('O16: a statement that a job has restarted leaves its rows to other writers when it escalates', async (t) => {
    const { node, run } = await setUp(
      'CREATE TABLE wide (id int PRIMARY KEY, u int UNIQUE, v int)',
      'INSERT INTO wide SELECT n, n, 0 FROM generate_series(1, 60) n',
    )
    t.after(lowerLimits({ sqlHolderLocks: 100 }))
    t.after(withoutStoredLocks())
    const waiting = async (count: number): Promise<void> => {
      while ((await run('SELECT count(*) FROM pg_locks WHERE NOT granted')) !== `${count}`)
        await setImmediate()
    }
    const finish = await node.begin('CREATE INDEX CONCURRENTLY ON wide (v)')
    await run('BEGIN', 'SELECT FROM wide WHERE id = 60 FOR UPDATE')
    const large = node.connect()(
      'BEGIN',
      'UPDATE wide SET u = -u FROM (VALUES (0)) m (n) WHERE id > n',
      'COMMIT',
    )
    await waiting(1)
    const small = node.connect()('UPDATE wide SET v = 1 WHERE id = 1')
    await waiting(2)
    assert.equal(await finish(), '')
    await run('COMMIT')
    assert.deepEqual([await large, await small], ['', ''])
    assert.equal(await run('SELECT count(*), sum(v) FROM wide WHERE u < 0'), '60,1')
  })

  test('a wait for a locked backfill fails only if it may be a deadlock', async () => {
    for (const [next, outcome] of [
      ['SELECT', ''],
      ['DELETE FROM t', '55P03'],
    ] as const) {
      const { node, run } = await setUp(
        'CREATE TABLE c (a int REFERENCES p, b int); CREATE INDEX i ON c (a, b)',
        'INSERT INTO c VALUES (1)',
        'DROP INDEX i',
        'BEGIN',
        'LOCK TABLE c',
      )
      const other = node.connect()
      await other('BEGIN', 'DELETE FROM t')
      const altered = other('ALTER TABLE c ADD n int')
      await node.runJobs()
      assert.equal(await run(next, 'COMMIT'), '')
      await node.runJobs()
      assert.equal(await altered, outcome)
    }
  })

  test('a wait for a sequence can time out, and then draws nothing', async () => {
    const { node, run } = await setUp('CREATE SEQUENCE s', 'BEGIN', 'ALTER SEQUENCE s RESTART')
    assert.equal(await node.connect()('SET lock_timeout = 1', "SELECT nextval('s')"), '55P03')
    assert.equal(await run('ROLLBACK', "SELECT nextval('s')"), '1')
    assert.equal(await run('SELECT count(*) FROM pg_locks'), '0')
  })

  test('every way of drawing waits for a restart', async () => {
    const { node, run } = await setUp(
      'CREATE TABLE s (id serial)',
      'BEGIN',
      'ALTER SEQUENCE s_id_seq RESTART',
    )
    const [call, insert] = ["SELECT nextval('s_id_seq')", 'INSERT INTO s DEFAULT VALUES RETURNING id']
    const values = [[call], [insert], ['BEGIN', call], ['BEGIN', insert]].map((it) => node.connect()(...it))
    await until(() => node.executor.engine.locks.stats.waiters === values.length)
    assert.equal(await run(call), '1')
    await run('COMMIT')
    assert.equal(new Set(['1', ...(await Promise.all(values))]).size, 5)
  })
})

test('Q18: no row gets past a NOT VALID check that is added together with an index', async () => {
  const node = new PausedNode({ clock: realClock })
  const run = node.connect()
  await run('CREATE TABLE t (n int)', 'INSERT INTO t VALUES (-1)')
  const altered = node.connect()('ALTER TABLE t ADD CHECK (n > 0) NOT VALID, ADD UNIQUE (n)')
  await until(() =>
    node.executor.engine.tables.definitions.tables.some(({ pending, checks }) => pending ?? checks[0]),
  )
  assert.equal(await run('BEGIN', 'INSERT INTO t VALUES (-2)'), '23514')
  await node.runJobs()
  assert.equal(await altered, '')
})
