/** Tests of whole nodes under the replication workload and all faults. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { subscribersOf } from '../params.ts'
import { runNodeSeeds } from '../seeds.ts'

test('D2, D3, D5, D6: subscribers get every change once and in order, and only their own', () => {
  const { failures, faults } = runNodeSeeds({ from: 1, count: 3, params: subscribersOf })
  for (const { seed, violation } of failures) assert.fail(`seed ${seed}: ${violation}`)
  for (const what of [
    'copies through another node',
    'resent transactions',
    'outbox rows',
    'refused outsiders',
    'layers',
  ])
    assert.ok((faults[what] ?? 0) > 0, `No seed had any ${what}`)
})
