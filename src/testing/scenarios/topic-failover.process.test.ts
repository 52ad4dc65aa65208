/** Test of a topic whose leader is killed. `npm run faults -- topics` runs the long version. */
import { test } from 'node:test'
import { sized } from '../extended.ts'
import { topicFailover } from './topic-failover.ts'

const KILLS = sized(2, 10)

test(`through ${KILLS} leader kills, a topic has every change of its table once, in order`, async () => {
  await topicFailover({ kills: KILLS, changes: 40, seed: 1 })
})
