/** Tests of which backup `kvorum restore` selects, and how much of the archived log it offers. */

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chown, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after } from 'node:test'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { must } from '../../lib/assert.ts'
import { type RestoreResult, restoreInto } from '../../node/restore/restore.ts'
import { EntryKind, encodeEntry } from '../../protocol/entry.ts'
import { encodeStamp } from '../../protocol/runs.ts'
import { encodeTick } from '../../protocol/tick.ts'
import { openDestination } from '../../server/backup-destination.ts'
import { RealClock } from '../../server/seams/real-clock.ts'
import { RealDisk } from '../../server/seams/real-disk.ts'
import { RealRandom } from '../../server/seams/real-random.ts'
import type { ArchiveSummary } from '../../storage/backup/archive-format.ts'
import { type ArchiveWriteOptions, writeArchiveSegment } from '../../storage/backup/archive-writer.ts'
import { type BackupListing, listBackups } from '../../storage/backup/list-backups.ts'
import { applyRetention, type RetentionResult } from '../../storage/backup/retention.ts'
import { type TakenBackup, takeBackup } from '../../storage/backup/take-backup.ts'
import type { BackupHeader, BackupSource, BackupTarget } from '../../storage/backup/types.ts'
import { EMPTY_MANIFEST, encodeManifest } from '../../storage/lsm/manifest.ts'
import { extendedTest as test } from '../../testing/extended.ts'
import { runKvorum } from '../../testing/processes/kvorum.ts'
import { BACKUP_LEVEL, readFixture, unpack } from '../../testing/released/fixtures.ts'
import { testDirectory } from '../../testing/test-directory.ts'
import { fromCallback } from '../from-callback.ts'
import { exactTime } from '../timestamp.ts'
import { withBackup } from './choose-backup.ts'
import { withOfflineSeams } from './offline-seams.ts'

const seams = { disk: new RealDisk(), clock: new RealClock(), random: new RealRandom() }
const folder = testDirectory()
after(() => seams.disk.close())

function open(destination: string, keyFile: string | null): Promise<BackupTarget> {
  return fromCallback((done) => openDestination(destination, { ...seams, keyFile }, done))
}

const restore = (backup: string, data: string, ...more: string[]): ReturnType<typeof runKvorum> =>
  runKvorum(['restore', backup, '--data', join(folder, data), ...more])

/** Unpacks the released backup into a new destination, and returns its path. */
async function unpackBackup(name: string): Promise<string> {
  await unpack((await readFixture('backup', BACKUP_LEVEL)).files, join(folder, name))
  return join(folder, name)
}

/** Unpacks a decrypted copy of the encrypted backup, which belongs to another cluster. */
async function unpackDecrypted(to: string): Promise<void> {
  const { files, key } = await readFixture('encrypted', BACKUP_LEVEL)
  const [sealed, keyFile] = [join(folder, 'sealed'), join(folder, 'key')]
  await unpack(files, sealed)
  await writeFile(keyFile, key)
  const target = await open(sealed, keyFile)
  for (const [name, { length }] of Object.entries(files)) {
    const bytes = await fromCallback<Buffer>((done) => target.read(name, 0, length, done))
    await unpack({ [name]: bytes.toString('base64') }, to)
  }
}

/** Adds a newer backup that shares no SSTable with the others. */
async function addEmptyBackup(target: BackupTarget, head: BackupHeader): Promise<void> {
  const read: BackupSource['read'] = (table) => assert.fail(table)
  const source = { head, manifest: encodeManifest(EMPTY_MANIFEST), read, release: () => {} }
  await fromCallback<TakenBackup>((done) => takeBackup({ source, target, clock: seams.clock }, done))
}

test('backups of several clusters are offered with all of their log, and none without a word', async () => {
  const destination = await unpackBackup('place')
  await unpackDecrypted(destination)
  const { stderr } = await restore(destination, 'unsaid')
  assert.match(stderr, /contains backups of 2 clusters\. Choose one/)
  const offers = [...stderr.matchAll(/(\S+\.backup) --until (\S+)/g)].map(([, file, until]) => ({
    file,
    until,
  }))
  assert.equal(offers.length, 2, stderr)
  const { log } = JSON.parse((await runKvorum(['backup', 'list', destination, '--json'])).stdout)
  for (const [at, { file = '', until = '' }] of offers.entries()) {
    const { lastEntry } = must(
      log.find(({ to }: { to: string }) => to === until),
      `log to ${until}`,
    )
    const alone = await restore(file, `alone ${at}`)
    assert.ok(alone.stderr.includes(`To include it, add --until ${until}`), alone.stderr)
    const whole = await restore(file, `whole ${at}`, '--until', until)
    assert.match(whole.stdout, new RegExp(`\\(entry ${lastEntry}, `), whole.stderr)
  }
})

test('a backup of machines that were put back can be had, though log from before lies behind it', async () => {
  const destination = join(folder, 'put back')
  const { files } = await readFixture('backup', BACKUP_LEVEL)
  await unpack(
    Object.fromEntries(Object.entries(files).filter(([name]) => !name.startsWith('log/'))),
    destination,
  )
  const target = await open(destination, null)
  const { backups } = await fromCallback<BackupListing>((done) => listBackups(target, done))
  const { clusterId, index, term, timeMs } = must(backups[0], 'backup').head
  const stamp = encodeStamp(timeMs - 1_000)
  const read: ArchiveWriteOptions['read'] = (low, _high, _bytes, done) =>
    done(null, [encodeEntry(1, term + 1, low, EntryKind.commands, [stamp])])
  const range = { first: index, last: index + 2, sinceMs: 0 }
  const options = { target, clusterId, engineLevel: ENGINE_LEVEL, read, toWall: (ms: number) => ms, ...range }
  await fromCallback<ArchiveSummary>((done) => writeArchiveSegment(options, done))
  const until = exactTime(timeMs)
  const whole = await restore(destination, 'put back then', '--until', until)
  assert.match(whole.stdout, new RegExp(`\\(entry ${index}, `), whole.stderr)
  const later = await restore(destination, 'put back later', '--until', exactTime(timeMs + 1))
  assert.ok(later.stderr.includes(`--until ${until}`), later.stderr)
  const file = join(
    destination,
    must(
      Object.keys(files).find((name) => name.endsWith('.backup')),
      'backup',
    ),
  )
  assert.doesNotMatch((await restore(file, 'put back alone')).stderr, /To include it, add --until/)
})

test('an empty cluster that was saved to the same place is left out, until something was written to it', async () => {
  const destination = await unpackBackup('two')
  const target = await open(destination, null)
  const { backups } = await fromCallback<BackupListing>((done) => listBackups(target, done))
  const { head } = must(backups[0], 'backup')
  const clusterId = 'e'.repeat(32)
  await addEmptyBackup(target, { ...head, clusterId, index: 5, lastChecksum: null, keys: 0, rows: 0 })
  const log = (index: number, entry: Buffer, kind: EntryKind): Promise<ArchiveSummary> => {
    const read: ArchiveWriteOptions['read'] = (low, _high, _bytes, done) =>
      done(null, [encodeEntry(1, head.term, low, kind, [entry])])
    const options = { target, clusterId, engineLevel: ENGINE_LEVEL, read, toWall: (ms: number) => ms }
    return fromCallback<ArchiveSummary>((done) =>
      writeArchiveSegment({ ...options, first: index, last: index, sinceMs: 0 }, done),
    )
  }
  await log(6, encodeTick({ stampMs: 1, wallMs: null }), EntryKind.tick)
  const { status, stdout, stderr } = await restore(destination, 'of the one with data')
  assert.equal(status, 0, stderr)
  assert.match(stderr, /Ignoring the backups of cluster eeeeeeee, which never had any data/)
  assert.doesNotMatch(stdout, /Restored 0 keys/)
  await log(7, encodeStamp(2), EntryKind.commands)
  assert.match(
    (await restore(destination, 'unsaid too')).stderr,
    /contains backups of 2 clusters\. Choose one/,
  )
})

test('a cleaner that runs between the copy and the log takes nothing of either', async () => {
  const destination = await unpackBackup('kept')
  const target = await open(destination, null)
  const { log } = JSON.parse((await runKvorum(['backup', 'list', destination, '--json'])).stdout)
  const { to, lastEntry } = must(log[0], 'log')
  const request = { backup: destination, keyFile: null, untilMs: Date.parse(to) }
  const removed: RetentionResult[] = []
  const restored = await withBackup(request, async ({ source, entries, untilMs }) => {
    const { clusterId } = source.head
    const clean = async (): Promise<void> => {
      await addEmptyBackup(target, { ...source.head, index: lastEntry })
      const options = { ...seams, target, clusterId, keep: 1 }
      removed.push(await fromCallback<RetentionResult>((done) => applyRetention(options, done)))
    }
    const nodes = [{ name: 'kept', folder: join(folder, 'kept data'), peerAddress: '' }]
    const last = must(source.tables.at(-1), 'table')
    const read: BackupSource['read'] = (name, offset, length, done) => {
      const isLast = name === last.name && offset + length === last.size
      source.read(name, offset, length, (...completion) => {
        if (isLast)
          clean().then(
            () => done(...completion),
            (failure) => done(failure, undefined),
          )
        else done(...completion)
      })
    }
    const options = { backup: { ...source, read }, entries, untilMs, nodes }
    return withOfflineSeams<RestoreResult>((machine, done) =>
      restoreInto({ ...options, seams: machine }, done),
    )
  })
  assert.equal(restored.index, lastEntry)
  assert.deepEqual(
    removed.map(({ backups, tables, logPieces }) => [backups.length, tables, logPieces]),
    [[1, 0, 0]],
  )
})

const NOBODY = 65_534

/** Counts the marker files of readers that hold a backup in the destination. */
async function marksIn(destination: string): Promise<number> {
  return (await readdir(destination)).filter((name) => name.endsWith('.begun')).length
}

test('root leaves no mark in a folder of somebody else', { skip: process.getuid?.() !== 0 }, async () => {
  const destination = await unpackBackup('of somebody else')
  const marks = (): Promise<number> =>
    withBackup({ backup: destination, keyFile: null, untilMs: null }, () => marksIn(destination))
  assert.equal(await marks(), 1)
  await chown(destination, NOBODY, NOBODY)
  assert.equal(await marks(), 0)
  assert.match((await restore(destination, 'by root')).stderr, /belongs to user 65534, .*kvorum-admin does/)
})

test('who is interrupted keeps nothing from being removed', async () => {
  const destination = await unpackBackup('interrupted')
  const module = (name: string): string => JSON.stringify(new URL(name, import.meta.url).href)
  const script = `import { exitInterrupted } from ${module('../interrupted.ts')}
import { withBackup } from ${module('./choose-backup.ts')}
process.once('SIGINT', () => exitInterrupted(() => console.log('bye')))
await withBackup({ backup: process.argv[1], keyFile: null, untilMs: null }, async () => {
  console.log('held')
  await new Promise((resolve) => setTimeout(resolve, 60_000))
})`
  const reader = spawn(process.execPath, ['--input-type=module', '-e', script, destination])
  const ended = once(reader, 'exit')
  await Promise.race([once(reader.stdout, 'data'), ended])
  assert.equal(await marksIn(destination), 1)
  reader.kill('SIGINT')
  const [said] = await once(reader.stdout, 'data')
  assert.equal(`${said}`, 'bye\n')
  assert.deepEqual(await ended, [130, null])
  assert.equal(await marksIn(destination), 0)
})

test('a place that is not there is told as that', async () => {
  const { status, stderr } = await restore(join(folder, 'typo'), 'data')
  assert.equal(status, 2)
  assert.match(stderr, /Directory .*typo does not exist/)
})
