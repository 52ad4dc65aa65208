/** Tests of the write buffer (C4), through the store: what it saves, and that no read misses a buffered row. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RecordBatch } from '../../lib/record-batch.ts'
import { orThrow } from '../../testing/or-throw.ts'
import { numberedKey, StoreFixture } from '../../testing/storage/store-fixture.ts'
import type { Row, Store } from './types.ts'

const MIB = 2 ** 20
const FIRST = Buffer.from('first')
const SECOND = Buffer.from('second')

function opened(): { fixture: StoreFixture; store: Store } {
  const fixture = new StoreFixture({ memtableBytes: 16 * MIB })
  return { fixture, store: fixture.open() }
}

test('C4: a row that an entry writes a hundred times takes the memory of one write', () => {
  const { store } = opened()
  for (let i = 0; i < 100; i++) {
    const value = Buffer.alloc(1_000, i)
    store.putHot('hot', value)
    assert.equal(store.get('hot'), value)
  }
  store.endEntry(1, 1)
  const bytes = store.status().memtableBytes
  assert.ok(bytes > 1_000 && bytes < 2_000, `${bytes} bytes`)
})

test('C4: a later write of the same key replaces the buffered row', () => {
  const { fixture, store } = opened()
  for (const key of ['bytes', 'deleted', 'put']) store.putHot(key, FIRST)
  store.put('deleted', null)
  store.put('put', SECOND)
  assert.deepEqual([store.get('deleted'), store.get('put')], [null, SECOND])
  const batch = new RecordBatch()
  batch.add('bytes', SECOND)
  store.putBlock(batch.written)
  fixture.commit(1)
  assert.deepEqual(fixture.rows(), [
    { key: 'bytes', value: SECOND },
    { key: 'put', value: SECOND },
  ])
})

test('C4: more rows than the buffer holds all reach the SSTables', () => {
  const { fixture, store } = opened()
  const keys = Array.from({ length: 3_000 }, (_, i) => numberedKey(i))
  for (const value of [FIRST, SECOND]) for (const key of keys) store.putHot(key, value)
  fixture.commit(1)
  assert.deepEqual(
    fixture.rows(),
    keys.map((key) => ({ key, value: SECOND })),
  )
})

test('C4: range reads and samples in the middle of an entry see its rows', () => {
  const { store } = opened()
  store.putHot('a', FIRST)
  assert.deepEqual(store.range('a', 'b', 10), [{ key: 'a', value: FIRST }])
  store.putHot('b', FIRST)
  assert.notEqual(store.seek('b', 'c', 0), null)
})

test('C4: a live scan sees the rows that were written before it began, and while it ran', () => {
  const { fixture, store } = opened()
  let found: Row[] = []
  store.putHot('a', FIRST)
  store.fetchRange(
    '',
    null,
    10,
    orThrow((rows) => {
      found = rows
    }),
  )
  store.putHot('b', SECOND)
  fixture.settle()
  assert.deepEqual(found, [
    { key: 'a', value: FIRST },
    { key: 'b', value: SECOND },
  ])
})

test('C4: a fetched range has the rows that were written while its keys were loaded', () => {
  const { fixture, store } = opened()
  store.fetch([], [{ from: 'a', to: 'b', limit: 10, valueBytes: 10 }], (error, _) => assert.ifError(error))
  store.putHot('a', FIRST)
  fixture.settle()
  assert.deepEqual(store.range('a', 'b', 10, 10), [{ key: 'a', value: FIRST }])
})

test('getCached() answers from memory only', () => {
  const fixture = new StoreFixture({ blockCacheBytes: 0, disk: { warmth: { warm: 1, cold: 0 } } })
  const store = fixture.open()
  store.put('flushed', FIRST)
  fixture.commit(1)
  store.putHot('hot', SECOND)
  assert.deepEqual(
    ['flushed', 'hot', 'unknown'].map((key) => store.getCached(key)),
    [undefined, SECOND, null],
  )
  assert.equal(store.status().warmReads, 0)
  fixture.fetch(['flushed'])
  assert.deepEqual(store.getCached('flushed'), FIRST)
})
