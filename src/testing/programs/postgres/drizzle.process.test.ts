/** Test of unmodified Drizzle and drizzle-kit. `npm run test:programs` also runs the other ORMs. */
import assert from 'node:assert/strict'
import { extendedTest as test } from '../../extended.ts'
import { skipWithoutApplication } from '../applications.ts'
import { ORMS, runOrm } from './orms.ts'
import { type TestEndpoint, withKvorum, withPostgres } from './servers.ts'

const drizzle = ORMS.find(({ name }) => name === 'drizzle') ?? assert.fail()
const skip = skipWithoutApplication(drizzle)

const passes = async (server: TestEndpoint): Promise<void> => {
  const { hasPassed, output } = await runOrm(drizzle, server)
  assert.ok(hasPassed, output)
}

test('Drizzle migrates, runs and introspects through a follower', { skip }, () =>
  withKvorum(async (endpoint) => passes(await endpoint(1))),
)

test('the same program passes on PostgreSQL', { skip }, () => withPostgres(passes))
