/**
 * Test of SIGTERM with pipelines in flight, and of half-closed connections. Long version: npm run faults -- leaving.
 */
import { test } from 'node:test'
import { leaving } from './shutdown.ts'

test('R17: a leaving node answers what it has read and executes nothing else; a half-close is no end', async () => {
  await leaving({ rounds: 2, pipeline: 300, connections: 4 })
})
