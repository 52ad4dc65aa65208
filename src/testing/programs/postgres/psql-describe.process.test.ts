/** Test of psql's \d commands, which must print the same for Kvorum as for PostgreSQL. */
import assert from 'node:assert/strict'
import { must } from '../../../lib/assert.ts'
import { extendedTest as test } from '../../extended.ts'
import { withSharedCluster } from '../../processes/shared-cluster.ts'
import { PROGRAMS, runApplication, skipWithoutApplication } from '../applications.ts'
import { DRIVERS } from './drivers.ts'
import { prepareKvorum, runOnce, type TestEndpoint, withPostgres } from './servers.ts'

const skip = skipWithoutApplication(
  must(
    DRIVERS.find(({ name }) => name === 'psql'),
    'psql',
  ),
)

/** Root owns every object in Kvorum, so it creates them in PostgreSQL too. */
async function describeOn(server: TestEndpoint): Promise<string> {
  await runOnce({ ...server, admin: 'root' }, 'postgres', 'CREATE DATABASE described')
  const url = `postgres://root@127.0.0.1:${server.port}/described`
  const args = ['-X', '-q', '-f', `${PROGRAMS}postgres/psql-describe.sql`, url]
  const { hasPassed, output } = await runApplication({ command: 'psql', args }, {})
  assert.ok(hasPassed, output)
  return output
}

test('P25: psql describes a schema as it does on PostgreSQL', { skip }, () =>
  withPostgres(async (postgres) => {
    await runOnce(
      postgres,
      'postgres',
      'CREATE ROLE root SUPERUSER LOGIN; ALTER ROLE app CREATEROLE CREATEDB',
    )
    const expected = await describeOn(postgres)
    await withSharedCluster(3, async (cluster) =>
      assert.equal(await describeOn(await prepareKvorum(cluster)), expected),
    )
  }),
)
