/** End-to-end test of the disaster recovery commands when no node has every shard (M21, M23). */
import assert from 'node:assert/strict'
import { rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { must } from '../../lib/assert.ts'
import type { PlacementReport } from '../../protocol/placement-status.ts'
import { groupOfOwner } from '../../protocol/shards.ts'
import { rowsOf, runSql } from '../../testing/clients/sql-request.ts'
import { extendedTest as test } from '../../testing/extended.ts'
import { TestCluster, withCluster } from '../../testing/processes/cluster.ts'
import { askKvorum, runKvorum, runKvorumOrThrow } from '../../testing/processes/kvorum.ts'
import type { NodeProcess } from '../../testing/processes/node-process.ts'
import { until } from '../../testing/processes/wait.ts'

const USERS = [1, 2, 3].map((shard) => [...'abcdefghijklm'].find((name) => groupOfOwner(name, 3) === shard))

async function verify(node: NodeProcess): Promise<void> {
  for (const user of USERS)
    assert.equal((await rowsOf(node, `EXECUTE AS USER '${user}' (SELECT id FROM notes)`)).length, 1)
}

test('a cluster with two replicas of three shards loses one of three nodes', (t) =>
  withCluster({ flags: { shards: 3, replicas: 2 } }, async (cluster) => {
    const [first, second, lost] = [cluster.node(0), cluster.node(1), cluster.node(2)]
    const survivors = [first, second]
    const backups = join(cluster.folder, 'backups')
    const placement = async () =>
      JSON.parse(await askKvorum(first, 'shards', 'status', '--json')) as PlacementReport
    const restart = () => Promise.all(survivors.map((node) => node.restart()))
    const kill = () => Promise.all(survivors.map((node) => node.kill()))
    await runSql(first, 'CREATE USER TABLE notes (id INT PRIMARY KEY)')
    for (const user of USERS) {
      await runSql(first, `CREATE USER ${user} WITH PASSWORD 'a long password'`)
      await runSql(first, `EXECUTE AS USER '${user}' (INSERT INTO notes VALUES (1))`)
    }
    await askKvorum(first, 'shards', 'wait')
    await askKvorum(first, 'backup', '--to', backups)
    const stopped = (await placement()).shards.filter(({ replicas }) =>
      replicas.some(({ node }) => node === lost.name),
    )
    await lost.kill()

    await t.test('recover --shard', async () => {
      await until('the loss', async () => (await placement()).nodes.some(({ isReachable }) => !isReachable))
      await askKvorum(first, 'node', 'remove', lost.name, '--allow-quorum-loss')
      await cluster.settled()
      for (const node of survivors) node.signal('SIGTERM')
      await Promise.all(survivors.map((node) => node.exited()))
      for (const { id, replicas } of stopped) {
        const { options } = must(
          survivors.find(({ name }) => replicas.some(({ node }) => node === name)),
          'survivor',
        )
        const output = await runKvorumOrThrow('recover', '--data', options.data, '--shard', `${id}`, '--yes')
        assert.match(output, new RegExp(`Recovered shard ${id} .* ${options.name} as its only voter`))
      }
      await restart()
      await askKvorum(first, 'shards', 'wait')
      await verify(first)
    })

    await t.test('recover from several directories', async () => {
      await kill()
      const recover = ['recover', '--yes', '--data', lost.options.data, '--data', second.options.data]
      const log = join(second.options.data, 'log')
      await rename(log, `${log}.aside`)
      assert.match((await runKvorum(recover)).stderr, /kvorum inspect \S+n2\n/)
      await rm(log, { recursive: true, force: true })
      await rename(`${log}.aside`, log)
      await runKvorumOrThrow(...recover)
      await lost.restart()
      await verify(lost)
      await lost.kill()
    })

    await t.test('restore --members', async () => {
      const same = ['--members', TestCluster.members(survivors), '--restore-time', new Date().toISOString()]
      for (const { name, options } of survivors) {
        await rm(options.data, { recursive: true })
        await runKvorumOrThrow('restore', backups, '--data', options.data, '--node-id', name, ...same)
      }
      await restart()
      await verify(second)
    })
  }))
