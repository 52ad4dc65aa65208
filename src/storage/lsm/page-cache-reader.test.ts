/** Tests of synchronous block reads in get(): the values returned, and when reads are left to fetch(). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { errorCode } from '../../lib/coded-error.ts'
import { orThrow } from '../../testing/or-throw.ts'
import type { PageCacheRates } from '../../testing/sim/disk.ts'
import {
  numberedKey,
  openedStore,
  STORE_DIRECTORY,
  type StoreFixture,
} from '../../testing/storage/store-fixture.ts'
import { BLOCK_BYTES } from './block.ts'
import { MISS } from './types.ts'

const MIB = 2 ** 20
const KEYS = 4_000
const WARM: PageCacheRates = { warm: 1, cold: 0 }
const COLD: PageCacheRates = { warm: 0, cold: 1 }
const NONE: PageCacheRates = { warm: 0, cold: 0 }

const value = (i: number): string => `value ${i} `.padEnd(500, String(i % 10))

/** All data is in SSTables and none in the cache, which has no room by default. */
function flushed(warmth: PageCacheRates, blockCacheBytes = 0): StoreFixture {
  const sizes = { memtableBytes: 16 * MIB, tableBytes: MIB, blockCacheBytes }
  const fixture = openedStore({ ...sizes, disk: { warmth } })
  for (let i = 0; i < KEYS; i++) fixture.store.put(numberedKey(i), Buffer.from(value(i)))
  fixture.commit(1)
  return fixture
}

test('R2, G1: get() says the same whether a block is cached, read at once or fetched', () => {
  const fixture = flushed({ warm: 0.5, cold: 0.01 }, 12 * BLOCK_BYTES)
  const { store, world } = fixture
  let fetched = 0
  const look = (wanted: string): string | null => {
    try {
      return String(store.get(wanted))
    } catch (error) {
      if (error !== MISS) throw error
      fetched++
      return fixture.read(wanted)
    }
  }
  for (let i = 0; i < KEYS; i++) {
    if (i % 100 === 0) world.runFor(1)
    assert.equal(look(numberedKey(i)), value(i))
  }
  const { cacheHits, warmReads } = store.status()
  assert.ok(fetched > 0 && cacheHits > 0 && warmReads > 0)
})

test('R2, G2: a value that was read at once stays as it is, whatever is read behind it', () => {
  const fixture = flushed(WARM)
  const values: (Buffer | null)[] = []
  for (let i = 0; i < KEYS; i++) {
    if (i % 100 === 0) fixture.world.runFor(1)
    values.push(fixture.store.get(numberedKey(i)))
  }
  for (const [i, found] of values.entries()) assert.equal(String(found), value(i))
  assert.equal(fixture.store.get(`${numberedKey(7)}x`), null)
  const { warmReads, coldReads } = fixture.store.status()
  assert.ok(warmReads >= KEYS)
  assert.equal(coldReads, 0)
})

test('R2, G2: fetch() reads at once as well, and what it pins stays as it is', () => {
  const fixture = flushed(WARM)
  const { disk, store, world } = fixture
  const long = (i: number): string => `long ${i}`.padEnd(10_000, String(i))
  for (let i = 0; i < 3; i++) store.put(`long-${i}`, Buffer.from(long(i)))
  fixture.commit(2)
  const wanted = [numberedKey(7), 'long-0', numberedKey(3_000), 'long-1', 'long-2', numberedKey(1_500)]
  const before = store.status().warmReads
  let isFetched = false
  store.fetch(wanted, [], () => {
    isFetched = true
  })
  world.runUntil(() => isFetched)
  assert.equal(store.status().warmReads - before, wanted.length)
  disk.warmth = NONE
  const found = wanted.map((one) => String(store.get(one)))
  assert.deepEqual(found, [value(7), long(0), value(3_000), long(1), long(2), value(1_500)])
})

test('G10: what is read at once enters the cache while that has room, and takes nobody his place', () => {
  const fixture = flushed(WARM, 12 * BLOCK_BYTES)
  const { store } = fixture
  const before = store.status().cacheHits
  // Each key has a block of its own, a little larger than BLOCK_BYTES: 11 fit.
  for (let round = 0; round < 2; round++) {
    for (let i = 0; i < 20; i++) assert.equal(String(store.get(numberedKey(20 * i))), value(20 * i))
  }
  const { cacheHits, warmReads } = store.status()
  assert.deepEqual([cacheHits - before, warmReads], [11, 20 + 9])
})

for (const kind of ['overwritten', 'short', 'unreadable'] as const) {
  test(`G3: a block that is ${kind} is a miss, and fetch() says what is wrong`, () => {
    const fixture = flushed(WARM)
    const { disk, store, world } = fixture
    const path = `${STORE_DIRECTORY}/${must(fixture.files()[0], 'table')}`
    const half = must(disk.peek(path), path).length / 2
    if (kind === 'overwritten') disk.damage(path, Math.floor(half), Buffer.alloc(5_000, 'x'))
    else if (kind === 'short') disk.truncateToHalf(path)
    else disk.failNext({ operation: 'read', path, count: Number.POSITIVE_INFINITY })
    const missed: string[] = []
    for (let i = 0; i < KEYS; i++) {
      if (i % 100 === 0) world.runFor(1)
      if (fixture.misses(numberedKey(i))) missed.push(numberedKey(i))
      else assert.equal(String(store.get(numberedKey(i))), value(i))
    }
    assert.ok(missed.length > 0 && missed.length < KEYS, `${missed.length} misses`)
    assert.deepEqual(fixture.damage, [], 'nothing is judged before fetch()')
    for (const one of [missed[0], missed.at(-1)]) {
      assert.throws(
        () => fixture.fetch([must(one, 'missed key')]),
        (error) => errorCode(error) === 'CORRUPT',
      )
    }
    assert.ok(fixture.damage.length > 0)
  })
}

test('R2, G4: behind a cold read the next misses are left to fetch(), more each time, until a read is warm', () => {
  const fixture = flushed(COLD)
  /** Counts the misses until the next synchronous read. */
  const skipped = (): number => {
    let misses = 0
    while (fixture.misses(numberedKey(7))) misses++
    return misses
  }
  const numbers = (count: number): number[] => Array.from({ length: count }, skipped)
  assert.deepEqual(numbers(8), [0, 32, 64, 128, 256, 512, 1_024, 1_024])
  assert.equal(fixture.store.status().coldReads, 8)
  fixture.disk.warmth = WARM
  assert.deepEqual(numbers(3), [1_024, 0, 0])
  fixture.disk.warmth = COLD
  assert.deepEqual(numbers(3), [0, 32, 64])
})

test('G4: a block that cannot be read is tried once, and its table not again when fetch() has failed', () => {
  const fixture = flushed(COLD)
  const { disk, store } = fixture
  const path = `${STORE_DIRECTORY}/${must(fixture.files()[0], 'table')}`
  const missesAndReads = (count: number): number[] => {
    const before = store.status().warmReads
    const misses = Array.from({ length: count }, () => fixture.misses(numberedKey(7))).filter(Boolean)
    return [misses.length, store.status().warmReads - before]
  }
  // Once for get(), and twice for fetch(): synchronously, then asynchronously.
  disk.failNext({ operation: 'read', path, count: 3 })
  assert.deepEqual(missesAndReads(1 + 32), [33, 1])
  disk.warmth = WARM
  assert.throws(
    () => fixture.fetch([numberedKey(7)]),
    (error) => errorCode(error) === 'CORRUPT',
  )
  assert.deepEqual(missesAndReads(100), [100, 0])
  assert.equal(String(store.get(numberedKey(KEYS - 1))), value(KEYS - 1), 'another table')
})

test('G4: a block that is being loaded is not read at once beside that', () => {
  const fixture = flushed(NONE)
  const { disk, store, world } = fixture
  let isFetched = false
  store.fetch(
    [numberedKey(7)],
    [],
    orThrow((pin) => {
      pin.release()
      isFetched = true
    }),
  )
  world.runFor(0)
  disk.warmth = WARM
  assert.ok(fixture.misses(numberedKey(7)))
  assert.ok(!isFetched && !fixture.misses(numberedKey(KEYS - 1)))
  world.runUntil(() => isFetched)
  assert.ok(!fixture.misses(numberedKey(7)))
})

test('R2, G5: one turn reads 1 024 blocks at once, the rest is left to fetch()', () => {
  const fixture = flushed(WARM)
  for (let turn = 0; turn < 3; turn++) {
    let reads = 0
    while (reads < KEYS && !fixture.misses(numberedKey(reads))) reads++
    assert.equal(reads, 1_024)
    fixture.world.runFor(1)
  }
})

test('R2, G5: blocking reads miss neither keys nor ranges until their time is used up', () => {
  const fixture = flushed(COLD)
  const reads = fixture.store.blockingReads
  reads.leftMs = 100
  for (let i = 0; i < KEYS; i++) assert.equal(String(fixture.store.get(numberedKey(i))), value(i))
  const rows = fixture.store.range(numberedKey(100), numberedKey(200), 100, MIB)
  assert.deepEqual(
    rows.map((row) => String(row.value)),
    Array.from({ length: 100 }, (_, i) => value(100 + i)),
  )
  reads.leftMs = 0.1
  assert.ok(Array.from({ length: 100 }, (_, i) => fixture.misses(numberedKey(i))).includes(true))
})
