/** Tests of HalfSipHash: the published 2-4 vectors, and sensitivity to every byte and to the length. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HalfSipHash } from './half-sip-hash.ts'

const key = Buffer.from([0, 1, 2, 3, 4, 5, 6, 7])
const counting = Buffer.from(Array.from({ length: 64 }, (_, i) => i))

test('gives what its authors published for two and four rounds', () => {
  const hash = new HalfSipHash(key, 2, 4)
  assert.equal(hash.hash(counting, 0, 0), 0x5b9f35a9)
  assert.equal(hash.hash(counting, 0, 16), 0x84acb5d9)
})

test('differs by key, place and length', () => {
  const found = new Set<number>()
  const other = Buffer.from(key)
  other[7] = 0
  for (const hash of [new HalfSipHash(key), new HalfSipHash(other)]) {
    for (let end = 0; end <= counting.length; end++) found.add(hash.hash(counting, 0, end))
    for (let start = 1; start < 16; start++) found.add(hash.hash(counting, start, start + 5))
  }
  assert.equal(found.size, 2 * (65 + 15))
})
