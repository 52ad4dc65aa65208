/** A role's statement of several steps must survive unrelated changes of privileges, and obey those that concern it. */

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { lowerRowLimit } from '../../testing/node-sim/transactions/row-limit.ts'
import { intercept } from '../../testing/patch.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { answerText } from '../../testing/postgres/wire-client.ts'
import { until } from '../../testing/processes/wait.ts'
import { wait } from '../runtime/driver.ts'
import { SqlReads } from '../scans/reads.ts'

const COPY_TABLE = 'CREATE TABLE copy AS SELECT * FROM t'
const UPDATE = 'UPDATE t SET v = v + 1'

async function run(session: LocalSession, sql: string) {
  const answer = await session.query(sql)
  return 'error' in answer ? answer.error.C : answerText(answer)
}

/** Root runs `change` before the calls of `read` that are due. By default, that is unrelated to the role. */
async function disturbedRole(
  t: TestContext,
  read: 'pinned' | 'pinnedTables' | 'pinnedStep',
  isDue: (call: number) => boolean,
  change?: string,
) {
  const admin = new LocalSession()
  for (const sql of [
    'CREATE ROLE writers',
    'CREATE ROLE app IN ROLE writers',
    'CREATE DATABASE app OWNER app',
  ])
    await run(admin, sql)
  const root = new LocalSession(admin.node, { processId: 2, database: 'app' })
  await run(
    root,
    `CREATE TABLE other (id int); CREATE TABLE t (id int PRIMARY KEY, v int);
    INSERT INTO t SELECT n, 0 FROM generate_series(1, 30) n; GRANT ALL ON t TO writers`,
  )
  const app = new LocalSession(admin.node, { processId: 3, database: 'app' })
  await run(app, 'SET ROLE app')
  let calls = 0
  t.after(lowerRowLimit())
  const disturb = async (): Promise<void> => {
    const unrelated = calls % 2 === 0 ? 'GRANT ALL ON other TO writers' : 'REVOKE ALL ON other FROM writers'
    if (isDue(++calls)) assert.match(`${await run(root, change ?? unrelated)}`, /^(GRANT|REVOKE)/)
    assert.ok(calls < 500, 'The statement starts again without end')
  }
  t.after(
    intercept(SqlReads.prototype, read, function* ({ original }, ...args) {
      yield* wait((done) => disturb().then(done))
      yield* Reflect.apply(original, null, args) as Pauses
    }),
  )
  return { root, app }
}

test('F2: CREATE TABLE AS ends after an unrelated grant', async (t) => {
  const { app } = await disturbedRole(t, 'pinnedTables', (call) => call === 1)
  await run(app, COPY_TABLE)
  assert.equal(await run(app, 'SELECT count(*) FROM copy'), '30')
})

test('F2: CREATE TABLE AS fails if the role loses its source', async (t) => {
  const { root, app } = await disturbedRole(
    t,
    'pinnedTables',
    (call) => call === 1,
    'REVOKE ALL ON t FROM writers',
  )
  assert.equal(await run(app, COPY_TABLE), '42501')
  assert.equal(await run(root, 'TABLE copy'), '42P01')
})

test('F2: a large statement fails if the role loses its privilege before its snapshot', async (t) => {
  const { root, app } = await disturbedRole(
    t,
    'pinnedTables',
    (call) => call === 1,
    'REVOKE writers FROM app',
  )
  assert.equal(await run(app, UPDATE), '42501')
  assert.equal(await run(root, 'SELECT sum(v) FROM t'), '0')
})

for (const [change, answer, sum] of [
  ['GRANT ALL ON other TO writers', 'UPDATE 30', '30'],
  ['REVOKE writers FROM app', '57014', '12'],
]) {
  test(`F2: a batched write answers ${answer} if ${change} follows its first batch`, async (t) => {
    // The first read finds that the statement is too large.
    const { root, app } = await disturbedRole(t, 'pinned', (call) => call === 3, change)
    await run(app, "SET wide_statements = 'batches'")
    assert.equal(await run(app, UPDATE), answer)
    assert.equal(await run(root, 'SELECT sum(v) FROM t'), sum)
  })
}

test('F6: a statement that starts again undoes its own set_config()', async (t) => {
  const { root, app } = await disturbedRole(t, 'pinnedStep', () => false)
  await run(root, 'CREATE TABLE log (who text, n text); GRANT ALL ON log TO writers')
  await run(root, 'GRANT CONNECT ON DATABASE app TO writers')
  await run(root, 'SELECT pg_advisory_lock(1)')
  await run(app, 'SET my.n = 0')
  const inserted = run(
    app,
    `INSERT INTO log SELECT current_user, set_config('my.n', current_setting('my.n') || '+', false)
      || set_config('role', 'writers', false) || pg_advisory_xact_lock(1)::text`,
  )
  const waiting = 'SELECT count(*) FROM pg_locks WHERE NOT granted'
  await until('the statement waits', async () => (await run(root, waiting)) === '1')
  await run(root, 'GRANT ALL ON other TO writers')
  await run(root, 'SELECT pg_advisory_unlock(1)')
  assert.equal(await inserted, 'INSERT 0 1')
  assert.equal(await run(root, "SELECT who || ' ' || n FROM log"), 'app 0+writers')
})
