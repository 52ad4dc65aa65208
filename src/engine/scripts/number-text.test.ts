/** Tests of number formatting in scripts against redis-server 7.4, and against 7.0 below cluster version 5. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ORDERS_LEVEL, SCRIPT_NUMBERS_LEVEL } from '../history/versions.ts'
import { argumentText, doubleText } from './number-text.ts'

const NUMBERS: readonly (readonly [number, string, string])[] = [
  [0.1, '0.1', '0.10000000000000001'],
  [1 / 3, '0.3333333333333333', '0.33333333333333331'],
  [-0, '0', '-0'],
  [-7, '-7', '-7'],
  [1e17, '100000000000000000', '1e+17'],
  [1e20, '1e+20', '1e+20'],
  [823512461419921700000, '823512461419921700000', '8.2351246141992167e+20'],
  [1e300, '1e+300', '1.0000000000000001e+300'],
  [5e-324, '5e-324', '4.9406564584124654e-324'],
  [12345.678901234567, '1.2345678901234567e+4', '12345.678901234567'],
  [123456789.125, '123456789.125', '123456789.125'],
  [Number.POSITIVE_INFINITY, 'inf', 'inf'],
]

test('R7: a command is given a number in the fewest digits, at older engine levels in 17', () => {
  for (const [value, text, longer] of NUMBERS) {
    assert.equal(argumentText(value, SCRIPT_NUMBERS_LEVEL), text)
    assert.equal(argumentText(value, ORDERS_LEVEL), text)
    assert.equal(argumentText(value, SCRIPT_NUMBERS_LEVEL - 1), longer)
  }
})

test('a double keeps the sign of zero, and a value that is no number has none', () => {
  assert.equal(doubleText(-0, SCRIPT_NUMBERS_LEVEL), '-0')
  assert.equal(doubleText(Number.NaN, SCRIPT_NUMBERS_LEVEL), 'nan')
  assert.equal(doubleText(0.1, SCRIPT_NUMBERS_LEVEL), '0.1')
  assert.equal(doubleText(0.1, SCRIPT_NUMBERS_LEVEL - 1), '0.10000000000000001')
})

test('R7: with sorted sets, digits are those of scores', () => {
  const value = 2050906997750.5312
  assert.equal(argumentText(value, ORDERS_LEVEL - 1), '2050906997750.5312')
  assert.equal(argumentText(value, ORDERS_LEVEL), '2050906997750.5313')
})
