/** Tests of HTTP requests in pg_stat_activity: who sees and signals them, and what their rows show. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Principal, ROOT } from '../../api/execute.ts'
import type { SqlRunResult } from '../../api/sql.ts'
import { type RowList, SqlNode } from '../../testing/queries/sql-node.ts'

const OTHERS = 'FROM pg_stat_activity WHERE pid <> pg_backend_pid()'

function setUp() {
  const node = new SqlNode()
  const start = (principal: Principal, text: string) =>
    node.answer(text, [], { principal }, { dialect: 'postgres', peer: '10.0.0.7:4000' })
  const ask = async (principal: Principal, text: string) => textOf(await start(principal, text))
  return { node, start, ask }
}

function textOf({ error, results: [result] }: SqlRunResult): string {
  if (error !== null) return error.kind === 'sql' ? error.failure.code : error.code
  return result?.kind === 'rows' ? (result.sink as RowList).rows.join(' ') : ''
}

test('P24: only its account and administrators see and signal a request, which shows no literal', async () => {
  const { node, start, ask } = setUp()
  await node.rows("CREATE USER ann WITH PASSWORD 'tea-for-two'; CREATE USER bob WITH PASSWORD 'tea-for-two'")
  const [ann, bob] = [await node.principalOf('ann'), await node.principalOf('bob')]
  for (const by of [ann, ROOT]) {
    const running = start(ann, "SELECT 'secret', pg_sleep(100)")
    const row = `SELECT usename, state, host(client_addr), client_port, query ${OTHERS}`
    assert.equal(await ask(by, row), 'ann,active,10.0.0.7,4000,SELECT ?, pg_sleep(?)')
    assert.equal(await ask(bob, row), '')
    const pid = await ask(by, `SELECT pid ${OTHERS}`)
    for (const action of ['cancel', 'terminate'])
      assert.equal(await ask(bob, `SELECT pg_${action}_backend(${pid})`), 'SIGNAL_DENIED')
    // A CancelRequest needs no login, so no secret may fit.
    node.executor.backends.cancel({ processId: Number(pid), secret: 0 }, () => {})
    assert.equal(await ask(by, `SELECT pg_cancel_backend(${pid})`), 'true')
    assert.equal(textOf(await running), 'CANCELED')
    assert.equal(await ask(ROOT, row), '')
  }
})

test('P24: a member of pg_monitor sees the sessions and statements of all, but signals only its own', async () => {
  const { node, start, ask } = setUp()
  const run = async (text: string): Promise<void> =>
    assert.equal((await node.answer(text, [], {}, { dialect: 'postgres' })).error, null)
  await run(
    "CREATE USER ann PASSWORD 'tea-for-two'; CREATE ROLE watcher LOGIN; CREATE ROLE staff IN ROLE pg_monitor",
  )
  const [ann, watcher] = [await node.principalOf('ann'), await node.principalOf('watcher')]
  await ask(ann, 'SELECT 1 AS marker')
  const running = start(ann, 'SELECT pg_advisory_lock(7), pg_sleep(100)')
  const seen = `SELECT (SELECT usename ${OTHERS}), (SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'),
    (SELECT count(*) FROM pg_stat_statements WHERE query LIKE '%AS marker'),
    (SELECT max(numbackends) FROM pg_stat_database)`
  assert.equal(await ask(watcher, seen), ',0,0,')
  await run('GRANT staff TO watcher')
  assert.equal(await ask(watcher, seen), 'ann,1,1,2')
  assert.equal(await ask(watcher, `SELECT pg_terminate_backend(pid) ${OTHERS}`), 'SIGNAL_DENIED')
  await run('ALTER ROLE watcher NOINHERIT')
  assert.equal(await ask(watcher, seen), ',0,0,')
  await ask(ROOT, `SELECT pg_cancel_backend(pid) ${OTHERS}`)
  await running
})

test('P24: a long list has every request, but the full texts of only the oldest', async () => {
  const { start, ask } = setUp()
  const running = Array.from({ length: 1_002 }, () =>
    start(ROOT, `SELECT pg_sleep(100) AS ${'a'.repeat(60)}`),
  )
  const counts = `SELECT count(*), count(*) FILTER (WHERE length(query) > 63) ${OTHERS}`
  assert.equal(await ask(ROOT, counts), '1002,1000')
  await ask(ROOT, `SELECT pg_terminate_backend(pid) ${OTHERS}`)
  assert.deepEqual(new Set((await Promise.all(running)).map(textOf)), new Set(['TRANSACTION_TERMINATED']))
})

test('P24: the default database has the name by which the reader knows it', async () => {
  const { node, start } = setUp()
  const running = start(ROOT, 'SELECT pg_sleep(100)')
  const text = `SELECT datname, pg_cancel_backend(pid) ${OTHERS}`
  const answer = await node.answer(text, [], {}, { dialect: 'postgres', database: 'postgres' })
  assert.equal(textOf(answer), 'postgres,true')
  await running
})
