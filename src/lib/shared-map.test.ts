/** Tests of SharedMap: each copy behaves like an independent copy of a Map. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from './random.ts'
import { SharedMap } from './shared-map.ts'

test('copies never see what is changed in others', () => {
  const random = new SeededRandom(7)
  const all = [{ map: new SharedMap<string, number>(), model: new Map<string, number>() }]
  for (let step = 0; step < 20_000; step++) {
    const one = all[random.below(all.length)] as (typeof all)[number]
    const key = `k${random.below(300)}`
    if (random.below(100) === 0) {
      if (all.length > 8) all.shift()
      all.push({ map: new SharedMap(one.map), model: new Map(one.model) })
    } else if (random.below(3) === 0) {
      one.map.delete(key)
      one.model.delete(key)
    } else {
      one.map.set(key, step)
      one.model.set(key, step)
    }
  }
  for (const { map, model } of all) {
    assert.equal(map.size, model.size)
    assert.deepEqual([...map.values()].sort(), [...model.values()].sort())
    for (const [key, value] of model) assert.equal(map.get(key), value)
  }
})
