/** The answers in postgres-scripts/ are those of a real PostgreSQL server. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startReferenceServer } from '../testing/postgres/reference-server.ts'
import { scriptDifferences, scriptNames } from '../testing/postgres/scripts.ts'

test('PostgreSQL gives the recorded answers', async (t) => {
  const server = await startReferenceServer()
  if (server === null) return t.skip('PostgreSQL is not installed')
  t.after(() => server.stop())
  for (const name of scriptNames())
    assert.deepEqual(
      await server.withDatabase((client) => scriptDifferences(name, client, 'postgres')),
      [],
      name,
    )
})
