/** Tests of StringMap with keys around the chunk boundaries. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StringMap } from './string-map.ts'

test('keys that differ only in their length or last character stay apart', () => {
  const keys = [0, 16_382, 16_383, 32_765, 32_766, 65_000].flatMap((length) =>
    ['a', 'b'].map((last) => 'a'.repeat(length) + last),
  )
  const map = new StringMap<number>()
  for (const [at, key] of keys.entries()) map.set(key, at)
  assert.deepEqual(new Set(map.values()), new Set(keys.keys()))
  for (const [at, key] of keys.entries()) {
    assert.equal(map.get(key), at)
    map.delete(key)
    assert.equal(map.get(key), undefined)
  }
  assert.ok(map.isEmpty)
})
