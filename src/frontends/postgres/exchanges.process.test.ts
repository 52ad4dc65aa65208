/** The replies in testing/postgres/exchanges.ts are those of a real PostgreSQL server. */
import { test } from 'node:test'
import { exchangeDifferences } from '../../testing/postgres/exchanges.ts'
import { startReferenceServer } from '../../testing/postgres/reference-server.ts'

test('PostgreSQL sends the expected messages', async (t) => {
  const server = await startReferenceServer()
  if (server === null) return t.skip('PostgreSQL is not installed')
  t.after(() => server.stop())
  const found = await server.withDatabase((client) => exchangeDifferences(client))
  server.assertNoDifference(found.join('\n'))
})
