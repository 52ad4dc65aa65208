/** Generator of the backup fixtures: a node takes a scheduled backup and archives the log of later writes. */
import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { LEASES_LEVEL, ORDERS_LEVEL, SLOTS_LEVEL, SQL_LEVEL } from '../../engine/level.ts'
import { TOPICS_LEVEL, TRANSACTIONS_LEVEL } from '../../sql/environment.ts'
import { withCluster } from '../processes/cluster.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { withTemporaryFolder } from '../processes/temporary-folder.ts'
import { until } from '../processes/wait.ts'
import { fill, fillPart, SMALL_FILES } from './contents.ts'
import { pack, writeFixture } from './fixtures.ts'
import { fillLeases } from './leases.ts'
import { fillOrderedCollections } from './ordered-collections.ts'
import { fillSlotsAndLocks } from './slots-and-locks.ts'
import { type NodeContents, readNodeContents } from './stored-data.ts'
import { fillTables } from './tables.ts'
import { fillTopicsAndFiles } from './topics-and-files.ts'
import { fillTransactions } from './transactions.ts'

const KEY = 'a key that everybody may know: it encrypts nothing of value'
const LOG_FILE = /^\d{16}-(\d{16})\.log$/

/** `entry` is the binary that takes the backup. It must be at this cluster version. */
export async function makeBackup(
  kind: 'backup' | 'encrypted',
  { entry, level, writtenBy }: { readonly entry: string; readonly level: number; readonly writtenBy: string },
): Promise<void> {
  await withTemporaryFolder('backups', async (folder) => {
    const data = join(folder, 'data')
    const destination = join(folder, 'place')
    const keyFile = join(folder, 'key')
    const node = { size: 1, entry, dataFolders: [data] }
    const key = kind === 'encrypted' ? KEY : ''
    const backups = {
      'backup-to': destination,
      'backup-every': '1d',
      'backup-log': 'true',
      ...(key === '' ? {} : { 'backup-key-file': keyFile }),
    }
    await writeFile(keyFile, key)
    await mkdir(destination)
    await withCluster({ ...node, flags: SMALL_FILES }, async (cluster) => {
      if (level >= ORDERS_LEVEL) await fillOrderedCollections(cluster.node(0), level, 'table')
      if (level >= LEASES_LEVEL) await fillLeases(cluster.node(0), 'table')
      if (level >= SLOTS_LEVEL) await fillSlotsAndLocks(cluster.node(0), 'table')
      await fill(cluster.node(0), level)
      if (level >= SQL_LEVEL) await fillTables(cluster.node(0), level)
      if (level >= TRANSACTIONS_LEVEL) await fillTransactions(cluster.node(0), 'early', level)
      if (level >= TOPICS_LEVEL) await fillTopicsAndFiles(cluster.node(0), 'early')
    })
    const held = await withCluster({ ...node, flags: { ...SMALL_FILES, ...backups } }, (cluster) =>
      awaitBackupAndLog(cluster.node(0), level, destination),
    )
    // Pack only after the node has stopped, because a running node merges small log files.
    await writeFixture(kind, level, { writtenBy, key, files: await pack(destination), ...held })
  })
}

async function awaitBackupAndLog(
  node: NodeProcess,
  level: number,
  destination: string,
): Promise<NodeContents> {
  await until('a backup', async () => (await filesIn(destination)).some((name) => name.endsWith('.backup')))
  await fillPart(node, level, 'later')
  if (level >= ORDERS_LEVEL) await fillOrderedCollections(node, level, 'later', 'table')
  if (level >= LEASES_LEVEL) await fillLeases(node, 'later')
  if (level >= SLOTS_LEVEL) await fillSlotsAndLocks(node, 'later')
  if (level >= TRANSACTIONS_LEVEL) await fillTransactions(node, 'late', level)
  if (level >= TOPICS_LEVEL) await fillTopicsAndFiles(node, 'late')
  const { commitIndex } = await node.status()
  await until('the log to be there', async (saw) => {
    const names = await filesIn(destination)
    saw(names)
    return names.some((name) => Number(LOG_FILE.exec(name)?.[1]) >= commitIndex)
  })
  return readNodeContents(node, level)
}

async function filesIn(destination: string): Promise<string[]> {
  const entries = await readdir(destination, { recursive: true, withFileTypes: true }).catch(() => [])
  return entries.filter((entry) => entry.isFile()).map(({ name }) => name)
}
