/** Tests of R23 for the ids that a snapshot shows. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { LocalSession, runAll } from '../../testing/postgres/local-session.ts'

test("R23: a cursor shows a snapshot's ids only once they are durable", async ({ mock }) => {
  const session = new LocalSession()
  await runAll(session, 'BEGIN')
  let isSynced = false
  mock.method(session.node.executor.group, 'syncLocks', async (done: () => void) => {
    for (let turn = 0; turn < 10; turn++) await setImmediate()
    isSynced = true
    done()
  })
  const query = 'SELECT g FROM generate_series(1, 100000) g WHERE pg_current_snapshot() IS NOT NULL'
  assert.equal(await runAll(session, `DECLARE c CURSOR FOR ${query}`, 'FETCH c'), '1')
  assert.ok(isSynced)
  assert.equal(await runAll(session, 'FETCH c', 'COMMIT'), '')
})
