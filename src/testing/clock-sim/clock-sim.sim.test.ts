/** Histories of clocks (R12): a few are clean, each is the same every time, and planted mistakes are found. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type NodeMistake, plantNodeMistake } from '../node-sim/planted.ts'
import { runClockHistories, runClockHistory } from './history.ts'

test('R12: lifetimes keep what is promised, whatever happens to clocks and machines', () => {
  const { failures, judged } = runClockHistories({ from: 1, count: 20 })
  for (const { seed, violation } of failures) assert.fail(`seed ${seed}: ${violation}`)
  assert.ok(judged > 500, `${judged} answers judged`)
})

test('a history is the same every time', () => {
  assert.equal(runClockHistory(3).hash, runClockHistory(3).hash)
})

/** With the seeds that are tried first, before all others. */
const planted: readonly (readonly [NodeMistake, readonly number[]])[] = [
  ['lastStampIgnored', [46, 41, 23]],
  ['timeNotCarried', [1]],
  ['sleepNotCounted', [1]],
]

for (const [mistake, seeds] of planted) {
  test(`R12: the planted mistake ${mistake} is found`, () => {
    const undo = plantNodeMistake(mistake)
    try {
      const all = [...seeds, ...Array.from({ length: 200 }, (_, i) => i + 1)]
      const found = all.find((seed) => /Early|Late/.test(runClockHistory(seed).violation ?? ''))
      assert.ok(found !== undefined)
    } finally {
      undo()
    }
  })
}
