/** The `postgres` dialect against the answers that PostgreSQL gave to the scripts in postgres/scripts/. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { extendedTest } from '../testing/extended.ts'
import { withoutLargeCommits } from '../testing/node-sim/transactions/row-limit.ts'
import { LocalSession } from '../testing/postgres/local-session.ts'
import { SCRIPT_VERSIONS, scriptDifferences, scriptNames } from '../testing/postgres/scripts.ts'

for (const version of SCRIPT_VERSIONS)
  for (const name of scriptNames(version)) {
    test(`P1: ${name} gets PostgreSQL's answers`, async () => {
      const session = new LocalSession(undefined, version && { postgresVersion: `${version}` })
      const differences = await scriptDifferences(name, session, 'kvorum')
      assert.ok(differences.length === 0, `${differences.length} differ:\n\n${differences.join('\n\n')}`)
    })
  }

extendedTest("P23: large transactions also get PostgreSQL's answers on copies of their tables", async (t) => {
  t.after(withoutLargeCommits())
  assert.deepEqual(await scriptDifferences('large-transactions.sql', new LocalSession(), 'kvorum'), [])
})
