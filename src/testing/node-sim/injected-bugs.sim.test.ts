/** The simulations of whole nodes, migrations and clocks find every injected bug. */
import assert from 'node:assert/strict'
import { extendedTest as test } from '../extended.ts'
import { INJECTED_BUG_CASES } from './injected-bug-cases.ts'
import { findSeed, SEARCHED_SEEDS, storedSeeds } from './injected-bug-seeds.ts'

const seeds = storedSeeds()

for (const bugCase of INJECTED_BUG_CASES) {
  test(`the injected bug ${bugCase.name} is found`, (t) => {
    const stored = seeds[bugCase.name]
    const seed = findSeed(bugCase, stored)
    assert.ok(
      seed !== null,
      `None of ${SEARCHED_SEEDS} seeds finds this bug: direct its workload and faults at it`,
    )
    if (seed !== stored)
      t.diagnostic(`The stored seed is stale. To store seed ${seed}, run npm run tool -- sim-seeds`)
  })
}
