/** Tests that searches over keys in place agree with string comparison, whatever prefixes the keys share. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { compareBytes, type SortedKeys, searchKeys, seekNear } from './key-search.ts'

test('searchKeys() and seekNear() find the first key that is not lower, in any part of the keys', () => {
  const random = new SeededRandom(1)
  const randomKey = (): string =>
    Array.from({ length: random.below(7) }, () => '\0a\xff'.charAt(random.below(3))).join('')
  for (let round = 0; round < 200; round++) {
    const sorted = [...new Set(Array.from({ length: random.below(200) }, randomKey))].sort()
    const keys: SortedKeys = {
      compareKey: (position, key, shared) => {
        const bytes = Buffer.from(`<${sorted[position]}>`, 'latin1')
        return compareBytes(bytes, 1, bytes.length - 1, key, shared)
      },
    }
    for (let i = 0; i < 30; i++) {
      const key = randomKey()
      const to = random.below(sorted.length + 1)
      const from = random.below(to + 1)
      const first = from + sorted.slice(from, to).filter((other) => other < key).length
      assert.equal(seekNear(keys, from, to, key), first)
      assert.equal(searchKeys(keys, from, to, key), first < to && sorted[first] === key ? first : ~first)
    }
  }
})
