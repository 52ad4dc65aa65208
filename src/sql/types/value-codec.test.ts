/** Round-trip tests of the value codec. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { SeededRandom } from '../../lib/random.ts'
import { COLUMN_TYPES, randomValue } from '../../testing/sql/random-values.ts'
import { readValue, writeValue } from './value-codec.ts'

test('every value comes back from its bytes', () => {
  const random = new SeededRandom(17)
  const types = [...COLUMN_TYPES, { kind: 'interval' } as const]
  for (let i = 0; i < 300; i++) {
    const values = [null, ...types.map((type) => randomValue(random, type))]
    const writer = new ByteWriter()
    for (const value of values) writeValue(writer, value)
    const reader = new ByteReader(writer.finish())
    assert.deepEqual(
      values.map(() => readValue(reader)),
      values,
    )
    reader.end()
  }
})

test('a wide integer is a little-endian i64, and is read as a number while that is exact', () => {
  for (const size of [2n ** 31n + 2n, 2n ** 32n, 2n ** 53n, 2n ** 63n - 2n]) {
    for (const wide of [-1n, 0n, 1n].flatMap((step) => [size + step, -size - step])) {
      const value = Number.isSafeInteger(Number(wide)) ? Number(wide) : wide
      const writer = new ByteWriter()
      writeValue(writer, value)
      const bytes = writer.copy()
      assert.equal(bytes.readBigInt64LE(1), wide)
      assert.equal(readValue(new ByteReader(bytes)), value)
    }
  }
})
