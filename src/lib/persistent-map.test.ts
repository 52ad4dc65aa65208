/** The persistent map against a plain one. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PersistentMap } from './persistent-map.ts'
import { SeededRandom } from './random.ts'

test('every version keeps its entries, in order and within any bounds', () => {
  const random = new SeededRandom(1)
  const key = () => `${random.below(300)}`
  const versions = [{ map: new PersistentMap<number>(), model: new Map<string, number>() }]
  for (let value = 0; value < 500; value++) {
    const [{ map, model }, added] = [versions[value] as (typeof versions)[0], key()]
    versions.push({ map: map.with(added, value), model: new Map(model).set(added, value) })
  }
  for (const { map, model } of versions) {
    const [from, to] = [key(), key()]
    const expected = [...model]
      .filter(([one]) => from <= one && one < to)
      .sort(([a], [b]) => (a < b ? -1 : 1))
    const found = (isReverse: boolean) =>
      [...map.range(from, to, isReverse)].map((entry) => [entry.key, entry.value])
    assert.deepEqual(found(false), expected)
    assert.deepEqual(found(true), expected.reverse())
    assert.equal(map.get(from), model.get(from))
  }
})

test('ascending and descending keys do not make the tree deep', () => {
  let map = new PersistentMap<number>()
  for (let n = 0; n < 30_000; n++) map = map.with(`a${500_000 + n}`, n).with(`b${500_000 - n}`, n)
  assert.equal([...map.range()].length, 60_000)
})

test('withAll() passes old values, leaves the old map, and keeps the tree shallow', () => {
  const keyOf = (n: number): string => `${n}`.padStart(6, '0')
  const count = (_key: string, old = 0): number => old + 1
  const first = new PersistentMap<number>().withAll([keyOf(0)], count)
  let map = first
  // Without rebalancing, ascending batches would overflow the stack.
  for (let n = 0; n < 45_000; n += 3) map = map.withAll([n, n + 1, n + 2, n + 3].map(keyOf), count)
  const entries = [...map.range('', keyOf(45_000))]
  assert.equal(entries.length, 45_000)
  assert.ok(entries.every(({ key, value }, n) => key === keyOf(n) && value === (n % 3 === 0 ? 2 : 1)))
  assert.equal(first.get(keyOf(0)), 1)
})
