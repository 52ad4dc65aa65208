/**
 * Fixture generator: creates the files in `released/` with the binary of another build, before or after a release.
 *
 *   node scripts/run.mjs testing/released-main.js DIST WRITTEN_BY LEVEL [KIND...]
 *
 * DIST is that build's `dist` directory and LEVEL is its cluster version. KIND is one of replies, programs, folder,
 * backup and encrypted; the default is all of them. For a version older than the build's own, change ENGINE_LEVEL in a
 * copy of its engine/level.js and run scripts/bundle.mjs there.
 *
 * For each release, record its commit and cluster version in `testing/released/released-build.ts`, then run this for
 * that version. From then on the tests there fail if a later version can no longer read or reproduce the fixtures. The
 * files of earlier versions never change.
 */
import assert from 'node:assert/strict'
import { rm } from 'node:fs/promises'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { LEASES_LEVEL, ORDERS_LEVEL, SLOTS_LEVEL } from '../engine/level.ts'
import { TOPICS_LEVEL, TRANSACTIONS_LEVEL } from '../sql/environment.ts'
import type * as clients from './engine/engine-client.ts'
import type * as engines from './engine/sql-engine.ts'
import { freePorts } from './free-ports.ts'
import type * as sessions from './postgres/local-session.ts'
import { withCluster } from './processes/cluster.ts'
import { makeTemporaryFolder } from './processes/temporary-folder.ts'
import { makeBackup } from './released/backups.ts'
import { fill, SMALL_FILES } from './released/contents.ts'
import { pack, writeFixture } from './released/fixtures.ts'
import { fillLeases } from './released/leases.ts'
import { fillOrderedCollections } from './released/ordered-collections.ts'
import { play } from './released/replies.ts'
import { fillSlotsAndLocks } from './released/slots-and-locks.ts'
import { readNodeContents } from './released/stored-data.ts'
import { fillTables } from './released/tables.ts'
import { fillTopicsAndFiles } from './released/topics-and-files.ts'
import { fillTransactions, holdLocks, playTransactions } from './released/transactions.ts'
import { playSql, type RecordedSqlSession } from './released/write-plans.ts'

/** The memtable is large enough for everything that must stay in the log. */
const FOLDER_FLAGS = { ...SMALL_FILES, 'memtable-bytes': 2 ** 21, 'memtable-log-bytes': 2 ** 21 }

const [dist = '', writtenBy = '', levelText = '', ...selected] = process.argv.slice(2)
const level = Number(levelText)
const entry = resolve(dist, 'testing/processes/node-main.js')

async function recordTransactions(): Promise<RecordedSqlSession> {
  const { LocalSession }: typeof sessions = await import(
    pathToFileURL(resolve(dist, 'testing/postgres/local-session.js')).href
  )
  return playTransactions((other) => new LocalSession(other?.node), level)
}

const kinds: Readonly<Record<string, () => Promise<void>>> = {
  replies: async () => {
    const { EngineClient }: typeof clients = await import(
      pathToFileURL(resolve(dist, 'testing/engine/engine-client.js')).href
    )
    const session = play(new EngineClient(undefined, undefined, level), level)
    await writeFixture('replies', level, { writtenBy, ...session })
  },
  programs: async () => {
    const { SqlEngine }: typeof engines = await import(
      pathToFileURL(resolve(dist, 'testing/engine/sql-engine.js')).href
    )
    const session = playSql(() => new SqlEngine(undefined, level))
    const later = level >= TRANSACTIONS_LEVEL && { transactions: await recordTransactions() }
    await writeFixture('programs', level, { writtenBy, ...session, ...later })
  },
  folder: async () => {
    const folder = await makeTemporaryFolder('data-folder')
    const port = await freePorts(1)
    const hasTransactions = level >= TRANSACTIONS_LEVEL
    const flags = { ...FOLDER_FLAGS, ...(hasTransactions && { 'postgres-port': port }) }
    await withCluster({ size: 1, entry, flags, dataFolders: [folder] }, async (cluster) => {
      const node = cluster.node(0)
      if (level >= ORDERS_LEVEL) await fillOrderedCollections(node, level, 'table')
      if (level >= LEASES_LEVEL) await fillLeases(node, 'table')
      if (level >= SLOTS_LEVEL) await fillSlotsAndLocks(node, 'table')
      if (hasTransactions) await fillTransactions(node, 'early', level)
      if (level >= TOPICS_LEVEL) await fillTopicsAndFiles(node, 'early')
      const holder = hasTransactions ? await holdLocks(port, level) : null
      await fill(node, level)
      if (hasTransactions) await fillTransactions(node, 'late', level)
      if (level >= TOPICS_LEVEL) await fillTopicsAndFiles(node, 'late')
      await fillTables(node, level)
      if (level >= ORDERS_LEVEL) await fillOrderedCollections(node, level, 'log', 'table')
      if (level >= LEASES_LEVEL) await fillLeases(node, 'log')
      if (level >= SLOTS_LEVEL) await fillSlotsAndLocks(node, 'log')
      const held = await readNodeContents(node, level)
      assert.equal((await node.status()).counters.flushes, 1, 'only the first part is in tables')
      // Kill it without a clean shutdown, so that the newest writes are only in the log.
      await node.kill()
      holder?.close()
      await writeFixture('folder', level, { writtenBy, node: node.name, files: await pack(folder), ...held })
    })
    await rm(folder, { recursive: true })
  },
  backup: () => makeBackup('backup', { entry, level, writtenBy }),
  encrypted: () => makeBackup('encrypted', { entry, level, writtenBy }),
}

for (const [kind, make] of Object.entries(kinds))
  if (selected.length === 0 || selected.includes(kind)) await make()
