/** Tests of slow and cut links between real processes. Long version: npm run faults -- late-writes overload. */
import assert from 'node:assert/strict'
import { extendedTest as test } from '../extended.ts'
import { hasNamespaces } from '../processes/network-namespaces.ts'
import { lateWrites, overload } from './links.ts'

test('a write through a follower that was cut off does not replace a newer one', async (t) => {
  if (!(await hasNamespaces())) return t.skip('network namespaces need Linux, iproute2 and root')
  await lateWrites({ rounds: 1, cutMs: 8_000 })
  return undefined
})

test('more load than a link can carry gets what it can carry', async (t) => {
  if (!(await hasNamespaces())) return t.skip('network namespaces need Linux, iproute2 and root')
  const report = await overload({ mbit: 20, clients: 64, bytes: 100_000, ms: 15_000 })
  // The link carries about 350 writes in this time. On a busy machine it carries half that, and every third has an
  // unknown outcome. In a congestion collapse it carried 31, with 183 unknown.
  assert.ok(report.done >= 100, JSON.stringify(report))
  assert.ok(report.unknown < report.done, JSON.stringify(report))
  return undefined
})
