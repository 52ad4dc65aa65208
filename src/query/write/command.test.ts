/** Tests of how a request finds the inputs of its statements. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Pauses, withoutPauses } from '../../sql/expression/pauses.ts'
import { Restart } from '../runtime/outcome.ts'
import { requestWritePlans, type WritePlanRequestOptions } from './command.ts'
import type { FoundInputs } from './key-search.ts'

test('thousands of searches that answer at once do not grow the stack', () => {
  let left = 10_000
  // biome-ignore lint/correctness/useYield: it answers at once.
  function* find(): Pauses<FoundInputs> {
    if (--left === 0) throw new Restart('schema')
    return { rows: [], keys: [], found: null }
  }
  const steps = Array(left).fill({ values: [], inputs: find })
  assert.throws(() => withoutPauses(requestWritePlans({} as WritePlanRequestOptions, steps)), Restart)
  assert.equal(left, 0)
})
