/** Tests of whole nodes with zero to two shards, under the trigger workload and all faults. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TRIGGER_WRITERS } from '../params.ts'
import { runNodeSeeds } from '../seeds.ts'

test('F2, F6, F8: an audit trigger records each committed change once, also while it is replaced', () => {
  const { failures, faults } = runNodeSeeds({ from: 1, count: 6, params: TRIGGER_WRITERS })
  for (const { seed, violation } of failures) assert.fail(`seed ${seed}: ${violation}`)
  for (const what of ['audited changes', 'audited cascades', 'unaudited cascades', 'repeated requests'])
    assert.ok((faults[what] ?? 0) > 0, `No seed had any ${what}`)
})
