/** Tests that a backup stays complete while it is being read, despite concurrent cleanup. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { withWallTime } from '../../lib/clock.ts'
import { EntryKind, encodeEntry } from '../../protocol/entry.ts'
import { encodeStamp } from '../../protocol/runs.ts'
import { SimWorld } from '../../testing/sim/world.ts'
import { backupSource, PLACE, PlaceFixture, TEST_HEAD } from '../../testing/storage/backup-fixture.ts'
import { StoreFixture } from '../../testing/storage/store-fixture.ts'
import { type BackupHold, holdBackup } from './hold-backup.ts'
import type { PieceSummary } from './log-format.ts'
import { type WritePieceOptions, writePiece } from './log-writer.ts'
import { backupName, idOfBegun, isTableObject } from './names.ts'
import { type PlacedBackup, readBackup } from './read-backup.ts'
import { type Removed, removeOld } from './remove-old.ts'
import { type TakenBackup, takeBackup } from './take-backup.ts'

const { clusterId } = TEST_HEAD
const HOUR_MS = 3_600_000

/** Two backups that share no SSTable, and the log between them. */
class Setting {
  readonly world: SimWorld
  readonly place: PlaceFixture
  readonly ids: readonly string[]

  constructor(seed: number) {
    this.world = new SimWorld(seed)
    this.place = new PlaceFixture(this.world)
    this.ids = [1, 2].map((index) => {
      const store = new StoreFixture({ world: this.world, name: `n${index}` })
      store.open()
      store.store.put('key', Buffer.alloc(100, index))
      store.store.endEntry(index, 1)
      store.flush(index)
      const { target, clock } = this.place.user('taker')
      const taken = this.place.wait<TakenBackup>((done) =>
        takeBackup({ source: backupSource(store), target, clock }, done),
      )
      return taken.id
    })
    const { target } = this.place.user('leader')
    const read: WritePieceOptions['read'] = (low, _high, _bytes, done) =>
      done(null, [encodeEntry(1, 1, low, EntryKind.commands, [encodeStamp(low)])])
    const range = { first: 2, last: 2, sinceMs: 0 }
    const options = { target, clusterId, engineLevel: 1, read, toWall: (ms: number) => ms, ...range }
    this.place.wait<PieceSummary>((done) => writePiece(options, done))
  }

  /** Holds the first backup, from a separate process. */
  hold(reader = this.place.user('reader')): BackupHold {
    const { target, clock } = reader
    const [id = ''] = this.ids
    const random = this.world.random.fork(`reader ${this.world.eventCount}`)
    const backup = this.place.wait<PlacedBackup>((done) => readBackup(target, id, done))
    return this.place.wait<BackupHold>((done) => holdBackup({ target, clock, random, id, backup }, done))
  }

  /** Runs the cleanup that the leader does after a backup. */
  clean(): Removed {
    const { target, clock } = this.place.user('cleaner')
    const random = this.world.random.fork('cleaner')
    return this.place.wait<Removed>((done) => removeOld({ target, clock, random, clusterId, keep: 1 }, done))
  }

  get marks(): readonly string[] {
    return this.place.files().filter((name) => idOfBegun(name) !== null)
  }

  count(is: (name: string) => boolean): number {
    return this.place.files().filter(is).length
  }
}

const isLog = (name: string): boolean => name.startsWith('log/')

test('tables of a backup that is read stay, and the log behind it, until its reader is done', () => {
  const on = new Setting(1)
  const hold = on.hold()
  assert.deepEqual(on.clean(), { backups: [on.ids[0]], tables: 0, logPieces: 0, unreadable: null })
  assert.deepEqual([on.count(isTableObject), on.count(isLog)], [2, 1])
  hold.release()
  hold.release()
  on.world.runFor(1_000)
  assert.deepEqual(on.marks, [])
  assert.deepEqual(on.clean(), { backups: [], tables: 1, logPieces: 1, unreadable: null })
})

test('one who reads for days keeps it, and one who died for a day', () => {
  const on = new Setting(2)
  const reader = on.place.user('reader')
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
  const on = new Setting(6)
  const reader = on.place.user('reader')
  const clock = withWallTime(reader.clock, reader.clock.wallMs() - 48 * HOUR_MS)
  on.hold({ ...reader, clock })
  assert.equal(on.clean().tables, 0)
  assert.equal(on.marks.length, 1)
})

test('of two who begin in one second the one that ends first takes nothing from the other', () => {
  const on = new Setting(3)
  const [first] = [on.hold(), on.hold()]
  must(first, 'hold').release()
  on.world.runFor(1_000)
  assert.equal(on.clean().tables, 0)
})

test('a place that nobody may write to is read all the same', () => {
  const on = new Setting(4)
  on.place.disk.failNext({ operation: 'open', path: '.part', code: 'EROFS', count: 1 })
  on.place.disk.failNext({ operation: 'remove', code: 'EROFS', count: 1 })
  on.hold().release()
  on.world.runFor(1_000)
  assert.deepEqual(on.marks, [])
})

test('a backup that has gone before is no longer to be read', () => {
  const on = new Setting(5)
  const [id = ''] = on.ids
  const { target, clock } = on.place.user('reader')
  const backup = on.place.wait<PlacedBackup>((done) => readBackup(target, id, done))
  on.place.disk.lose(`${PLACE}/${backupName(id)}`)
  const { random } = on.world
  assert.throws(
    () => on.place.wait<BackupHold>((done) => holdBackup({ target, clock, random, id, backup }, done)),
    { code: 'ENOENT', message: new RegExp(`${backupName(id)} was removed`) },
  )
  on.world.runFor(1_000)
  assert.deepEqual(on.marks, [])
})
