/**
 * Generated transactions against a real PostgreSQL. `npm run tool -- postgres-sessions transactions` runs more of them.
 */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { extendedTest } from '../../testing/extended.ts'
import { transactionDifference } from '../../testing/postgres/random-transactions.ts'
import { startReferenceServer } from '../../testing/postgres/reference-server.ts'

const server = await startReferenceServer()
after(() => server?.stop())

test('P11, P21: generated transactions that mix schema changes and writes', {
  skip: server === null,
}, async () => {
  assert.ok(server)
  for (let seed = 1; seed <= 3; seed++) server.assertNoDifference(await transactionDifference(server, seed))
})

extendedTest('generated transactions that also use the SQL of PostgreSQL 18', async (t) => {
  const newest = await startReferenceServer(18)
  if (newest === null) return t.skip('PostgreSQL 18 is not installed')
  t.after(() => newest.stop())
  for (let seed = 1; seed <= 6; seed++) newest.assertNoDifference(await transactionDifference(newest, seed))
})
