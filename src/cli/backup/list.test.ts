/** Test of the latest restorable state in `kvorum backup list`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { newestStates } from './list.ts'

test("M21: it follows a gap that only a shard's log has", () => {
  const backups = [10, 30].map((index) => ({ head: { clusterId: 'c', index, timeMs: index } }))
  const log = [10, 30].map((at) => ({
    clusterId: 'c',
    firstEntry: at + 1,
    lastEntry: 40,
    fromMs: at,
    toMs: at + 10,
  }))
  assert.deepEqual(newestStates(backups as never, log), [{ clusterId: 'c', entry: 40, timeMs: 40 }])
})
