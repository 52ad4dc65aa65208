/** Tests of ByteWriter. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ByteReader } from './byte-reader.ts'
import { ByteWriter } from './byte-writer.ts'

function written(write: (writer: ByteWriter) => void): Buffer {
  const writer = new ByteWriter(Buffer.alloc(8))
  write(writer)
  return writer.finish()
}

test('a string of any length is written as its bytes, and read back', () => {
  for (const [method, encoding] of [
    ['text', 'utf8'],
    ['byteString', 'latin1'],
  ] as const) {
    for (let length = 0; length < 70; length++) {
      for (const last of ['', '\x7f', '\x80', '\xff']) {
        const value = 'a'.repeat(length) + last
        const bytes = written((writer) => writer[method](value))
        const expected = written((writer) => writer.bytes(Buffer.from(value, encoding)))
        assert.deepEqual(bytes, expected)
        assert.equal(new ByteReader(bytes)[method](), value)
      }
    }
  }
})
