/** Tests of which followers are notified of a new commit index, and when. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerId } from '../../protocol/members.ts'
import { ScriptedCluster } from '../../testing/core-sim/scripted-cluster.ts'
import { ManualClock } from '../../testing/frontends/manual-clock.ts'
import { CommitNotifier } from './commit-notifier.ts'

/** Node 1 leads 2 and 3. `writers` have commands in the committed entries; `sent` holds the notifications. */
function fixture() {
  const clock = new ManualClock()
  const script = new ScriptedCluster({ voters: [1, 2, 3], limits: { inflightMessages: 1 } })
  script.elect(1)
  const writers: PeerId[] = []
  const sent: string[] = []
  const proposer = { takeRemote: () => writers.splice(0), commandsInFlight: 1 }
  const news: CommitNotifier = new CommitNotifier({
    clock,
    core: script.core(1),
    proposer,
    pump: () => {
      for (const { kind, to } of script.ready(1).sent) sent.push(`${kind} ${to}`)
    },
    schedule: () => turn(news),
  })
  return { clock, script, writers, sent, news, proposer }
}

function turn(news: CommitNotifier): void {
  news.notifyWaiting()
  news.notifyIfDue()
}

/** The leader commits an entry that `followers` have got. */
function commit(script: ScriptedCluster, ...followers: number[]): void {
  script.propose(1, 'x')
  script.ready(1)
  script.persist(1)
  script.deliver(({ to }) => followers.includes(to))
  for (const id of followers) {
    script.ready(id)
    script.persist(id)
    script.ready(id)
  }
  script.deliver(({ to }) => to === 1)
}

/** The leader applies what is committed. */
function apply(script: ScriptedCluster): void {
  script.ready(1)
  script.apply(1)
}

test('R1: news that nobody waits for goes alone after 1 ms, once', () => {
  const { clock, script, sent, news } = fixture()
  commit(script, 2, 3)
  turn(news)
  clock.pass(0.5)
  turn(news)
  assert.deepEqual(sent, [])
  clock.pass(0.5)
  turn(news)
  clock.pass(5)
  assert.deepEqual(sent, ['heartbeat 2', 'heartbeat 3'])
})

test('R1: where commits follow each other, news waits 4 ms for an append', () => {
  const { clock, script, sent, news } = fixture()
  commit(script, 2, 3)
  turn(news)
  clock.pass(1)
  assert.deepEqual(sent.splice(0), ['heartbeat 2', 'heartbeat 3'])
  clock.pass(2)
  commit(script, 2, 3)
  turn(news)
  clock.pass(3.5)
  assert.deepEqual(sent, [])
  clock.pass(0.5)
  assert.deepEqual(sent, ['heartbeat 2', 'heartbeat 3'])
})

test('R1: nodes whose clients wait for the news get it at once, the others when nothing follows', () => {
  const { clock, script, writers, sent, news } = fixture()
  commit(script, 2, 3)
  apply(script)
  writers.push(2)
  turn(news)
  assert.deepEqual(sent, ['heartbeat 2'])
  clock.pass(1)
  assert.deepEqual(sent.splice(0), ['heartbeat 2', 'heartbeat 3'])
  commit(script, 2, 3)
  apply(script)
  news.notifySoon(3)
  turn(news)
  assert.deepEqual(sent, ['heartbeat 3'])
})

test('R1: whom an append has told hears nothing more', () => {
  const { clock, script, writers, sent, news } = fixture()
  commit(script, 2, 3)
  script.propose(1, 'y')
  script.ready(1)
  writers.push(2)
  news.notifySoon(3)
  turn(news)
  clock.pass(5)
  assert.deepEqual(sent, [])
})

test('R1: an append that one node gets does not stand for the news to another', () => {
  const { script, writers, sent, news } = fixture()
  commit(script, 3)
  script.propose(1, 'y')
  assert.deepEqual(
    script.ready(1).sent.map(({ to }) => to),
    [3],
  )
  writers.push(2)
  turn(news)
  assert.deepEqual(sent, ['appendEntries 2'])
})

test('R15: a waiting node does not hear of a commit before the leader applies a few commands', () => {
  const { script, writers, sent, news } = fixture()
  commit(script, 2, 3)
  writers.push(2)
  news.beforeApplying(false, 0)
  assert.deepEqual(sent, [])
  apply(script)
  turn(news)
  assert.deepEqual(sent, ['heartbeat 2'])
})

test('R15: before the leader applies many commands, all followers hear of the commit if one is waiting', () => {
  const { script, writers, sent, news, proposer } = fixture()
  proposer.commandsInFlight = 9
  commit(script, 2, 3)
  news.beforeApplying(false, 0)
  assert.deepEqual(sent, [])
  writers.push(2)
  news.beforeApplying(false, 0)
  assert.deepEqual(sent, ['heartbeat 2', 'heartbeat 3'])
})

test('R15: a periodic heartbeat that announces a commit to only the faster follower is followed up', () => {
  const { script, sent, news } = fixture()
  commit(script, 2)
  script.core(1).heartbeatNow()
  script.ready(1)
  news.beforeApplying(false, 0)
  assert.deepEqual(sent, ['appendEntries 3'])
})
