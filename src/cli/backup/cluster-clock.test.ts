/** Tests of the timestamp that a backup gets when the local clock is wrong. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RealClock } from '../../server/seams/real-clock.ts'
import { clusterClock } from './cluster-clock.ts'

const MINUTE = 60_000
const YEAR = 365 * 24 * 60 * MINUTE

test('a clock that is right stays as it is, one that is wrong comes near that of the cluster, and both go on', () => {
  let passedMs = 0
  const at = (wallMs: number) =>
    Object.assign(new RealClock(), { wallMs: () => wallMs, monotonicMs: () => passedMs })
  for (const [offMs, shownMs] of [
    [20 * MINUTE, 20 * MINUTE],
    [-YEAR, 0],
    [YEAR, 60 * MINUTE],
  ] as const) {
    const clock = clusterClock(at(2 * YEAR + offMs), { timeMs: 2 * YEAR })
    assert.equal(clock.wallMs(), 2 * YEAR + shownMs)
    passedMs += MINUTE
    assert.equal(clock.wallMs(), 2 * YEAR + shownMs + MINUTE)
  }
})
