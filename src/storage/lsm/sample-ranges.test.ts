/** Tests of block sampling (O1). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { numberedKey, openedStore } from '../../testing/storage/store-fixture.ts'

const PART = 4_000
const DRAWS = 10

test('O1: narrow, wide, overwritten and unflushed rows have the same chance', () => {
  const fixture = openedStore({ memtableBytes: 16 * 1024 * 1024 })
  const fill = (part: number, size: number): void => {
    for (let i = 0; i < PART; i++) fixture.store.put(numberedKey(part * PART + i), Buffer.alloc(size))
  }
  for (const [part, size] of [200, 20, 600].entries()) fill(part, size)
  fixture.commit(1)
  fill(0, 200)
  fixture.commit(2)
  fill(3, 20)
  fixture.store.endEntry(3, 1)
  const state = fixture.store.pin()
  const random = new SeededRandom(1)
  const estimated = [0, 0, 0, 0]
  for (let draw = 0; draw < DRAWS; draw++) {
    const { fraction, ranges } = state.sample({ from: 'key-', to: 'key.' }, 400_000, random)
    const keys = [...ranges].flatMap(({ from, to }) => fixture.rows(from, to).map(({ key }) => key))
    assert.ok(fraction < 0.15)
    assert.equal(new Set(keys).size, keys.length)
    for (const key of keys) {
      const part = Math.floor(Number(key.slice(4)) / PART)
      estimated[part] = (estimated[part] as number) + 1 / fraction / DRAWS
    }
  }
  for (const rows of estimated) assert.ok(Math.abs(rows / PART - 1) < 0.2, estimated.join())
})
