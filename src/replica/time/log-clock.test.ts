/** Tests of the log clock (R12). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LogClock } from './log-clock.ts'

function fixture() {
  const elapsed = { ms: 0, nowMs: () => elapsed.ms }
  return { elapsed, clock: new LogClock(elapsed) }
}

test('R12: it counts what passes from where it was started', () => {
  const { elapsed, clock } = fixture()
  elapsed.ms = 700
  clock.start(5_000)
  assert.equal(clock.nowMs(), 5_000)
  elapsed.ms += 1_234.5
  assert.equal(clock.nowMs(), 6_234)
})

test('R12: it nears where it should be by one in 2000 at most, and goes no further', () => {
  for (const [ahead, after] of [
    [300, 100_000 - 50],
    [-300, 100_000 + 50],
    [20, 100_000 - 20],
  ] as const) {
    const { elapsed, clock } = fixture()
    clock.start(0)
    clock.slewBy(ahead)
    elapsed.ms = 100_000
    assert.equal(clock.nowMs(), after)
  }
})

test('R12: it never goes back, however far ahead it is', () => {
  const { elapsed, clock } = fixture()
  clock.start(0)
  let last = 0
  for (let i = 0; i < 1_000; i++) {
    clock.slewBy(1e9)
    elapsed.ms += 0.7
    const at = clock.nowMs()
    assert.ok(at >= last, `${at} follows ${last}`)
    last = at
  }
  assert.ok(last >= 699)
})
