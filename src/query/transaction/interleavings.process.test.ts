/** Generated interleavings against a real PostgreSQL. `npm run tool -- postgres-interleavings` runs more of them. */
import assert from 'node:assert/strict'
import { after } from 'node:test'
import { extendedTest as test } from '../../testing/extended.ts'
import { interleavingDifference } from '../../testing/postgres/random-interleavings.ts'
import { startReferenceServer } from '../../testing/postgres/reference-server.ts'

const server = await startReferenceServer()
after(() => server?.stop())

for (const isolation of ['read committed', 'repeatable read', 'serializable'] as const) {
  test(`P15, P17: generated interleavings under ${isolation}`, { skip: server === null }, async () => {
    assert.ok(server)
    for (let seed = 1; seed <= 10; seed++)
      server.assertNoDifference(await interleavingDifference(server, seed, isolation))
  })
}
