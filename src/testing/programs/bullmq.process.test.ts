/** Test of unmodified BullMQ on a three-node cluster. `npm run test:programs` also runs the other applications. */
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
