/** Tests that elementary functions agree with the runtime's, which are also accurate to about the last digit. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import * as own from './elementary.ts'

/** The approximate distance in ULPs between two doubles of the same sign. */
function distance(a: number, b: number): number {
  if (Object.is(a, b) || a === b) return 0
  return Math.abs(a - b) / (2 ** -52 * Math.max(Math.abs(a), Math.abs(b), 2 ** -1000))
}

const functions: readonly [(x: number) => number, (x: number) => number, least: number, most: number][] = [
  [own.exponential, Math.exp, -700, 700],
  [own.naturalLogarithm, Math.log, 0, 3],
  [own.naturalLogarithm, Math.log, 1, 1e300],
  [own.logarithm10, Math.log10, 0, 1e9],
  [own.logarithm2, Math.log2, 0, 1e9],
  [own.cubeRoot, Math.cbrt, -1e9, 1e9],
  [own.sine, Math.sin, -10, 10],
  [own.sine, Math.sin, -1e15, 1e15],
  [own.sine, Math.sin, -1e300, 1e300],
  [own.cosine, Math.cos, -10, 10],
  [own.cosine, Math.cos, -1e300, 1e300],
  [own.tangent, Math.tan, -2000, 2000],
  [own.inverseSine, Math.asin, -1, 1],
  [own.inverseCosine, Math.acos, -1, 1],
  [own.inverseTangent, Math.atan, -100, 100],
  [own.hyperbolicSine, Math.sinh, -5, 5],
  [own.hyperbolicSine, Math.sinh, -700, 700],
  [own.hyperbolicCosine, Math.cosh, -700, 700],
  [own.hyperbolicTangent, Math.tanh, -5, 5],
]

test('results are at most two doubles from those of the runtime', () => {
  const random = new SeededRandom(3)
  for (const [mine, runtime, least, most] of functions) {
    for (let i = 0; i < 100; i++) {
      const x = least + random.float() * (most - least)
      const [found, wanted] = [mine(x), runtime(x)]
      assert.ok(distance(found, wanted) <= 2, `${mine.name}(${x}) is ${found}, not ${wanted}`)
    }
  }
})

test('what is exact is exact', () => {
  assert.equal(own.exponential(0), 1)
  assert.equal(own.exponential(1), Math.E)
  assert.equal(own.naturalLogarithm(1), 0)
  for (let i = -300; i <= 300; i++) {
    assert.equal(own.logarithm10(Number(`1e${i}`)), i)
    assert.equal(own.positivePower(10, i), Number(`1e${i}`))
  }
  for (let i = 0; i <= 62; i++) assert.equal(own.positivePower(2, i), Number(1n << BigInt(i)))
  for (let i = 1; i < 200; i++) assert.equal(own.cubeRoot(i * i * i), i)
  assert.equal(own.positivePower(0.5, 1074), 5e-324)
  assert.equal(own.exponential(1000), Number.POSITIVE_INFINITY)
  assert.equal(own.inverseTangent2(-1, -1), (-3 * Math.PI) / 4)
})
