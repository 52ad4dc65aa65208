/** Tests of how installing a Raft snapshot affects the node's clients (R3, R13). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { RunningTime } from '../../lib/running-time.ts'
import { OK_REPLY } from '../../protocol/reply.ts'
import { MISS } from '../../storage/lsm/types.ts'
import { command } from '../../testing/node-sim/commands.ts'
import type { ReadIndexRequest } from '../frames.ts'
import { CommitRounds } from '../group-commit.ts'
import { ClientSide, type ClientSideOptions } from './client-side.ts'
import { beginRead, type OrderedSession, type PendingWrite } from './pending.ts'

const LEADER = 7

function fixture(options: { engine?: object; store?: object } = {}) {
  const answers: string[] = []
  const asked: ReadIndexRequest[] = []
  const session: OrderedSession = { id: 1, closed: false, lastWrite: 0, newestWrite: null, reads: [] }
  const engine = {
    stampMs: 0,
    locks: { lease: () => null },
    sessionOf: () => 42,
    storedReply: () => OK_REPLY,
    executeRead: () => ({ kind: 'reply', reply: OK_REPLY }),
    ...options.engine,
  }
  const clients = new ClientSide({
    self: 1,
    bootId: '00000001',
    engine,
    store: { whenExpected: () => false, ...options.store },
    link: {
      term: () => 1,
      forward: () => true,
      isCongested: () => false,
      requestReadIndex: (_: number, request: ReadIndexRequest) => asked.push(request) > 0,
      openSession: () => true,
    },
    transport: { rttMs: () => Number.NaN },
    hasQuorum: () => true,
    readQueue: { hasTime: () => true },
    running: new RunningTime(0),
    rounds: new CommitRounds(),
    staleMs: () => 0,
    holdMs: 1_000,
    schedule: () => {},
  } as unknown as ClientSideOptions)
  clients.setLeader(LEADER)
  const answered = (name: string) => (result: { error: string | null }) => {
    answers.push(`${name} ${result.error ?? 'answered'}`)
  }
  const write = (name: string): void => {
    const pending: PendingWrite = {
      session,
      encoded: Buffer.from(name),
      deadlineMs: 1_000,
      done: answered(name),
      sequence: 0,
      previous: session.newestWrite,
      readsBefore: session.reads.slice(),
      readsAfter: null,
    }
    session.newestWrite = pending
    clients.forwarder.submit(pending)
  }
  const read = (name: string): void => {
    const given = {
      session,
      command: command('get', name),
      consistency: 'linearizable',
      rules: null,
    } as const
    clients.gate.submit(beginRead({ ...given, deadlineMs: 1_000, done: answered(name) }))
  }
  return { clients, answers, asked, write, read }
}

test('R3: a snapshot with the writes on both sides of a read refuses the read', () => {
  const { clients, answers, asked, write, read } = fixture()
  write('first')
  read('between')
  write('second')
  read('behind')
  clients.flush(0)
  const { request } = must(asked[0], 'round')
  clients.gate.confirmed({ request, index: 3, stampMs: 0 }, 3)
  assert.deepEqual(answers, [], 'both reads wait for the writes ahead of them')
  clients.resolveFromDedupeTable(9, 0)
  assert.deepEqual(answers.sort(), [
    'behind answered',
    'between NOT_READY',
    'first answered',
    'second answered',
  ])
})

test('C18: a large reply that a snapshot brought is read, and given', () => {
  let isThere = false
  const fetched: (() => void)[] = []
  const { clients, answers, write } = fixture({
    engine: {
      missedKeys: ['row'],
      storedReply: (_session: number, sequence: number) => {
        if (sequence === 1 && !isThere) throw MISS
        return OK_REPLY
      },
    },
    store: {
      fetch: (keys: readonly string[], _ranges: unknown, done: (error: null, pin: object) => void) => {
        assert.deepEqual(keys, ['row'])
        fetched.push(() => done(null, { release() {} }))
      },
    },
  })
  write('large')
  write('small')
  clients.flush(0)
  clients.resolveFromDedupeTable(9, 0)
  assert.deepEqual(answers, ['small answered'])
  isThere = true
  for (const done of fetched) done()
  assert.deepEqual(answers, ['small answered', 'large answered'])
})
