/** Tests of probing password-protected nodes without knowing the password. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { freePorts } from '../testing/free-ports.ts'
import { FakeExecutor } from '../testing/frontends/fake-executor.ts'
import { openFixture } from '../testing/frontends/frontend-fixture.ts'
import type { LocalNode } from './cluster-layout.ts'
import { viewCluster } from './probe.ts'

test('the leader of nodes with a password is known to those who do not know it', async () => {
  const executor = new FakeExecutor()
  executor.overrides = { name: 'node1', role: 'leader', leader: 'node1', term: 7 }
  const fixture = await openFixture({ password: 'secret' }, executor)
  const node = (name: string, httpPort: number): LocalNode => ({ name, httpPort, redisPort: 1, peerPort: 1 })
  try {
    const view = await viewCluster([
      node('node1', fixture.frontends.httpPort),
      node('node2', await freePorts(1)),
    ])
    assert.deepEqual(view, {
      leader: 'node1',
      reports: [{ name: 'node1', role: 'leader', term: 7, leader: 'node1' }, null],
    })
  } finally {
    await fixture.close()
  }
})
