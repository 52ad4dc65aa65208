/** Tests of the copies and views of buffers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { copyToKeep, viewOf, writeByteString } from './bytes.ts'

test('large copies take as much memory as they have bytes, and small ones between them share theirs', () => {
  const source = Buffer.alloc(10_000, 'kvorum')
  const small = new Set<ArrayBufferLike>()
  for (let i = 0; i < 100; i++) {
    small.add(copyToKeep(source, i, i + 16).buffer)
    for (const length of [4_096, 9_000]) {
      const large = copyToKeep(source, i, i + length)
      assert.ok(large.equals(source.subarray(i, i + length)))
      assert.equal(large.buffer.byteLength, length)
    }
  }
  assert.ok(small.size <= 2, `${small.size} pieces for 1 600 bytes`)
})

test('a view is the same buffer as a subarray, and never reaches beyond its source', () => {
  const source = Buffer.from('0123456789').subarray(3, 7)
  for (const start of [0, 1, 4, 6]) {
    for (const end of [undefined, 0, 2, 4, 6]) {
      assert.deepEqual(viewOf(source, start, end), source.subarray(start, end))
      assert.equal(viewOf(source, start, end).buffer, source.buffer)
    }
  }
})

test('a byte string of any length may fill its buffer, but is never truncated', () => {
  for (const text of ['\xff', '\xff'.repeat(500)]) {
    const bytes = Buffer.alloc(1 + text.length)
    writeByteString(bytes, 1, text)
    assert.equal(bytes.toString('latin1', 1), text)
    assert.throws(() => writeByteString(bytes, 2, text), /does not fit/)
  }
})
