/** Tests of read-ahead: which blocks the store requests when it is told which records will be read. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { patch } from '../../testing/patch.ts'
import { SimDiskFile } from '../../testing/sim/disk-file.ts'
import { numberedKey, StoreFixture } from '../../testing/storage/store-fixture.ts'

const MIB = 2 ** 20
const KEYS = 2_000
const VALUE = Buffer.alloc(500, 'v')

/** Two runs with alternating keys, and no room in the cache. `asked` and `read` list blocks by file and offset. */
function fixture(t: TestContext, blockCacheBytes = 0) {
  const asked: string[] = []
  const read: string[] = []
  const stored = new StoreFixture({
    memtableBytes: 16 * MIB,
    blockCacheBytes,
    disk: { warmth: { warm: 1, cold: 0 } },
  })
  stored.open()
  for (const run of [1, 2]) {
    for (let i = run; i < KEYS; i += 2) stored.store.put(numberedKey(i), VALUE)
    stored.commit(run)
  }
  const restores = [
    patch(
      SimDiskFile.prototype,
      'readAhead',
      (readAhead) =>
        function (this: SimDiskFile, offset, length) {
          asked.push(`${this.path} ${offset} ${length}`)
          readAhead.call(this, offset, length)
        },
    ),
    patch(
      SimDiskFile.prototype,
      'readNow',
      (readNow) =>
        function (this: SimDiskFile, offset, into) {
          read.push(`${this.path} ${offset} ${into.length}`)
          return readNow.call(this, offset, into)
        },
    ),
  ]
  t.after(() => {
    for (const restore of restores) restore()
  })
  return { store: stored.store, asked, read }
}

test('G6: the block that is asked for is the one that get() reads', (t) => {
  const { store, asked, read } = fixture(t)
  for (const i of [1, 2, 501, 1_000, KEYS - 1]) {
    store.expect(numberedKey(i))
    assert.deepEqual(read, [], 'asking reads nothing itself')
    assert.deepEqual(store.get(numberedKey(i)), VALUE)
    assert.deepEqual(asked.splice(0), read.splice(0))
  }
})

test('G6: nothing is asked for that is in memory, absent, or too large to be read at once', (t) => {
  const { store, asked } = fixture(t, MIB)
  store.put(numberedKey(7), VALUE)
  assert.equal(store.expect(numberedKey(7)), false)
  assert.deepEqual(store.get(numberedKey(8)), VALUE)
  assert.equal(store.expect(numberedKey(8)), false)
  assert.equal(store.expect('another'), false)
  assert.deepEqual(asked, [])
  assert.equal(store.expect(numberedKey(KEYS - 1)), true)
  assert.equal(asked.length, 1)
})
