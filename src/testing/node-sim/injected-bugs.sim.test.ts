/** The simulations of whole nodes and of clocks find every injected bug, each with its stored seed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { INJECTED_BUG_CASES, simulateWithBug, storedSeeds } from './injected-bug-cases.ts'

const seeds = storedSeeds()

for (const planted of INJECTED_BUG_CASES) {
  test(`the injected bug ${planted.name} is found`, () => {
    const seed = seeds[planted.name]
    assert.ok(seed !== undefined, 'No seed is stored for this bug: run npm run sim:seeds')
    const violation = simulateWithBug(planted, seed) ?? 'no violation'
    const advice = `Seed ${seed} no longer finds this bug: run npm run sim:seeds. It reported: ${violation}`
    assert.match(violation, planted.finding, advice)
  })
}
