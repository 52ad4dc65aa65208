/** Tests of the digests against the examples of RFC 1321 and FIPS 180-4. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { md5Hex, sha1Hex, sha2 } from './digests.ts'

test('each digest of "abc" is the published one', () => {
  const abc = Buffer.from('abc')
  assert.equal(md5Hex(abc), '900150983cd24fb0d6963f7d28e17f72')
  assert.equal(sha1Hex(abc), 'a9993e364706816aba3e25717850c26c9cd0d89d')
  const starts = {
    224: '23097d223405d822',
    256: 'ba7816bf8f01cfea',
    384: 'cb00753f45a35e8b',
    512: 'ddaf35a193617aba',
  }
  for (const bits of [224, 256, 384, 512] as const) {
    const digest = sha2(abc, bits)
    assert.deepEqual([digest.toString('hex', 0, 8), digest.length], [starts[bits], bits / 8])
  }
})
