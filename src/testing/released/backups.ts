/** Generator of the backup fixtures: a node takes a scheduled backup and archives the log of later writes. */

import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  LEASES_LEVEL,
  ORDERS_LEVEL,
  REPLICATION_LEVEL,
  ROUTINES_LEVEL,
  SLOTS_LEVEL,
  SQL_LEVEL,
  TEMPORARY_LEVEL,
  TOPICS_LEVEL,
  TRANSACTIONS_LEVEL,
} from '../../engine/history/versions.ts'
import { readMetrics } from '../clients/metrics-text.ts'
import { freePorts } from '../free-ports.ts'
import { withCluster } from '../processes/cluster.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { withTemporaryFolder } from '../processes/temporary-folder.ts'
import { until } from '../processes/wait.ts'
import { fill, fillPart, SMALL_FILES } from './contents.ts'
import { type Fixture, type FixtureWriter, pack } from './fixtures.ts'
import { fillLeases } from './leases.ts'
import { fillOrderedCollections } from './ordered-collections.ts'
import { fillFeatures } from './schema-features.ts'
import { fillShards, shardFlags } from './shards.ts'
import { fillSlotsAndLocks } from './slots-and-locks.ts'
import { fillState } from './state-18.ts'
import { type NodeContents, readNodeContents } from './stored-data.ts'
import { fillTables } from './tables.ts'
import { fillTopicsAndFiles } from './topics-and-files.ts'
import { fillTransactions, holdLocks } from './transactions.ts'

const KEY = 'a key that everybody may know: it encrypts nothing of value'

export async function makeBackup(
  kind: 'backup' | 'encrypted' | 'sharded-backup',
  { entry, level, writtenBy }: FixtureWriter,
): Promise<Fixture<'backup'>> {
  const isSharded = kind === 'sharded-backup'
  const port = await freePorts(1)
  const flags = {
    ...SMALL_FILES,
    ...(level >= TEMPORARY_LEVEL && { 'postgres-port': port }),
    ...(isSharded && (await shardFlags())),
  }
  return withTemporaryFolder('backups', async (folder) => {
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
    await withCluster({ ...node, flags }, async (cluster) => {
      if (level >= ORDERS_LEVEL) await fillOrderedCollections(cluster.node(0), level, 'table')
      if (level >= LEASES_LEVEL) await fillLeases(cluster.node(0), 'table')
      if (level >= SLOTS_LEVEL) await fillSlotsAndLocks(cluster.node(0), 'table')
      await fill(cluster.node(0), level)
      if (level >= SQL_LEVEL) await fillTables(cluster.node(0), level)
      if (level >= TRANSACTIONS_LEVEL) await fillTransactions(cluster.node(0), 'early', level)
      if (level >= TOPICS_LEVEL) await fillTopicsAndFiles(cluster.node(0), 'early')
      if (level >= ROUTINES_LEVEL) await fillFeatures(cluster.node(0), 'early', level)
      if (level >= REPLICATION_LEVEL) await fillState(cluster.node(0), port, 'early')
      if (isSharded) await fillShards(cluster.node(0), 'early')
    })
    const held = await withCluster({ ...node, flags: { ...flags, ...backups } }, (cluster) =>
      awaitBackupAndLog(cluster.node(0), level, destination, isSharded),
    )
    // Pack only after the node has stopped, because a running node merges small log files.
    return { writtenBy, key, files: await pack(destination), ...held }
  })
}

async function awaitBackupAndLog(
  node: NodeProcess,
  level: number,
  destination: string,
  isSharded: boolean,
): Promise<NodeContents> {
  const port = Number(node.options.flags['postgres-port'])
  await until('a backup', async () => (await filesIn(destination)).some((name) => name.endsWith('.backup')))
  await fillPart(node, level, 'later')
  if (level >= ORDERS_LEVEL) await fillOrderedCollections(node, level, 'later', 'table')
  if (level >= LEASES_LEVEL) await fillLeases(node, 'later')
  if (level >= SLOTS_LEVEL) await fillSlotsAndLocks(node, 'later')
  if (level >= TRANSACTIONS_LEVEL) await fillTransactions(node, 'late', level)
  if (level >= TOPICS_LEVEL) await fillTopicsAndFiles(node, 'late')
  if (level >= ROUTINES_LEVEL) await fillFeatures(node, 'late', level)
  if (level >= REPLICATION_LEVEL) await fillState(node, port, 'late')
  if (isSharded) await fillShards(node, 'late')
  // A restore must end this session, with its locks and its temporary table.
  const holder = level >= TEMPORARY_LEVEL ? await holdLocks(port, level) : null
  const writtenMs = Date.now()
  await until('the log to be archived', async () => {
    const metric = await readMetrics(node)
    return metric('kvorum_backup_log_timestamp_seconds') * 1_000 > writtenMs
  })
  const contents = await readNodeContents(node, level)
  await node.kill()
  holder?.close()
  return contents
}

async function filesIn(destination: string): Promise<string[]> {
  const entries = await readdir(destination, { recursive: true, withFileTypes: true }).catch(() => [])
  return entries.filter((entry) => entry.isFile()).map(({ name }) => name)
}
