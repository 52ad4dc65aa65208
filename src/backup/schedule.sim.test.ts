/** Tests of scheduled backups: their timing, their behavior under faults, and what the destination holds. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { BackupMetrics } from '../api/backup-metrics.ts'
import { must } from '../lib/assert.ts'
import {
  idOfBackup,
  inProgressName,
  isCleanupMarker,
  isSSTableObject,
  parseBackupId,
  sstableObjectName,
} from '../storage/backup/names.ts'
import { CLEANUP_TTL_MS } from '../storage/backup/take-backup.ts'
import {
  BackupScheduleFixture,
  EVERY_MS,
  FOLDER,
  isBegun,
  LATE_MS,
  STEP_MS,
} from '../testing/node-sim/backup-schedule-fixture.ts'
import { LOW_SPACE_BYTES } from '../testing/node-sim/machine.ts'
import { isScrubDue } from './scrub.ts'

const HOUR = 3_600_000
const DAY = 86_400_000

/** The distinct states of backups that the nodes give. */
function statesOf({ cluster }: BackupScheduleFixture): string[] {
  return [
    ...new Set(cluster.machines.map(({ node }) => must(node, 'node').measurements().backupStatus.state)),
  ]
}

describe('scheduled backups', () => {
  test('are made once per period by whoever leads, and only the newest stay', () => {
    const fixture = new BackupScheduleFixture()
    for (let i = 0; i < 5; i++) {
      fixture.write(fixture.cluster.leader)
      fixture.pass(EVERY_MS)
    }
    fixture.assertOncePerPeriod(5)
    assert.equal(fixture.ids().length, 3)
    const metrics = must(fixture.cluster.leader.node, 'node').measurements().backups
    assert.deepEqual([metrics.everyMs, metrics.failures, metrics.isFailing], [EVERY_MS, 0, false])
    const newest = must(parseBackupId(fixture.ids().at(-1) ?? ''), 'id')
    assert.equal(Math.floor(metrics.lastMs / 1000) * 1000, newest.timeMs)
  })

  test('go on in time when leaders die, also in the middle of one', () => {
    const isComplete = (name: string): boolean => idOfBackup(name) !== null
    const fixture = new BackupScheduleFixture()
    const { cluster } = fixture
    fixture.pass(2_000)
    for (let i = 0; i < 6; i++) {
      fixture.write(cluster.leader, 5)
      fixture.untilCreated([isBegun, isSSTableObject, isComplete][i % 3] as (name: string) => boolean)
      const dead = cluster.leader
      if (i % 2 === 0) dead.kill()
      else dead.crash()
      fixture.pass(3_000)
      cluster.startAll()
    }
    fixture.pass(EVERY_MS)
    fixture.assertOncePerPeriod(7)
    assert.equal(fixture.ids().length, 3)
  })

  test('wait a while for a leader that dies while it removes old ones: it might have stood still', () => {
    const fixture = new BackupScheduleFixture({ keep: 1 })
    const { cluster } = fixture
    fixture.pass(5_000)
    const left = `${FOLDER}/tables/left-1-00000000.tbl`
    fixture.shared.folders.makeFolder(`${FOLDER}/tables`)
    fixture.shared.jobDisk().open(left, 'create').write(0, Buffer.from('x'))
    fixture.untilCreated(isCleanupMarker)
    cluster.leader.kill()
    fixture.pass(EVERY_MS + CLEANUP_TTL_MS - 5_000)
    assert.equal(fixture.times.length, 2)
    fixture.pass(10_000)
    assert.ok(fixture.times.length > 2)
    assert.deepEqual([fixture.ids().length, fixture.names().filter(isCleanupMarker)], [1, []])
  })

  test('a leader that stood still finishes none that others have made meanwhile', () => {
    const fixture = new BackupScheduleFixture()
    const { cluster } = fixture
    for (let i = 0; i < 3; i++) {
      fixture.write(cluster.leader, 5)
      fixture.untilCreated(isBegun)
      const { leader } = cluster
      leader.sim.pause()
      fixture.pass(EVERY_MS / 2)
      leader.sim.resume()
      fixture.pass(2_000)
    }
    fixture.assertOncePerPeriod(3)
  })

  test('lie with each node when places are their own: a new leader makes one at once, unless its last is young', () => {
    const fixture = new BackupScheduleFixture({ isOwn: true })
    const { cluster } = fixture
    fixture.pass(EVERY_MS / 2)
    const first = cluster.leader
    assert.equal(fixture.ids(first.sim.disk).length, 1)
    first.kill()
    fixture.pass(5_000)
    const second = cluster.leader
    assert.equal(fixture.ids(second.sim.disk).length, 1, 'it has none of its own')
    cluster.startAll()
    fixture.pass(4 * EVERY_MS)
    assert.deepEqual([fixture.ids(second.sim.disk).length, fixture.ids(first.sim.disk).length], [3, 1])
  })

  test('go by the time that passes, whatever clocks show', () => {
    const fixture = new BackupScheduleFixture()
    const { cluster } = fixture
    fixture.pass(5_000)
    for (const jumpMs of [DAY, -DAY, -DAY]) {
      for (const { sim } of cluster.machines) sim.time.jump(jumpMs)
      fixture.pass(EVERY_MS)
    }
    for (const { sim } of cluster.machines.slice(1)) sim.time.jump(400 * DAY)
    fixture.pass(EVERY_MS)
    fixture.assertOncePerPeriod(5)
    assert.equal(fixture.ids().length, 3)
    const before = fixture.ids()
    cluster.leader.kill()
    fixture.pass(EVERY_MS)
    assert.notDeepEqual(fixture.ids(), before)
    // Its id is dated next year.
    for (const { sim } of cluster.machines.slice(1)) sim.time.jump(-400 * DAY)
    fixture.pass(EVERY_MS)
    const { leader } = cluster
    const ageMs = leader.sim.time.wallMs() - must(leader.node, 'node').measurements().backups.lastMs
    assert.ok(ageMs > -LATE_MS && ageMs < EVERY_MS + LATE_MS, `${ageMs} ms old`)
  })

  test('raise no alarm about the log archive when the clocks are set forward', () => {
    const fixture = new BackupScheduleFixture({ everyMs: HOUR, log: true })
    fixture.pass(70_000)
    for (const { sim } of fixture.cluster.machines) sim.time.jump(HOUR / 2)
    fixture.pass(5_000)
    assert.deepEqual(statesOf(fixture), ['healthy'])
  })

  test('do not go for those of a client whose clock was wrong, nor take what others have begun for dead', () => {
    const fixture = new BackupScheduleFixture({ keep: 1 })
    const { cluster } = fixture
    fixture.pass(5_000)
    const [mine = ''] = fixture.ids()
    const bytes = must(fixture.shared.peek(`${FOLDER}/${mine}.backup`), 'backup')
    const others = [`${Number(mine.slice(0, 4)) + 1}${mine.slice(4)}.backup`, inProgressName(mine)]
    for (const name of others) fixture.shared.jobDisk().open(`${FOLDER}/${name}`, 'create').write(0, bytes)
    cluster.leader.sim.time.jump(2 * DAY)
    fixture.pass(3 * EVERY_MS)
    assert.equal(fixture.ids().length, 2)
    assert.ok(!fixture.ids().includes(mine))
    for (const name of others) assert.ok(fixture.names().includes(name), name)
  })

  test('leave alone what another cluster has in the place', () => {
    const fixture = new BackupScheduleFixture()
    fixture.pass(5_000)
    const [mine = ''] = fixture.ids()
    const theirs = mine.replace(/-\w{8}(?=-\w{8}$)/, '-01234567')
    const disk = fixture.shared
    const bytes = must(disk.peek(`${FOLDER}/${mine}.backup`), 'backup')
    disk.jobDisk().open(`${FOLDER}/${theirs}.backup`, 'create').write(0, bytes)
    fixture.pass(5 * EVERY_MS)
    assert.equal(fixture.ids().length, 4)
    assert.ok(fixture.ids().includes(theirs))
  })
})

describe('a place that does not work', () => {
  test('what is damaged there is found in its turn, told, counted, and answered by another backup', () => {
    const fixture = new BackupScheduleFixture()
    const { cluster, shared } = fixture
    fixture.pass(5_000)
    const metrics = (): BackupMetrics => must(cluster.leader.node, 'node').measurements().backups
    const { lastMs } = metrics()
    let crc = 1
    const name = (): string => sstableObjectName({ name: 'other', crc })
    while (!isScrubDue(name(), lastMs + LATE_MS, lastMs + EVERY_MS - LATE_MS)) crc++
    shared.folders.makeFolder(`${FOLDER}/tables`)
    // No SSTable is removed while a backup is unreadable.
    for (const path of [name(), '20260101T000000Z-1-01234567-00000000.backup'])
      shared.jobDisk().open(`${FOLDER}/${path}`, 'create').write(0, Buffer.from('damaged'))
    const counts = (): number[] => {
      const notes = fixture.notes('backup_damaged').length
      return [metrics().damaged, notes, fixture.times.length]
    }
    fixture.pass(STEP_MS)
    assert.deepEqual(counts(), [0, 0, 2])
    fixture.pass(EVERY_MS)
    assert.deepEqual(counts(), [1, 1, 4])
    fixture.pass(EVERY_MS)
    assert.deepEqual(counts(), [1, 1, 5])
    cluster.leader.kill()
    fixture.pass(5_000)
    assert.equal(metrics().damaged, 0, 'a new leader begins anew')
  })

  test('is known to every node long before the next backup, and so is its recovery', () => {
    const fixture = new BackupScheduleFixture({ everyMs: HOUR })
    fixture.pass(5_000)
    assert.deepEqual(statesOf(fixture), ['healthy'])
    fixture.isRefusing = true
    fixture.pass(62_000)
    assert.deepEqual(statesOf(fixture), ['failing'])
    // By now, the backoff is well over a minute.
    fixture.pass(160_000)
    fixture.isRefusing = false
    fixture.pass(62_000)
    assert.deepEqual(statesOf(fixture), ['healthy'])
    assert.equal(fixture.ids().length, 1)
  })

  test('that removes no backups is not called healthy after a restart of all nodes', () => {
    const fixture = new BackupScheduleFixture({ keep: 1 })
    const { machines } = fixture.cluster
    fixture.isLocked = true
    fixture.pass(EVERY_MS + LATE_MS)
    assert.deepEqual(statesOf(fixture), ['failing'])
    for (const machine of machines) machine.kill()
    for (const machine of machines) machine.start()
    fixture.pass(8_000)
    assert.deepEqual(statesOf(fixture), ['unknown'])
    fixture.isLocked = false
    fixture.pass(EVERY_MS)
    assert.deepEqual(statesOf(fixture), ['healthy'])
  })

  test('is tried again, told once and counted; clients notice nothing', () => {
    const fixture = new BackupScheduleFixture()
    const { cluster } = fixture
    fixture.pass(5_000)
    const disk = fixture.shared
    disk.setCapacity(disk.usedBytes())
    for (let i = 0; i < 3; i++) {
      fixture.write(cluster.leader, 10)
      fixture.pass(EVERY_MS)
    }
    assert.equal(fixture.ids().length, 1)
    assert.equal(fixture.notes('backup_failed').length, 1)
    const { failures, isFailing } = must(cluster.leader.node, 'node').measurements().backups
    assert.ok(isFailing && failures >= 3, `${failures} failures`)
    disk.setCapacity(2 ** 40)
    fixture.pass(EVERY_MS + 5_000)
    assert.equal(fixture.notes('backup_recovered').length, 1)
    assert.ok(fixture.ids().length >= 2)
  })

  test('that is too small keeps what was copied for the next attempt', () => {
    const fixture = new BackupScheduleFixture()
    const { cluster } = fixture
    fixture.pass(5_000)
    const disk = fixture.shared
    for (let i = 0; i < 4; i++) {
      fixture.write(cluster.leader, 20)
      fixture.pass(EVERY_MS)
    }
    const tables = (): string[] => fixture.names().filter(isSSTableObject)
    const before = tables()
    fixture.write(cluster.leader, 20)
    // There is space for the SSTable, but not for the object that completes the backup.
    fixture.untilCreated(isSSTableObject)
    disk.setCapacity(disk.usedBytes())
    const copied = tables().filter((name) => !before.includes(name))
    cluster.until('it fails', () => fixture.notes('backup_failed').length > 0)
    assert.ok(copied.length > 0)
    for (const name of copied) assert.ok(tables().includes(name), name)
  })

  test('that hangs is told, and is asked nothing else until it answers', () => {
    const fixture = new BackupScheduleFixture()
    const { cluster } = fixture
    fixture.pass(5_000)
    fixture.shared.stallSyncs()
    fixture.pass(EVERY_MS + 70_000)
    fixture.write(cluster.leader, 10)
    assert.equal(fixture.notes('has not responded for a minute').length, 1)
    fixture.shared.releaseSyncs()
    fixture.pass(5_000)
    assert.equal(fixture.ids().length, 3, 'that one, and one that is new')
  })

  test('whose key cannot be read for ever is told, too', () => {
    const fixture = new BackupScheduleFixture()
    fixture.isKeyFileHanging = true
    fixture.pass(70_000)
    assert.equal(fixture.notes('has not responded for a minute').length, 1)
  })

  test('on the disk of the data takes nothing of what the node needs itself', () => {
    const fixture = new BackupScheduleFixture({ isOwn: true })
    const { cluster } = fixture
    fixture.pass(5_000)
    const { disk } = cluster.leader.sim
    for (let passed = 0; passed < 2 * EVERY_MS; passed += STEP_MS) {
      disk.setCapacity(disk.usedBytes() + 1.5 * LOW_SPACE_BYTES)
      fixture.pass(STEP_MS)
    }
    assert.equal(fixture.ids(disk).length, 1)
    assert.equal(fixture.notes('are reserved for the node').length, 1)
  })
})
