/** Tests of a node with several Raft groups: bootstrap, status, log lines and shutdown. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ENGINE_LEVEL } from '../engine/level.ts'
import { must } from '../lib/assert.ts'
import { administer, groupOn, shardLeaders } from '../testing/node-sim/shard-helpers.ts'
import { SmallCluster } from '../testing/node-sim/small-cluster.ts'
import { clusterIdOf, encodeBootstrapFile, encodeBootstrapMessage } from './bootstrap/bootstrap-record.ts'

test('M1: a cluster keeps its shards, and warns about a flag that differs', () => {
  const cluster = new SmallCluster({ params: { shards: 2 } })
  for (const [at, machine] of cluster.machines.entries()) {
    machine.crash()
    machine.shards = 2 * at
  }
  cluster.startAll()
  for (const { node } of cluster.machines)
    assert.deepEqual(
      node?.status().groups.map(({ leader }) => leader !== ''),
      [true, true, true],
    )
  assert.deepEqual(
    cluster.notes.filter((note) => note.includes('shards_ignored')),
    ['n3: --shards 4 is ignored, because the cluster was created with --shards 2 {"event":"shards_ignored"}'],
  )
})

test('M1: initial members that disagree on the number of shards say so, and bootstrap once they agree', () => {
  const cluster = new SmallCluster({ names: [], params: { shards: 2 } })
  const [a, b] = [cluster.machine('a', ['a', 'b']), cluster.machine('b', ['a', 'b'])]
  cluster.machines.push(a, b)
  b.shards = 0
  a.start()
  b.start()
  cluster.pass(3_000)
  assert.deepEqual(a.node?.status().reasons, [
    'b was started without --shards, but a with --shards 2; start all nodes with the same number of shards',
  ])
  b.kill()
  b.shards = 2
  cluster.startAll()
  assert.equal(b.node?.groups.shards.length, 2)
})

test('M1: the formats of a sharded bootstrap have a version that older binaries refuse', () => {
  const set = { state: 'accepted', members: [], list: [], clusterId: '' } as const
  assert.match(encodeBootstrapFile(set).toString(), /^kvorum formation 1 /)
  assert.match(encodeBootstrapFile({ ...set, shards: 1 }).toString(), /^kvorum formation 2 /)
  assert.deepEqual(
    [set, { ...set, shards: 1 }].map((message) => encodeBootstrapMessage(message)[0]),
    [1, 2],
  )
  assert.equal(new Set([0, 1, 2].map((shards) => clusterIdOf([], shards))).size, 3)
})

test('M1: only a sharded directory has a format version for which older binaries ask for an upgrade', () => {
  const versions = [0, 1].map((shards) => {
    const cluster = new SmallCluster({ names: ['a'], params: { shards } })
    cluster.leader.crash()
    cluster.startAll()
    return cluster.leader.node?.storage.dataFolder.identity.formatVersion
  })
  assert.deepEqual(versions, [1, 3])
})

test('M1: a node starts after a crash or a shutdown at any point of its bootstrap', () => {
  for (let ms = 0; ms < 60; ms += 3) {
    const cluster = new SmallCluster({ names: [], seed: ms, params: { shards: 2, syncMs: 2 } })
    const machine = cluster.machine('a', [])
    cluster.machines.push(machine)
    machine.start()
    cluster.until('it is open', () => machine.node !== null)
    cluster.pass(ms)
    if (ms % 2 === 0) cluster.ask(machine, (node, answer) => node.close(() => answer(true)))
    machine.crash()
    cluster.startAll()
    assert.equal(shardLeaders(machine), 'a a')
  }
})

test('M5: leaders are spread from the start, and return 10 s after a failure or on request', () => {
  const cluster = new SmallCluster({ params: { shards: 4 } })
  const n1 = must(cluster.machines[0], 'n1')
  const n2 = must(cluster.machines[1], 'n2')
  const spread = 'n2 n3 n1 n2'
  assert.equal(shardLeaders(n1), spread)
  n2.kill()
  cluster.pass(900)
  assert.doesNotMatch(shardLeaders(n1), /n2|-/)
  assert.match(administer(cluster, n1, { kind: 'rebalance' }, 1) ?? '', /n2 must be up to date/)
  n2.start()
  cluster.pass(9_500)
  assert.doesNotMatch(shardLeaders(n1), /n2|-/)
  cluster.pass(2_500)
  assert.equal(shardLeaders(n1), spread)

  cluster.ask(n2, (node, answer) => node.leave(1_000, () => answer(true)))
  assert.ok(n2.node?.status().groups.every(({ role }) => role === 'follower'))
  n2.kill()
  cluster.startAll()
  for (const group of [0, 1, 2, 3, 4])
    assert.equal(administer(cluster, n1, { kind: 'rebalance' }, group), null)
  assert.equal(shardLeaders(n2), spread)

  const events = cluster.notes.flatMap((note) => /"event":"(\w+)".*"shard":\d/.exec(note)?.[1] ?? [])
  assert.deepEqual([...new Set(events)], ['became_leader'])
})

test('M6: a node is ready when its replicas have caught up, and a shard without a quorum is a warning', () => {
  const cluster = new SmallCluster({ params: { shards: 2 } })
  const { follower } = cluster
  assert.equal(groupOn(follower, 2).state.engineLevel, ENGINE_LEVEL)
  for (const machine of cluster.machines) machine.deafGroups.add(2)
  follower.kill()
  follower.start()
  cluster.pass(2_000)
  assert.equal(follower.node?.status().ready, false)
  assert.equal(follower.node?.status().reasons[0], 'this node has not caught up with shard 2')
  cluster.startAll()
  for (const { node } of cluster.machines)
    assert.deepEqual(node?.status().reasons, ['no leader with a quorum is known for shard 2'])
})
