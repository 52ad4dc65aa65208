/** Tests of SHA-2 against node:crypto. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { sha2 } from './sha2.ts'

test('SHA-2 agrees with node:crypto at every length around the block boundaries', () => {
  for (let length = 0; length < 270; length++) {
    const bytes = Buffer.from(Array.from({ length }, (_none, at) => at * 131 + length))
    for (const bits of [224, 256, 384, 512] as const)
      assert.deepEqual(
        sha2(bytes, bits),
        createHash(`sha${bits}`).update(bytes).digest(),
        `${bits} ${length}`,
      )
  }
})
