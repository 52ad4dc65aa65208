/** Test of growing and shrinking under load. `npm run faults -- scale-out` moves more data, and reports the pauses. */
import { test } from 'node:test'
import { hasNamespaces } from '../processes/network-namespaces.ts'
import { scaleOut } from './scale-out.ts'

test('M24: six shards grow from three nodes to six, lose a failure domain, and shrink to three', async (t) => {
  if (!(await hasNamespaces())) return t.skip('network namespaces need Linux, iproute2 and root')
  await scaleOut({ accounts: 6, rows: 200, intervalMs: 400, seed: 1 })
  return undefined
})
