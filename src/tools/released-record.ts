/**
 * Fixture generator: creates the files in `released/` with the binary of another build, before or after a release.
 *
 *   npm run tool -- released-record MODULES WRITTEN_BY LEVEL [KIND...]
 *
 * MODULES is the `src` directory of that built checkout, or its `dist` for releases up to cluster version 18. LEVEL is
 * its cluster version. KIND is one of replies, programs, folder, backup, encrypted, sharded-folder and sharded-backup;
 * the default is all of them. For a version older than the build's own, change ENGINE_LEVEL in a copy of the checkout,
 * and build that.
 *
 * For each release, record its commit and cluster version in `testing/released/released-build.ts`, then run this for
 * that version. From then on the tests there fail if a later version can no longer read or reproduce the fixtures. The
 * files of earlier versions never change.
 */
import assert from 'node:assert/strict'
import { basename, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { DRAFTS_LEVEL, LAYERS_LEVEL, SHARDS_LEVEL, TRANSACTIONS_LEVEL } from '../engine/history/versions.ts'
import type * as levels from '../engine/level.ts'
import type * as clients from '../testing/engine/engine-client.ts'
import type * as engines from '../testing/engine/sql-engine.ts'
import type * as sessions from '../testing/postgres/local-session.ts'
import { makeBackup } from '../testing/released/backups.ts'
import { makeDirectory } from '../testing/released/directories.ts'
import { writeFixture } from '../testing/released/fixtures.ts'
import type * as groupLogs from '../testing/released/group-logs.ts'
import type * as layerLogs from '../testing/released/layer-logs.ts'
import { play } from '../testing/released/replies.ts'
import { playTransactions } from '../testing/released/transactions.ts'
import { playSql, type RecordedSqlSession } from '../testing/released/write-plans.ts'

const [modules = '', writtenBy = '', levelText = '', ...selected] = process.argv.slice(2)
const level = Number(levelText)
const extension = basename(modules) === 'src' ? 'ts' : 'js'
const entry =
  level >= LAYERS_LEVEL ? `testing/released/writer-main.${extension}` : 'testing/processes/node-main.js'
const writer = { entry: resolve(modules, entry), level, writtenBy }

function importFromBuild<Module>(path: string): Promise<Module> {
  return import(pathToFileURL(resolve(modules, `${path}.${extension}`)).href)
}

if (level >= DRAFTS_LEVEL) {
  const { draftOf } = await importFromBuild<typeof levels>('engine/level')
  assert.equal(
    draftOf(level),
    0,
    'Set ENGINE_DRAFT to 0 first, because later builds refuse the data of a draft.',
  )
}

async function storeDirectory(kind: Parameters<typeof makeDirectory>[0]): Promise<void> {
  await writeFixture(kind, level, await makeDirectory(kind, writer))
}

async function storeBackup(kind: Parameters<typeof makeBackup>[0]): Promise<void> {
  await writeFixture(kind, level, await makeBackup(kind, writer))
}

async function recordTransactions(): Promise<RecordedSqlSession> {
  const { LocalSession } = await importFromBuild<typeof sessions>('testing/postgres/local-session')
  return playTransactions((other) => new LocalSession(other?.node), level)
}

async function recordGroups(): Promise<RecordedSqlSession[]> {
  const { playGroups } = await importFromBuild<typeof groupLogs>('testing/released/group-logs')
  return playGroups()
}

async function recordLayers(): Promise<RecordedSqlSession> {
  const { playLayers } = await importFromBuild<typeof layerLogs>('testing/released/layer-logs')
  return playLayers()
}

const kinds: Readonly<Record<string, () => Promise<void>>> = {
  replies: async () => {
    const { EngineClient } = await importFromBuild<typeof clients>('testing/engine/engine-client')
    const session = play(new EngineClient(undefined, undefined, level), level)
    await writeFixture('replies', level, { writtenBy, ...session })
  },
  programs: async () => {
    const { SqlEngine } = await importFromBuild<typeof engines>('testing/engine/sql-engine')
    const session = playSql(() => new SqlEngine(undefined, level))
    const later = level >= TRANSACTIONS_LEVEL && { transactions: await recordTransactions() }
    const sharded = level >= SHARDS_LEVEL && { groups: await recordGroups() }
    const large = level >= LAYERS_LEVEL && { layers: await recordLayers() }
    await writeFixture('programs', level, { writtenBy, ...session, ...later, ...sharded, ...large })
  },
  folder: () => storeDirectory('folder'),
  backup: () => storeBackup('backup'),
  encrypted: () => storeBackup('encrypted'),
  ...(level >= SHARDS_LEVEL && {
    'sharded-folder': () => storeDirectory('sharded-folder'),
    'sharded-backup': () => storeBackup('sharded-backup'),
  }),
}

for (const [kind, make] of Object.entries(kinds))
  if (selected.length === 0 || selected.includes(kind)) await make()
