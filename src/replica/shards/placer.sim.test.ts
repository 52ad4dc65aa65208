/** Tests of membership changes in a sharded cluster. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AdminRequest } from '../../api/execute.ts'
import { placementCommand } from '../../engine/shards/set-placement.ts'
import { must } from '../../lib/assert.ts'
import { addressOf, type Machine } from '../../testing/node-sim/machine.ts'
import { administer, compact, groupOn, shardLeaders } from '../../testing/node-sim/shard-helpers.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { askSql, runSql } from '../../testing/node-sim/sql-client.ts'
import { patchGetter } from '../../testing/patch.ts'
import { pick } from '../../testing/random-choice.ts'
import { RaftGroup } from '../raft-group.ts'
import { DEPARTURE_MS } from './placement-reconciler.ts'

/** Every node gets every shard. */
const params = { shards: 2, replicas: 5 }

/** The members of each group, with a question mark after learners. */
function membersOn(machine: Machine): string[] {
  const groups = machine.node?.group.statuses() ?? []
  return groups.map(({ voters, learners }) => [...voters, ...learners.map((name) => `${name}?`)].join(' '))
}

function untilMembers(cluster: SmallCluster, machine: Machine, names: string): void {
  const isDone = (): boolean => membersOn(machine).filter((members) => members === names).length === 3
  cluster.until(`all groups consist of ${names}`, cluster.world.polled(isDone))
}

function startNew(cluster: SmallCluster, name: string): Machine {
  const machine = cluster.machine(name, ['n1', name])
  machine.shards = 0
  cluster.machines.push(machine)
  machine.start()
  return machine
}

function stallShard(cluster: SmallCluster, shard: number): () => void {
  for (const { deafGroups } of cluster.machines) deafGroups.add(shard)
  return () => {
    for (const { deafGroups } of cluster.machines) deafGroups.clear()
  }
}

test('M5, M25: a new node learns the number of shards, and votes in the meta group only after it does in all', () => {
  const cluster = new SmallCluster({ params })
  const { leader } = cluster
  const resume = stallShard(cluster, 2)
  const n4 = startNew(cluster, 'n4')
  const request = { kind: 'addNode', name: 'n4', peerAddress: addressOf('n4') } as const
  assert.match(administer(cluster, leader, { ...request, waitMs: 3_000 }) ?? '', /1 of 2 shards/)
  assert.deepEqual(membersOn(leader), ['n1 n2 n3 n4?', 'n1 n2 n3 n4', 'n1 n2 n3'])
  resume()
  assert.equal(administer(cluster, leader, request), null)
  assert.deepEqual(membersOn(leader), Array(3).fill('n1 n2 n3 n4'))
  cluster.startAll()

  const { sharding } = groupOn(leader, 0).state
  const { placement } = sharding
  assert.deepEqual(placement.shards[0]?.replicas.at(-1), { node: n4.node?.status().peerId, generation: 2 })
  const outdated = placementCommand({ ...placement, version: 0 })
  cluster.ask(leader, (node, answer) => node.group.submit(outdated, answer))
  assert.equal(sharding.placement, placement)
})

test('M5: the only node is replaced by another, and is ready until that has copied the shards', () => {
  const cluster = new SmallCluster({ names: ['n1'], params })
  const n1 = cluster.leader
  const n2 = startNew(cluster, 'n2')
  n2.deafGroups.add(2)
  n1.ask({ kind: 'replaceNode', old: 'n1', name: 'n2', peerAddress: addressOf('n2') }, () => {})
  cluster.pass(2_000)
  assert.deepEqual(n1.node?.status().reasons, [])
  n2.deafGroups.clear()
  untilMembers(cluster, n2, 'n2')
  n1.kill()
  cluster.until('n2 leads', () => shardLeaders(n2) === 'n2 n2')
})

test('M5: no shard loses its quorum if a replacement is itself lost halfway', () => {
  const cluster = new SmallCluster({ params })
  const [n1, , n3] = cluster.machines as [Machine, Machine, Machine]
  const request = { kind: 'replaceNode', old: 'n3', name: 'n3', peerAddress: addressOf('n3') } as const
  n3.wipe()
  n3.deafGroups.add(2)
  n3.start()
  assert.match(administer(cluster, n1, { ...request, waitMs: 3_000 }) ?? '', /1 of 2 shards/)
  n3.wipe()
  n3.deafGroups.clear()
  const leader = cluster.leaderOf(1)
  cluster.ask(leader, (_node, answer) => compact(leader, answer))
  n3.start()
  assert.equal(administer(cluster, n1, request), null)
  untilMembers(cluster, n3, 'n1 n2 n3')
  assert.ok(cluster.notes.some((note) => /^n3: Installed a snapshot.*"shard":1/.test(note)))
})

test('M5: a removal waits for the shards, and completes without its request after all nodes have crashed', () => {
  const cluster = new SmallCluster({ params })
  const n1 = must(cluster.machines[0], 'n1')
  const resume = stallShard(cluster, 2)
  n1.ask({ kind: 'removeNode', name: 'n3' }, () => assert.fail('It did not wait'))
  cluster.pass(DEPARTURE_MS + 2_000)
  assert.deepEqual(membersOn(n1), ['n1 n2 n3', 'n1 n2', 'n1 n2 n3'])
  assert.equal(cluster.machines[2]?.node?.status().ready, true)
  assert.match(
    administer(cluster, n1, { kind: 'addNode', name: 'n3', peerAddress: addressOf('n3') }) ?? '',
    /being removed/,
  )
  for (const machine of cluster.machines) machine.crash()
  resume()
  for (const machine of cluster.machines) machine.start()
  untilMembers(cluster, n1, 'n1 n2')
  cluster.until('the mark is gone', () => groupOn(n1, 0).state.sharding.placement.leaving.length === 0)
})

test('M5: a forced removal skips the wait, unless a shard would lose its quorum for good', () => {
  const cluster = new SmallCluster({ params })
  const n1 = must(cluster.machines[0], 'n1')
  administer(cluster, n1, { kind: 'transferLeader', to: 'n1' })
  const resume = stallShard(cluster, 2)
  cluster.pass(500)
  n1.ask({ kind: 'removeNode', name: 'n3' }, () => {})
  cluster.pass(500)
  assert.equal(administer(cluster, n1, { kind: 'removeNode', name: 'n3', force: true }), null)
  assert.match(
    administer(cluster, n1, { kind: 'removeNode', name: 'n2', force: true }) ?? '',
    /shards 1, 2 might never have a quorum/,
  )
  resume()
  untilMembers(cluster, n1, 'n1 n2')
})

test('M5: a running node does not begin to leave while the others need its vote', () => {
  const cluster = new SmallCluster({ params })
  const [n1, , n3] = cluster.machines as [Machine, Machine, Machine]
  administer(cluster, n1, { kind: 'transferLeader', to: 'n1' })
  n3.kill()
  assert.match(administer(cluster, n1, { kind: 'removeNode', name: 'n2' }) ?? '', /would have no quorum/)
  assert.deepEqual(groupOn(n1, 0).state.sharding.placement.leaving, [])
  assert.equal(administer(cluster, n1, { kind: 'removeNode', name: 'n3' }), null)
  untilMembers(cluster, n1, 'n1 n2')
})

test('M5: a forced removal does not count on a node that is leaving', () => {
  const cluster = new SmallCluster({ params })
  const n1 = must(cluster.machines[0], 'n1')
  stallShard(cluster, 1)
  stallShard(cluster, 2)
  cluster.pass(500)
  n1.ask({ kind: 'removeNode', name: 'n3' }, () => {})
  cluster.pass(500)
  // The request is lost, and the mark stays.
  for (const machine of cluster.machines) machine.crash()
  for (const machine of cluster.machines) machine.start()
  cluster.pass(2_000)
  assert.match(
    administer(cluster, n1, { kind: 'removeNode', name: 'n2', force: true }) ?? '',
    /never have a quorum/,
  )
  cluster.machines[2]?.kill()
  cluster.pass(2_000)
  assert.match(
    administer(cluster, n1, { kind: 'removeNode', name: 'n2', force: true }) ?? '',
    /start n3 or wait until it has left/,
  )
})

test('M5: a single node keeps its shards if a second one is lost while it copies them', () => {
  const cluster = new SmallCluster({ names: ['n1'], params })
  const n1 = cluster.leader
  const n2 = startNew(cluster, 'n2')
  n2.deafGroups.add(2)
  administer(cluster, n1, { kind: 'addNode', name: 'n2', peerAddress: addressOf('n2'), waitMs: 2_000 })
  n2.wipe()
  assert.equal(administer(cluster, n1, { kind: 'removeNode', name: 'n2' }), null)
  untilMembers(cluster, n1, 'n1')
  for (const name of ['n3', 'n4']) {
    startNew(cluster, name)
    assert.equal(administer(cluster, n1, { kind: 'addNode', name, peerAddress: addressOf(name) }), null)
  }
  untilMembers(cluster, n1, 'n1 n3 n4')
})

test('M5: a forced removal does not count on a node that has just been removed', () => {
  const cluster = new SmallCluster({ params })
  const n1 = must(cluster.machines[0], 'n1')
  administer(cluster, n1, { kind: 'transferLeader', to: 'n1' })
  cluster.pass(200)
  assert.equal(administer(cluster, n1, { kind: 'removeNode', name: 'n3', force: true }), null)
  assert.match(
    administer(cluster, n1, { kind: 'removeNode', name: 'n2', force: true }) ?? '',
    /never have a quorum/,
  )
})

test('M23: the removal of a lost node does not force out its running replacement', () => {
  const cluster = new SmallCluster({ params })
  const [n1, , n3] = cluster.machines as [Machine, Machine, Machine]
  n3.wipe()
  n3.deafGroups.add(2)
  n3.start()
  administer(cluster, n1, {
    kind: 'replaceNode',
    old: 'n3',
    name: 'n3',
    peerAddress: addressOf('n3'),
    waitMs: 2_000,
  })
  assert.match(
    administer(cluster, n1, { kind: 'removeNode', name: 'n3', force: true, allowsQuorumLoss: true }) ?? '',
    /the other stays: n3 is running/,
  )
  n3.deafGroups.clear()
  untilMembers(cluster, n3, 'n1 n2 n3')
})

/** The shards are being copied to n4, and n3 is dead. */
function copyingWithoutN3() {
  const cluster = new SmallCluster({ params })
  const [n1, , n3] = cluster.machines as [Machine, Machine, Machine]
  const n4 = startNew(cluster, 'n4')
  n4.deafGroups.add(1).add(2)
  administer(cluster, n1, { kind: 'addNode', name: 'n4', peerAddress: addressOf('n4'), waitMs: 2_000 })
  n3.kill()
  cluster.pass(2_000)
  return { cluster, n1, n4 }
}

test('M24: a joining node that dies does not block the replacement of a voter', () => {
  const { cluster, n1, n4 } = copyingWithoutN3()
  n4.kill()
  startNew(cluster, 'n5')
  assert.equal(
    administer(cluster, n1, { kind: 'replaceNode', old: 'n3', name: 'n5', peerAddress: addressOf('n5') }),
    null,
  )
})

test('M5: a forced removal counts on neither a dead voter nor a dead joining node', () => {
  const { cluster, n1, n4 } = copyingWithoutN3()
  const force = (name: string) => administer(cluster, n1, { kind: 'removeNode', name, force: true }) ?? ''
  assert.match(force('n2'), /never have a quorum again; start or remove n3 first/)
  n4.kill()
  cluster.pass(100)
  assert.match(force('n3'), /remove n4 first/)
  assert.equal(administer(cluster, n1, { kind: 'removeNode', name: 'n4' }), null)
  assert.equal(force('n3'), '')
  untilMembers(cluster, n1, 'n1 n2')
})

test('M24: a departing replica forwards a new statement, whose outcome it might never learn', () => {
  const cluster = new SmallCluster({ params: { shards: 1 } })
  const { follower } = cluster
  runSql(cluster, follower, 'CREATE NAMESPACE app; CREATE USER TABLE t (id INT PRIMARY KEY)')
  follower.ask({ kind: 'removeNode', name: follower.name }, () => {})
  cluster.until('it departs', () => follower.node?.shardMap.localState(1) === 'departing')
  follower.deafGroups.add(1)
  const answer = cluster.ask(follower, (_node, done) =>
    askSql(follower, 'INSERT INTO app.t VALUES (1)', ({ error }) => done(JSON.stringify(error))),
  )
  assert.equal(answer, 'null')
})

test('M24: a joining node takes the place of a dead voter that is removed meanwhile', () => {
  const { cluster, n1, n4 } = copyingWithoutN3()
  assert.equal(administer(cluster, n1, { kind: 'removeNode', name: 'n3', force: true }), null)
  cluster.pass(1_000)
  n4.deafGroups.clear()
  const voters = () => n1.node?.group.statuses()[1]?.voters
  cluster.until('n4 votes', () => voters()?.includes('n4') === true)
  assert.deepEqual(voters(), ['n1', 'n2', 'n4'])
})

test('M24: a join says that the node lacks disk space, and goes on when it has some', () => {
  const cluster = new SmallCluster({ params })
  const undo = patchGetter(RaftGroup.prototype, 'isEligible', () => false)
  startNew(cluster, 'n4')
  const request = { kind: 'addNode', name: 'n4', peerAddress: addressOf('n4'), waitMs: 3_000 } as const
  const answer = administer(cluster, cluster.leader, request)
  undo()
  assert.match(answer ?? '', /low on disk space/)
  untilMembers(cluster, cluster.leader, 'n1 n2 n3 n4')
})

for (let seed = 1; seed <= 2; seed++) {
  test(`M5: nodes are added, replaced and removed while machines crash (seed ${seed})`, () => {
    const cluster = new SmallCluster({ params, seed })
    const random = cluster.world.random.fork('crashes')
    const n1 = must(cluster.machines[0], 'n1')
    const change = (request: AdminRequest, names: string): void => {
      let isDone = false
      for (let round = 0; !isDone; round++) {
        assert.ok(round < 100, `${request.kind} is stuck at ${membersOn(n1)}`)
        n1.ask(request, (error) => {
          isDone ||= error === null
        })
        cluster.pass(100 + random.below(500))
        const machine = pick(random, cluster.machines)
        if (round < 8) machine.crash()
        machine.start()
      }
      untilMembers(cluster, n1, names)
    }
    startNew(cluster, 'n4')
    change({ kind: 'addNode', name: 'n4', peerAddress: addressOf('n4') }, 'n1 n2 n3 n4')
    const n3 = must(cluster.machines[2], 'n3')
    n3.wipe()
    n3.start()
    change({ kind: 'replaceNode', old: 'n3', name: 'n3', peerAddress: addressOf('n3') }, 'n1 n2 n3 n4')
    cluster.machines.splice(1, 1)
    change({ kind: 'removeNode', name: 'n2' }, 'n1 n3 n4')
    cluster.startAll()
    cluster.until('different members lead', () => /^(n[134]) (?!\1)n[134]$/.test(shardLeaders(n1)))
  })
}

test('M6: an initial member that is lost before the first catalog record can be replaced', () => {
  const cluster = new SmallCluster({ params })
  const n3 = must(cluster.machines[2], 'n3')
  for (const machine of cluster.machines) machine.wipe()
  for (const machine of cluster.machines) machine.start()
  cluster.until('the bootstrap', () => cluster.machines.every(({ isUp }) => isUp))
  n3.kill()
  cluster.until('record 1', () => cluster.machines[0]?.node?.engine.sharding.version === 1)
  const n4 = startNew(cluster, 'n4')
  cluster.leader.ask({ kind: 'replaceNode', old: 'n3', name: 'n4', peerAddress: addressOf('n4') }, () => {})
  untilMembers(cluster, n4, 'n1 n2 n4')
})
