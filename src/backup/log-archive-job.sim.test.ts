/** Tests of the leader's log archive: which backups it follows, across failovers and gaps. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { must } from '../lib/assert.ts'
import { type RestoreResult, restoreInto } from '../node/restore/restore.ts'
import { readArchive } from '../storage/backup/archive-reader.ts'
import { directoryTarget } from '../storage/backup/directory-target.ts'
import { idOfInProgress, parseBackupId } from '../storage/backup/names.ts'
import { readBackup } from '../storage/backup/read-backup.ts'
import {
  BackupScheduleFixture,
  EVERY_MS,
  FOLDER,
  LITTLE_LOG,
} from '../testing/node-sim/backup-schedule-fixture.ts'
import { DATA_DIRECTORY, type Machine, SMALL_COLLECTIONS } from '../testing/node-sim/machine.ts'
import { runOn } from '../testing/node-sim/restore-helpers.ts'
import type { SmallCluster } from '../testing/node-sim/small-cluster.ts'
import { FLUSH_MS } from './plan-runner.ts'

/** As on SIGTERM; the process ends once the node has closed. */
function shutDown(cluster: SmallCluster, machines: readonly Machine[]): void {
  const closed = new Set<Machine>()
  for (const machine of machines) {
    const node = must(machine.node, 'node')
    machine.sim.process.schedule(0, 'shut down', () =>
      node.leave(1_000, () => node.close(() => closed.add(machine))),
    )
  }
  cluster.until('the nodes close', () => closed.size === machines.length)
  for (const machine of machines) machine.kill()
}

describe('the archive of the log', () => {
  test('holds every entry since the first backup that is there, through failovers', () => {
    const fixture = new BackupScheduleFixture({ log: true })
    const { cluster } = fixture
    for (let i = 0; i < 5; i++) {
      fixture.write(cluster.leader, 20)
      fixture.pass(EVERY_MS / 2)
      if (i % 2 === 0) cluster.leader.kill()
      fixture.pass(EVERY_MS / 2)
      cluster.startAll()
    }
    const copy = cluster.machine('copy', [])
    runOn<RestoreResult>(copy, (seams, done) => {
      const target = directoryTarget({ ...seams, disk: fixture.shared.mount(seams.process), folder: FOLDER })
      readBackup(target, must(fixture.ids()[0], 'oldest backup'), (error, backup) => {
        if (error !== null) return done(error, undefined)
        const entries = readArchive({ target, head: backup.head })
        const nodes = [{ name: copy.name, folder: DATA_DIRECTORY, peerAddress: '' }]
        const untilMs = Number.POSITIVE_INFINITY
        restoreInto({ backup, entries, untilMs, nodes, seams, collectionShape: SMALL_COLLECTIONS }, done)
      })
    })
    copy.start()
    cluster.until('the copy is ready', () => copy.node?.status().ready === true)
    for (let i = 0; i < 50; i++) {
      const words = ['get', `k${i}`]
      assert.equal(cluster.run(copy, words), cluster.run(cluster.leader, words))
    }
  })

  for (const stopped of ['the leader', 'all nodes', 'the followers first']) {
    test(`is flushed at shutdown: ${stopped}`, () => {
      const fixture = new BackupScheduleFixture({ log: true })
      const { cluster } = fixture
      fixture.pass(3_000)
      const { leader } = cluster
      const followers = cluster.machines.filter((machine) => machine !== leader)
      fixture.write(leader, 20)
      const written = must(leader.node, 'node').status().appliedIndex
      const archived = (): number => fixture.pieces().at(-1)?.last ?? 0
      if (stopped === 'the followers first') {
        shutDown(cluster, followers)
        cluster.until('the leader steps down', () => leader.node?.status().role !== 'leader')
      }
      assert.ok(archived() < written)
      shutDown(cluster, stopped === 'all nodes' ? cluster.machines : [leader])
      assert.ok(archived() >= written, `${archived()} of ${written}`)
    })
  }

  test('delays a shutdown only briefly when the destination hangs', () => {
    const fixture = new BackupScheduleFixture({ log: true })
    const { cluster, shared } = fixture
    fixture.pass(3_000)
    const { leader } = cluster
    fixture.write(leader, 20)
    Object.assign(shared.faults.rates, { slowSync: 1, slowSyncMs: 600_000 })
    const startMs = cluster.world.nowMs
    shutDown(cluster, [leader])
    assert.ok(cluster.world.nowMs - startMs < FLUSH_MS + 1_000)
    assert.equal(fixture.notes('log_archive_incomplete').length, 1)
  })

  test('has a gap when the log went before it was archived: a new backup is made at once', () => {
    const fixture = new BackupScheduleFixture({ log: true, everyMs: 10 * EVERY_MS, params: LITTLE_LOG })
    const { cluster } = fixture
    fixture.pass(5_000)
    const disk = fixture.shared
    disk.setCapacity(disk.usedBytes())
    fixture.write(cluster.leader, 200)
    fixture.pass(2_000)
    assert.equal(fixture.ids().length, 1)
    // The others keep no log for the archive.
    cluster.leader.kill()
    fixture.pass(1_000)
    disk.setCapacity(2 ** 40)
    fixture.pass(10_000)
    assert.equal(fixture.ids().length, 2)
    fixture.write(cluster.leader)
    fixture.pass(5 * EVERY_MS)
    assert.equal(fixture.ids().length, 2)
    const newest = must(parseBackupId(fixture.ids()[1] ?? ''), 'id')
    assert.equal(fixture.pieces().at(-1)?.first, newest.index)
  })

  test('goes on behind a gap while the backup that ends it is copied', () => {
    const fixture = new BackupScheduleFixture({ log: true, params: LITTLE_LOG })
    const { cluster, shared } = fixture
    fixture.pass(5_000)
    shared.setCapacity(shared.usedBytes())
    fixture.write(cluster.leader, 200)
    fixture.pass(EVERY_MS)
    // The others keep no log for the archive, and a backup is due at once.
    cluster.leader.kill()
    shared.setCapacity(2 ** 40)
    cluster.until('another leads', () =>
      cluster.machines.some(({ node }) => node?.status().role === 'leader'),
    )
    fixture.untilCopying()
    assert.equal(fixture.ids().length, 1, 'it is not complete')
  })

  test('begins behind the first backup, though somebody else was faster', () => {
    const fixture = new BackupScheduleFixture({ log: true })
    const { cluster, shared } = fixture
    shared.setCapacity(shared.usedBytes())
    fixture.write(cluster.leader, 20)
    shared.setCapacity(2 ** 40)
    const mine = fixture.untilCopying()
    assert.deepEqual(fixture.ids(), [])
    const { index } = must(parseBackupId(idOfInProgress(mine) ?? ''), 'id')
    const bytes = must(shared.peek(`${FOLDER}/${mine}`), 'bytes')
    const faster = mine.replace(`-${index}-`, `-${index - 10}-`).replace('.begun', '.backup')
    shared.jobDisk().open(`${FOLDER}/${faster}`, 'create').write(0, bytes)
    shared.faults.clear()
    fixture.pass(5_000)
    assert.equal(fixture.ids().length, 1)
    assert.equal(Math.min(...fixture.pieces().map(({ first }) => first)), index - 10)
  })
})
