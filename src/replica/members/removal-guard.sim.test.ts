/** Tests of M27: two of a shard's three nodes are removed, and then run again. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import { PlacedCluster } from '../../testing/node-sim/placed-cluster.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { RaftGroup } from '../raft-group.ts'

const REMOVED = /^-LOADING .*this node was removed from the cluster/

function fiveNodes() {
  const cluster = new PlacedCluster(2, { names: ['a1', 'b1', 'c1', 'd1', 'e1'] })
  const { nodes } = cluster
  cluster.settle()
  assert.deepEqual(cluster.layout, ['a1 b1 c1', 'a1 d1 e1'])
  const [b1, c1] = [cluster.named('b1'), cluster.named('c1')]
  const inShard = (machine: Machine, ...words: string[]): string =>
    nodes.run(machine, words, { session: must(machine.node, 'node').openSession(1) })
  assert.match(inShard(b1, 'set', 'b', 'old'), /^\+OK/)
  /** Removes b1 and c1, which `silence` takes away. */
  const remove = (silence: (machine: Machine) => void): void => {
    for (const machine of [b1, c1]) silence(machine)
    cluster.machines.splice(1, 2)
    nodes.pass(4_000)
    for (const machine of [b1, c1]) {
      machine.removing = true
      cluster.request({ kind: 'removeNode', name: machine.name, force: true, allowsQuorumLoss: true })
    }
    nodes.pass(1_000)
  }
  const start = (...machines: Machine[]): void => {
    for (const machine of machines) machine.start()
    nodes.until('the start', () => machines.every(({ node }) => node?.groups.get(1)?.isStarted === true))
  }
  /** What a distant node answers takes longer than an election among the removed nodes. */
  const delayMembers = (): void => {
    for (const { name } of cluster.machines)
      for (const to of [b1, c1]) nodes.network.setLink(name, to.name, { latencyMs: 700 })
  }
  return { cluster, nodes, b1, c1, inShard, remove, start, delayMembers }
}

test('M27: removed nodes serve nothing from their start on, although the refusal is slow', () => {
  const { b1, c1, inShard, remove, start, delayMembers } = fiveNodes()
  remove((machine) => machine.kill())
  delayMembers()
  start(b1, c1)
  assert.match(inShard(b1, 'set', 'b', 'lost'), REMOVED)
  assert.match(inShard(c1, 'get', 'b'), REMOVED)
  assert.ok(b1.node?.status().reasons.includes('this node is not a member of the cluster'))
})

test('M27: nodes that were removed while they were paused serve nothing when they resume', () => {
  const { b1, c1, inShard, remove, delayMembers } = fiveNodes()
  remove(({ sim }) => sim.process.pause())
  delayMembers()
  for (const { sim } of [b1, c1]) sim.process.resume()
  assert.match(inShard(b1, 'set', 'b', 'lost'), REMOVED)
})

test('M27: members that admit removed nodes while they replay their logs refuse them afterward', (t) => {
  const { cluster, nodes, b1, c1, inShard, remove, start } = fiveNodes()
  remove((machine) => machine.kill())
  cluster.named('a1').kill()
  const admit = t.mock.method(RaftGroup.prototype, 'admit', () => null)
  start(b1, c1)
  nodes.pass(6_000)
  assert.match(inShard(b1, 'set', 'b', 'lost'), /^-LOADING .*has not confirmed/)
  admit.mock.restore()
  assert.match(inShard(c1, 'set', 'b', 'lost'), REMOVED)
})

test('M27: a node that knows of its removal gives no quorum to one that is cut off from the members', () => {
  const { cluster, nodes, b1, c1, inShard, remove, start } = fiveNodes()
  remove((machine) => machine.kill())
  for (const { name } of cluster.machines) {
    nodes.network.block(name, 'c1')
    nodes.network.block('c1', name)
  }
  start(b1, c1)
  nodes.pass(4_000)
  assert.match(inShard(c1, 'set', 'b', 'lost'), /^-/)
})

test('M27: a member serves again after a false refusal, and after a restart without the meta group', () => {
  const { cluster, nodes, b1, c1, inShard, start } = fiveNodes()
  b1.node?.group.onDialRefused(
    'b1 was removed from the cluster and can rejoin only with an empty data directory',
    true,
  )
  assert.match(inShard(b1, 'get', 'b'), REMOVED)
  nodes.pass(500)
  assert.match(inShard(b1, 'get', 'b'), /old/)
  for (const machine of cluster.machines) machine.kill()
  start(b1, c1)
  assert.match(inShard(b1, 'set', 'b', 'new'), /^\+OK/)
})

test('M27: a removed node refuses stale reads of the meta group, also without shards', () => {
  const nodes = new SmallCluster({ names: ['a1', 'b1', 'c1', 'd1', 'e1'] })
  const { leader } = nodes
  const followers = nodes.machines.filter((machine) => machine !== leader)
  const [running, restarted] = followers as [Machine, Machine]
  const read = (machine: Machine): string => nodes.run(machine, ['get', 'k'], { consistency: 'stale' })
  nodes.run(leader, ['set', 'k', 'old'])
  nodes.pass(500)
  for (const machine of [running, restarted]) assert.match(read(machine), /old/)

  restarted.kill()
  for (const machine of [restarted, running]) {
    nodes.pass(4_000)
    machine.removing = true
    const request = { kind: 'removeNode', name: machine.name, force: true } as const
    const errors: (string | null)[] = []
    leader.ask(request, (error) => errors.push(error))
    nodes.until('the removal', () => errors.length > 0)
    assert.deepEqual(errors, [null])
  }
  restarted.start()
  nodes.pass(4_000)
  for (const machine of [running, restarted]) assert.match(read(machine), REMOVED)
  assert.match(read(leader), /old/)
})
