/** Tests of the budgets that the stores of a node share (M3, M4). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { SimClock, SimTime } from '../../testing/sim/clock.ts'
import { SimDisk } from '../../testing/sim/disk.ts'
import { SimJobs } from '../../testing/sim/jobs.ts'
import { SimWorld } from '../../testing/sim/world.ts'
import { storeJobs } from './compaction.ts'
import { openStore } from './lsm-tree.ts'
import { StoreResources } from './store-resources.ts'
import type { Store, StoreStatus } from './types.ts'

const KiB = 1024
const MEMTABLE = 64 * KiB
const NO_META = Buffer.alloc(0)

/** Stores that are driven as replicas drive them. */
function openStores(count: number, tableBytes?: number) {
  const world = new SimWorld(1)
  const disk = new SimDisk(world, 'disk')
  const process = world.spawn('node')
  const clock = new SimClock(process, new SimTime(world))
  const jobs = new SimJobs(process, disk, storeJobs)
  const resources = new StoreResources(clock, { memtableBytes: MEMTABLE, pinnedBytes: 3 * MEMTABLE })
  const shared = {
    clock,
    jobs,
    resources,
    tableBytes,
    disk: disk.mount(process),
    pendingInstall: null,
    onFatal: assert.ifError,
    onDamage() {},
  }
  const sealIfDue = (store: Store): void => {
    if (store.shouldSeal(0) && !store.stalled) store.seal(NO_META)
  }
  const woken = new Set<Store>()
  const stores = Array.from({ length: count }, (_, at) => {
    const store = world.wait<Store>(
      (done) => openStore({ ...shared, folder: `/data/${at}`, filePrefix: `s${at}` }, done),
      'store',
    )
    store.onBudget(() => {
      woken.add(store)
      sealIfDue(store)
    })
    return store
  })
  let index = 0
  /** Returns false if the store is stalled. */
  const write = (at: number, bytes: number): boolean => {
    const store = must(stores[at], 'store')
    if (store.stalled && store.shouldSeal(0)) return false
    store.put(`key${++index}`, Buffer.alloc(bytes))
    store.endEntry(index, 1)
    sealIfDue(store)
    return true
  }
  const each = (field: keyof StoreStatus): number[] => stores.map((store) => store.status()[field])
  const total = (field: keyof StoreStatus): number => each(field).reduce((a, b) => a + b)
  return { world, disk, stores, woken, write, each, total }
}

test('M4: the largest memtable is sealed when all together reach the limit, even if its store is idle', () => {
  const { world, write, each } = openStores(3)
  write(0, 40 * KiB)
  write(1, 15 * KiB)
  for (let i = 0; i < 15; i++) write(2, KiB)
  world.runFor(1_000)
  assert.deepEqual(each('flushes'), [1, 0, 0])
})

test('M3: the limits on log and apply time count all stores together', () => {
  for (const [logBytes, appliedMs] of [
    [limits.memtableLogBytes, 0],
    [0, limits.memtableApplyMs],
  ] as const) {
    const { stores, write } = openStores(2)
    for (const at of [0, 1]) write(at, 1)
    const isDue = (at: number, share: number) => stores[at]?.shouldSeal(share * logBytes, share * appliedMs)
    assert.deepEqual(
      [isDue(0, 0.6), isDue(1, 0.3), isDue(1, 0.5), isDue(0, 0.6)],
      [false, false, false, true],
    )
  }
})

test('M4: 65 stores stall at the memory of one, and all are woken by the flushes', () => {
  const { world, disk, woken, write, total } = openStores(65)
  disk.stallSyncs()
  for (let i = 0; i < 1_000; i++) {
    write(i % 65, KiB)
    world.step()
  }
  assert.ok(total('memtableBytes') <= 3 * MEMTABLE + 2 * KiB)
  woken.clear()
  disk.releaseSyncs()
  world.runUntil(() => woken.size === 65 && total('sealedMemtables') === 0, 'the flushes')
  assert.ok(write(0, KiB))
})

test('M4: snapshots of all stores share one limit, and one that retains nothing is not evicted', () => {
  const { world, stores, write, each } = openStores(6)
  for (const store of stores) store.pin()
  for (let at = 1; at < 6; at++) {
    write(at, MEMTABLE)
    world.runFor(1_000)
  }
  assert.deepEqual(each('pins'), [1, 0, 0, 1, 1, 1])
  assert.equal(stores[1]?.hasPinRoom, false)
})

test('M4: a flush does not queue behind the compactions of all stores', () => {
  const { world, stores, write, each, total } = openStores(8)
  for (const bytes of [4 * KiB, KiB]) {
    for (const [at, store] of stores.entries()) {
      write(at, bytes)
      store.seal(NO_META)
    }
    world.runFor(1_000)
  }
  for (const store of stores) store.reclaim(true)
  write(7, MEMTABLE)
  world.runUntil(() => total('sealedMemtables') === 0, 'the flush')
  assert.ok(total('compactions') <= 2)
  world.runFor(2_000)
  assert.deepEqual(new Set(each('sortedRuns')), new Set([1]))
})

test('M4: a flush that waits for its own compaction steps does not wait for those of all stores', () => {
  const { world, stores, write, each, total } = openStores(16, 4 * KiB)
  for (let round = 0; round < 2; round++) {
    for (const [at, store] of stores.entries()) {
      for (let i = 0; i < 25 - 5 * round; i++) write(at, 2 * KiB)
      store.seal(NO_META)
      world.runFor(1_000)
    }
  }
  // Only the first store is written from here on, and the others have compactions of many steps.
  for (let flush = 0; Math.max(...each('sortedRuns')) < 32; flush++) {
    assert.ok(flush < 100, 'the first store has no backlog')
    world.runUntil(() => write(0, MEMTABLE), 'a flush')
  }
  for (const store of stores.slice(1)) store.reclaim(true)
  for (let flush = 0; flush < 4; flush++) {
    const before = total('compactions')
    world.runUntil(() => write(0, MEMTABLE), 'a flush')
    const steps = total('compactions') - before
    assert.ok(steps <= 4, `a write waited for ${steps} compaction steps`)
  }
})
