/** Tests of real nodes that lose the nodes or replicas of a shard: during a backup (M21), and for good (M27). */
import assert from 'node:assert/strict'
import { must } from '../lib/assert.ts'
import { groupOfOwner } from '../protocol/shards.ts'
import { shardedManifestOf } from '../storage/backup/sharded-manifest.ts'
import { askSql, rowsOf, runSql } from '../testing/clients/sql-request.ts'
import { extendedTest as test } from '../testing/extended.ts'
import { withCluster } from '../testing/processes/cluster.ts'
import { askKvorum, runKvorum, runKvorumOrThrow, urlOf } from '../testing/processes/kvorum.ts'
import type { NodeProcess } from '../testing/processes/node-process.ts'
import { until } from '../testing/processes/wait.ts'
import { RemoteSource } from './backup/remote-source.ts'
import { fromCallback } from './from-callback.ts'

async function shardsOf(node: NodeProcess): Promise<number[]> {
  return (await node.status()).groups.slice(1).map(({ id }) => id)
}

/** Reads from the log tail of each group, and returns the errors. */
async function failedReads(source: RemoteSource): Promise<string[]> {
  const failures: string[] = []
  for (const { tail } of must(shardedManifestOf(source), 'manifest').groups)
    await fromCallback<Buffer>((done) => source.read(tail.name, 0, 1, done)).catch(({ message }) =>
      failures.push(message),
    )
  return failures
}

test('M21: a node survives a backup whose shard moves, or whose shard is on a node that dies', () =>
  withCluster({ size: 4, flags: { shards: 4 } }, async (cluster) => {
    const node = cluster.node(0)
    await askKvorum(node, 'shards', 'wait')
    const moved = await RemoteSource.begin(await node.connect())
    await askKvorum(node, 'shards', 'set', '--replicas', '1')
    await until('one shard on the node', async () => (await shardsOf(node)).length === 1)
    assert.match(`${await failedReads(moved)}`, /shard \d moved to another node during the backup/)
    moved.release()

    await askKvorum(node, 'shards', 'wait')
    const lost = await RemoteSource.begin(await node.connect())
    await cluster.node(1).kill()
    assert.match(`${await failedReads(lost)}`, /^[^,]*cannot read shard \d from another node[^,]*$/)
    lost.release()
    assert.equal((await node.status()).name, node.name)
  }))

test('M27: removed nodes that are started again do not serve their former shard', () =>
  withCluster({ size: 5, flags: { shards: 2 } }, async (cluster) => {
    await askKvorum(cluster.node(0), 'shards', 'wait')
    const shard = groupOfOwner('root', 2)
    const held = await Promise.all(cluster.nodes.map(shardsOf))
    const survivor = cluster.node(held.findIndex((shards) => shards.length === 2))
    const lost = cluster.nodes.filter((_, at) => `${held[at]}` === `${shard}`)
    assert.equal(lost.length, 2)
    await runSql(survivor, 'CREATE USER TABLE notes (id INT PRIMARY KEY); INSERT INTO notes VALUES (1)')
    for (const node of lost) await rowsOf(node, 'SELECT id FROM notes')
    await cluster.settled()

    for (const node of lost) await node.kill()
    for (const { name } of lost) {
      const words = ['-u', urlOf(survivor), 'node', 'remove', name, '--allow-quorum-loss']
      await until(`the removal of ${name}`, async () => (await runKvorum(words)).status === 0)
    }
    survivor.signal('SIGTERM')
    await survivor.exited()
    await runKvorumOrThrow('recover', '--data', survivor.options.data, '--shard', `${shard}`, '--yes')
    await survivor.restart()
    await runSql(survivor, 'INSERT INTO notes VALUES (2)')

    for (const node of lost) node.start()
    for (const node of lost) {
      for (const sql of ['SELECT id FROM notes WHERE id = 2', 'INSERT INTO notes VALUES (3)']) {
        const { error } = await until('an answer', () => askSql(node, sql).catch(() => null))
        assert.notEqual(error, null, `${node.name} has run ${sql}`)
      }
      await until('the warning', () => node.output.includes('This node was removed from the cluster'))
    }
    assert.deepEqual(await rowsOf(survivor, 'SELECT id FROM notes ORDER BY id'), [[1], [2]])
  }))
