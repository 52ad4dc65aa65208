/** Tests of large records: fetches and scans hold few at a time (G11), and deleting them frees disk space (G12). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PREFIX_BYTES, ValuePrefix } from '../../engine/state/value-prefix.ts'
import { orThrow } from '../../testing/or-throw.ts'
import { StoreFixture } from '../../testing/storage/store-fixture.ts'
import type { Pin } from './types.ts'

const KiB = 1024
const MiB = 1024 * KiB

/** A store with `count` records of `bytes` each, `perRun` in each flush. None fits into the block cache. */
function filled(count: number, bytes: number, perRun = count, memtableBytes = 64 * MiB) {
  const fixture = new StoreFixture({ memtableBytes, tableBytes: memtableBytes / 2 })
  const store = fixture.open()
  const keys = Array.from({ length: count }, (_, i) => `k${String(i).padStart(5, '0')}`)
  let index = 0
  const change = (changed: readonly string[], value: Buffer | null): void => {
    for (const key of changed) store.put(key, value)
    store.endEntry(++index, 1)
  }
  const flush = (): void => fixture.flush(index)
  for (let at = 0; at < count; at += perRun) {
    change(keys.slice(at, at + perRun), Buffer.alloc(bytes, 'v'))
    flush()
  }
  fixture.settle()
  /** Reviews garbage a few times, as a node does while nothing is written. */
  const idle = (): void => {
    for (let i = 0; i < 5; i++) {
      if (store.reviewGarbage()) flush()
      fixture.settle()
    }
  }
  return { fixture, store, keys, change, idle }
}

const large = filled(48, MiB)

function pinnedKeys(): string[] {
  return large.keys.filter((key) => !large.fixture.misses(key))
}

test('G11: a fetch loads all that is needed, and a bounded part of the rest', () => {
  const { fixture, store, keys } = large
  const plan = { prefixes: 0, needed: 20, wantsPrefixes: false }
  const pin = fixture.wait<Pin>((done) => store.fetch(keys, [], done, plan))
  const pinned = pinnedKeys()
  assert.deepEqual(pinned, keys.slice(0, pinned.length))
  assert.ok(pinned.length > 20 && pinned.length < keys.length, `${pinned.length} keys`)
  pin.release()
  assert.deepEqual(pinnedKeys(), [])
})

test('G11: a value is held whole only while a pin wants it whole', () => {
  const { fixture, store, keys } = large
  const plan = { prefixes: keys.length, needed: keys.length, wantsPrefixes: true }
  const prefixes = fixture.wait<Pin>((done) => store.fetch(keys, [], done, plan))
  const whole = fixture.fetch(keys.slice(0, 1))
  assert.deepEqual(pinnedKeys(), keys.slice(0, 1))
  whole.release()
  assert.deepEqual(pinnedKeys(), [])
  const expected = new ValuePrefix(Buffer.alloc(PREFIX_BYTES, 'v'), MiB)
  for (const key of keys) assert.deepEqual(store.getPrefix(key), expected)
  prefixes.release()
})

test('G11: large fetches of reads take turns, and the applier does not wait for them', () => {
  const { fixture, store, keys } = large
  const pins: Pin[] = []
  for (const part of [keys.slice(0, 20), keys.slice(20, 40)]) {
    const plan = { prefixes: 0, needed: part.length, wantsPrefixes: false, reader: {} }
    store.fetch(
      part,
      [],
      orThrow((pin) => pins.push(pin)),
      plan,
    )
  }
  fixture.world.runFor(5_000)
  assert.equal(pins.length, 1)
  fixture.fetch(keys.slice(40)).release()
  pins[0]?.release()
  fixture.world.runUntil(() => pins.length === 2, 'the second read')
  assert.deepEqual(pinnedKeys(), keys.slice(20, 40))
  pins[1]?.release()
})

test('a range does not read the large record after its end', () => {
  assert.deepEqual(large.store.range('a', 'b', 10), [])
})

test('a small record does not share its block with a large one', () => {
  const fixture = new StoreFixture()
  const store = fixture.open()
  fixture.entry(1, { a: 'small', k: 'v'.repeat(100 * KiB) })
  fixture.flush(1)
  fixture.rows('a', 'b')
  assert.equal(store.range('a', 'b', 10).length, 1)
})

test('compaction makes progress when the first records of its runs exceed the size of a stretch', () => {
  const { fixture, store, keys } = filled(40, 100 * KiB, 1, 64 * KiB)
  assert.ok(store.status().sortedRuns < 10, `${store.status().sortedRuns} runs`)
  assert.deepEqual(Object.keys(fixture.dump()), keys)
})

for (const [count, bytes] of [
  [20, 100 * KiB],
  [4_000, 500],
] as const) {
  test(`G12: deleted records of ${bytes} bytes leave an idle store, if they are a tenth of it`, () => {
    const { store, keys, change, idle } = filled(count, bytes, count, 256 * KiB)
    const full = store.status()
    change(keys.slice(0, count / 20), null)
    idle()
    assert.deepEqual([store.status().flushes, store.status().compactions], [full.flushes, full.compactions])
    change(keys.slice(count / 20, count / 2), null)
    idle()
    const half = store.status()
    assert.ok(half.tableBytes < 0.6 * full.tableBytes, `${half.tableBytes} of ${full.tableBytes} bytes`)
    idle()
    assert.equal(store.status().compactions, half.compactions)
  })
}

test('G12: a dropped range leaves an idle store', () => {
  const { store, change, idle } = filled(20, 100 * KiB, 20, 256 * KiB)
  store.dropRange('k', 'l')
  change([], null)
  idle()
  assert.equal(store.status().tableBytes, 0)
})

test('applying waits for the flush of a memtable that one entry made very large', () => {
  const { fixture, store, change } = filled(0, 0, 1, MiB)
  change(['a', 'b', 'c'], Buffer.alloc(12 * MiB))
  store.seal(Buffer.alloc(0))
  assert.ok(store.stalled && store.shouldSeal(0))
  fixture.settle()
  assert.ok(!store.stalled && !store.shouldSeal(0))
})
