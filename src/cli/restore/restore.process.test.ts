/** Tests of `kvorum restore`: real nodes start from its output, and a rejected restore leaves nothing behind. */

import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readdirSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { httpRequest } from '../../testing/clients/http-client.ts'
import { extendedTest } from '../../testing/extended.ts'
import { freePorts } from '../../testing/free-ports.ts'
import { SMALL_STORAGE, TestCluster, withCluster } from '../../testing/processes/cluster.ts'
import { type KvorumResult, peerAddress, runKvorum, urlOf } from '../../testing/processes/kvorum.ts'
import { NodeProcess } from '../../testing/processes/node-process.ts'
import { until } from '../../testing/processes/wait.ts'
import { WatchReader } from '../../testing/processes/watch-reader.ts'
import { writeAll } from '../../testing/processes/writer.ts'

const KEYS = 2_000

/** Starts one node with some keys and backs it up to `destination`. */
async function withBackup(
  use: (
    destination: string,
    cluster: TestCluster,
    verify: (node: NodeProcess) => Promise<void>,
  ) => Promise<void>,
): Promise<void> {
  await withCluster({ size: 1, flags: SMALL_STORAGE }, async (cluster) => {
    const node = cluster.node(0)
    const writer = await writeAll(node, { prefix: 'key', count: KEYS, valueBytes: 200 })
    const destination = join(cluster.folder, 'place')
    const taken = await runKvorum(['-u', urlOf(node), 'backup', '--to', destination])
    assert.equal(taken.status, 0, taken.stderr)
    await use(destination, cluster, (other) => writer.verify(other))
  })
}

function restore(destination: string, data: string, ...more: readonly string[]): Promise<KvorumResult> {
  return runKvorum(['restore', destination, '--data', data, ...more])
}

function isBackup(name: string): boolean {
  return name.endsWith('.backup')
}

function assertPrivate(path: string): void {
  const { mode } = statSync(path)
  assert.equal(mode & 0o077, 0, path)
  if (statSync(path).isDirectory()) for (const name of readdirSync(path)) assertPrivate(join(path, name))
}

test('a node starts from a restored folder under another name, and others join it', () =>
  withBackup(async (destination, cluster, verify) => {
    await cluster.node(0).kill()
    const node = await cluster.addProcess('new', '')
    const { status, stdout, stderr } = await restore(destination, node.options.data, '--node-id', 'new')
    assert.equal(status, 0, stderr)
    assert.match(
      stdout,
      new RegExp(`Restored ${KEYS} keys and 0 rows as of \\d{4}-.* for node new\\. The new cluster ID is`),
    )
    assertPrivate(node.options.data)
    await node.restart()
    await verify(node)
    const joining = await cluster.addProcess('second', TestCluster.members([node]))
    joining.start()
    const added = await runKvorum(['-u', urlOf(node), 'node', 'add', 'second', peerAddress(joining)])
    assert.equal(added.status, 0, added.stderr)
    await joining.ready()
    await verify(joining)
    const saved = await runKvorum(['-u', urlOf(node), 'backup', '--to', destination])
    assert.equal(saved.status, 0, saved.stderr)
    const unsaid = await restore(destination, join(cluster.folder, 'unsaid'))
    assert.match(
      unsaid.stderr,
      new RegExp(`contains backups of 2 clusters\\. Choose one(.|\\n)*${KEYS} keys, 0 rows, as of`),
    )
    const again = await restore(
      join(destination, must(readdirSync(destination).find(isBackup), 'backup')),
      node.options.data,
    )
    assert.equal(again.status, 2)
    assert.match(again.stderr, /is not empty: it contains IDENTITY/)
  }))

extendedTest('a whole cluster is restored for kvorum cluster start', () =>
  withBackup(async (destination, cluster, verify) => {
    const data = join(cluster.folder, 'local')
    const port = await freePorts(6)
    const peerPort = ['--peer-port', String(port + 4)]
    const { status, stderr } = await restore(destination, data, '--cluster', '--nodes', '2', ...peerPort)
    assert.equal(status, 0, stderr)
    assert.deepEqual(readdirSync(data).sort(), ['cluster.json', 'node1', 'node2'])
    assert.match((await restore(destination, data, '--cluster')).stderr, /is not empty/)
    const flags = ['--data', data, '--redis-port', String(port), '--http-port', String(port + 2)]
    try {
      const started = await runKvorum(['cluster', 'start', '--postgres-port=off', ...flags])
      assert.equal(started.status, 0, started.stderr)
      const { options } = cluster.node(0)
      await verify(new NodeProcess({ ...options, name: 'node2', redisPort: port + 1 }))
    } finally {
      await runKvorum(['cluster', 'stop', '--data', data])
    }
  }),
)

extendedTest('who watched the former cluster is told at the restored one to begin anew', () =>
  withBackup(async (destination, cluster) => {
    const former = cluster.node(0)
    const watch = new WatchReader([former], 0, 'prefix=seen', String((await former.status()).revision))
    await former.command('SET', 'seen', 'by a watch')
    const { id } = await until('the event', () => watch.events[0] ?? null)
    watch.close()
    await former.kill()
    const data = join(cluster.folder, 'restored')
    const { status, stderr } = await restore(destination, data)
    assert.equal(status, 0, stderr)
    const node = new NodeProcess({ ...former.options, data })
    try {
      await node.restart()
      const { host, httpPort } = node.options
      const answer = await httpRequest(httpPort, '/v1/watch', { host, headers: { 'last-event-id': id } })
      assert.deepEqual([answer.status, answer.json().code], [410, 'COMPACTED'], answer.text)
    } finally {
      await node.kill()
    }
  }),
)

test('damaged, cut and encrypted backups are refused by the name of the file, and leave nothing', () =>
  withBackup(async (destination, cluster) => {
    const data = join(cluster.folder, 'restored')
    const table = join(destination, 'tables', must(readdirSync(join(destination, 'tables'))[0], 'table'))
    const refused = async (...more: string[]): Promise<string> => {
      const { status, stderr } = await restore(destination, data, ...more)
      assert.notEqual(status, 0)
      assert.ok(!existsSync(data))
      return stderr
    }
    const key = join(cluster.folder, 'other.key')
    writeFileSync(key, 'k'.repeat(40))
    assert.match(await refused('--key-file', key), /not encrypted/)
    assert.match(
      await refused('--until', '2001-01-01 10:00'),
      /The oldest backup in .*place contains data as of .*Nothing earlier/,
    )
    assert.match(await refused('--until', 'noon'), /Cannot use 'noon' for --until: expected a time/)
    const letters = join(cluster.folder, 'letters')
    mkdirSync(letters)
    writeFileSync(join(letters, 'letter.txt'), 'dear')
    assert.match((await restore(destination, letters)).stderr, /is not empty: it contains letter.txt/)
    assert.deepEqual(readdirSync(letters), ['letter.txt'])
    truncateSync(table, 1_000)
    assert.match(await refused(), new RegExp(`${table} at offset 1000: .*truncated`))
    writeFileSync(table, Buffer.alloc(1_000_000))
    assert.match(await refused(), new RegExp(`${table} at offset \\d+: `))
    const backup = join(destination, must(readdirSync(destination).find(isBackup), 'backup'))
    truncateSync(backup, 50)
    assert.match(await refused(), new RegExp(`${backup} at offset `))
  }))
