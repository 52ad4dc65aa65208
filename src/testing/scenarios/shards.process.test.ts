/** Test of a sharded cluster under faults. `npm run faults -- shards` runs the long version. */
import { test } from 'node:test'
import { hasNamespaces } from '../processes/network-namespaces.ts'
import { shardFaults } from './shards.ts'

test('shards stay correct through a kill, a freeze and a partition', async (t) => {
  if (!(await hasNamespaces())) return t.skip('network namespaces need Linux, iproute2 and root')
  await shardFaults({ accounts: 16, kills: 1, outageMs: 0, seed: 1 })
  return undefined
})
