/** Tests of administrative requests on their way to the leader, and of how long a slow one is retried. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AdminRequest } from '../../api/execute.ts'
import { LEADER_CHANGED, learningIn, learningText, NO_LEADER } from '../../protocol/membership-answers.ts'
import { AdminService } from './admin-service.ts'

const add = { kind: 'addNode', name: 'n4', peerAddress: 'n4:9090' } as const
const removal = { kind: 'removeNode', name: 'n4' } as const
const learning = learningText('n4', { done: 1, total: 3, unit: 'bytes' })

/** Simulates a leader that replies with `answer` after `roundMs`. Returns the time and text of the client's reply. */
function answered(
  request: AdminRequest,
  roundMs: number,
  answer: (nowMs: number) => string | null,
): { readonly ms: number; readonly text: string | null } {
  let nowMs = 0
  const timers: { readonly atMs: number; readonly fn: () => void }[] = []
  const setTimer = (delayMs: number, fn: () => void): { cancel(): void } => {
    const timer = { atMs: nowMs + delayMs, fn }
    timers.push(timer)
    return { cancel: () => void timers.splice(timers.indexOf(timer), 1) }
  }
  const desk = new AdminService({
    clock: { monotonicMs: () => nowMs, wallMs: () => 0, uptimeMs: () => 0, setTimer, defer() {} },
    self: 1,
    leader: () => 1,
    send: () => false,
    reply() {},
    perform: (_request, done) => void setTimer(roundMs, () => done(answer(nowMs))),
  })
  const heard: { ms: number; text: string | null }[] = []
  desk.request(request, (text) => heard.push({ ms: nowMs, text }))
  while (heard[0] === undefined) {
    timers.sort((a, b) => a.atMs - b.atMs)
    const timer = timers.shift()
    assert.ok(timer !== undefined, 'nobody answers any more')
    nowMs = timer.atMs
    timer.fn()
  }
  return heard[0]
}

test('a client that says nothing else hears the truth before its ten minutes are over', () => {
  const { ms, text } = answered(add, 50_000, () => learning)
  assert.ok(ms >= 500_000 && ms < 590_000, `${ms}`)
  assert.deepEqual(learningIn(text), { done: 1, total: 3, unit: 'bytes' })
  const late = answered(add, 50_000, (nowMs) => (nowMs < 200_000 ? learning : null))
  assert.deepEqual(late, { ms: 200_000, text: null })
})

test('a client that says how long it waits hears how far the node is', () => {
  assert.deepEqual(
    answered({ ...add, waitMs: 1_000 }, 1_000, () => learning),
    { ms: 1_000, text: learning },
  )
})

test('a join goes on under the next leader, unless none comes; other changes are left to the one who asked', () => {
  const changes = [learning, LEADER_CHANGED, NO_LEADER, NO_LEADER, learning, null]
  assert.equal(answered(add, 1_000, () => changes.shift() ?? null).text, null)
  assert.deepEqual(changes, [])
  const { ms, text } = answered(add, 1, () => NO_LEADER)
  assert.ok(text === NO_LEADER && ms > 10_000 && ms < 20_000, `${ms}: ${text}`)
  assert.deepEqual(
    answered(removal, 1, () => LEADER_CHANGED),
    { ms: 1, text: LEADER_CHANGED },
  )
})
