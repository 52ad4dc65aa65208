/** Tests of a node catching up after downtime. npm run faults -- catch-up runs the long version. */
import { test } from 'node:test'
import { extendedTest } from '../extended.ts'
import { catchUp } from './catch-up.ts'

extendedTest('a node that missed writes catches up from the log while writes go on', async () => {
  await catchUp({ by: 'log', writes: 2_000, clients: 4 })
})

test('R9: a node that the log does not reach any more gets a snapshot while writes go on', async () => {
  await catchUp({ by: 'snapshot', writes: 20_000, clients: 4 })
})
