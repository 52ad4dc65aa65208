/** Tests of membership changes: what the requester is told, and when. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AdminRequest } from '../../api/execute.ts'
import { must } from '../../lib/assert.ts'
import { silentLogger } from '../../lib/logger.ts'
import type { Member } from '../../protocol/members.ts'
import { learningIn } from '../../protocol/membership-answers.ts'
import type { RaftCore } from '../../raft/core.ts'
import type { ConfState } from '../../raft/types.ts'
import type { PeerInfo, Transport } from '../../transport/types.ts'
import { DEFAULT_TIMING } from '../timing.ts'
import { Configuration } from './configuration.ts'
import { Membership } from './membership.ts'

function confState(...voters: number[]): ConfState {
  return { voters, votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false }
}

function fixture(learners: readonly number[] = []) {
  const members: Member[] = [1, 2, 3, ...learners].map((peerId) => ({
    peerId,
    name: `node${peerId}`,
    incarnation: '00',
    peerAddress: `node${peerId}:9090`,
  }))
  const configuration = new Configuration({ ...confState(1, 2, 3), learners }, members)
  const state = { leads: true, leader: 1, commitIndex: 0, nowMs: 0 }
  /** The progress of the Raft snapshot that each peer is sent. */
  const copies = new Map<number, { done: number; total: number }>()
  /** The peers that are connected and always responsive. */
  const connected: Partial<PeerInfo>[] = []
  /** When each member that no longer responds was last heard. */
  const silent = new Map<number, number>()
  const steps: string[] = []
  const progress = [2, 3, ...learners].map((peer) => ({ peer, match: peer, space: 0, recentActive: true }))
  const core = {
    proposeConfChange: (change: unknown) => {
      steps.push(JSON.stringify(change))
      return 'ok'
    },
    status: () => ({ progress }),
    get commitIndex() {
      return state.commitIndex
    },
    get leader() {
      return state.leader
    },
    transferLeadership: (to: number) => steps.push(`transfer to ${to}`),
  } as unknown as RaftCore
  const membership = new Membership({
    core,
    configuration,
    transport: {
      peers: () => connected.map((info) => ({ info, lastHeardMs: state.nowMs })),
      lastHeardMs: (peer: number) => silent.get(peer) ?? state.nowMs,
    } as unknown as Transport,
    clock: {
      monotonicMs: () => state.nowMs,
      wallMs: () => 0,
      uptimeMs: () => 0,
      setTimer: () => ({ cancel() {} }),
      defer() {},
    },
    logger: silentLogger,
    timing: DEFAULT_TIMING,
    self: members[0] as Member,
    clusterId: 'cluster',
    leads: () => state.leads,
    level: () => 1,
    invite: () => {},
    copied: (peer) => copies.get(peer) ?? null,
    peersChanged: () => {},
    schedule: () => {},
  })
  /** Ticks until `untilMs`, and calls `each` before every one. */
  const run = (untilMs: number, each: () => void = () => {}): void => {
    for (; state.nowMs < untilMs; state.nowMs += 500) {
      each()
      membership.tick(state.nowMs)
    }
  }
  /** The answers to the requests given to perform(). */
  const results: (string | null)[] = []
  const perform = (request: Exclude<AdminRequest, { kind: 'rebalance' }>): void =>
    membership.request(request, (error) => results.push(error))
  return {
    membership,
    configuration,
    state,
    steps,
    progress,
    copies,
    connected,
    silent,
    run,
    perform,
    results,
  }
}

/** node4 has joined as a learner, and a client waits for it. */
function joining() {
  const all = fixture([4])
  // It is too far behind to be promoted.
  all.state.commitIndex = 1_000_000
  all.connected.push({ name: 'node4', peerId: 4, clusterId: 'cluster', engineLevel: 1 })
  const answers: (string | null)[] = []
  const ask = (waitMs?: number): void => {
    const request = { kind: 'addNode', name: 'node4', peerAddress: 'node4:9090' } as const
    all.membership.request(waitMs === undefined ? request : { ...request, waitMs }, (answer) =>
      answers.push(answer),
    )
  }
  /** Repeats the request after each progress report. Returns the last answer and its time, or null if none came. */
  const pursue = (untilMs: number, each: () => void): [ms: number, answer: string | null] | null => {
    let end: [number, string | null] | null = null
    ask()
    all.run(untilMs, () => {
      each()
      const answer = answers.pop()
      if (answer === undefined) return
      if (learningIn(answer) === null) end = [all.state.nowMs, answer]
      else ask()
    })
    return end
  }
  return { ...all, answers, ask, pursue }
}

test('a leader that removed itself tells that it is done', () => {
  const { membership, configuration, state, steps, perform, results } = fixture()
  perform({ kind: 'removeNode', name: 'node1' })
  membership.tick(0)
  assert.equal(steps.length, 1)
  configuration.applied({ steps: [{ kind: 'remove', peer: 1 }], members: [] }, confState(2, 3))
  state.leads = false
  membership.tick(50)
  assert.deepEqual(results, [null])
})

test('a removal whose leader was deposed before it was applied is reported as not known to be done', () => {
  const { membership, state, perform, results } = fixture()
  perform({ kind: 'removeNode', name: 'node3' })
  membership.tick(0)
  state.leads = false
  membership.tick(50)
  assert.match(results[0] ?? '', /leadership changed/)
})

test('a removal is refused unless a majority of the other voters has responded since its request', () => {
  for (const [name, lastHeardMs] of [
    ['node2', 0],
    ['node1', 0],
    ['node2', 4_999],
  ] as const) {
    const { steps, silent, run, perform, results } = fixture()
    run(5_000)
    silent.set(3, lastHeardMs)
    perform({ kind: 'removeNode', name, force: true })
    run(7_000)
    assert.deepEqual(results, [
      `without ${name}, the cluster would have no quorum, because node3 does not respond; start, replace or remove it first`,
    ])
    assert.deepEqual(steps, [])
    perform({ kind: 'removeNode', name: 'node3' })
    run(7_500)
    assert.match(steps.join(), /"remove","peer":3/)
  }
})

test('no other change leaves the voters without a responding majority either', () => {
  const { membership, configuration, steps, silent, connected, run, perform, results } = fixture([4])
  silent.set(3, -5_000).set(4, -5_000)
  assert.equal(membership.propose([{ kind: 'addLearner', peer: 2 }], []), false)
  assert.equal(membership.propose([{ kind: 'addVoter', peer: 4 }], []), false)
  // The replacement already votes, so only the removal of node2 is left.
  configuration.applied({ steps: [], members: [] }, confState(1, 2, 3, 4, 5))
  silent.set(5, -5_000).delete(4)
  connected.push({ name: 'node4', peerId: 4, clusterId: 'cluster', engineLevel: 1 })
  perform({ kind: 'replaceNode', old: 'node2', name: 'node4', peerAddress: 'node4:9090' })
  run(2_000)
  assert.match(results[0] ?? '', /^without node2, the cluster would have no quorum/)
  assert.deepEqual(steps, [])
})

test('leadership is not handed to a member that does not answer, and writes do not stand still for it', () => {
  const { membership, steps, progress, perform, results } = fixture()
  const third = must(progress[1], 'progress of node3')
  third.recentActive = false
  perform({ kind: 'transferLeader', to: 'node3' })
  for (let nowMs = 0; nowMs <= 2_100; nowMs += 50) membership.tick(nowMs)
  assert.deepEqual(steps, [])
  assert.match(
    results[0] ?? '',
    /^leadership was not transferred in time; node3 must be up to date, be reachable/,
  )
})

test('a moment without a sign of life does not refuse a transfer', () => {
  const { membership, state, steps, progress, perform, results } = fixture()
  for (const one of progress) one.recentActive = false
  perform({ kind: 'transferLeader', to: null })
  membership.tick(0)
  for (const one of progress) one.recentActive = true
  membership.tick(50)
  assert.deepEqual(steps, ['transfer to 3'])
  state.leads = false
  state.leader = 3
  membership.tick(100)
  assert.deepEqual(results, [null])
})

test('stepping down is no transfer: another one must lead', () => {
  const ends = (to: string | null, leader: number): string | null | undefined => {
    const { membership, state, perform, results } = fixture()
    perform({ kind: 'transferLeader', to })
    membership.tick(0)
    state.leads = false
    state.leader = 0
    membership.tick(50)
    assert.deepEqual(results, [])
    state.leader = leader
    membership.tick(100)
    membership.tick(2_100)
    assert.equal(results.length, 1)
    return results[0]
  }
  assert.equal(ends('node2', 2), null)
  assert.equal(ends(null, 2), null)
  assert.match(ends('node2', 3) ?? '', /^node3 became the leader instead of node2/)
  assert.match(ends(null, 0) ?? '', /no new leader is known/)
})

test('a learner can be removed even when there is only one voter, which cannot', () => {
  const { configuration, perform, results } = fixture()
  configuration.applied({ steps: [], members: [] }, { ...confState(1), learners: [2] })
  perform({ kind: 'removeNode', name: 'node1' })
  perform({ kind: 'removeNode', name: 'node2' })
  assert.deepEqual(results, ['the last voter cannot be removed'])
})

test('a request that comes again while it is carried out is answered with the first one, another is not taken', () => {
  const { membership, configuration, perform, results } = fixture()
  perform({ kind: 'removeNode', name: 'node3' })
  perform({ kind: 'removeNode', name: 'node3' })
  perform({ kind: 'removeNode', name: 'node2' })
  assert.equal(results.length, 1)
  assert.match(results[0] ?? '', /^another membership change is in progress/)
  configuration.applied({ steps: [{ kind: 'remove', peer: 3 }], members: [] }, confState(1, 2))
  membership.tick(0)
  assert.deepEqual(results.slice(1), [null, null])
})

test('a new leader is asked again for all nodes that learn already, and takes no other one beside them', () => {
  const { membership, state } = fixture([4, 5])
  state.commitIndex = 1_000_000
  const answers: string[] = []
  for (const name of ['node4', 'node5', 'node6'])
    membership.request({ kind: 'addNode', name, peerAddress: `${name}:9090` }, (answer) =>
      answers.push(`${name}: ${answer}`),
    )
  assert.deepEqual(answers, [
    'node6: another membership change is in progress; try again when it has finished',
  ])
})

test('a removal that is done is not done again; one of a name that never was a member is a mistake', () => {
  const { configuration, steps, perform, results } = fixture()
  configuration.applied({ steps: [{ kind: 'remove', peer: 3 }], members: [] }, confState(1, 2))
  perform({ kind: 'removeNode', name: 'node3' })
  perform({ kind: 'removeNode', name: 'node33' })
  assert.deepEqual(results, [null, 'node33 is not a member; the members are node1, node2'])
  assert.deepEqual(steps, [])
})

test('a learner far away is promoted under load, one that falls behind is not', () => {
  for (const [lateMs, isPromoted] of [
    [400, true],
    [5_000, false],
  ] as const) {
    const { membership, state, steps, progress } = fixture([4])
    const entriesPerMs = 5
    for (let ms = 10_000; ms < 20_000; ms += 50) {
      state.commitIndex = ms * entriesPerMs
      Object.assign(must(progress[2], 'learner'), { match: (ms - lateMs) * entriesPerMs })
      membership.tick(ms)
    }
    assert.equal(
      steps.some((step) => step.includes('addVoter')),
      isPromoted,
    )
  }
})

test('a node is waited for as long as it gets more of the snapshot, and no longer than a minute without', () => {
  const { copies, pursue, state } = joining()
  const end = pursue(700_000, () => {
    // The transfer fails once, late.
    const done = state.nowMs < 400_000 ? state.nowMs : Math.min(state.nowMs - 400_000, 200_000)
    copies.set(4, { done, total: 1_000_000 })
  })
  assert.deepEqual(end, [
    661_000,
    'node4 at node4:9090 did not become a member: ' +
      'it received 200000 of 1000000 bytes and then made no progress for a minute; ' +
      'check its log',
  ])
})

test('entries that a node takes are progress, too; a snapshot that begins again and again is none', () => {
  const taking = joining()
  const learner = must(taking.progress[2], 'learner')
  assert.equal(
    taking.pursue(300_000, () => learner.match++),
    null,
  )
  const failing = joining()
  const [ms = 0] =
    failing.pursue(300_000, () => {
      failing.copies.set(4, { done: failing.state.nowMs % 2_000, total: 1_000_000 })
    }) ?? []
  assert.ok(ms > 60_000 && ms < 70_000, `${ms}`)
})

test('while a node learns, other changes are made; one that is removed is not waited for', () => {
  const { membership, configuration, run, answers, ask, steps, connected, copies } = joining()
  copies.set(4, { done: 1, total: 2 })
  ask()
  run(1_000)
  const others: (string | null)[] = []
  membership.request({ kind: 'removeNode', name: 'node4' }, (answer) => others.push(answer))
  run(2_000)
  assert.ok(steps.some((step) => step.includes('"remove","peer":4')))
  connected.length = 0
  configuration.applied({ steps: [], members: [] }, confState(1, 2, 3))
  run(3_000)
  assert.deepEqual([others, answers], [[null], ['node4 was removed before it had caught up']])
})

test('who says how long it waits is told by then how much the node has', () => {
  const { run, copies, answers, ask } = joining()
  copies.set(4, { done: 5, total: 20 })
  ask(1_000)
  run(1_000)
  assert.deepEqual(answers, [])
  run(2_000)
  assert.deepEqual(answers.map(learningIn), [{ done: 5, total: 20, unit: 'bytes' }])
})

test('a join that cannot begin ends after a minute, and says why', () => {
  const ends = (info: Partial<PeerInfo> | null): string => {
    const { run, connected, perform, results } = fixture()
    if (info !== null) connected.push(info)
    const [old, name] = info?.peerId === 3 ? ['node3', 'node3'] : ['node3', 'node5']
    const request = { kind: 'replaceNode', old, name, peerAddress: 'there:9090' } as const
    perform(request)
    run(60_000)
    assert.deepEqual(results, [])
    run(61_500)
    return results[0] ?? ''
  }
  assert.match(ends(null), /^node5 at there:9090 did not become a member: no node with that name responds;/)
  assert.match(
    ends({ name: 'node5', peerId: 5, clusterId: '', engineLevel: 1 }),
    /: it was invited but has not joined;/,
  )
  assert.match(
    ends({ name: 'node3', peerId: 3, clusterId: 'cluster', engineLevel: 1 }),
    /: it is still running with its old data/,
  )
})
