/** Tests of log compaction after a manifest (R9), also while disk space is short (R6). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import type { Log } from '../../storage/wal/types.ts'
import { StoreFixture } from '../../testing/storage/store-fixture.ts'
import { LogRetention, type LogRetentionOptions } from './log-retention.ts'

const ENTRY_BYTES = 1_000

function setUp(options: Partial<LogRetentionOptions> = {}) {
  const fixture = new StoreFixture({ memtableBytes: 1024 * 1024 })
  const store = fixture.open()
  const retention = new LogRetention({
    group: 0,
    log: { bytesSince: () => 0 } as unknown as Log,
    store,
    trailingBytes: 0,
    neededIndex: () => Number.POSITIVE_INFINITY,
    appliedMs: () => 0,
    meta: () => Buffer.from('meta'),
    ...options,
  })
  return { fixture, store, retention }
}

test('R6: short of space, log of entries that left no record goes too, and is sealed for once', () => {
  const last = 5
  const bytesSince = (_group: number, index: number) => Math.max(0, last + 1 - index) * ENTRY_BYTES
  const { fixture, store, retention } = setUp({ log: { bytesSince } as unknown as Log })
  for (let index = 1; index <= last; index++) store.endEntry(index, 1)
  assert.equal(store.status().memtableBytes, 0)
  retention.sealEarly(last)
  fixture.settle()
  assert.equal(store.manifestIndex, last)
  retention.sealEarly(last)
  assert.equal(store.status().sealedMemtables, 0, 'nothing is left to seal')
})

test('an entry that a sealed memtable holds is not sealed for again', () => {
  const { fixture, store, retention } = setUp()
  fixture.entry(1, { a: 'one' })
  retention.sealUpTo(1, 1)
  fixture.entry(2, { b: 'two' })
  retention.sealUpTo(1, 2)
  assert.equal(store.status().sealedMemtables, 1)
  retention.sealUpTo(2, 2)
  assert.equal(store.status().sealedMemtables, 2)
  // The seal has to wait for a flush, and is requested again.
  fixture.entry(3, { c: 'three' })
  retention.sealUpTo(3, 3)
  fixture.settle()
  assert.equal(store.manifestIndex, 2)
  retention.sealUpTo(3, 3)
  fixture.settle()
  assert.equal(store.manifestIndex, 3)
})

test('R9: what was long to apply is sealed, so that no start has to do much of it again', () => {
  let appliedMs = 0
  const { fixture, store, retention } = setUp({ appliedMs: () => appliedMs })
  const apply = (index: number, ms: number): number => {
    appliedMs += ms
    fixture.entry(index, { a: `${index}` })
    retention.afterEntry(index)
    fixture.settle()
    return store.manifestIndex
  }
  assert.equal(apply(1, limits.memtableApplyMs - 1), 0)
  assert.equal(apply(2, 1), 2)
  assert.equal(apply(3, limits.memtableApplyMs - 1), 2, 'it is counted anew')
  assert.equal(apply(4, 1), 4)
})
