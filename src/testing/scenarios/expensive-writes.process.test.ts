/** The bounds are relative, because other tests share the machine. `npm run faults` shows the times. */
import assert from 'node:assert/strict'
import { extendedTest as test } from '../extended.ts'
import { expensiveWrites } from './expensive-writes.ts'

test('Q21: a tenant does not wait for all the expensive writes of another', async () => {
  const report = await expensiveWrites(1_000)
  const { sliced, applied } = report
  assert.ok(sliced.stalledMs < sliced.allMs / 2, JSON.stringify(report))
  assert.ok(applied.longestWaitMs < applied.allMs / 3, JSON.stringify(report))
})
