/** Tests that 64-bit integers are exact, have one representation, and never overflow silently. */

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { randomValue } from '../../testing/sql/random-values.ts'
import {
  addIntegers,
  checkRange,
  divideIntegers,
  integerText,
  multiplyIntegers,
  readInteger,
  remainderOfIntegers,
  subtractIntegers,
} from './integer.ts'
import type { Integer } from './value.ts'

const operations: readonly [(a: Integer, b: Integer) => Integer, (a: bigint, b: bigint) => bigint][] = [
  [addIntegers, (a, b) => a + b],
  [subtractIntegers, (a, b) => a - b],
  [multiplyIntegers, (a, b) => a * b],
  [divideIntegers, (a, b) => a / b],
  [remainderOfIntegers, (a, b) => a % b],
]

describe('Q4: integers', () => {
  test('are computed as whole numbers of 64 bits, one form for each value', () => {
    const random = new SeededRandom(5)
    for (let i = 0; i < 5000; i++) {
      const [a, b] = [0, 0].map(() => randomValue(random, { kind: 'bigint' }) as Integer) as [
        Integer,
        Integer,
      ]
      for (const [ours, exact] of operations.slice(0, b === 0 ? 3 : 5)) {
        const wanted = exact(BigInt(a), BigInt(b))
        if (BigInt.asIntN(64, wanted) !== wanted) {
          assert.throws(() => ours(a, b), /bigint out of range/)
          continue
        }
        const found = ours(a, b)
        assert.equal(BigInt(found), wanted)
        assert.equal(typeof found === 'number', Number.isSafeInteger(Number(wanted)))
        assert.ok(!Object.is(found, -0))
      }
    }
  })

  test('are not divided by zero', () => {
    assert.throws(() => divideIntegers(1, 0), /division by zero/)
    assert.throws(() => remainderOfIntegers(1n << 60n, 0), /division by zero/)
  })

  test('fit their types', () => {
    assert.equal(checkRange(-32_768, 'smallint'), -32_768)
    assert.throws(() => checkRange(32_768, 'smallint'), /smallint out of range/)
    assert.throws(() => checkRange(2 ** 31, 'int'), /integer out of range/)
    assert.throws(() => checkRange(2n ** 62n, 'int'), /integer out of range/)
  })

  test('print all their digits', () => {
    const random = new SeededRandom(6)
    for (let i = 0; i < 2000; i++) {
      const value = randomValue(random, { kind: i % 2 === 0 ? 'bigint' : 'timestamp' }) as Integer
      assert.equal(integerText(value), String(value))
    }
    for (const value of [999, 1_000, 1_007, 999_999, 1_000_000, 20_003_040, 999_999_999, 1_000_000_000])
      assert.equal(integerText(value), String(value))
    assert.equal(integerText(-4_000_000_007), '-4000000007')
  })

  test('are read from text', () => {
    assert.equal(readInteger(' -007 '), -7)
    assert.equal(readInteger('-9223372036854775808'), -(2n ** 63n))
    assert.equal(readInteger('1.5'), null)
    assert.equal(readInteger(''), null)
    assert.equal(readInteger('9'.repeat(401)), null)
    assert.throws(() => readInteger('9223372036854775808'), /bigint out of range/)
    assert.throws(() => readInteger('9'.repeat(400)), /bigint out of range/)
  })
})
