/** Tests of KeySet, against a Set. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KeySet } from './key-set.ts'
import { SeededRandom } from './random.ts'

test('a key set agrees with a Set, whether or not its keys ascend', () => {
  const random = new SeededRandom(1)
  const [keys, model] = [new KeySet(), new Set<string>()]
  for (let step = 0; step < 3_000; step++) {
    const key = step % 97 === 0 ? '' : `${1_000 + (step % 300) - random.below(2) * random.below(20)}`
    assert.equal(keys.has(key), model.has(key))
    assert.equal(keys.add(key), !model.has(key))
    model.add(key)
    if (step % 300 === 299) for (const set of [keys, model]) set.clear()
  }
})
