/** Tests of the codec of spilled rows. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Jsonb } from '../../types/jsonb.ts'
import type { Value } from '../../types/value.ts'
import { SpillReader, SpillWriter } from './spill-codec.ts'

const VALUES: readonly Value[] = [
  [null, true, false, [], [[null]]],
  [0, -0, 0.1, -1, 2 ** 31, -(2 ** 53) + 1, 2 ** 53, 5e-324, Number.NaN, Infinity, -Infinity],
  [0n, 5n, -(2n ** 63n), 10n ** 999n],
  ['', '\0', 'plain', 'plaiñ', 'ÿ', 'é'.repeat(100), '\ufeff€😀', '\udc00', 'a\ud800'],
  [Buffer.alloc(0), Buffer.of(0, 255), Buffer.alloc(5_000, 1), Float32Array.of(-0, 0.1, Number.NaN)],
  [0n, 100n, -(2n ** 127n), 2n ** 127n].flatMap((units) => [0, 76, 1_000].map((scale) => ({ units, scale }))),
  [-1, 2n ** 63n - 1n].map((micros) => ({ months: -(2 ** 31), days: 2 ** 31 - 1, micros })),
  new Jsonb('{"é": 1.50}'),
]

test('O12: values and hash keys are read back exactly, and share no memory with their block', () => {
  // With these sizes, the buffer grows at every kind of value.
  for (let size = 0; size < 2_000; size += 3) {
    const writer = new SpillWriter(Buffer.alloc(size + 1).subarray(1))
    writer.write(VALUES)
    writer.write([size])
    const block = writer.finish()
    const reader = new SpillReader(block)
    const rows = [reader.read(), reader.read()]
    block.fill(7)
    assert.deepEqual(rows, [VALUES, [size]])
  }
})
