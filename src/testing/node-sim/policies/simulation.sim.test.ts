/** Seeds of the policy simulation. `npm run tool -- sim --policies` runs more. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sized } from '../../extended.ts'
import { runPolicySeed } from './simulation.ts'

test('D27, D28: subscribers get only what their policies allow, and end with the rows of their SELECT', () => {
  const totals: Record<string, number> = {}
  for (let seed = 1; seed <= sized(12, 100); seed++) {
    const { violation, lines, counts } = runPolicySeed(seed)
    assert.equal(violation, null, `Seed ${seed}: ${violation}\n${lines.join('\n')}`)
    for (const [name, count] of Object.entries(counts)) totals[name] = (totals[name] ?? 0) + count
  }
  assert.deepEqual(
    Object.keys(totals).filter((name) => totals[name] === 0),
    [],
  )
})
