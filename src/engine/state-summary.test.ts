/** Tests of the summary of a cluster's state. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { summarizeGroups } from './state-summary.ts'

test('M21: a summary counts the keys and rows of all groups', () => {
  const meta = { revision: 7, timeMs: 1, engineLevel: 17, keys: 1, rows: 2 }
  const shard = { ...meta, revision: 9, keys: 10, rows: 20 }
  assert.deepEqual(summarizeGroups([meta, shard]), { ...meta, keys: 11, rows: 22 })
})
