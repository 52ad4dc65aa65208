/** Tests of response memory claims: released once, granted in order, and taken from stalled clients. */
import assert from 'node:assert/strict'
import { IncomingMessage, ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import { test } from 'node:test'
import { ROOT } from '../../../api/execute.ts'
import type { Clock } from '../../../lib/clock.ts'
import { limits } from '../../../protocol/limits.ts'
import { ManualClock } from '../../../testing/frontends/manual-clock.ts'
import { ByteBudget } from '../../gate/byte-budget.ts'
import { CHECK_MS, type MemoryClaim, ResponseShare, STALLED_CHECKS } from './response-share.ts'

const shareOf = (clock: Clock): ResponseShare =>
  new ResponseShare(clock, new ByteBudget().open('answers', 100))
const response = (): ServerResponse => new ServerResponse(new IncomingMessage(new Socket()))

test('a claim is given back once, whoever ends the answer', () => {
  const share = shareOf(new ManualClock())
  const answer = response()
  const claim = share.claim(answer, 60)
  assert.equal(share.bytes, 60)
  claim?.resize(40)
  assert.equal(share.bytes, 40)
  answer.emit('close')
  claim?.release()
  answer.emit('close')
  claim?.resize(50)
  assert.deepEqual([share.bytes, claim?.bytes], [0, 0])
})

test('there is room for what fits, for one alone, and for an overdraft where it is granted', () => {
  const share = shareOf(new ManualClock())
  assert.equal(share.claim(response(), 500)?.bytes, 500)
  assert.ok(share.isFullFor(ROOT))
  assert.equal(share.claim(response(), 1), null)
  const other = shareOf(new ManualClock())
  assert.ok(other.claim(response(), 90) !== null)
  assert.equal(other.claim(response(), 20), null)
  assert.ok(other.claim(response(), 20, 10) !== null)
  assert.equal(other.bytes, 110)
})

test('who finds no room waits in turn, and no longer than allowed', () => {
  const clock = new ManualClock()
  const share = shareOf(clock)
  const first = share.claim(response(), 100)
  const granted: string[] = []
  const claims: MemoryClaim[] = []
  const ask = (name: string, bytes: number, waitMs: number, answer = response()): void =>
    share.reserve(answer, bytes, waitMs, (claim: MemoryClaim | null) => {
      granted.push(`${name} ${claim?.bytes ?? 'none'}`)
      if (claim !== null) claims.push(claim)
    })
  const gone = response()
  ask('a', 60, 1_000)
  ask('gone', 10, 1_000, gone)
  ask('b', 60, 2_000)
  ask('c', 10, 2_000)
  gone.emit('close')
  assert.equal(share.waiting, 3)
  first?.resize(50)
  assert.deepEqual(granted, [])
  clock.advance(1_500)
  assert.deepEqual(granted, ['a none'])
  first?.resize(40)
  assert.deepEqual(granted, ['a none', 'b 60'])
  first?.release()
  assert.deepEqual(granted, ['a none', 'b 60', 'c 10'])
  assert.deepEqual([share.bytes, share.waiting], [70, 0])
  for (const claim of claims) claim.release()
  clock.advance(10_000)
  assert.equal(clock.timers, 0)
})

test('only so many wait', () => {
  const share = shareOf(new ManualClock())
  share.claim(response(), 100)
  let refused = 0
  for (let i = 0; i < limits.httpWaitingAnswers + 5; i++) {
    share.reserve(response(), 1, 1_000, () => refused++)
  }
  assert.deepEqual([share.waiting, refused], [limits.httpWaitingAnswers, 5])
})

test('clients that take nothing are cut off for others: the longest silent first, no more than needed', () => {
  const clock = new ManualClock()
  const share = shareOf(clock)
  const looks = (count: number): void => clock.advance(count * CHECK_MS)
  const answers = Array.from({ length: 4 }, response)
  const [stalled, other, making, slow] = answers.map((answer) => share.claim(answer, 25))
  for (const claim of [stalled, other, slow]) claim?.sent()
  looks(STALLED_CHECKS / 2)
  slow?.sent()
  let given = 0
  const ask = (): void => share.reserve(response(), 25, 60_000, () => given++)
  ask()
  looks(STALLED_CHECKS / 2 - 1)
  assert.equal(given, 0)
  looks(1)
  assert.equal(given, 1)
  assert.deepEqual(
    answers.map(({ req }) => req.socket.destroyed),
    [true, false, false, false],
  )
  ask()
  assert.deepEqual([given, other?.bytes], [2, 0])
  ask()
  looks(STALLED_CHECKS)
  assert.deepEqual([given, slow?.bytes], [3, 0])
  // A response that is still being built does not count as stalled.
  ask()
  looks(2 * STALLED_CHECKS)
  assert.deepEqual([given, making?.bytes, share.bytes], [3, 25, 100])
})

test('clients are looked at only while there is little room', () => {
  const clock = new ManualClock()
  const share = shareOf(clock)
  const claim = share.claim(response(), 50)
  clock.advance(10 * CHECK_MS)
  assert.equal(share.checks, 0)
  claim?.resize(51)
  clock.advance(10 * CHECK_MS)
  assert.equal(share.checks, 10)
  claim?.release()
  clock.advance(10 * CHECK_MS)
  assert.deepEqual([share.checks, clock.timers], [11, 0])
})
