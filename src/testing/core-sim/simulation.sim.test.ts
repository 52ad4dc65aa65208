/**
 * Tests of the Raft simulation: many seeds pass, runs are deterministic, faults do occur, and injected bugs
 * are found. Longer runs use the simulation's command-line tool.
 */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { extendedTest, sized } from '../extended.ts'
import { injectBug, paramsOfBugs, raftBugs } from './injected-bugs.ts'
import { runCoreSeed, runCoreSeeds } from './simulation.ts'

const SEEDS = sized(500, 2_000)
const BUG_SEEDS = 2_000

test('R22: no invariant of the core breaks in any seed, with and without its shortcuts', (context) => {
  const summary = runCoreSeeds({ from: 1, count: SEEDS, stopAtFirst: true })
  const [failure] = summary.failures
  assert.equal(failure, undefined, `seed ${failure?.seed}: ${failure?.violation}`)
  context.diagnostic(`${summary.events} events, ${summary.committed} entries, ${summary.leaders} leaders`)
  for (const fault of [
    'crash',
    'pause',
    'partition',
    'membership',
    'transfer',
    'compact',
    'hint',
    'stall',
    'strand',
  ]) {
    assert.ok((summary.faults[fault] ?? 0) > SEEDS / 4, `${fault}: ${summary.faults[fault]}`)
  }
  assert.ok(summary.leaders > SEEDS && summary.reads > SEEDS && summary.committed > 10 * SEEDS)
  assert.ok(summary.directReads > SEEDS && summary.earlyCommits > SEEDS)
})

test('a seed gives the same events every time, traced or not', () => {
  const first = runCoreSeed(7)
  const again = runCoreSeed(7, { trace: true })
  assert.equal(first.hash, again.hash)
  assert.ok(again.lines.length > 100 && first.lines.length === 0)
  assert.notEqual(first.hash, runCoreSeed(8).hash)
})

describe('injected bugs are found', () => {
  for (const name of raftBugs) {
    extendedTest(name, (context) => {
      const remove = injectBug(name)
      try {
        const params = paramsOfBugs[name] ?? {}
        const summary = runCoreSeeds({ from: 1, count: BUG_SEEDS, stopAtFirst: true, checkEvery: 0, params })
        const [failure] = summary.failures
        assert.ok(failure !== undefined, `not found in ${BUG_SEEDS} seeds`)
        context.diagnostic(`seed ${failure.seed}: ${failure.violation}`)
      } finally {
        remove()
      }
      assert.equal(runCoreSeed(1).violation, null, 'the bug is removed again')
    })
  }
})
