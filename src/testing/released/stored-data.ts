/**
 * Checks that the data directories and backups of released versions open intact: every value, TTL, revision and lease.
 * The clock is set to an hour after they were written, when their leases are still live.
 */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  ACCOUNTS_LEVEL,
  FUNCTIONS_LEVEL,
  LEASES_LEVEL,
  ORDERS_LEVEL,
  REPLICATION_LEVEL,
  ROUTINES_LEVEL,
  SLOTS_LEVEL,
  SQL_LEVEL,
  TOPICS_LEVEL,
  TRANSACTIONS_LEVEL,
} from '../../engine/history/versions.ts'
import { rowsOf } from '../clients/sql-request.ts'
import type { NodeEndpoint } from '../processes/node-process.ts'
import { withTemporaryFolder } from '../processes/temporary-folder.ts'
import { contentsOf, type FixtureContents, lastWriteMs, withoutFooters } from './contents.ts'
import { type Fixture, unpack } from './fixtures.ts'
import { useFunctions } from './functions.ts'
import { leasesOf, renewAndRevoke } from './leases.ts'
import { orderedCollectionsOf } from './ordered-collections.ts'
import { featuresOf, useFeatures } from './schema-features.ts'
import { useSlotsAndLocks } from './slots-and-locks.ts'
import { useState } from './state-18.ts'
import { tablesOf } from './tables.ts'
import { hasExport, topicsAndFilesOf, useTopicsAndFiles } from './topics-and-files.ts'
import { transactionsOf, useTransactions } from './transactions.ts'
import { verifyReturningUser } from './users.ts'

const HOUR_MS = 3_600_000

export type UseNode<Node> = (node: Node, postgresPort: number) => Promise<void>

/** Runs this build, in this process or in others, with a wall clock that is ahead by `aheadMs`. */
export interface FixtureRunner {
  /** The node must stop without flushing its memtable. */
  withNode(data: string, aheadMs: number, use: UseNode<NodeEndpoint>): Promise<void>
  restore(backup: string, keyFile: string | null, data: string, aheadMs: number): Promise<unknown>
}

export interface NodeContents {
  readonly contents: FixtureContents
  readonly tables: FixtureContents
  readonly orders: FixtureContents
  readonly leases: FixtureContents
}

export async function verifyDirectory(
  runner: FixtureRunner,
  level: number,
  fixture: Fixture<'folder'>,
): Promise<void> {
  const verify = async (node: NodeEndpoint): Promise<void> => {
    await assertContents(node, level, fixture)
    if (level >= SQL_LEVEL) assert.deepEqual(await rowsOf(node, 'CHECK DATABASE'), [])
    if (level >= ACCOUNTS_LEVEL) await verifyReturningUser(node)
  }
  await withUnpacked(fixture, HOUR_MS, async (data, aheadMs) => {
    await runner.withNode(data, aheadMs, verify)
    // Reopen what this version has made of it, with its own state and SSTables.
    await runner.withNode(data, aheadMs, async (node, postgresPort) => {
      await verify(node)
      if (level >= TOPICS_LEVEL) assert.ok(await hasExport(node))
      await useContents(node, postgresPort, level, fixture, 'log')
    })
  })
}

/** The restore includes the archived log. */
export async function verifyBackup(
  runner: FixtureRunner,
  level: number,
  fixture: Fixture<'backup'>,
): Promise<void> {
  await withUnpacked(fixture, HOUR_MS, (backup, aheadMs) =>
    withTemporaryFolder('restored', async (folder) => {
      const [data, keyFile] = [join(folder, 'data'), join(folder, 'key')]
      await writeFile(keyFile, fixture.key)
      await runner.restore(backup, fixture.key === '' ? null : keyFile, data, aheadMs)
      await runner.withNode(data, aheadMs, async (node, postgresPort) => {
        await assertContents(node, level, fixture)
        await useContents(node, postgresPort, level, fixture, 'later')
      })
    }),
  )
}

/** `aheadMs` sets a clock to `laterMs` after the fixture was written. */
export function withUnpacked(
  { files, contents }: Fixture<'folder' | 'backup'>,
  laterMs: number,
  use: (folder: string, aheadMs: number) => Promise<void>,
): Promise<void> {
  return withTemporaryFolder('fixture', async (folder) => {
    await unpack(files, folder)
    await use(folder, lastWriteMs(contents) + laterMs - Date.now())
  })
}

async function assertContents(
  node: NodeEndpoint,
  level: number,
  fixture: Fixture<'folder' | 'backup'>,
): Promise<void> {
  const { contents, tables = {}, orders = {}, leases = {}, writtenBy } = fixture
  const found = await readNodeContents(node, level)
  assert.deepEqual(withoutFooters(found.contents), withoutFooters(contents), `written by ${writtenBy}`)
  assert.deepEqual(found.tables, tables, `written by ${writtenBy}`)
  assert.deepEqual(found.orders, orders, `written by ${writtenBy}`)
  assert.deepEqual(found.leases, leases, `written by ${writtenBy}`)
}

/** `logPart` names the part of the fixture that is only in its log. */
async function useContents(
  node: NodeEndpoint,
  postgresPort: number,
  level: number,
  { leases = {} }: Fixture<'folder' | 'backup'>,
  logPart: string,
): Promise<void> {
  if (level >= LEASES_LEVEL) await renewAndRevoke(node, leases)
  if (level >= FUNCTIONS_LEVEL) await useFunctions(node, ['table', logPart])
  if (level >= SLOTS_LEVEL) await useSlotsAndLocks(node, ['table', logPart])
  if (level >= TRANSACTIONS_LEVEL) await useTransactions(node, level)
  if (level >= TOPICS_LEVEL) await useTopicsAndFiles(node)
  if (level >= REPLICATION_LEVEL) await useState(node, postgresPort, logPart === 'later')
  if (level >= ROUTINES_LEVEL) await useFeatures(node, level)
}

export async function readNodeContents(node: NodeEndpoint, level: number): Promise<NodeContents> {
  return {
    contents: await contentsOf(node),
    tables: {
      ...(level >= SQL_LEVEL && (await tablesOf(node, level))),
      ...(level >= TRANSACTIONS_LEVEL && (await transactionsOf(node, level))),
      ...(level >= TOPICS_LEVEL && (await topicsAndFilesOf(node))),
      ...(level >= ROUTINES_LEVEL && (await featuresOf(node, level))),
    },
    orders: level >= ORDERS_LEVEL ? await orderedCollectionsOf(node) : {},
    leases: await leasesOf(node),
  }
}
