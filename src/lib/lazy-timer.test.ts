/** Tests of LazyTimer. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '../testing/frontends/manual-clock.ts'
import { LazyTimer } from './lazy-timer.ts'

test('only the last timeout expires, whether it is later or earlier than the one before', () => {
  const clock = new ManualClock()
  const timer = new LazyTimer(clock)
  const expired: string[] = []
  const after = (ms: number): string[] => {
    clock.advance(ms)
    return expired.splice(0)
  }
  timer.start(100, () => expired.push('replaced'))
  assert.deepEqual(after(60), [])
  timer.start(100, () => expired.push('later'))
  assert.deepEqual([after(40), after(59), after(1)], [[], [], ['later']])
  timer.start(100, () => expired.push('replaced'))
  timer.start(10, () => expired.push('earlier'))
  assert.deepEqual([after(10), after(100)], [['earlier'], []])
  timer.start(10, () => expired.push('stopped'))
  timer.stop()
  assert.deepEqual(after(10), [])
  timer.start(10, () => expired.push('closed'))
  timer.close()
  assert.equal(clock.timers, 0)
})
