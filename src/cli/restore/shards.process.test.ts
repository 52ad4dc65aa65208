/** End-to-end test of the commands that back up, restore and inspect a cluster with shards. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { loadLayout } from '../../remote/cluster-layout.ts'
import { extendedTest as test } from '../../testing/extended.ts'
import { withCluster } from '../../testing/processes/cluster.ts'
import { runKvorum, urlOf } from '../../testing/processes/kvorum.ts'

async function output(...words: string[]): Promise<string> {
  const { status, stdout, stderr } = await runKvorum(words)
  assert.equal(status, 0, stderr)
  return stdout
}

test('M21: a cluster with shards is backed up, restored and inspected', () =>
  withCluster({ size: 1, flags: { shards: 2 } }, async (cluster) => {
    const old = cluster.node(0)
    const backups = join(cluster.folder, 'backups')
    await output(
      '-u',
      urlOf(old),
      'sql',
      '-c',
      "CREATE USER TABLE t (id TEXT PRIMARY KEY); INSERT INTO t VALUES ('kept')",
    )
    assert.match(await output('-u', urlOf(old), 'backup', '--to', backups), /1 rows; 2 shards/)
    assert.match(await output('backup', 'verify', backups), /1 backup with \d SSTables? and 3 log tails,/)
    const node = await cluster.addProcess('new', '')
    const { data } = node.options
    const restore = ['restore', backups, '--data', data, '--node-id', 'new']
    await old.kill()
    const uneven = await runKvorum([...restore, '--shards', '3'])
    assert.match(uneven.stderr, /Cannot restore to 3 shards: the backup has 2/)
    assert.deepEqual([uneven.status, existsSync(data)], [2, false])
    for (const [shards, flags] of [
      [2, []],
      [4, ['--shards', '4']],
    ] as const) {
      const local = join(cluster.folder, `local${shards}`)
      await output('restore', backups, '--data', local, '--cluster', '--nodes', '2', ...flags)
      assert.equal(loadLayout(local)?.shards, shards)
      assert.match(
        await output('inspect', join(local, 'node2')),
        new RegExp(`shard ${shards} .*\\n.*No problems found`),
      )
    }
    assert.match(await output(...restore), /Restored 0 keys and 1 rows/)
    const report = await output('inspect', data)
    assert.match(report, /rows +1 in default\.t\n/)
    assert.match(report, /shard 2 .*catalog version.*\n.*No problems found/)
    await node.restart()
    assert.match(await output('-u', urlOf(node), 'sql', '-c', 'SELECT id FROM t'), /kept/)
  }))
