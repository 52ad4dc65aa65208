/** Scripted tests of the two shortcuts for followers of three voters (R22). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { electedCluster, ScriptedCluster } from '../testing/core-sim/scripted-cluster.ts'
import type { Message } from './messages.ts'

const isAnnouncement = (message: Message): boolean =>
  message.kind === 'heartbeat' && message.syncedIndex !== undefined

/** Node 1 announces its sync. Returns the receivers. */
function announce(script: ScriptedCluster): number[] {
  script.core(1).announceSync()
  return script
    .ready(1)
    .sent.filter(isAnnouncement)
    .map(({ to }) => to)
}

/** Node 1 has proposed and synced entry 2, which is on the wire. */
function withSyncedEntry(script = electedCluster()): ScriptedCluster {
  script.propose(1, 'a')
  script.sync(1)
  return script
}

test("R22: a voter's request in the leader's term is answered without a message", () => {
  const script = electedCluster()
  assert.equal(script.core(1).readIndexOf(2, script.core(2).term), 1)
  assert.deepEqual(script.ready(1).sent, [])
})

test('R22: a request needs a round if it has another term or none, or comes from the leader or a learner', () => {
  const core = electedCluster({ learners: [4] }).core(1)
  const { term } = core
  for (const other of [0, term + 1]) assert.equal(core.readIndexOf(2, other), null)
  for (const peer of [1, 4, 9]) assert.equal(core.readIndexOf(peer, term), null)
})

test('R22: a leader answers no request before its first commit, or while it withholds heartbeats', () => {
  const script = new ScriptedCluster({ voters: [1, 2, 3] })
  const core = script.core(1)
  script.campaign(1)
  while (core.role !== 'leader') {
    script.deliver()
    script.sync(1, 2, 3)
  }
  assert.equal(core.readIndexOf(2, core.term), null)
  script.stabilize()
  assert.equal(core.readIndexOf(2, core.term), 1)
  core.setHeartbeatsWithheld(true)
  assert.equal(core.readIndexOf(2, core.term), null)
})

test('R22: four or five voters use neither shortcut', () => {
  for (const voters of [
    [1, 2, 3, 4],
    [1, 2, 3, 4, 5],
  ]) {
    const script = withSyncedEntry(electedCluster({ voters }))
    assert.equal(script.core(1).readIndexOf(2, script.core(1).term), null)
    assert.deepEqual(announce(script), [])
  }
})

test('R22: a pending configuration stops announcements, and a joint one both shortcuts', () => {
  const script = electedCluster({ spares: [4] })
  const core = script.core(1)
  const steps = [
    { kind: 'remove', peer: 3 },
    { kind: 'addVoter', peer: 4 },
  ] as const
  core.proposeConfChange({ steps, members: [] })
  script.sync(1)
  assert.deepEqual(announce(script), [])
  while (core.confState.votersOutgoing.length === 0) {
    script.deliver()
    script.sync(1, 2, 3)
    script.apply(1)
  }
  assert.deepEqual(core.confState.voters, [1, 2, 4])
  assert.equal(core.readIndexOf(2, core.term), null)
})

test('R22: the leader announces only what it has synced, once, and only to voters', () => {
  const script = electedCluster({ learners: [4] })
  script.propose(1, 'a')
  script.ready(1)
  assert.deepEqual(announce(script), [])
  script.persist(1)
  assert.deepEqual(announce(script), [2, 3])
  assert.deepEqual(announce(script), [])
})

test('R22: a follower commits when it has both the announcement and its own sync, in any order', () => {
  const script = withSyncedEntry()
  announce(script)
  script.deliver((message) => message.to === 2 && isAnnouncement(message))
  script.deliver((message) => !isAnnouncement(message))
  script.ready(2)
  script.sync(3)
  assert.deepEqual([script.core(2).commitIndex, script.core(3).commitIndex], [1, 1])
  script.persist(2)
  script.deliver(isAnnouncement)
  assert.deepEqual(
    [1, 2, 3].map((id) => script.core(id).commitIndex),
    [1, 2, 2],
  )
  const { sent } = script.ready(2)
  assert.deepEqual([sent.map(({ kind }) => kind), script.node(2).applyTo], [['appendResponse'], 2])
})

test('R22: an announcement replaces the commit notification', () => {
  const script = withSyncedEntry()
  script.core(1).announceSync()
  script.ready(1)
  script.deliver()
  script.sync(2, 3)
  script.sync(2, 3)
  script.deliver()
  assert.deepEqual([script.core(1).commitIndex, script.core(1).commitBroadcastDue], [2, false])
})

test('R22: an announcement does not outlast its term', () => {
  const script = withSyncedEntry()
  announce(script)
  script.deliver(({ to }) => to === 2)
  script.ready(2)
  const core = script.core(2)
  core.step({ kind: 'voteResponse', from: 3, to: 2, term: core.term + 1, reject: true })
  script.persist(2)
  assert.deepEqual([core.stableIndex, core.commitIndex, core.announcedIndex], [2, 1, 0])
})

test("R22: every read gets the announced index, also the leader's own", () => {
  const script = withSyncedEntry()
  const core = script.core(1)
  announce(script)
  script.drop()
  assert.equal(core.readIndexOf(3, core.term), 2)
  const position = core.readIndex()
  script.stabilize()
  assert.deepEqual([script.node(1).reads, core.commitIndex], [[{ position, index: 2 }], 1])
})
