/** Tests of MD5 against node:crypto. */

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { portableMd5Hex } from './md5.ts'

test('the digest is that of node:crypto for every length around the blocks', () => {
  for (let length = 0; length < 200; length++) {
    const bytes = Buffer.from(Array.from({ length }, (_, i) => (i * 37 + length) & 0xff))
    assert.equal(portableMd5Hex(bytes), createHash('md5').update(bytes).digest('hex'))
  }
})
