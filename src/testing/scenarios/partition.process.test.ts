/** Tests of network partitions between nodes. npm run faults -- partition runs the long version. */
import { test } from 'node:test'
import { extendedTest } from '../extended.ts'
import { hasNamespaces } from '../processes/network-namespaces.ts'
import { BOTH_WAYS, ONE_WAY, partition } from './partition.ts'

test('a node that is cut off refuses, the majority serves, and healed it follows', async (t) => {
  if (!(await hasNamespaces())) return t.skip('network namespaces need Linux, iproute2 and root')
  await partition({ cuts: BOTH_WAYS, rounds: 2, clients: 12 })
  return undefined
})

extendedTest(
  'a leader that hears nobody, or is not heard, is replaced as one that is cut off both ways',
  async (t) => {
    if (!(await hasNamespaces())) return t.skip('network namespaces need Linux, iproute2 and root')
    await partition({ cuts: ONE_WAY, rounds: 2, clients: 12 })
    return undefined
  },
)
