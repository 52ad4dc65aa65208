/** Tests against a real PostgreSQL that every operator, container and kind of index follows its collation. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sized } from '../../testing/extended.ts'
import {
  compareCollation,
  MATRIX_COLLATIONS,
  type MatrixCollation,
} from '../../testing/postgres/collation-matrix.ts'
import { LocalSession, runAll } from '../../testing/postgres/local-session.ts'
import { startReferenceServer } from '../../testing/postgres/reference-server.ts'

const ENGLISH = "LOCALE_PROVIDER icu ICU_LOCALE 'en'"

test('D18, D20: values compare as in PostgreSQL under each kind of collation', async (t) => {
  const server = await startReferenceServer()
  if (server === null) return t.skip('PostgreSQL is not installed')
  t.after(() => server.stop())
  const stride = sized(5, 1)
  for (const collation of Object.keys(MATRIX_COLLATIONS) as MatrixCollation[])
    await t.test(collation, async () => {
      const session = new LocalSession()
      const locale = collation === 'default' ? ENGLISH : undefined
      if (locale) assert.equal(await runAll(session, `ALTER DATABASE kvorum ${locale}`), '')
      const { compared, differences } = await server.withDatabase(
        (client) => compareCollation(collation, client, session, stride),
        locale,
      )
      t.diagnostic(`${compared} statements compared`)
      server.assertNoDifference(
        differences.length === 0 ? null : `${differences.length} differ:\n\n${differences.join('\n\n')}`,
      )
      assert.ok(compared > 4_000 / stride, `only ${compared} statements were compared`)
    })
})
