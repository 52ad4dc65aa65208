/** Tests of the bank workload: every class of SQL write moves money, and the total stays constant. */
import assert from 'node:assert/strict'
import { extendedTest as test } from '../extended.ts'
import { BUSY_TELLERS } from './params.ts'
import { runNodeSeed } from './simulation.ts'

test('Q6, Q9: transfers between accounts keep their sum under faults', () => {
  let writes = 0
  for (let seed = 1; seed <= 3; seed++) {
    const { violation, faults } = runNodeSeed(seed, { params: BUSY_TELLERS })
    assert.equal(violation, null, `seed ${seed}`)
    writes += faults.tellerWrites ?? 0
  }
  assert.ok(writes > 150, `${writes} transfers`)
})
