/** Test of unmodified Drizzle and drizzle-kit. `npm run tool -- programs` also runs the other ORMs. */
import assert from 'node:assert/strict'
import { extendedTest as test } from '../../extended.ts'
import { withSharedCluster } from '../../processes/shared-cluster.ts'
import { skipWithoutApplication } from '../applications.ts'
import { ORMS, runOrm } from './orms.ts'
import { prepareKvorum, type TestEndpoint, withPostgres } from './servers.ts'

const drizzle = ORMS.find(({ name }) => name === 'drizzle') ?? assert.fail()
const skip = skipWithoutApplication(drizzle)

const passes = async (server: TestEndpoint): Promise<void> => {
  const { hasPassed, output } = await runOrm(drizzle, server)
  assert.ok(hasPassed, output)
}

test('Drizzle migrates, runs and introspects through a follower', { skip }, () =>
  withSharedCluster(3, async (cluster) => passes(await prepareKvorum(cluster))),
)

test('the same program passes on PostgreSQL', { skip }, () => withPostgres(passes))
