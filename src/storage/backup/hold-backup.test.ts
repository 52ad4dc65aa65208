/** Tests that a backup stays complete while it is being read, despite concurrent cleanup. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { withWallTime } from '../../lib/clock.ts'
import { EntryKind, encodeEntry } from '../../protocol/entry.ts'
import { encodeStamp } from '../../protocol/runs.ts'
import { SimWorld } from '../../testing/sim/world.ts'
import { DESTINATION_PATH, DestinationFixture, TEST_HEAD } from '../../testing/storage/backup-fixture.ts'
import { openedStore } from '../../testing/storage/store-fixture.ts'
import type { ArchiveSummary } from './archive-format.ts'
import { type ArchiveWriteOptions, writeArchiveSegment } from './archive-writer.ts'
import { type BackupHold, holdBackup } from './hold-backup.ts'
import { backupName, idOfInProgress, isSSTableObject } from './names.ts'
import { type OpenedBackup, readBackup } from './read-backup.ts'
import { applyRetention, type RetentionResult } from './retention.ts'

const { clusterId } = TEST_HEAD
const HOUR_MS = 3_600_000

/** Two backups that share no SSTable, and the log between them. */
class Scenario {
  readonly world: SimWorld
  readonly destination: DestinationFixture
  readonly ids: readonly string[]

  constructor(seed: number) {
    this.world = new SimWorld(seed)
    this.destination = new DestinationFixture(this.world)
    this.ids = [1, 2].map((index) => {
      const store = openedStore({ world: this.world, name: `n${index}` })
      store.store.put('key', Buffer.alloc(100, index))
      store.commit(index)
      return this.destination.take(store).id
    })
    const { target } = this.destination.user('leader')
    const read: ArchiveWriteOptions['read'] = (low, _high, _bytes, done) =>
      done(null, [encodeEntry(1, 1, low, EntryKind.commands, [encodeStamp(low)])])
    const range = { first: 2, last: 2, sinceMs: 0 }
    const options = { target, clusterId, engineLevel: 1, read, toWall: (ms: number) => ms, ...range }
    this.destination.wait<ArchiveSummary>((done) => writeArchiveSegment(options, done))
  }

  /** Holds the first backup, from a separate process. */
  hold(reader = this.destination.user('reader')): BackupHold {
    const { target, clock } = reader
    const [id = ''] = this.ids
    const random = this.world.random.fork(`reader ${this.world.eventCount}`)
    const backup = this.destination.wait<OpenedBackup>((done) => readBackup(target, id, done))
    return this.destination.wait<BackupHold>((done) =>
      holdBackup({ target, clock, random, id, backup }, done),
    )
  }

  /** Runs the cleanup that the leader does after a backup. */
  clean(): RetentionResult {
    const { target, clock } = this.destination.user('cleaner')
    const random = this.world.random.fork('cleaner')
    return this.destination.wait<RetentionResult>((done) =>
      applyRetention({ target, clock, random, clusterId, keep: 1 }, done),
    )
  }

  get marks(): readonly string[] {
    return this.destination.files().filter((name) => idOfInProgress(name) !== null)
  }

  count(is: (name: string) => boolean): number {
    return this.destination.files().filter(is).length
  }
}

const isLog = (name: string): boolean => name.startsWith('log/')

test('tables of a backup that is read stay, and the log behind it, until its reader is done', () => {
  const on = new Scenario(1)
  const hold = on.hold()
  assert.deepEqual(on.clean(), { backups: [on.ids[0]], tables: 0, logPieces: 0, unreadable: null })
  assert.deepEqual([on.count(isSSTableObject), on.count(isLog)], [2, 1])
  hold.release()
  hold.release()
  on.world.runFor(1_000)
  assert.deepEqual(on.marks, [])
  assert.deepEqual(on.clean(), { backups: [], tables: 1, logPieces: 1, unreadable: null })
})

test('one who reads for days keeps it, and one who died for a day', () => {
  const on = new Scenario(2)
  const reader = on.destination.user('reader')
  on.hold(reader)
  for (let hour = 0; hour < 72; hour += 5) {
    on.world.runFor(5 * HOUR_MS)
    assert.equal(on.clean().tables, 0)
    assert.equal(on.marks.length, 1)
  }
  reader.process.kill()
  on.world.runFor(25 * HOUR_MS)
  assert.deepEqual(on.clean(), { backups: [], tables: 1, logPieces: 1, unreadable: null })
  assert.deepEqual(on.marks, [])
})

test('one whose clock is days behind keeps it, too', () => {
  const on = new Scenario(6)
  const reader = on.destination.user('reader')
  const clock = withWallTime(reader.clock, reader.clock.wallMs() - 48 * HOUR_MS)
  on.hold({ ...reader, clock })
  assert.equal(on.clean().tables, 0)
  assert.equal(on.marks.length, 1)
})

test('of two who begin in one second the one that ends first takes nothing from the other', () => {
  const on = new Scenario(3)
  const [first] = [on.hold(), on.hold()]
  must(first, 'hold').release()
  on.world.runFor(1_000)
  assert.equal(on.clean().tables, 0)
})

test('a place that nobody may write to is read all the same', () => {
  const on = new Scenario(4)
  on.destination.disk.failNext({ operation: 'open', path: '.part', code: 'EROFS', count: 1 })
  on.destination.disk.failNext({ operation: 'remove', code: 'EROFS', count: 1 })
  on.hold().release()
  on.world.runFor(1_000)
  assert.deepEqual(on.marks, [])
})

test('a backup that has gone before is no longer to be read', () => {
  const on = new Scenario(5)
  const [id = ''] = on.ids
  const { target, clock } = on.destination.user('reader')
  const backup = on.destination.wait<OpenedBackup>((done) => readBackup(target, id, done))
  on.destination.disk.lose(`${DESTINATION_PATH}/${backupName(id)}`)
  const { random } = on.world
  assert.throws(
    () => on.destination.wait<BackupHold>((done) => holdBackup({ target, clock, random, id, backup }, done)),
    { code: 'ENOENT', message: new RegExp(`${backupName(id)} has just been removed`) },
  )
  on.world.runFor(1_000)
  assert.deepEqual(on.marks, [])
})
