/** Query writes: privileges, limits, concurrent sessions and `classic`. The dialect scripts check their results. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LOCAL_RUN } from '../../engine/write-plans/private-context.ts'
import { eventually } from '../../testing/frontends/frontend-fixture.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const FREE_JOBS = "SELECT id FROM jobs WHERE state = 'new' ORDER BY id FOR UPDATE SKIP LOCKED LIMIT"
const TAKE = "UPDATE jobs SET state = 'done', runs = runs + 1"
const IDIOMS = [
  `${TAKE} WHERE id = (${FREE_JOBS} 1) RETURNING id`,
  `${TAKE} WHERE id IN (${FREE_JOBS} 3) RETURNING id`,
  `WITH next AS (${FREE_JOBS} 2) ${TAKE} FROM next WHERE jobs.id = next.id RETURNING jobs.id`,
]

/** The cells of the result, or the SQLSTATE of the error. */
async function cells(session: LocalSession, text: string): Promise<string[]> {
  const answer = await session.query(text)
  return 'error' in answer ? [`${answer.error.C}`] : answer.rows.flat().map(String)
}

async function withJobs(count: number, session = new LocalSession()): Promise<LocalSession> {
  await session.query(`CREATE TABLE jobs (id text PRIMARY KEY, state text DEFAULT 'new', runs int DEFAULT 0)`)
  await session.query('CREATE INDEX ON jobs (state, id)')
  for (let first = 0; first < count; first += 2_000) {
    const last = Math.min(count, first + 2_000) - 1
    await session.query(
      `INSERT INTO jobs SELECT lpad(n::text, 5, '0') FROM generate_series(${first}, ${last}) n`,
    )
  }
  return session
}

const ROW_LOCKS = "SELECT count(*) FROM pg_locks WHERE locktype = 'tuple'"

test('P15: 32 workers take each job of a queue once', async () => {
  const admin = await withJobs(150)
  const work = async (worker: number): Promise<string[]> => {
    const session = new LocalSession(admin.node, { processId: worker + 2 })
    const taken: string[] = []
    for (let round = 0; ; round++) {
      const isInBlock = worker % 2 === 0
      if (isInBlock) await session.query('BEGIN')
      const ids = await cells(session, IDIOMS[worker % IDIOMS.length] as string)
      const isUndone = isInBlock && round === 1
      if (isInBlock) await session.query(isUndone ? 'ROLLBACK' : 'COMMIT')
      if (ids.length === 0) return taken
      if (!isUndone) taken.push(...ids)
    }
  }
  const taken = (await Promise.all(Array.from({ length: 32 }, (_none, worker) => work(worker)))).flat()
  assert.deepEqual(taken.sort(), await cells(admin, 'SELECT id FROM jobs ORDER BY id'))
  assert.deepEqual(await cells(admin, 'SELECT DISTINCT state, runs FROM jobs'), ['done', '1'])
  assert.deepEqual(await cells(admin, 'SELECT count(*) FROM pg_locks'), ['0'])
})

test('P15: a long queue is neither scanned nor sorted, and only the jobs that are taken are locked', async () => {
  const session = await withJobs(3_000)
  for (const [at, idiom] of IDIOMS.entries()) {
    const plan = (await cells(session, `EXPLAIN ${idiom}`)).join('\n')
    assert.match(plan, /Update \S*jobs.*Limit \d.*Lock \S*jobs for update skip locked/s)
    assert.doesNotMatch(plan, /Sort|about \d{4} rows\n?$/m, plan)
    await session.query('BEGIN')
    const ids = await cells(session, idiom)
    assert.deepEqual([`${ids.length}`], await cells(session, ROW_LOCKS))
    assert.equal(ids.length, [1, 3, 2][at])
    await session.query('ROLLBACK')
  }
})

test('Q8: a statement of the role user that would change too many rows fails, and keeps no locks', async (t) => {
  t.after(lowerLimits({ sqlChangedRows: 50, sqlCommitRows: 200 }))
  const node = new SqlNode()
  await node.rows(`CREATE USER ann WITH PASSWORD 'secret-1';
    CREATE USER TABLE jobs (id TEXT PRIMARY KEY, state TEXT, runs INT DEFAULT 0)`)
  const session = new LocalSession(node, { principal: await node.principalOf('ann') })
  await session.query('INSERT INTO jobs SELECT n::text FROM generate_series(1, 200) n')
  await session.query("INSERT INTO jobs VALUES ('0')")
  const endless = 'WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r)'
  assert.deepEqual(await cells(session, `${endless} INSERT INTO jobs SELECT 'r' || n FROM r`), ['54000'])
  assert.deepEqual(await cells(session, 'UPDATE jobs SET runs = (SELECT 1)'), ['54000'])
  const long = "INSERT INTO jobs SELECT 'l' || n, repeat('x', 1000000) || n FROM r"
  assert.deepEqual(await cells(session, `${endless} ${long}`), ['54000'])
  assert.deepEqual(await cells(session, 'SELECT max(runs), (SELECT count(*) FROM pg_locks) FROM jobs'), [
    '0',
    '0',
  ])
})

test('P15: a statement that is canceled while it waits changes nothing', async () => {
  const holder = await withJobs(2, new LocalSession(new SqlNode({ clock: realClock }).withBackfill()))
  const waiter = new LocalSession(holder.node, { processId: 2 })
  await holder.query('BEGIN')
  await holder.query("SELECT FROM jobs WHERE id = '00001' FOR UPDATE")
  await waiter.query("SET statement_timeout = '20ms'")
  const write = "WITH i AS (INSERT INTO jobs VALUES ('new') RETURNING 1 AS n) UPDATE jobs SET runs = n FROM i"
  assert.deepEqual(await cells(waiter, write), ['57014'])
  await holder.query('COMMIT')
  assert.deepEqual(await cells(holder, 'SELECT runs FROM jobs FOR UPDATE NOWAIT'), ['0', '0'])
})

test('P6: concurrent inserts do not wait for the values that another session only expected to draw', async () => {
  const admin = await withJobs(1)
  await admin.query('CREATE SEQUENCE s')
  const sessions = [2, 3, 4].map((processId) => new LocalSession(admin.node, { processId }))
  for (const session of sessions) await session.query('BEGIN')
  const insert = "INSERT INTO jobs VALUES (nextval('s'), (SELECT 'new')) RETURNING id"
  const ids = await Promise.all(sessions.map((session) => cells(session, insert)))
  assert.deepEqual(ids.flat().sort(), ['1', '2', '3'])
})

test('P13: every table that is read, written or locked is authorized', async () => {
  const node = new SqlNode()
  await node.rows(`CREATE USER 'ann' WITH PASSWORD 'a long password'; CREATE USER 'bob' WITH PASSWORD 'a long password';
    CREATE TABLE open (id INT PRIMARY KEY) WITH (ACCESS_LEVEL = 'PUBLIC'); INSERT INTO open VALUES (1);
    CREATE TABLE secret (id INT PRIMARY KEY) WITH (ACCESS_LEVEL = 'PRIVATE');
    CREATE USER TABLE own (id INT PRIMARY KEY, n INT); CREATE VIEW shown AS TABLE open`)
  const [ann, bob] = [await node.principalOf('ann'), await node.principalOf('bob')]
  for (const text of [
    'SELECT id FROM open FOR KEY SHARE',
    'SELECT id FROM shown FOR UPDATE',
    'DELETE FROM own WHERE id IN (SELECT id FROM open FOR SHARE)',
    'WITH d AS (DELETE FROM open) SELECT 1',
    'WITH open AS (SELECT 1), d AS (DELETE FROM open) DELETE FROM own',
  ])
    assert.match(await node.message(text, ann), /write to shared table 'default.open'/, text)
  for (const text of [
    'UPDATE own SET n = 1 FROM secret',
    'DELETE FROM own USING secret',
    'UPDATE own SET (n) = (TABLE secret)',
    'INSERT INTO own VALUES (1) ON CONFLICT (id) DO UPDATE SET n = (TABLE secret)',
    'DELETE FROM own RETURNING (TABLE secret)',
    'WITH secret AS (TABLE secret) DELETE FROM own',
    'WITH a AS (WITH secret AS (SELECT 1) DELETE FROM own) TABLE secret',
  ])
    assert.equal(await node.message(text, ann), await node.message('TABLE missing', ann), text)
  for (const user of [ann, bob]) await node.rowsAs(user, 'INSERT INTO own VALUES ((SELECT id FROM open), 0)')
  await node.rowsAs(ann, 'UPDATE own SET n = 1 FROM open WHERE open.id = own.id')
  await node.rows("EXECUTE AS USER 'ann' (WITH u AS (UPDATE own SET n = n + 1) SELECT 1)")
  assert.deepEqual(await node.rowsAs(ann, 'SELECT n FROM own, open FOR UPDATE OF own'), [[2]])
  assert.deepEqual(await node.rowsAs(bob, 'SELECT n FROM own FOR UPDATE'), [[0]])
  assert.match(await node.message("EXECUTE AS USER 'ann' (WITH d AS (DELETE FROM open) SELECT 1)"), /SHARED/i)
})

test('P11: classic keeps its row counts and system columns, and a writing query reports its effect', async () => {
  const node = new SqlNode()
  await node.rows(`CREATE TABLE a (id INT PRIMARY KEY, n INT); CREATE TABLE b (id INT PRIMARY KEY, n INT);
    INSERT INTO a VALUES (1, 1), (2, 2); INSERT INTO b VALUES (1, 1), (2, 5)`)
  const { results } = await node.answer('UPDATE a SET n = b.n FROM b WHERE b.id = a.id')
  assert.deepEqual(results, [{ kind: 'changed', verb: 'update', count: 1, returned: null }])
  await node.rows('INSERT INTO a VALUES (1, 3) ON CONFLICT (id) DO UPDATE SET n = n + (SELECT excluded.n)')
  const emptied = await node.answer('WITH d AS (DELETE FROM b) SELECT 1', [], { consistency: 'stale' })
  assert.equal(emptied.effect, 'applied')
  await node.rows(
    'WITH moved AS (DELETE FROM a WHERE n > $1 RETURNING *) INSERT INTO b SELECT * FROM moved',
    0,
  )
  assert.deepEqual(await node.rows('SELECT id, n FROM b'), [
    [1, 4],
    [2, 5],
  ])
  assert.equal((await node.answer('SELECT * FROM b FOR UPDATE')).effect, 'none')
  assert.match((await node.rows('EXPLAIN ANALYZE SELECT * FROM b FOR UPDATE')).join(), /^Lock .* actually/)
  assert.match(
    await node.message('SELECT * FROM system.tables FOR UPDATE'),
    /Cannot lock rows of system table/,
  )
  const generic = await node.rows('EXPLAIN DELETE FROM a USING b WHERE a.id = b.id AND b.n = $1')
  assert.match(generic.join('\n'), /^Delete from "default".a.*Parameters: \$1 INT$/s)
})

/** The cells of the result, and the number of lock commands that the statement has sent. */
async function withCommands(session: LocalSession, text: string): Promise<[string[], number]> {
  const { executor } = session.node
  executor.isRecording = true
  executor.seen.length = 0
  const found = await cells(session, text)
  return [found, executor.seen.filter(({ command }) => command.spec.name === 'internal|lock').length]
}

test('P15: repeated polls of an idle queue take no locks, and find a new job at once', async () => {
  const session = await withJobs(0)
  for (const [id, poll] of [...IDIOMS, `${FREE_JOBS} 1`].entries()) {
    assert.deepEqual(await cells(session, poll), [], poll)
    assert.deepEqual(await withCommands(session, poll), [[], 0], poll)
    await session.query(`INSERT INTO jobs VALUES ('${id}')`)
    assert.deepEqual(await withCommands(session, poll), [[`${id}`], 1], poll)
  }
  assert.deepEqual(await cells(session, 'SELECT runs FROM jobs ORDER BY id'), ['1', '1', '1', '0'])
})

test('P15: a poll of an idle queue waits for LOCK TABLE, and sees what its holder has done', async () => {
  const admin = await withJobs(0)
  const worker = new LocalSession(admin.node, { processId: 2, onLockWait: () => void admin.query('COMMIT') })
  assert.deepEqual(await cells(worker, `${FREE_JOBS} 1`), [])
  await admin.query("BEGIN; LOCK TABLE jobs; INSERT INTO jobs VALUES ('late')")
  assert.deepEqual(await cells(worker, `${FREE_JOBS} 1`), ['late'])
})

test('P15: a repeated poll locks its table and its rows in one command', async () => {
  const session = await withJobs(3)
  await session.query(`BEGIN; ${FREE_JOBS} 2`)
  await session.query('ROLLBACK')
  assert.deepEqual(await withCommands(session, `BEGIN; ${FREE_JOBS} 2`), [['00000', '00001'], 1])
  assert.deepEqual(await cells(session, 'SELECT locktype FROM pg_locks ORDER BY 1'), [
    'relation',
    'tuple',
    'tuple',
  ])
})

test('P15: a write does not read the rows again that its subquery has locked, unless they can change', async () => {
  const session = await withJobs(4)
  const { executor } = session.node
  const localRuns = async (strength: string): Promise<number> => {
    const claim = `${TAKE} WHERE id IN (${FREE_JOBS.replace('UPDATE', strength)} 1) RETURNING runs`
    assert.deepEqual(await cells(session, claim), ['1'])
    assert.deepEqual((await withCommands(session, claim))[0], ['1'])
    return executor.seen.filter(({ command }) => command.spec.name === LOCAL_RUN.name).length
  }
  assert.equal(await localRuns('UPDATE'), 2)
  assert.equal(await localRuns('KEY SHARE'), 4)
})

for (const change of [
  "BEGIN; LOCK TABLE jobs; INSERT INTO jobs VALUES ('0')",
  "BEGIN; LOCK TABLE jobs; INSERT INTO jobs VALUES ('0'); COMMIT",
  "TRUNCATE jobs | INSERT INTO jobs VALUES ('0')",
]) {
  test(`P15: a poll starts again if this comes between its snapshot and its table lock: ${change}`, async () => {
    const admin = await withJobs(1)
    const worker = new LocalSession(admin.node, {
      processId: 2,
      onLockWait: () => void admin.query('COMMIT'),
    })
    const poll = `BEGIN; WITH next AS (${FREE_JOBS} 1) SELECT 'first' UNION ALL SELECT id FROM next`
    assert.deepEqual(await cells(worker, poll), ['first', '00000'])
    await worker.query('ROLLBACK')
    const { executor } = admin.node
    const { execute } = executor
    executor.execute = async (...args) => {
      if (args[0].spec.name === 'internal|lock') {
        executor.execute = execute
        for (const text of change.split('|')) await admin.query(text)
      }
      execute(...args)
    }
    assert.deepEqual(await cells(worker, poll), ['first', '0'])
    assert.deepEqual(await cells(admin, ROW_LOCKS), ['1'])
  })
}

const PARTITIONED = `CREATE TABLE p (id int, part int, n int) PARTITION BY LIST (part);
  CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1); CREATE TABLE p2 PARTITION OF p FOR VALUES IN (2);
  INSERT INTO p VALUES (1, 1, 0)`

test('F23: a write that waits for a row finds it after it has moved to another partition', async () => {
  const mover = new LocalSession()
  const waiter = new LocalSession(mover.node, { processId: 2 })
  await mover.query(PARTITIONED)
  await mover.query('BEGIN; UPDATE p SET part = 2')
  const waiting = cells(waiter, 'UPDATE p SET n = n + 1 WHERE id = 1 RETURNING part, n')
  await eventually(() => mover.node.executor.engine.locks.stats.waiters === 1)
  await mover.query('COMMIT')
  assert.deepEqual(await waiting, ['2', '1'])
})

test('F23: a waiting write also finds a row that is moved by a role with privileges only on a view', async () => {
  const mover = new LocalSession()
  const waiter = new LocalSession(mover.node, { processId: 2 })
  await mover.query(`${PARTITIONED}; CREATE VIEW v AS SELECT * FROM p; CREATE ROLE app;
    GRANT CONNECT ON DATABASE kvorum TO app; GRANT UPDATE ON v TO app`)
  await mover.query('SET ROLE app; BEGIN; UPDATE v SET part = 2')
  const waiting = cells(waiter, 'UPDATE p SET n = n + 1 WHERE id = 1 RETURNING part, n')
  await eventually(() => mover.node.executor.engine.locks.stats.waiters === 1)
  await mover.query('COMMIT')
  assert.deepEqual(await waiting, ['2', '1'])
})

test('F23: concurrent statements that move different rows all succeed', async () => {
  const first = new LocalSession()
  await first.query(`${PARTITIONED}; INSERT INTO p VALUES (2, 1, 0), (3, 1, 0), (4, 1, 0)`)
  const moves = [1, 2, 3, 4].map((id) =>
    cells(
      new LocalSession(first.node, { processId: 1 + id }),
      `UPDATE p SET part = 2 WHERE id = ${id} RETURNING id`,
    ),
  )
  assert.deepEqual((await Promise.all(moves)).flat(), ['1', '2', '3', '4'])
})
