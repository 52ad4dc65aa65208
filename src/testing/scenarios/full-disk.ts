/**
 * Full-disk scenario with real filesystems. Writes that grow the data are refused, deletes and reads work, and no
 * acknowledged write is lost. Once space is freed, the cluster recovers by itself. This is then repeated with no free
 * byte left.
 */
import assert from 'node:assert/strict'
import { ReplyError, replyText } from '../../client/reply.ts'
import { type TestCluster, withClusterOnDisks } from '../processes/cluster.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { SmallDisk } from '../processes/small-disk.ts'
import { until } from '../processes/wait.ts'
import { KeyWriter, writeAll } from '../processes/writer.ts'

const MiB = 1024 * 1024
const DISK_BYTES = 80 * MiB
const VALUE_BYTES = 4_000
const SECOND_KEYS = 500
const DELETED_AT_ONCE = 500
const NEARLY_FULL = /^OOM a majority of the disks/

export interface FullDiskReport {
  readonly keysBeforeRefusal: number
}

const FLAGS = {
  'segment-bytes': MiB,
  'memtable-bytes': MiB,
  'memtable-log-bytes': 2 * MiB,
  'trailing-log-bytes': MiB,
  'low-space-bytes': 24 * MiB,
}

/** Returns null if mounting a filesystem is not permitted. */
export function fullDisk(): Promise<FullDiskReport | null> {
  return withClusterOnDisks({ flags: FLAGS }, (folder) => SmallDisk.mount(folder, DISK_BYTES), fillAndFree)
}

async function fillAndFree(cluster: TestCluster, disks: readonly SmallDisk[]): Promise<FullDiskReport> {
  await cluster.node(0).command('SET', 'counter', '0')
  await Promise.all(disks.map((disk) => disk.fill(DISK_BYTES / 2)))
  const first = await writeUntilFull(cluster, 'first')
  await cluster.node(1).command('DEL', 'first:nothing', 'spare')
  await verifyAll(first, cluster.node(2))
  await Promise.all(disks.map((disk) => disk.free()))
  // A new leader may not have heard yet that the others have space.
  const second = await until('writes to be accepted again', () =>
    writeAll(cluster.node(0), { prefix: 'second', count: SECOND_KEYS, valueBytes: VALUE_BYTES }),
  )
  // Otherwise a lagging node would have to use its reserve to catch up.
  await cluster.settled()
  // No byte is left. Whatever that does to the processes, nothing acknowledged may be lost.
  await until('every node to see that its disk is full', async (saw) => {
    // Refill on every attempt, because a finished compaction frees space.
    await Promise.all(disks.map((disk) => disk.fill()))
    const views = await Promise.all(cluster.nodes.map((node) => node.status()))
    saw(views.map(({ name, space }) => ({ name, space })))
    return views.every((view) => view.space === 'full') && (await isGrowthRefused(cluster))
  })
  await second.verify(cluster.node(0))
  await Promise.all(disks.map((disk) => disk.free()))
  await growthAccepted(cluster)
  assert.equal(cluster.running.length, 3, 'a node ended')
  await verifyAll(first, cluster.node(1))
  await second.verify(cluster.node(2))
  await deleteUntilAccepted(cluster, disks, first)
  await second.verify(cluster.node(1))
  return { keysBeforeRefusal: total(first) }
}

/**
 * Writes until every node refuses. Compactions that are running at the first refusal may free enough space for growth
 * to be rightly accepted again, in which case it keeps writing.
 */
async function writeUntilFull(cluster: TestCluster, prefix: string): Promise<KeyWriter[]> {
  const writers: KeyWriter[] = []
  await until('growth to be refused everywhere', async () => {
    writers.push(await writeUntilRefused(cluster, `${prefix}-${writers.length}`))
    return await isGrowthRefused(cluster)
  })
  return writers
}

async function writeUntilRefused(cluster: TestCluster, prefix: string): Promise<KeyWriter> {
  const writer = new KeyWriter({ prefix, count: Infinity, valueBytes: VALUE_BYTES })
  writer.start(await cluster.node(0).connect())
  await writer.done()
  assert.ok(writer.failure instanceof ReplyError, String(writer.failure))
  assert.match(writer.failure.message, NEARLY_FULL)
  return writer
}

/** Deleting is a way out of a full disk: the space is reclaimed without manual intervention. */
async function deleteUntilAccepted(
  cluster: TestCluster,
  disks: readonly SmallDisk[],
  first: readonly KeyWriter[],
): Promise<void> {
  await Promise.all(disks.map((disk) => disk.fill(DISK_BYTES / 2)))
  const third = await writeUntilFull(cluster, 'third')
  for (const { prefix, acknowledged } of [...first, ...third]) {
    const keys = Array.from({ length: acknowledged }, (_, i) => `${prefix}:${i}`)
    for (let at = 0; at < keys.length; at += DELETED_AT_ONCE) {
      await cluster.node(2).command('DEL', ...keys.slice(at, at + DELETED_AT_ONCE))
    }
  }
  await growthAccepted(cluster)
}

/** Whether every node refuses to grow the data but still serves reads. Throws on any other failure. */
async function isGrowthRefused(cluster: TestCluster): Promise<boolean> {
  let refused = 0
  for (const node of cluster.nodes) {
    const reply = await node.command('SET', 'more', 'data').catch((error: Error) => error)
    if (reply instanceof Error) assert.match(String(reply), /^ReplyError: OOM /, node.name)
    if (reply instanceof Error) refused++
    assert.equal(replyText(await node.command('GET', 'counter')), '0')
  }
  return refused === cluster.nodes.length
}

async function growthAccepted(cluster: TestCluster): Promise<void> {
  await until('writes to be accepted again', async () => {
    return replyText(await cluster.node(1).command('SET', 'spare', 'x')) === 'OK'
  })
}

async function verifyAll(writers: readonly KeyWriter[], node: NodeProcess): Promise<void> {
  for (const writer of writers) await writer.verify(node)
}

function total(writers: readonly KeyWriter[]): number {
  return writers.reduce((sum, writer) => sum + writer.acknowledged, 0)
}
