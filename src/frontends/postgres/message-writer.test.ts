/** Tests of the message writer. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MessageWriter } from './message-writer.ts'

test('an integer is written like its text', () => {
  const [integers, texts] = [new MessageWriter(), new MessageWriter()]
  const bounds = [0, 2 ** 31, 2 ** 32, ...Array.from({ length: 16 }, (_, power) => 10 ** power)]
  for (const value of [...bounds.flatMap((bound) => [bound - 1, bound, -bound]), 2n ** 63n - 1n]) {
    integers.sizedInteger(value)
    texts.sizedText(String(value))
  }
  assert.deepEqual(integers.view(), texts.view())
})
