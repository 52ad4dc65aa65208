/** Tests of the ReadIndex gate (R3): rounds, ordering after writes, and outcomes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Command } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import type { ReadIndexRequest } from '../frames.ts'
import type { OrderedSession, PendingRead, PendingWrite } from './pending.ts'
import { ReadIndexGate } from './read-index-gate.ts'

function fixture(firstRequest = 1) {
  const asked: Omit<ReadIndexRequest, 'term'>[] = []
  const served: PendingRead[] = []
  const errors: (string | null)[] = []
  const expecting: (() => void)[] = []
  const state = { leader: true, quorum: true, rttMs: NaN, isExpecting: false }
  const gate = new ReadIndexGate({
    ask: (request) => {
      if (state.leader) asked.push(request)
      return state.leader
    },
    serve: (read) => served.push(read),
    whenExpected: (done) => {
      if (state.isExpecting) expecting.push(done)
      return state.isExpecting
    },
    hasQuorum: () => state.quorum,
    rttMs: () => state.rttMs,
    firstRequest,
  })
  const session: OrderedSession = { id: 1, closed: false, lastWrite: 0, newestWrite: null, reads: [] }
  const read = (after: PendingWrite | null = null, deadlineMs = 1_000): PendingRead => ({
    session,
    command: {} as Command,
    consistency: 'linearizable',
    deadlineMs,
    done: (result) => errors.push(result.error),
    after,
    nowMs: 0,
    rules: null,
  })
  /** Submits a read, and ends the event-loop iteration. */
  const send = (one: PendingRead, nowMs: number): void => {
    gate.submit(one)
    gate.flush(nowMs)
  }
  return { gate, asked, served, errors, state, expecting, read, send }
}

test('R3: a read joins the round that leaves after it was queued, never one on its way', () => {
  const { gate, asked, served, read, send } = fixture()
  const first = read()
  send(first, 0)
  const second = read()
  gate.submit(second)
  gate.confirmed({ request: 1, index: 5, stampMs: 77 }, 5)
  assert.deepEqual(served, [first])
  gate.flush(0)
  assert.deepEqual(
    asked.map((request) => request.request),
    [1, 2],
  )
  gate.confirmed({ request: 2, index: 5, stampMs: 78 }, 5)
  assert.deepEqual(served, [first, second])
  assert.equal(first.nowMs, 77)
})

test('G6: a confirmed read waits until its record was read ahead, an entry is applied, or a tick comes', () => {
  const { gate, served, state, expecting, read, send } = fixture()
  state.isExpecting = true
  const [first, second] = [read(), read()]
  send(first, 0)
  gate.confirmed({ request: 1, index: 5, stampMs: 0 }, 5)
  send(second, 0)
  gate.confirmed({ request: 2, index: 6, stampMs: 0 }, 5)
  assert.deepEqual([served, expecting.length], [[], 1])
  expecting[0]?.()
  assert.deepEqual(served, [first])
  gate.applied(6)
  assert.deepEqual(served, [first, second])
  const third = read()
  send(third, 0)
  gate.confirmed({ request: 3, index: 6, stampMs: 0 }, 6)
  assert.deepEqual(served, [first, second])
  gate.tick(10)
  assert.deepEqual(served, [first, second, third])
})

test('R3: a confirmed read waits until its index is applied here', () => {
  const { gate, served, read, send } = fixture()
  send(read(), 0)
  gate.confirmed({ request: 1, index: 9, stampMs: 0 }, 8)
  gate.applied(8)
  assert.equal(served.length, 0)
  gate.applied(9)
  assert.equal(served.length, 1)
})

test('R3: a read behind an unresolved write of its connection is left to that write', () => {
  const { gate, served, read, send } = fixture()
  const write = { done: () => {}, readsAfter: null } as unknown as PendingWrite
  const waiting = read(write)
  send(waiting, 0)
  gate.confirmed({ request: 1, index: 1, stampMs: 0 }, 1)
  assert.equal(served.length, 0)
  assert.deepEqual(write.readsAfter, [waiting])
})

test('R3: after a change of leader a round is asked again under a new number; the old answer is ignored', () => {
  const { gate, asked, served, read, send } = fixture()
  send(read(), 0)
  gate.restart()
  gate.flush(0)
  gate.confirmed({ request: 1, index: 1, stampMs: 0 }, 1)
  assert.equal(served.length, 0)
  gate.confirmed({ request: 2, index: 1, stampMs: 0 }, 1)
  assert.equal(served.length, 1)
  assert.equal(asked.length, 2)
})

test('R3: after a change of leader no read waits for an index that the next one may never reach', () => {
  const { gate, asked, served, read, send } = fixture()
  const waiting = read()
  send(waiting, 0)
  gate.confirmed({ request: 1, index: 9, stampMs: 77 }, 5)
  gate.restart()
  gate.flush(1)
  assert.deepEqual([asked.length, waiting.nowMs], [2, 0])
  gate.confirmed({ request: 2, index: 6, stampMs: 70 }, 6)
  assert.deepEqual(served, [waiting])
})

test('however many reads wait, all of them are confirmed anew by one leader after the other', () => {
  const { gate, served, read } = fixture()
  const count = 2 * limits.pendingReads
  for (let i = 0; i < count; i++) {
    if (i === limits.pendingReads) gate.flush(0)
    gate.submit(read())
  }
  for (let nowMs = 1; nowMs <= 3; nowMs++) {
    gate.flush(nowMs)
    gate.restart()
  }
  gate.flush(4)
  gate.confirmed({ request: 5, index: 1, stampMs: 0 }, 1)
  assert.equal(served.length, count)
})

test('a round without an answer is asked again', () => {
  const { gate, asked, read, send } = fixture()
  send(read(), 0)
  gate.tick(251)
  gate.flush(251)
  assert.equal(asked.length, 2)
})

test('R3: a late answer counts for the reads that were queued before its request left, and for no others', () => {
  const { gate, asked, served, read, send } = fixture()
  const [first, second] = [read(), read()]
  send(first, 0)
  gate.tick(251)
  send(second, 251)
  assert.equal(asked.length, 2)
  gate.confirmed({ request: 1, index: 5, stampMs: 0 }, 5)
  assert.deepEqual(served, [first])
  gate.confirmed({ request: 2, index: 5, stampMs: 0 }, 5)
  assert.deepEqual(served, [first, second])
})

test('R3: an answer also counts for what was asked before and not answered, once', () => {
  const { gate, served, read, send } = fixture()
  const [first, second] = [read(), read()]
  send(first, 0)
  gate.tick(251)
  send(second, 251)
  gate.tick(502)
  gate.flush(502)
  gate.confirmed({ request: 3, index: 5, stampMs: 0 }, 4)
  gate.confirmed({ request: 1, index: 4, stampMs: 0 }, 4)
  gate.confirmed({ request: 2, index: 4, stampMs: 0 }, 4)
  assert.deepEqual(served, [])
  gate.applied(5)
  assert.deepEqual(served, [first, second])
  assert.equal(gate.waiting, 0)
})

test('R3: after a restored connection the old answer still counts, after a change of leader none does', () => {
  const { gate, asked, served, read, send } = fixture()
  send(read(), 0)
  gate.repeat()
  gate.flush(1)
  gate.restart()
  for (const request of [1, 2]) gate.confirmed({ request, index: 1, stampMs: 0 }, 1)
  assert.equal(served.length, 0)
  send(read(), 2)
  gate.repeat()
  gate.flush(3)
  gate.confirmed({ request: 3, index: 1, stampMs: 0 }, 1)
  assert.deepEqual([served.length, asked.length], [2, 4])
})

test('how long an answer may take follows the round trip to the leader', () => {
  const { gate, asked, state, read, send } = fixture()
  state.rttMs = 300
  send(read(null, 5_000), 0)
  gate.tick(1_199)
  gate.flush(1_199)
  assert.equal(asked.length, 1)
  gate.tick(1_201)
  gate.flush(1_201)
  assert.equal(asked.length, 2)
})

test('while rounds are on a long way others follow them, not more than one in 10 ms', () => {
  const { asked, read, send } = fixture()
  for (let ms = 0; ms < 100; ms++) {
    send(read(), ms)
  }
  assert.equal(asked.length, 11)
})

test('R20: rounds without an answer are asked again only while somebody waits', () => {
  const { gate, asked, errors, read } = fixture()
  gate.submit(read())
  for (let ms = 0; ms < 10_000; ms += 10) {
    gate.flush(ms)
    gate.tick(ms)
  }
  assert.deepEqual([errors, gate.waiting], [['NO_LEADER'], 0])
  assert.ok(asked.length <= 4, `${asked.length}`)
})

test('R12: a wanted tick travels with the next round, once', () => {
  const { gate, asked } = fixture()
  gate.wantTick(500)
  gate.flush(0)
  gate.flush(0)
  assert.deepEqual(asked, [{ request: 1, tickMs: 500 }])
})

test('R15: without a majority reads are refused at once, at their deadline they are not applied', () => {
  const { gate, errors, state, read, send } = fixture()
  state.leader = false
  send(read(null, 100), 0)
  gate.tick(100)
  gate.submit(read())
  state.quorum = false
  gate.tick(101)
  gate.submit(read())
  assert.deepEqual(errors, ['NO_LEADER', 'NO_QUORUM', 'NO_QUORUM'])
})

test('R3: an answer meant for an earlier process of this node confirms nothing', () => {
  const { gate, asked, served, read, send } = fixture(0xffff_ffff)
  send(read(), 0)
  gate.confirmed({ request: 1, index: 3, stampMs: 0 }, 3)
  assert.equal(served.length, 0)
  send(read(), 0)
  assert.deepEqual(
    asked.map((request) => request.request),
    [0xffff_ffff, 0],
  )
})

test('R20: confirmed rounds whose reads were all refused are forgotten, although nothing is applied', () => {
  const { gate, errors, read, send } = fixture()
  for (let request = 1; request <= 3; request++) {
    send(read(null, request * 100), 0)
    gate.confirmed({ request, index: 9, stampMs: 0 }, 8)
  }
  assert.equal(gate.waiting, 3)
  gate.tick(200)
  assert.deepEqual([gate.waiting, errors.length], [1, 2])
})
