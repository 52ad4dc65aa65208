/** Tests of incremental backups to a directory: what is copied, what is shared, and what an interrupted run leaves. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Clock } from '../../lib/clock.ts'
import { SimWorld } from '../../testing/sim/world.ts'
import {
  backupSource,
  DESTINATION_PATH,
  DestinationFixture,
  TEST_HEAD,
} from '../../testing/storage/backup-fixture.ts'
import { openedStore, type StoreFixture } from '../../testing/storage/store-fixture.ts'
import type { BackupContents } from './backup-file.ts'
import { directoryTarget } from './directory-target.ts'
import { isSSTableObject, sstableObjectName } from './names.ts'
import { readBackup } from './read-backup.ts'
import { applyRetention } from './retention.ts'
import { type TakenBackup, takeBackup } from './take-backup.ts'
import type { BackupSource } from './types.ts'

const HOUR_MS = 60 * 60 * 1000

class Scenario {
  readonly store: StoreFixture
  readonly destination: DestinationFixture

  constructor(seed = 1) {
    const world = new SimWorld(seed)
    this.store = openedStore({ world, tableBytes: 8 * 1024 })
    this.destination = new DestinationFixture(world)
  }

  fill(index: number, text: string, count = 1_000): void {
    for (let i = 0; i < count; i++) this.store.store.put(`${text}-${i}`, Buffer.from(`${text} ${i}`))
    this.store.commit(index)
  }

  take(damaged?: Set<string>): TakenBackup {
    return this.destination.take(this.store, this.destination.user(), damaged)
  }

  /** Throws unless the destination has an exact copy of every SSTable of the backup. */
  check(id: string): BackupContents {
    const backup = this.destination.wait<BackupContents>(
      (done) => readBackup(this.destination.user().target, id, done),
      'backup is read',
    )
    for (const table of backup.tables) {
      const stored = this.destination.disk.peek(`${DESTINATION_PATH}/${sstableObjectName(table)}`)
      assert.equal(stored?.length, table.size, table.name)
    }
    return backup
  }
}

test('a backup holds the manifest and its tables; the next one copies only new tables', () => {
  const on = new Scenario()
  on.fill(5, 'a')
  const first = on.take()
  assert.match(first.id, /^20260101T000000Z-5-01234567-[0-9a-f]{8}$/)
  assert.ok(first.tables > 1)
  assert.equal(first.copiedTables, first.tables)
  assert.equal(on.check(first.id).manifest.equals(backupSource(on.store).manifest), true)
  on.destination.world.runFor(5_000)
  on.fill(9, 'b')
  const second = on.take()
  assert.ok(second.copiedTables < second.tables, `${second.copiedTables} of ${second.tables}`)
  assert.equal(on.check(second.id).head.index, 9)
  on.check(first.id)
  const { backups, unreadable } = on.destination.list()
  assert.deepEqual(unreadable, [])
  assert.deepEqual(
    backups.map(({ id, head, tables, bytes }) => ({ id, head, tables, bytes })),
    [first, second].map(({ id, tables, bytes }, at) => ({
      id,
      head: { ...TEST_HEAD, index: [5, 9][at], term: 1 },
      tables,
      bytes,
    })),
  )
  const others = on.destination.files().filter((name) => !/^tables\/.*\.tbl$|\.backup$/.test(name))
  assert.deepEqual(others, [], 'nothing else is left')
})

test('a table that is known to be damaged is written anew, and all that share it are whole again', () => {
  const on = new Scenario()
  on.fill(5, 'a')
  const first = on.take()
  const [table = ''] = on.destination.files().filter(isSSTableObject)
  on.destination.disk.flipBit(`${DESTINATION_PATH}/${table}`, 300)
  const verify = (): number => on.destination.verify(first.id).damages.length
  on.destination.world.runFor(5_000)
  assert.equal(on.take().copiedTables, 0)
  assert.equal(verify(), 1)
  on.destination.world.runFor(5_000)
  assert.equal(on.take(new Set([table, 'tables/gone-00000000.tbl'])).copiedTables, 1)
  assert.equal(verify(), 0)
})

test('a backup that is copied for days keeps its first tables, whoever cleans up meanwhile', () => {
  const on = new Scenario()
  on.fill(5, 'a', 2_000)
  const { process, clock: realClock } = on.destination.user()
  const { random } = on.destination.world
  const { clusterId } = TEST_HEAD
  const source = backupSource(on.store)
  let passedMs = 0
  const clock: Clock = {
    monotonicMs: () => realClock.monotonicMs() + passedMs,
    wallMs: () => realClock.wallMs() + passedMs,
    uptimeMs: () => realClock.uptimeMs(),
    setTimer: (delayMs, fn) => realClock.setTimer(delayMs, fn),
    defer: (fn) => realClock.defer(fn),
  }
  const target = directoryTarget({
    disk: on.destination.disk.mount(process),
    folder: DESTINATION_PATH,
    clock,
    random,
  })
  const slow: BackupSource = {
    ...source,
    read: (...args) => {
      passedMs += 10 * HOUR_MS
      applyRetention({ target, clock, random, clusterId, keep: 1 }, () => source.read(...args))
    },
  }
  const { id, tables, copiedTables } = on.destination.wait<TakenBackup>((done) =>
    takeBackup({ source: slow, target, clock }, done),
  )
  assert.ok(passedMs > 48 * HOUR_MS, `${tables} tables`)
  assert.equal(copiedTables, tables)
  on.check(id)
  assert.ok(!on.destination.files().some((name) => name.endsWith('.begun')))
})
