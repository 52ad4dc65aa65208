/** Test of psql's \d commands, which must print the same for Kvorum as for PostgreSQL. */
import assert from 'node:assert/strict'
import { extendedTest as test } from '../../extended.ts'
import { withSharedCluster } from '../../processes/shared-cluster.ts'
import { PROGRAMS } from '../applications.ts'
import {
  prepareKvorum,
  runOnce,
  runTool,
  skipWithoutTools,
  type TestEndpoint,
  TOOL_VERSIONS,
  withPostgres,
} from './servers.ts'

/** Root owns every object in Kvorum, so it creates them in PostgreSQL too. */
async function describeOn(server: TestEndpoint): Promise<string> {
  await runOnce({ ...server, admin: 'root' }, 'postgres', 'CREATE DATABASE described')
  return runTool('psql', server, '-Xq', '-f', `${PROGRAMS}postgres/psql-describe.sql`, 'described')
}

for (const version of TOOL_VERSIONS)
  test(
    `P25: psql ${version} describes a schema as it does on PostgreSQL`,
    { skip: skipWithoutTools(version) },
    () =>
      withPostgres(async (postgres) => {
        await runOnce(
          postgres,
          'postgres',
          'CREATE ROLE root SUPERUSER LOGIN; ALTER ROLE app CREATEROLE CREATEDB REPLICATION',
        )
        const expected = await describeOn(postgres)
        await withSharedCluster(3, async (cluster) =>
          assert.equal(await describeOn({ ...(await prepareKvorum(cluster)), version }), expected),
        )
      }, version),
  )
