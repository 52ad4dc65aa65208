/**
 * Tests that nothing is served below the minimum cluster version (R7). A new cluster starts below it, as an old one
 * does, so the tests keep one there. testing/released/full-stop.process.test.ts has real old data.
 */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import type { ExecuteOptions } from '../../api/execute.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { emptyRecordCommand } from '../../engine/shards/commands.ts'
import { must } from '../../lib/assert.ts'
import type { Node } from '../../node/node.ts'
import { MINIMUM_LEVEL } from '../../protocol/cluster-versions.ts'
import { ownWrite } from '../../replica/clients/pending.ts'
import { LeaderState } from '../../replica/leader/leader-state.ts'
import { DEFAULT_TIMING } from '../../replica/timing.ts'
import { command } from './commands.ts'
import { addressOf, type Machine } from './machine.ts'
import { compact, groupOn } from './shard-helpers.ts'
import { optionsOf, SmallCluster } from './small-cluster.ts'
import { startSql } from './sql-client.ts'

const NAMES = ['n1', 'n2', 'n3']

type Request = (node: Node, options: ExecuteOptions, done: (answer: string) => void) => void

const words =
  (name: string, ...args: string[]): Request =>
  (node, options, done) =>
    node.execute(command(name, ...args), options, ({ reply }) => done(reply.toString().trimEnd()))
const stale =
  (request: Request): Request =>
  (node, options, done) =>
    request(node, { ...options, consistency: 'stale' }, done)
const sql =
  (text: string): Request =>
  (node, options, done) =>
    startSql(node, 'default', text, options, ({ error }, rows) => done(error?.kind ?? `${rows}`), 'postgres')
const logIn: Request = (node, options, done) =>
  node.accounts.logIn('ann', Buffer.from('x'), options, ({ kind }) => done(kind))

/** Starts three machines, and waits only until they have a leader. */
function begin(shards = 0): SmallCluster {
  const cluster = new SmallCluster({ names: [], params: { shards } })
  cluster.machines.push(...NAMES.map((name) => cluster.machine(name, NAMES)))
  for (const machine of cluster.machines) machine.start()
  cluster.until('a leader', () => cluster.machines.every(({ node }) => node?.group.nodeSession))
  return cluster
}

/** Until it is restored, no leader raises the version, like one of the previous release while a member is down. */
function holdVersion(t: TestContext): { restore(): void } {
  return t.mock.method(LeaderState.prototype, 'proposeLevel', () => {}).mock
}

/** Returns an array that gets the answers. */
function send(machine: Machine, requests: readonly Request[], shard?: number): string[] {
  const answers: string[] = []
  machine.sim.process.schedule(0, 'requests', () => {
    const node = must(machine.node, 'node')
    const options = { ...optionsOf(machine, node, 60_000), session: node.openSession(shard) }
    for (const [at, request] of requests.entries())
      request(node, options, (answer) => {
        answers[at] = answer
      })
  })
  return answers
}

test('R7: below the minimum, writes, reads, SQL and logins wait, and then run in their order', (t) => {
  const held = holdVersion(t)
  const cluster = begin()
  const requests = [
    ...[words('get', 'k'), words('set', 'k', '1'), words('incr', 'k'), stale(words('exists', 'other'))],
    ...[sql('SELECT 1'), stale(sql('SELECT 2')), logIn],
  ]
  const answers = send(cluster.follower, requests)
  cluster.pass(1_000)
  assert.deepEqual(answers, [])
  held.restore()
  cluster.until('the answers', () => answers.filter(Boolean).length === requests.length)
  assert.deepEqual(answers, ['$-1', '+OK', ':2', ':0', '1', '2', 'wrong'])
})

test('R7: a node that stays below the minimum is not ready, runs no jobs, and refuses with the reason', (t) => {
  const held = holdVersion(t)
  const cluster = begin()
  const node = must(cluster.leader.node, 'node')
  let passes = 0
  node.group.addLeaderJob({
    name: 'probe',
    intervalMs: 0,
    *run(pass) {
      passes++
      yield* pass.sleep(0)
    },
  })
  // The time that the node has run does not count against a command.
  cluster.pass(DEFAULT_TIMING.holdMs)
  const answers = send(cluster.leader, [words('set', 'k', '1')])
  cluster.pass(DEFAULT_TIMING.holdMs - 200)
  assert.deepEqual(answers, [])
  cluster.pass(400)
  assert.match(`${answers}`, /the cluster is at version 1, but this node requires 18; upgrade the leader too/)
  assert.deepEqual([node.status().ready, passes], [false, 0])
  held.restore()
  cluster.until('the jobs', () => node.status().ready && passes > 0)
  assert.equal(cluster.run(cluster.leader, ['get', 'k']), '$-1\r\n')
})

test('R7: the minimum does not wait for a dead member, which holds back only later versions', (t) => {
  const held = holdVersion(t)
  const cluster = begin()
  const { leader, follower } = cluster
  follower.kill()
  cluster.pass(100)
  held.restore()
  assert.equal(cluster.run(leader, ['set', 'k', '1']), '+OK\r\n')
  assert.equal(leader.node?.engine.engineLevel, MINIMUM_LEVEL)
  cluster.startAll()
  cluster.until('the newest version', () => follower.node?.engine.engineLevel === ENGINE_LEVEL)
})

test('R7: the stale read of a joining node waits for the snapshot that brings the minimum', () => {
  const cluster = begin()
  const { leader } = cluster
  cluster.run(leader, ['set', 'k', '1'])
  cluster.ask(leader, (_node, answer) => compact(leader, answer, 0))
  const joiner = cluster.machine('n4', [...NAMES, 'n4'])
  joiner.start()
  cluster.until('it runs', () => joiner.node !== null)
  const answers = send(joiner, [stale(words('exists', 'k'))])
  leader.ask({ kind: 'addNode', name: 'n4', peerAddress: addressOf('n4') }, () => {})
  cluster.until('the answer', () => answers.length > 0)
  assert.deepEqual(answers, [':1'])
  assert.equal(joiner.node?.status().counters.snapshots_received, 1)
})

test('R7: a shard that lags below the minimum serves no stale read, although its meta replica is above', (t) => {
  const { proposeLevel } = LeaderState.prototype
  const { mock } = t.mock.method(LeaderState.prototype, 'proposeLevel', function (this: LeaderState) {
    proposeLevel.call(this, MINIMUM_LEVEL - 1)
  })
  const cluster = begin(1)
  const { leader } = cluster
  // A node of the old release would have sent this without waiting.
  cluster.ask(leader, ({ group }, answer) =>
    group.replica?.clients.forwarder.submit(ownWrite(emptyRecordCommand(), Number.POSITIVE_INFINITY, answer)),
  )
  const shardLevels = () => cluster.machines.map((machine) => groupOn(machine, 1).state.engineLevel)
  cluster.until('the first record', () => shardLevels().every((level) => level === MINIMUM_LEVEL - 1))
  const lagging = must(
    cluster.machines.find((machine) => machine !== cluster.leaderOf(1)),
    'follower of the shard',
  )
  lagging.deafGroups.add(1)
  mock.restore()
  cluster.until('the meta group', () => lagging.node?.engine.engineLevel === ENGINE_LEVEL)
  const answers = send(lagging, [stale(words('exists', 'k'))], 1)
  cluster.pass(200)
  assert.deepEqual(answers, [])
  lagging.deafGroups.clear()
  cluster.until('the answer', () => answers.length > 0)
  assert.deepEqual([answers, groupOn(lagging, 1).state.engineLevel], [[':0'], ENGINE_LEVEL])
})
