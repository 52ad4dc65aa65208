/** A test fixture: one node that the tests of a file share, and whose keys are removed before each of them. */
import { after, before, beforeEach } from 'node:test'
import type { Connection } from '../../client/connection.ts'
import type { TestCluster } from './cluster.ts'
import { openSharedCluster } from './shared-cluster.ts'

/** Registers the hooks. `onOpen` is called before the first test. */
export function shareNode(onOpen: (node: Connection, cluster: TestCluster) => void): void {
  let cluster: TestCluster
  let node: Connection
  before(async () => {
    cluster = await openSharedCluster(1)
    node = await cluster.node(0).connect()
    onOpen(node, cluster)
  })
  beforeEach(() => node.command('FLUSHALL'))
  after(async () => {
    node.close()
    await cluster.close()
  })
}
