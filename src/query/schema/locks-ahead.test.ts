/** Tests of the locks that DISABLE TRIGGER ALL takes for the statements after it. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { createdTables, triggerMessage } from '../../testing/postgres/ddl-workload.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { Holder } from '../locks/holder.ts'

/** Each statement must succeed. */
async function run(session: LocalSession, ...texts: string[]): Promise<void> {
  for (const text of texts) assert.ok('tag' in (await session.query(text)), text)
}

async function lockedTables(session: LocalSession): Promise<string> {
  const answer = await session.query(`SELECT DISTINCT relation::regclass::text FROM pg_locks
    WHERE granted AND mode = 'ExclusiveLock' AND relation IS NOT NULL ORDER BY 1`)
  return 'rows' in answer ? answer.rows.join() : JSON.stringify(answer)
}

test('a message for all tables locks them together, apart from those that it leaves unchanged', async (t) => {
  const session = new LocalSession()
  await run(session, ...createdTables(8), 'CREATE TABLE plain (n int)', 'BEGIN')
  const lock = t.mock.method(Holder.prototype, 'lock')
  await run(session, `${triggerMessage('DISABLE', 8)}; ALTER TABLE plain DISABLE TRIGGER ALL`)
  assert.equal(lock.mock.callCount(), 2)
  assert.equal(await lockedTables(session), 't0,t1,t2,t3,t4,t5,t6,t7')
})

test('it holds no later table while it waits, so it causes no deadlock', async () => {
  const session = new LocalSession()
  const other = new LocalSession(session.node)
  await run(session, ...createdTables(5), 'BEGIN')
  await run(other, 'BEGIN', 'LOCK t2 IN ROW EXCLUSIVE MODE')
  const waiting = run(session, triggerMessage('DISABLE', 5))
  while (!(await lockedTables(other)).includes('t1')) await setImmediate()
  assert.equal(await lockedTables(other), 't0,t1')
  await run(other, 'LOCK t4 NOWAIT', 'COMMIT')
  await waiting
})

test('it locks nothing from the first statement on that the role may not run', async (t) => {
  const root = new LocalSession()
  await run(root, ...createdTables(4), 'CREATE ROLE ann LOGIN')
  await run(root, 'GRANT CONNECT ON DATABASE kvorum TO ann', 'GRANT ALL ON SCHEMA public TO ann')
  for (const table of ['t0', 't1', 't3']) await run(root, `ALTER TABLE ${table} OWNER TO ann`)
  const ann = new LocalSession(root.node, { principal: await root.node.principalOf('ann') })
  const lock = t.mock.method(Holder.prototype, 'lock')
  const answer = await ann.query(`BEGIN; ${triggerMessage('DISABLE', 4)}`)
  assert.equal('error' in answer && answer.error.C, '42501')
  assert.equal(
    new Set(lock.mock.calls.flatMap(({ arguments: [, all] }) => all.map(({ name }) => name))).size,
    2,
  )
})
