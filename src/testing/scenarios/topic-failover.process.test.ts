/** Test of a topic whose leader is killed. `npm run faults -- topics` runs the long version. */
import { test } from 'node:test'
import { topicFailover } from './topic-failover.ts'

test('through ten leader kills, a topic has every change of its table once, in order', async () => {
  await topicFailover({ kills: 10, changes: 40, seed: 1 })
})
