/** Tests of export jobs that a deposed leader takes after its successor, because its command was still on the way. */
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import { SmallCluster } from '../testing/node-sim/small-cluster.ts'
import { runSql } from '../testing/node-sim/sql-client.ts'
import { stepCommand } from './export-job.ts'
import { ParquetExport } from './parquet-export.ts'

for (const statement of ['EXPORT USER DATA', 'STORAGE FLUSH TABLE own', 'STORAGE FLUSH TABLE common']) {
  test(`Q17: the leader at once takes back the job of ${statement}`, (t) => {
    const cluster = new SmallCluster()
    const { leader, follower } = cluster
    const { maintenance } = must(leader.node, 'node').engine.tables
    runSql(cluster, leader, 'CREATE NAMESPACE app; CREATE USER TABLE own (id INT PRIMARY KEY)')
    runSql(cluster, leader, 'CREATE SHARED TABLE common (id INT PRIMARY KEY); INSERT INTO common VALUES (1)')
    const { mock } = t.mock.method(ParquetExport.prototype, 'receive', () => {})
    runSql(cluster, leader, `INSERT INTO own VALUES (1); ${statement}`)
    cluster.until('the file is offered', () => mock.callCount() > 0)
    const { number, folder } = must(
      maintenance.jobs.find(({ state }) => state === 'running'),
      'job',
    )
    const take = stepCommand({ kind: 'take', job: number, node: follower.name, folder })
    cluster.ask(follower, (node, answer) => node.group.submit(take, answer))
    cluster.pass(500)
    mock.restore()
    cluster.until('the job is completed', () => maintenance.job(number)?.state === 'completed')
  })
}
