/** Tests of Grisu2: the digits match those of Redis and always round-trip. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { grisuDigits } from './grisu.ts'
import { SeededRandom } from './random.ts'

test('digits are those of Grisu2, also where there are fewer or others', () => {
  for (const [value, digits, point] of [
    [0.1, '1', 0],
    [1.5, '15', 1],
    [5e-324, '5', -323],
    [1.7976931348623157e308, '17976931348623157', 309],
    [2 ** -1022, '22250738585072014', -307],
    [9.41572366979385e21, '9415723669793851', 22],
    [2050906997750.5312, '20509069977505313', 13],
    [0.618302416859074, '6183024168590741', 0],
  ] as const) {
    assert.deepEqual(grisuDigits(value), { digits, point })
  }
})

test('every number comes back', () => {
  const random = new SeededRandom(1)
  const bytes = new DataView(new ArrayBuffer(8))
  for (let i = 0; i < 20_000; i++) {
    bytes.setUint32(0, random.below(0x7ff00000))
    bytes.setUint32(4, random.below(2 ** 32))
    const value = bytes.getFloat64(0)
    if (value === 0) continue
    const { digits, point } = grisuDigits(value)
    assert.equal(Number(`0.${digits}e${point}`), value)
    assert.ok(digits.length <= 17, digits)
  }
})
