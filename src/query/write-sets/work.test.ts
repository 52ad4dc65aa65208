/** Tests of sequences of steps. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inSequence, type WorkStep } from './work.ts'

test('synchronous steps, such as one for each partition, do not grow the stack', () => {
  let count = 0
  const step: WorkStep = (done) => {
    count++
    done(null)
  }
  const ends: unknown[] = []
  inSequence(Array(20_000).fill(step))((failure) => ends.push(failure, count))
  assert.deepEqual(ends, [null, 20_000])
})
