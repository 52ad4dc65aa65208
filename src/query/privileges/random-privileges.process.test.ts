/**
 * Generated roles and grants against a real PostgreSQL. `npm run tool -- postgres-sessions privileges` runs more of
 * them.
 */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { privilegeDifference } from '../../testing/postgres/random-privileges.ts'
import { startReferenceServer } from '../../testing/postgres/reference-server.ts'

const server = await startReferenceServer()
after(() => server?.stop())

test('F24: generated statements are allowed and denied as in PostgreSQL', {
  skip: server === null,
}, async () => {
  assert.ok(server)
  for (let seed = 1; seed <= 3; seed++) server.assertNoDifference(await privilegeDifference(server, seed))
})
