/** Tests of the cases in which the leader makes a backup although the last one is recent. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WallTime } from '../engine/keyspace/wall-time.ts'
import { silentLogger } from '../lib/logger.ts'
import { idOfBackup } from '../storage/backup/names.ts'
import { SimWorld } from '../testing/sim/world.ts'
import {
  backupSource,
  DESTINATION_PATH,
  DestinationFixture,
  TEST_HEAD,
} from '../testing/storage/backup-fixture.ts'
import { StoreFixture } from '../testing/storage/store-fixture.ts'
import { BackupJob } from './backup-job.ts'
import { LeaderDestination } from './leader-destination.ts'

const DAY_MS = 86_400_000

test('damage that is found while one is copied wants another, and wants it still when that fails', () => {
  const world = new SimWorld(1)
  const store = new StoreFixture({ world, name: 'leader' })
  store.open()
  store.store.put('key', Buffer.alloc(100))
  store.store.endEntry(1, 1)
  store.flush(1)
  const on = new DestinationFixture(world)
  const { target, clock } = on.user('leader')
  const destination = new LeaderDestination({
    target,
    clock,
    leads: () => true,
    mayFinish: (done) => done(null),
    hasRoom: (done) => done(null),
  })
  const scrubber = { damaged: new Set<string>(), wantsBackup: false }
  const duty = new BackupJob({
    plan: {
      destination: DESTINATION_PATH,
      folder: null,
      open: (done) => done(null, target),
      everyMs: DAY_MS,
      keep: 9,
      log: false,
    },
    clusterId: TEST_HEAD.clusterId,
    clock,
    random: world.random.fork('duty'),
    logger: silentLogger,
    logMs: () => clock.wallMs(),
    wallTime: new WallTime(),
    appliedIndex: () => 1,
    destination: (done) => done(null, destination),
    openSource: (done) => {
      const source = backupSource(store)
      const read: typeof source.read = (...wanted) => {
        scrubber.wantsBackup = true
        source.read(...wanted)
      }
      done(null, { ...source, read })
    },
    scrubber,
    confirm: (done) => done(null),
  })
  const backupsAfterLook = (): number => {
    duty.tick(clock.wallMs())
    world.runFor(60_000)
    return on.files().filter((name) => idOfBackup(name) !== null).length
  }
  assert.deepEqual([backupsAfterLook(), scrubber.wantsBackup], [1, true])
  // The SSTable is at the destination by now, so nothing is read.
  assert.deepEqual([backupsAfterLook(), scrubber.wantsBackup], [2, false])
  assert.equal(backupsAfterLook(), 2)
  scrubber.wantsBackup = true
  on.disk.failNext({ operation: 'open', path: '.part', code: 'EIO', count: 1 })
  assert.deepEqual([backupsAfterLook(), scrubber.wantsBackup], [2, true])
  assert.deepEqual([backupsAfterLook(), scrubber.wantsBackup], [3, false])
})
