/** Tests of retention cleanup with concurrent users of the destination, and after crashes partway through. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimWorld } from '../../testing/sim/world.ts'
import {
  backupSource,
  DESTINATION_PATH,
  DestinationFixture,
  TEST_HEAD,
} from '../../testing/storage/backup-fixture.ts'
import { openedStore, type StoreFixture } from '../../testing/storage/store-fixture.ts'
import { decodeManifest, manifestSSTables } from '../lsm/manifest.ts'
import { decodeBackup } from './backup-file.ts'
import { compareIds, idOfBackup, isCleanupMarker, isSSTableObject, sstableObjectName } from './names.ts'
import { applyRetention, type RetentionResult } from './retention.ts'
import { type TakenBackup, takeBackup } from './take-backup.ts'

/** Several nodes of one cluster, with different SSTables, and their shared destination. */
class Scenario {
  readonly world: SimWorld
  readonly stores: readonly StoreFixture[]
  readonly destination: DestinationFixture
  #index = 0

  constructor(seed: number, nodes = 1) {
    this.world = new SimWorld(seed)
    this.destination = new DestinationFixture(this.world)
    this.stores = Array.from({ length: nodes }, (_, i) => {
      const store = openedStore({ world: this.world, name: `n${i}`, tableBytes: 4 * 1024 })
      return store
    })
  }

  /** Applies the next entry on all nodes, which flush independently. */
  write(isFlushed: (node: number) => boolean = () => true): void {
    const index = ++this.#index
    this.stores.forEach((fixture, node) => {
      for (let i = 0; i < 50; i++) fixture.store.put(`${index % 7}-${i}`, Buffer.alloc(100, index))
      fixture.store.endEntry(index, 1)
      if (index === 1 || isFlushed(node)) fixture.flush(index)
    })
  }

  /** Starts a backup of a node in a separate process. `done` may never run. */
  take(node: number, done: (taken: TakenBackup) => void): () => void {
    const { process, target, clock } = this.destination.user(`taker ${this.world.eventCount}`)
    const source = backupSource(this.stores[node] as StoreFixture)
    takeBackup({ source, target, clock }, (error, taken) => {
      assert.equal(error, null)
      source.release()
      done(taken)
    })
    return () => process.kill()
  }

  remove(keep: number, done: (removed: RetentionResult) => void): () => void {
    const { process, target, clock } = this.destination.user(`cleaner ${this.world.eventCount}`)
    const random = this.world.random.fork('cleaner')
    const { clusterId } = TEST_HEAD
    applyRetention({ target, clock, random, clusterId, keep }, (error, removed) => {
      assert.equal(error, null)
      done(removed)
    })
    return () => process.kill()
  }

  takeNow(node = 0): TakenBackup {
    return this.destination.wait<TakenBackup>((done) => this.take(node, (taken) => done(null, taken)))
  }

  removeNow(keep: number): RetentionResult {
    return this.destination.wait<RetentionResult>((done) =>
      this.remove(keep, (removed) => done(null, removed)),
    )
  }

  ids(): string[] {
    return this.destination
      .files()
      .flatMap((name) => idOfBackup(name) ?? [])
      .toSorted(compareIds)
  }

  /** Checks that every existing backup has all the files that it needs. */
  check(): Set<string> {
    const needed = new Set<string>()
    for (const id of this.ids()) {
      const file = `${DESTINATION_PATH}/${id}.backup`
      const bytes = this.destination.disk.peek(file)
      assert.ok(bytes)
      for (const table of decodeBackup(bytes, file).tables) {
        const name = sstableObjectName(table)
        needed.add(name)
        assert.equal(
          this.destination.disk.peek(`${DESTINATION_PATH}/${name}`)?.length,
          table.size,
          `${id} needs ${name}`,
        )
      }
    }
    return needed
  }
}

test('the newest backups stay, with what they need and nothing else', () => {
  const on = new Scenario(1)
  const taken: string[] = []
  for (let i = 0; i < 5; i++) {
    on.write()
    taken.push(on.takeNow().id)
    on.world.runFor(1_000)
  }
  const before = on.destination.files().length
  const removed = on.removeNow(2)
  assert.deepEqual(removed.backups, taken.slice(0, 3))
  assert.equal(removed.unreadable, null)
  assert.ok(removed.tables > 0)
  assert.deepEqual(on.ids(), taken.slice(3))
  assert.equal(on.destination.files().length, before - removed.tables - removed.backups.length)
  assert.deepEqual(on.destination.files().filter(isSSTableObject), [...on.check()].toSorted())
  assert.deepEqual(on.destination.verify().damages, [])
})

test('what others have put into the place stays, and so do backups of other clusters', () => {
  const on = new Scenario(2)
  on.write()
  const { target, clock } = on.destination.user()
  const source = backupSource(on.stores[0] as StoreFixture, { clusterId: 'f'.repeat(32) })
  const other = on.destination.wait<TakenBackup>((done) => takeBackup({ source, target, clock }, done))
  source.release()
  const foreign = ['notes.txt', 'tables/notes.txt', 'tables/a.tbl', '20260101T000000Z.backup', 'log/x.log']
  for (const name of foreign) {
    on.destination.disk.folders.makeFolder(`${DESTINATION_PATH}/log`)
    on.destination.disk.folders.create(`${DESTINATION_PATH}/${name}`)
  }
  on.write()
  on.takeNow()
  on.world.runFor(1_000)
  on.write()
  const last = on.takeNow()
  on.removeNow(1)
  assert.deepEqual(on.ids(), [other.id, last.id])
  on.check()
  for (const name of foreign) assert.ok(on.destination.files().includes(name), name)
})

test('a backup that cannot be read keeps all tables, until its turn comes to be removed', () => {
  const on = new Scenario(3)
  on.write()
  on.takeNow()
  on.world.runFor(1_000)
  on.write()
  const damaged = on.takeNow().id
  on.destination.disk.flipBit(`${DESTINATION_PATH}/${damaged}.backup`, 300)
  on.world.runFor(1_000)
  on.write()
  on.takeNow()
  const first = on.removeNow(2)
  assert.equal(first.unreadable?.name, `${damaged}.backup`)
  assert.equal(first.tables, 0)
  const second = on.removeNow(1)
  assert.equal(second.unreadable, null)
  assert.ok(second.tables > 0)
  assert.deepEqual(on.destination.files().filter(isSSTableObject), [...on.check()].toSorted())
})

test('ids of a wrong clock do not push the newest backup out, and spared tables stay', () => {
  const on = new Scenario(5, 2)
  on.write()
  const late = on.takeNow().id
  const future = late.replace(/^2026/, '2031')
  const bytes = on.destination.disk.peek(`${DESTINATION_PATH}/${late}.backup`) ?? Buffer.alloc(0)
  on.destination.disk.folders.create(`${DESTINATION_PATH}/${future}.backup`).write(0, bytes)
  on.world.runFor(1_000)
  const spare = manifestSSTables(decodeManifest(backupSource(on.stores[0] as StoreFixture).manifest))
  on.write()
  const newest = on.takeNow(1).id
  const { target, clock } = on.destination.user()
  const options = { target, clock, random: on.world.random, clusterId: TEST_HEAD.clusterId, keep: 1, newest }
  const removed = on.destination.wait<RetentionResult>((done) => applyRetention(options, done))
  assert.deepEqual([removed.backups, on.ids()], [[late], [newest, future]])
  on.destination.disk.folders.remove(`${DESTINATION_PATH}/${future}.backup`)
  on.destination.wait<RetentionResult>((done) => applyRetention({ ...options, spare }, done))
  for (const table of spare) assert.ok(on.destination.files().includes(sstableObjectName(table)))
  assert.ok(on.removeNow(1).tables > 0, 'they go when nobody spares them')
})

test('a place that is slow is cleaned all the same, and takers wait meanwhile', () => {
  const on = new Scenario(6, 2)
  for (let i = 0; i < 6; i++) {
    on.write()
    on.takeNow(0)
    on.world.runFor(1_000)
  }
  const { tables } = on.takeNow(1)
  on.world.runFor(1_000)
  const unneeded = on.destination.files().filter(isSSTableObject).length - tables
  // Each call takes two seconds, so reading the descriptors takes longer than a marker is valid.
  const { process, target, clock } = on.destination.user('cleaner')
  const slow = new Proxy(target, {
    get: (_, name) => {
      const value: unknown = Reflect.get(target, name)
      if (typeof value !== 'function') return value
      return (...args: unknown[]) => process.schedule(2_000, 'slow', () => value.apply(target, args))
    },
  })
  const { clusterId } = TEST_HEAD
  let removed: RetentionResult | null = null
  applyRetention({ target: slow, clock, random: on.world.random, clusterId, keep: 1 }, (error, result) => {
    assert.equal(error, null)
    removed = result
  })
  on.world.runUntil(() => on.destination.files().some(isCleanupMarker), 'a mark')
  on.world.runFor(8_000)
  const taken = on.takeNow(0)
  assert.ok(!on.destination.files().some(isCleanupMarker), 'the taker waited')
  assert.equal(taken.copiedTables, taken.tables)
  on.world.runUntil(() => removed !== null, 'all is removed')
  assert.equal((removed as RetentionResult | null)?.tables, unneeded)
  on.check()
  assert.deepEqual(on.destination.verify().damages, [])
})

test('whoever takes and whoever cleans up at the same moment see each other', () => {
  const on = new Scenario(4, 2)
  const { random } = on.world
  on.write()
  for (let round = 0; round < 150; round++) {
    // Only the oldest backup needs the first node's SSTables, and that node now relies on them again.
    on.takeNow(0)
    on.world.runFor(1_000)
    on.takeNow(1)
    on.world.runFor(1_000)
    let ended = 0
    Object.assign(on.destination.disk.faults.rates, { slowSync: 0.3, slowSyncMs: 20 })
    const acts = [() => on.take(0, () => ended++), () => on.remove(1, () => ended++)]
    // The other node at the same entry, and often in the same second: both backups have one id then.
    if (round % 3 === 0) acts.push(() => on.take(1, () => ended++))
    const { length } = acts
    while (acts.length > 0) {
      acts.splice(random.below(acts.length), 1)[0]?.()
      on.world.runFor(random.float() * 15)
    }
    on.world.runUntil(() => ended === length, 'all are done')
    on.check()
    on.destination.disk.faults.clear()
    on.world.runFor(1_000)
  }
})

test('takers and cleaners that die anywhere never leave a backup without a table', () => {
  for (let seed = 1; seed <= 6; seed++) {
    const on = new Scenario(seed, 2)
    const { random } = on.world
    const ends: (() => void)[] = []
    on.write()
    for (let step = 0; step < 40; step++) {
      const choice = random.below(10)
      if (choice < 2) on.write((node) => random.below(3) === node)
      else if (choice < 6) ends.push(on.take(random.below(2), () => {}))
      else if (choice < 8) ends.push(on.remove(1 + random.below(2), () => {}))
      else if (choice < 9) ends.splice(random.below(ends.length + 1), 1)[0]?.()
      else if (random.below(4) === 0) on.destination.disk.crash()
      on.world.runFor(random.below(3) === 0 ? 1_000 : random.float() * 8)
      on.check()
    }
    for (const end of ends) end()
    on.world.runFor(1_000)
    on.write()
    on.takeNow()
    const removed = on.removeNow(1)
    assert.equal(removed.unreadable, null)
    assert.equal(on.ids().length, 1)
    on.check()
    assert.deepEqual(on.destination.verify().damages, [], `seed ${seed}`)
  }
})
