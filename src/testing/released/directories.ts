/** Generator of the data directory fixtures: a node writes to SSTables, then only to its log, and is killed. */
import assert from 'node:assert/strict'
import {
  LEASES_LEVEL,
  ORDERS_LEVEL,
  REPLICATION_LEVEL,
  ROUTINES_LEVEL,
  SLOTS_LEVEL,
  TOPICS_LEVEL,
  TRANSACTIONS_LEVEL,
} from '../../engine/history/versions.ts'
import { runSql } from '../clients/sql-request.ts'
import { freePorts } from '../free-ports.ts'
import { withCluster } from '../processes/cluster.ts'
import { fill, SMALL_FILES } from './contents.ts'
import { type Fixture, type FixtureWriter, pack } from './fixtures.ts'
import { fillLeases } from './leases.ts'
import { fillOrderedCollections } from './ordered-collections.ts'
import { fillFeatures } from './schema-features.ts'
import { fillShards, moveShard, shardFlags } from './shards.ts'
import { fillSlotsAndLocks } from './slots-and-locks.ts'
import { fillState } from './state-18.ts'
import { readNodeContents } from './stored-data.ts'
import { fillTables } from './tables.ts'
import { fillTopicsAndFiles } from './topics-and-files.ts'
import { fillTransactions, holdLocks } from './transactions.ts'

/** The memtable is large enough for everything that must stay in the log. */
const FOLDER_FLAGS = { ...SMALL_FILES, 'memtable-bytes': 2 ** 22, 'memtable-log-bytes': 2 ** 22 }

/** A stored fixture must keep its second part in the log. `mayFlush` accepts a background flush on a slow machine. */
export async function makeDirectory(
  kind: 'folder' | 'sharded-folder',
  { entry, level, writtenBy }: FixtureWriter,
  { mayFlush = false } = {},
): Promise<Fixture<'folder'>> {
  const port = await freePorts(1)
  const hasTransactions = level >= TRANSACTIONS_LEVEL
  const isSharded = kind === 'sharded-folder'
  const flags = {
    ...FOLDER_FLAGS,
    ...(hasTransactions && { 'postgres-port': port }),
    ...(isSharded && (await shardFlags())),
  }
  const spare = isSharded && {
    spares: 1,
    nodeFlags: [{}, { ...(await shardFlags()), 'postgres-port': 'off' }],
  }
  return withCluster({ size: 1, entry, flags, ...spare }, async (cluster) => {
    const node = cluster.node(0)
    if (level >= ORDERS_LEVEL) await fillOrderedCollections(node, level, 'table')
    if (level >= LEASES_LEVEL) await fillLeases(node, 'table')
    if (level >= SLOTS_LEVEL) await fillSlotsAndLocks(node, 'table')
    if (hasTransactions) await fillTransactions(node, 'early', level)
    if (level >= TOPICS_LEVEL) await fillTopicsAndFiles(node, 'early')
    if (level >= ROUTINES_LEVEL) await fillFeatures(node, 'early', level)
    if (level >= REPLICATION_LEVEL) await fillState(node, port, 'early')
    if (isSharded) {
      await moveShard(node, cluster.node(1))
      await fillShards(node, 'early')
      await runSql(node, 'CLUSTER SNAPSHOT')
    }
    const holder = hasTransactions ? await holdLocks(port, level) : null
    await fill(node, level)
    const { flushes } = (await node.status()).counters
    if (hasTransactions) await fillTransactions(node, 'late', level)
    if (level >= TOPICS_LEVEL) await fillTopicsAndFiles(node, 'late')
    if (level >= ROUTINES_LEVEL) await fillFeatures(node, 'late', level)
    if (level >= REPLICATION_LEVEL) await fillState(node, port, 'late')
    if (isSharded) await fillShards(node, 'late')
    await fillTables(node, level)
    if (level >= ORDERS_LEVEL) await fillOrderedCollections(node, level, 'log', 'table')
    if (level >= LEASES_LEVEL) await fillLeases(node, 'log')
    if (level >= SLOTS_LEVEL) await fillSlotsAndLocks(node, 'log')
    const held = await readNodeContents(node, level)
    if (!mayFlush)
      assert.equal((await node.status()).counters.flushes, flushes, 'only the first part is in tables')
    // Kill it without a clean shutdown, so that the newest writes are only in the log.
    await node.kill()
    holder?.close()
    return { writtenBy, node: node.name, files: await pack(node.options.data), ...held }
  })
}
