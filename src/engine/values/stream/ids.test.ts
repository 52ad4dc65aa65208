/** Tests of stream ids, as text and as 128-bit numbers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../../lib/assert.ts'
import { SeededRandom } from '../../../lib/random.ts'
import { ID_TEXT_MAX, idAfter, idBefore, idText, parseId, writeIdText } from './ids.ts'

const idOf = (text: string): Buffer => must(parseId(Buffer.from(text)), text)

test('an id comes back as it was written, whatever its size', () => {
  const random = new SeededRandom(1)
  const half = (): bigint =>
    BigInt.asUintN(random.below(65), (BigInt(random.below(2 ** 32)) << 32n) | BigInt(random.below(2 ** 32)))
  const out = Buffer.alloc(ID_TEXT_MAX)
  for (let i = 0; i < 2_000; i++) {
    const text = `${half()}-${half()}`
    assert.equal(idText(idOf(text)), text)
    assert.equal(out.toString('latin1', 0, writeIdText(out, idOf(text))), text)
  }
})

test('neighbours of an id cross from one half to the other, and end where ids do', () => {
  const max = 2n ** 64n - 1n
  for (const [id, next] of [
    ['0-0', '0-1'],
    ['5-255', '5-256'],
    [`5-${max}`, '6-0'],
    [`${max - 1n}-${max}`, `${max}-0`],
  ] as const) {
    assert.equal(idText(must(idAfter(idOf(id)), id)), next)
    assert.equal(idText(must(idBefore(idOf(next)), next)), id)
  }
  assert.equal(idAfter(idOf(`${max}-${max}`)), null)
  assert.equal(idBefore(idOf('0-0')), null)
})
