/** BullMQ as its users run it, on a cluster of three nodes. `npm run test:programs` runs the other programs as well. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withCluster } from '../processes/cluster.ts'
import { findUserProgram, runUserProgram, skipWithoutProgram } from './programs.ts'

const bullmq = findUserProgram('bullmq')

test('BullMQ works in the uses that its guide shows', { skip: skipWithoutProgram(bullmq) }, async () => {
  await withCluster({}, async (cluster) => {
    const { hasPassed, output } = await runUserProgram(bullmq, cluster.node(0).options.redisPort)
    assert.ok(hasPassed, output)
  })
})
