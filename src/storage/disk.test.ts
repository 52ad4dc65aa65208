/** Test of the callback types, and of passing a completion on. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Callback } from './disk.ts'
import { mapValue } from './steps.ts'

test('a value is used only if there is no error', () => {
  const seen: unknown[] = []
  const done: Callback<Buffer> = mapValue(
    (error, length) => seen.push(error ?? length),
    (bytes: Buffer) => bytes.length,
  )
  const failure = new Error('gone')
  // This compiles only while the type does not promise a value together with an error.
  done(failure, undefined)
  done(null, Buffer.alloc(3))
  assert.deepEqual(seen, [failure, 3])
})
