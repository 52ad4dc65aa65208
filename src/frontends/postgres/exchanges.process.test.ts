/** The replies in testing/postgres/exchanges.ts are those of a real PostgreSQL server. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { exchangeDifferences } from '../../testing/postgres/exchanges.ts'
import { startReferenceServer } from '../../testing/postgres/reference-server.ts'

test('PostgreSQL sends the expected messages', async (t) => {
  const server = await startReferenceServer()
  if (server === null) return t.skip('PostgreSQL is not installed')
  t.after(() => server.stop())
  assert.deepEqual(await server.withDatabase((client) => exchangeDifferences(client)), [])
})
