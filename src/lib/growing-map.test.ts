/** Tests of GrowingMap against the built-in Map. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { GrowingMap } from './growing-map.ts'

type Key = null | boolean | number | bigint | string

const kinds: Readonly<Record<string, (i: number) => Key>> = {
  'whole numbers': (i) => i - 10_000,
  'large numbers': (i) => i * 2 ** 40,
  fractions: (i) => i / 7,
  bigints: (i) => 2n ** 60n + BigInt(i),
  texts: (i) => `name of row ${i}`,
  'texts with equal ends': (i) => `${i}, some street, some city`,
}

for (const [name, keyOf] of Object.entries(kinds)) {
  test(`${name} are found again, however many there are`, () => {
    const map = new GrowingMap<Key, number>()
    for (let i = 0; i < 20_000; i++) {
      assert.equal(map.get(keyOf(i)), undefined)
      map.add(keyOf(i), i)
    }
    for (let i = 0; i < 20_000; i++) assert.equal(map.get(keyOf(i)), i)
    assert.equal(map.size, 20_000)
  })
}

test('keys that a Map takes for equal are equal', () => {
  const map = new GrowingMap<Key, string>()
  for (let i = 1; i < 10_000; i++) map.add(i, '')
  for (const key of [0, Number.NaN, null, true, '']) map.add(key, `${key}`)
  assert.deepEqual([map.get(-0), map.get(Number.NaN), map.get(null)], ['0', 'NaN', 'null'])
  assert.equal(map.get(false), undefined)
})

test('long strings of one length are found again, and few of them share the hash of a Map', (t) => {
  const keyOf = (i: number): string => `${i}`.padStart(20_000)
  const map = new GrowingMap<string, number>()
  const set = t.mock.method(Map.prototype, 'set')
  for (let i = 0; i < 100; i++) map.add(keyOf(i), i)
  set.mock.restore()
  const unhashed = set.mock.calls.filter(
    ({ arguments: [key] }) => typeof key === 'string' && key.length > 16_383,
  )
  assert.equal(unhashed.length, 16)
  for (let i = 0; i < 100; i++) assert.equal(map.get(keyOf(i)), i)
  assert.deepEqual([map.get(keyOf(100)), map.get(`${keyOf(1)} `), map.size], [undefined, undefined, 100])
})

test('bigints that differ only beyond 64 bits do not collide', () => {
  const cpuMicros = (shift: bigint): number => {
    const map = new GrowingMap<bigint, bigint>()
    const before = process.cpuUsage()
    for (let i = 0n; i < 30_000n; i++) map.add((1n << 100n) + (i << shift), i)
    assert.equal(map.get((1n << 100n) + (7n << shift)), 7n)
    return process.cpuUsage(before).user
  }
  const [low, high] = [cpuMicros(0n), cpuMicros(64n)]
  assert.ok(high < 10 * low + 200_000, `${high} µs, compared with ${low} µs`)
})
