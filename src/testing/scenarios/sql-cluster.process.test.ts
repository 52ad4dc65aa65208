/**
 * Tests of SQL on a real cluster, with all nodes and with one or two down. Long version: npm run faults --
 * sql-majority.
 */
import { extendedTest as test } from '../extended.ts'
import { withCluster } from '../processes/cluster.ts'
import { clusterInTables, throughEveryNode, withoutOne, withoutTwo } from './sql-cluster.ts'

test('tables on three nodes', async (t) => {
  await withCluster({}, async (cluster) => {
    await t.test('what is done through any node is seen through all at once', () => throughEveryNode(cluster))
    await t.test('system.cluster tells the same everywhere', () => clusterInTables(cluster))
    await t.test('one away: all works, changes of the schema too, and it has them when it is back', () =>
      withoutOne(cluster, 0),
    )
    await t.test('R15: two away: every statement is refused at once, and none has an effect', async () => {
      await withoutTwo(cluster, 0)
    })
  })
})
