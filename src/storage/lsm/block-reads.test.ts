/** Tests of how many blocks a lookup reads from disk. Reads are counted, so machine speed does not matter. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { patch } from '../../testing/patch.ts'
import { StoreFixture } from '../../testing/storage/store-fixture.ts'
import { SSTable } from './sstable.ts'

/** All records fit into one SSTable. */
const BYTES = 16 * 1024 * 1024
const RECORDS = 20_000
const LOOKUPS = 10_000
/** Coprime to the number of records, so that adjacent keys are not looked up in sequence. */
const STEP = 7_919
const VALUE = Buffer.alloc(128, 'v')

/** Keys sort in the order of their numbers. */
function keyOf(number: number): string {
  return `key${String(number).padStart(8, '0')}`
}

/** Counts the blocks read for `lookups` keys. Even-numbered keys exist, and nothing is in memory. */
function blocksFor(lookups: number, numberOf: (position: number) => number): number {
  const fixture = new StoreFixture({ memtableBytes: BYTES, tableBytes: BYTES, blockCacheBytes: 0 })
  const store = fixture.open()
  for (let i = 0; i < RECORDS; i++) store.put(keyOf(2 * i), VALUE)
  fixture.commit(1)
  fixture.settle()
  const before = fixture.disk.counts.reads
  for (let i = 0; i < lookups; i++) {
    const number = numberOf((i * STEP) % RECORDS)
    assert.equal(fixture.read(keyOf(number)) !== null, number % 2 === 0)
  }
  const { reads } = fixture.disk.counts
  fixture.close()
  return reads - before
}

const newKeys = (): number => blocksFor(LOOKUPS, (position) => 2 * position + 1)
const oldKeys = (): number => blocksFor(LOOKUPS / 10, (position) => 2 * position)

test('G9: new keys among old ones: a block for one lookup in fifty at most', () => {
  const blocks = newKeys()
  assert.ok(blocks <= LOOKUPS / 50, `${blocks} blocks`)
})

test('old keys: one block each', () => {
  assert.equal(oldKeys(), LOOKUPS / 10)
})

test('planted mistakes read more: filters that nobody asks, and a neighbour with each block', () => {
  const asksNoFilter = patch(SSTable.prototype, 'mayContain', () => () => true)
  try {
    assert.ok(newKeys() > LOOKUPS / 50)
  } finally {
    asksNoFilter()
  }
  const readsNeighbours = patch(
    SSTable.prototype,
    'loadBlock',
    (load) =>
      function (this: SSTable, block, done) {
        if (block > 0) load.call(this, block - 1, () => {})
        load.call(this, block, done)
      },
  )
  try {
    assert.ok(oldKeys() > LOOKUPS / 10)
  } finally {
    readsNeighbours()
  }
})
