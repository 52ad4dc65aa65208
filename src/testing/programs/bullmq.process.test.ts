/** Test of unmodified BullMQ on a three-node cluster. `npm run tool -- programs` also runs the other applications. */
import assert from 'node:assert/strict'
import { extendedTest as test } from '../extended.ts'
import { withSharedCluster } from '../processes/shared-cluster.ts'
import { findApplication, runApplication, skipWithoutApplication } from './applications.ts'

const bullmq = findApplication('bullmq')

test('BullMQ works in the uses that its guide shows', { skip: skipWithoutApplication(bullmq) }, async () => {
  await withSharedCluster(3, async (cluster) => {
    const { hasPassed, output } = await runApplication(bullmq, cluster.node(0).options.redisPort)
    assert.ok(hasPassed, output)
  })
})
