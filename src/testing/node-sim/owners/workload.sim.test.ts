/** Tests of whole nodes with zero to four shards, under the owner workload and all faults. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sized } from '../../extended.ts'
import { OWNERS } from '../params.ts'
import { runNodeSeeds } from '../seeds.ts'

test('M2, M3, M5, M7-M13, M15, M20, M21: clusters with shards keep their promises under faults', () => {
  const { failures, totals, faults } = runNodeSeeds({ from: 1, count: sized(6, 40), params: OWNERS })
  for (const { seed, violation } of failures) assert.fail(`seed ${seed}: ${violation}`)
  const counts = { ...totals, ...faults }
  const expected = [
    'snapshots',
    'relocations',
    'groupStall',
    'membership',
    'restores',
    'notifications',
    'parquetFiles',
  ]
  for (const what of sized([], [...expected, 'admin check', 'admin index', 'admin dropUser']))
    assert.ok((counts[what] ?? 0) > 0, `No seed had any ${what}`)
  assert.ok((counts.rowsWritten ?? 0) > sized(0, 400))
})
