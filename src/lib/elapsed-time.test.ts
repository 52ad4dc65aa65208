/** Tests of ElapsedTime across system suspends and wall clock steps. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ElapsedTime } from './elapsed-time.ts'

function fixture() {
  const now = { monotonic: 5_000, uptime: 900_000, wall: 1e12, heldUp: 0 }
  const pass = (ms: number, isAsleep = false): void => {
    if (!isAsleep) now.monotonic += ms
    now.uptime += ms
    now.wall += ms
  }
  const elapsed = new ElapsedTime({
    monotonicMs: () => now.monotonic,
    uptimeMs: () => {
      const ms = now.heldUp
      now.heldUp = 0
      pass(ms)
      return Math.floor(now.uptime / 10) * 10
    },
    wallMs: () => now.wall,
    setTimer: () => ({ cancel() {} }),
    defer() {},
  })
  return { now, elapsed, pass }
}

test('a sleep counts at the first look behind it', () => {
  const { elapsed, pass } = fixture()
  const since = elapsed.nowMs()
  pass(300)
  pass(3_600_000, true)
  pass(1)
  assert.ok(Math.abs(elapsed.nowMs() - since - 3_600_301) <= 10)
  pass(5_000)
  assert.ok(Math.abs(elapsed.nowMs() - since - 3_605_301) <= 10)
})

test('a sleep that a step of the wall clock hides counts a second later', () => {
  const { now, elapsed, pass } = fixture()
  const since = elapsed.nowMs()
  pass(60_000, true)
  now.wall -= 60_000
  pass(1_000)
  assert.ok(Math.abs(elapsed.nowMs() - since - 61_000) <= 10)
})

test('steps of the wall clock and a coarse uptime count for nothing', () => {
  const { now, elapsed, pass } = fixture()
  const since = elapsed.nowMs()
  for (let i = 0; i < 1_000; i++) {
    pass(7)
    now.wall += i % 2 === 0 ? 1e9 : -1e9
    assert.equal(elapsed.nowMs() - since, (i + 1) * 7)
  }
})

test('a process that stands still between its looks at two clocks does not count that time twice', () => {
  const { now, elapsed, pass } = fixture()
  const since = elapsed.nowMs()
  pass(1_000)
  now.heldUp = 3_600_000
  elapsed.nowMs()
  assert.equal(elapsed.nowMs() - since, 3_601_000)
  pass(60_000, true)
  pass(1_000)
  assert.ok(Math.abs(elapsed.nowMs() - since - 3_662_000) <= 10)
})

test('while the uptime cannot be read no sleep is seen, and none is made up', () => {
  const { now, elapsed, pass } = fixture()
  const since = elapsed.nowMs()
  const { uptime } = now
  pass(1_000)
  now.uptime = Number.NaN
  assert.equal(elapsed.nowMs() - since, 1_000)
  now.uptime = uptime + 1_000
  pass(5_000)
  assert.equal(elapsed.nowMs() - since, 6_000)
  pass(60_000, true)
  pass(1_000)
  assert.ok(Math.abs(elapsed.nowMs() - since - 67_000) <= 10)
})
