/** Histories of clocks (R12): no seed has a violation, and a seed always gives the same history. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sized } from '../extended.ts'
import { runClockHistories, runClockHistory } from './simulation.ts'

test('R12: lifetimes keep what is promised, whatever happens to clocks and machines', () => {
  const count = sized(10, 80)
  const { failures, judged } = runClockHistories({ from: 1, count })
  for (const { seed, violation } of failures) assert.fail(`seed ${seed}: ${violation}`)
  assert.ok(judged > 25 * count, `${judged} answers judged`)
})

test('a history is the same every time', () => {
  assert.equal(runClockHistory(3).hash, runClockHistory(3).hash)
})
