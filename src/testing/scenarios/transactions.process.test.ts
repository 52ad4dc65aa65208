/** Interactive transactions on a real cluster whose nodes are killed and paused. */
import { test } from 'node:test'
import { sized } from '../extended.ts'
import { jobQueue, lostGateways, transfersThroughFailovers, withPostgresCluster } from './transactions.ts'

const KILLS = sized(2, 10)

test('transactions on three nodes', async (t) => {
  await withPostgresCluster(async (cluster) => {
    await t.test(
      `P18: transfers through ${KILLS} leader kills keep their sum, with no error at a surviving node`,
      async () => t.diagnostic(await transfersThroughFailovers(cluster, 32, KILLS)),
    )
    await t.test('a queue on SKIP LOCKED commits each job once, through a leader kill', () =>
      jobQueue(cluster, 300),
    )
    await t.test('P18: the locks of a paused and of a killed node expire, and their writes are refused', () =>
      lostGateways(cluster),
    )
  })
})
