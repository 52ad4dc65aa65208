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
