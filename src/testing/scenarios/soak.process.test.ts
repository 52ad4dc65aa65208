/**
 * One short cycle of the soak scenario, which checks only correctness. `npm run faults -- soak --minutes 60` runs the
 * long version.
 */
import { extendedTest as test } from '../extended.ts'
import { soak } from './soak.ts'

test('a mixed load keeps every acknowledged write through migrations, a kill and a restore', async (t) => {
  await soak({
    cycles: 1,
    cycleMs: 3_000,
    spills: false,
    articles: 2_000,
    toleratesStalls: true,
    log: (line) => t.diagnostic(line),
  })
})
