/** Tests of retries: the backoff grows, and a failure is logged once. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { codedError } from '../lib/coded-error.ts'
import { silentLogger } from '../lib/logger.ts'
import { notLeading } from './leader-destination.ts'
import { RetryState } from './retry-state.ts'

/** Records the log lines, on a clock that advances only during pauses. */
class Fixture {
  nowMs = 0
  readonly lines: string[] = []
  readonly attempts: RetryState

  constructor(longestMs: number) {
    const log = (message: string): number => this.lines.push(message)
    this.attempts = new RetryState({
      logger: { ...silentLogger, error: log, info: log },
      clock: { monotonicMs: () => this.nowMs },
      location: '/backups',
      maxPauseMs: longestMs,
      failed: 'failed',
      works: 'works',
      task: 'backup',
    })
  }

  /** The pauses after five failures, in seconds. */
  pauses(code: string): number[] {
    return Array.from({ length: 5 }, () => {
      this.attempts.ended(codedError(code, 'x'))
      const sinceMs = this.nowMs
      while (!this.attempts.mayTry) this.nowMs += 1_000
      return (this.nowMs - sinceMs) / 1000
    })
  }
}

test('pauses grow up to the longest that makes sense; a failure is told once, another one again', () => {
  const fixture = new Fixture(60_000)
  const { attempts, lines } = fixture
  assert.deepEqual(fixture.pauses('ENOSPC'), [5, 10, 20, 40, 60])
  assert.deepEqual([lines.splice(0), attempts.failures, attempts.isFailing], [['failed'], 5, true])
  attempts.ended(null)
  attempts.ended(null)
  assert.deepEqual([lines.splice(0), attempts.isFailing, attempts.mayTry], [['works'], false, true])
  fixture.pauses('EIO')
  attempts.ended(codedError('EIO', 'x'))
  attempts.restart()
  assert.ok(attempts.mayTry)
  fixture.pauses('EROFS')
  assert.deepEqual(lines, ['failed', 'failed'])
  assert.deepEqual(new Fixture(2_000).pauses('EIO'), [2, 2, 2, 2, 2])
})

test('that a node does not lead any more is no failure, nor does it end one', () => {
  const { attempts, lines } = new Fixture(60_000)
  attempts.ended(notLeading())
  assert.deepEqual([lines, attempts.failures, attempts.mayTry], [[], 0, true])
  attempts.ended(codedError('EIO', 'x'))
  attempts.ended(notLeading())
  assert.deepEqual([lines, attempts.failures, attempts.isFailing], [['failed'], 1, true])
})
