/** Tests of how a request finds the inputs of its statements. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { FinderDone } from './statement-part.ts'
import { WritePlanRequest, type WritePlanRequestOptions } from './write-plan-request.ts'

test('thousands of searches that answer at once do not grow the stack', () => {
  let left = 10_000
  const find = (done: FinderDone): void =>
    done(--left === 0 ? { kind: 'again' } : { kind: 'found', inputs: { rows: [], keys: [], found: null } })
  const steps = Array(left).fill({ values: [], inputs: { begin: find, follow: find } })
  const outcomes: unknown[] = []
  new WritePlanRequest({} as WritePlanRequestOptions, steps, (outcome) => outcomes.push(outcome)).begin()
  assert.deepEqual(outcomes, [{ kind: 'again' }])
})
