/** Tests of the ticker on a manual clock: how many ticks it counts, and when it wakes the process. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '../testing/frontends/manual-clock.ts'
import { Ticker } from './ticker.ts'

interface Setup {
  readonly clock: ManualClock
  readonly ticker: Ticker
  /** The ticks of each call so far. */
  readonly calls: number[]
  /** The value that ticksAhead() returns. */
  ahead: number
}

function started(ahead: number): Setup {
  const clock = new ManualClock()
  const calls: number[] = []
  const ticker = new Ticker({ clock, ticksAhead: () => setup.ahead, tick: (ticks) => calls.push(ticks) })
  const setup: Setup = { clock, ticker, calls, ahead }
  ticker.start()
  return setup
}

/** Passes `ms` one by one. */
function pass(clock: ManualClock, ms: number): void {
  for (let i = 0; i < ms; i++) clock.pass(1)
}

/** Time passes, but no timer fires. */
function stall(clock: ManualClock, ms: number): void {
  const monotonicMs = clock.monotonicMs.bind(clock)
  clock.monotonicMs = () => monotonicMs() + ms
}

test('while each tick counts one comes every 10 ms', () => {
  const { clock, calls } = started(1)
  assert.deepEqual(calls, [0])
  pass(clock, 100)
  assert.deepEqual(calls.slice(1), Array(10).fill(1))
})

test('a rest lasts until something is due, 50 ms at most, and its ticks are counted', () => {
  const setup = started(3)
  pass(setup.clock, 29)
  assert.deepEqual(setup.calls, [0])
  setup.ahead = 1_000
  pass(setup.clock, 1)
  assert.deepEqual(setup.calls, [0, 3])
  pass(setup.clock, 100)
  assert.deepEqual(setup.calls, [0, 3, 5, 5])
})

test('a rest that is broken off counts what passed, at the next tick', () => {
  const setup = started(5)
  pass(setup.clock, 23)
  setup.ahead = 1
  setup.ticker.wake()
  pass(setup.clock, 9)
  assert.deepEqual(setup.calls, [0])
  pass(setup.clock, 1)
  assert.deepEqual(setup.calls, [0, 3])
})

test('waking changes nothing while the next tick is 10 ms away at most', () => {
  const setup = started(1)
  for (let i = 0; i < 100; i++) {
    pass(setup.clock, 1)
    setup.ticker.wake()
  }
  assert.deepEqual(setup.calls.slice(1), Array(10).fill(1))
  assert.equal(setup.clock.timers, 1)
})

test('of a time in which the process stood still one tick is made up for, beyond those that were due', () => {
  const awake = started(1)
  awake.clock.pass(3_000)
  assert.deepEqual(awake.calls, [0, 2])
  const resting = started(5)
  resting.clock.pass(3_000)
  assert.deepEqual(resting.calls, [0, 6])
})

test('a stall does not count if the work that caused it wakes the ticker', () => {
  const { clock, ticker, calls } = started(5)
  stall(clock, 3_000)
  ticker.wake()
  pass(clock, 10)
  assert.deepEqual(calls, [0, 6])
})

test('a stall inside a tick does not count', () => {
  const clock = new ManualClock()
  const calls: number[] = []
  const tick = (ticks: number): void => {
    if (calls.push(ticks) === 1) stall(clock, 3_000)
  }
  new Ticker({ clock, ticksAhead: () => 1, tick }).start()
  pass(clock, 10)
  assert.deepEqual(calls, [0, 2])
})

test('nothing comes after stop(), not even when a tick itself stops the ticker', () => {
  const setup = started(5)
  setup.ticker.stop()
  setup.ticker.wake()
  pass(setup.clock, 200)
  assert.deepEqual(setup.calls, [0])

  const clock = new ManualClock()
  let ticks = 0
  const ticker = new Ticker({
    clock,
    ticksAhead: () => 1,
    tick: () => {
      if (ticks++ === 1) ticker.stop()
    },
  })
  ticker.start()
  pass(clock, 200)
  assert.equal(ticks, 2)
  assert.equal(clock.timers, 0)
})
