/** Tests of backups under write load: each is a consistent snapshot, whichever node serves it. */

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before } from 'node:test'
import type { Connection } from '../../client/connection.ts'
import { RealClock } from '../../server/seams/real-clock.ts'
import { sstableObjectName } from '../../storage/backup/names.ts'
import { type OpenedBackup, readBackup } from '../../storage/backup/read-backup.ts'
import type { BackupHeader, BackupTarget } from '../../storage/backup/types.ts'
import { extendedTest as test } from '../../testing/extended.ts'
import { openCluster, SMALL_STORAGE, type TestCluster } from '../../testing/processes/cluster.ts'
import { runKvorum, urlOf } from '../../testing/processes/kvorum.ts'
import type { NodeProcess } from '../../testing/processes/node-process.ts'
import { BackupContent } from '../../testing/storage/backup-content.ts'
import { fromCallback } from '../from-callback.ts'
import { openForWriting } from './open-destination.ts'

const PAIRS = 12

let cluster: TestCluster
before(async () => {
  cluster = await openCluster({ flags: SMALL_STORAGE })
})
after(() => cluster.close())

/** Increments its pair of keys and the shared counter, in one transaction each time, until aborted. */
async function transfer(
  connection: Connection,
  pair: number,
  counts: number[],
  signal: AbortSignal,
): Promise<void> {
  const ballast = 'x'.repeat(500)
  while (!signal.aborted) {
    const keys = [`a:${pair}`, `b:${pair}`, 'total']
    const replies = [
      connection.command('MULTI'),
      ...keys.map((key) => connection.command('INCR', key)),
      connection.command('SET', `filler:${pair}:${(counts[pair] ?? 0) % 500}`, ballast),
      connection.command('EXEC'),
    ]
    await Promise.all(replies)
    counts[pair] = (counts[pair] ?? 0) + 1
  }
  connection.close()
}

async function contentOf(target: BackupTarget, id: string): Promise<BackupContent> {
  const { manifest, tables } = await fromCallback<OpenedBackup>((done) => readBackup(target, id, done))
  const files = new Map<string, Buffer>()
  for (const table of tables) {
    files.set(
      table.name,
      await fromCallback<Buffer>((done) => target.read(sstableObjectName(table), 0, table.size, done)),
    )
  }
  return new BackupContent(manifest, files)
}

function numberAt(content: BackupContent, key: string): number {
  return Number(content.read('get', key).split('\r\n')[1])
}

test('what transactions change together is together in a backup, and all that clients knew is in it', async () => {
  const destination = join(cluster.folder, 'backups')
  const target = await openForWriting(destination, null, new RealClock())
  const stop = new AbortController()
  const counts = Array.from({ length: PAIRS }, () => 0)
  const connections = await Promise.all(
    counts.map((_, i) => cluster.node(i % cluster.nodes.length).connect()),
  )
  const clients = connections.map((connection, pair) => transfer(connection, pair, counts, stop.signal))
  try {
    const leader = await cluster.leader()
    const [follower = leader] = cluster.others(leader)
    for (const node of [follower, follower, leader]) {
      const known = counts.slice()
      const { id, head } = await backup(node, destination)
      const content = await contentOf(target, id)
      const pairs = known.map(
        (_, pair) => [numberAt(content, `a:${pair}`), numberAt(content, `b:${pair}`)] as const,
      )
      for (const [pair, [a, b]] of pairs.entries()) {
        assert.equal(a, b, `pair ${pair} in the backup from ${node.name}`)
        assert.ok(a >= (known[pair] ?? 0), `${a} of ${known[pair]} acknowledged transactions of pair ${pair}`)
      }
      const sum = pairs.reduce((all, [a]) => all + a, 0)
      assert.equal(sum, numberAt(content, 'total'))
      assert.deepEqual([head.node, head.revision], [node.name, content.engine.revision])
      assert.ok(sum > 0, 'nobody wrote')
    }
  } finally {
    stop.abort()
    await Promise.all(clients)
  }
})

async function backup(node: NodeProcess, destination: string): Promise<{ id: string; head: BackupHeader }> {
  const args = ['-u', urlOf(node), 'backup', '--to', destination, '--json']
  const { status, stdout, stderr } = await runKvorum(args)
  assert.equal(status, 0, stderr)
  return JSON.parse(stdout)
}
