/** Test of triggers and writing functions under leader kills. `npm run faults -- triggers` runs the long version. */
import { test } from 'node:test'
import { triggerFailover } from './trigger-failover.ts'

test('F3, F6: through leader kills, an audit trigger and a writing function take effect once', async () => {
  await triggerFailover({ kills: 2, rounds: 3, shards: 1 })
})
