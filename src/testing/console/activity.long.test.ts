/** Tests that Terminate ends the transaction that was listed, and no later one of its connection. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { ROOT } from '../../api/execute.ts'
import { readActivity, signalSession } from '../../console/model/activity.ts'
import { must } from '../../lib/assert.ts'
import { realClock } from '../frontends/real-clock.ts'
import { postgresFixtureFor } from '../postgres/port-fixture.ts'
import { SqlNode } from '../queries/sql-node.ts'
import { textRunnerOn } from './text-runner.ts'

async function open(t: TestContext) {
  const node = new SqlNode({ clock: realClock })
  const psql = await (await postgresFixtureFor(t, {}, node.executor)).root()
  const run = textRunnerOn(node, ROOT)
  const list = () => readActivity(() => run)
  /** Opens the dialog, and returns its button. */
  const choose = async (): Promise<() => Promise<void>> => {
    const session = must((await list())[0], 'session')
    return () => signalSession(run, session, 'terminate')
  }
  return { psql, list, choose }
}

test('a transaction that began in the message that ended the listed one is spared', async (t) => {
  const { psql, list, choose } = await open(t)
  await psql.query('BEGIN')
  for (const text of ['COMMIT AND CHAIN', 'ROLLBACK AND CHAIN', 'COMMIT; BEGIN']) {
    const terminate = await choose()
    await psql.query(text)
    await psql.query('SELECT 1')
    await assert.rejects(terminate(), /already ended/, text)
  }
  const terminate = await choose()
  await psql.query('SAVEPOINT s; SELECT 1; ROLLBACK TO s')
  await terminate()
  assert.deepEqual(await list(), [])
})

test('a transaction that has failed can be terminated', async (t) => {
  const { psql, list, choose } = await open(t)
  const fail = () => psql.query('ROLLBACK; BEGIN; SAVEPOINT s; SELECT 1 / 0')
  await fail()
  const earlier = await choose()
  await fail()
  await assert.rejects(earlier(), /already ended/)
  await (await choose())()
  assert.deepEqual(await list(), [])
})
