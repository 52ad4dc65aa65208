/** Each seed of the regression corpus passes, and still reaches the situation that it was kept for. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { CORPUS, corpusSeeds, reachesSituation } from './corpus.ts'

const seeds = corpusSeeds()

for (const entry of CORPUS) {
  test(entry.situation, () => {
    const seed = must(seeds[entry.name], `stored seed for ${entry.name}`)
    assert.ok(
      reachesSituation(entry, seed),
      `Seed ${seed} no longer reaches this situation. To replace it, run npm run tool -- sim-seeds ${entry.name}`,
    )
  })
}
