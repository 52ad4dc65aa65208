/** Tests of key commands that a node forwards to their shard (M26). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { WriteForwarder } from '../../replica/clients/write-forwarder.ts'
import { command } from '../../testing/node-sim/commands.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import { PlacedCluster } from '../../testing/node-sim/placed-cluster.ts'

/** A session that sends commands without waiting for replies. */
function pipelineOf(machine: Machine) {
  const node = must(machine.node, 'node')
  const session = node.openSession(1)
  const replies: string[] = []
  const send = (name: string, key: string) => {
    const at = replies.push('') - 1
    machine.sim.process.schedule(0, 'command', () => {
      const options = { ...node.group.ownReadOptions('linearizable'), session, mayForward: true }
      node.execute(command(name, key), options, ({ reply }) => {
        replies[at] = `${reply}`.trim()
      })
    })
  }
  return { replies, send }
}

test('M26: a forwarded command does not overtake those that a departing replica has begun', (t) => {
  const cluster = new PlacedCluster(1)
  cluster.settle()
  const follower = must(
    cluster.machines.find(({ name }) => name !== cluster.placement.shards[0]?.leader),
    'follower',
  )
  const { replies, send } = pipelineOf(follower)
  // The first write waits on its node, as it would under a backlog.
  const { mock } = t.mock.method(WriteForwarder.prototype, 'submit', () => {}, { times: 1 })
  send('incr', 'key')
  cluster.nodes.pass(1)
  t.mock.method(must(follower.node, 'node').shardMap, 'localState', () => 'departing')
  send('incr', 'key')
  cluster.nodes.pass(100)
  const held = must(mock.calls[0], 'held write')
  Reflect.apply(WriteForwarder.prototype.submit, held.this, held.arguments)
  cluster.nodes.pass(200)
  assert.deepEqual(replies, [':1', ':2'])
})

test('M26: a read leaves a silent target within a second', () => {
  const cluster = new PlacedCluster(1)
  const far = cluster.add('d1')
  cluster.settle()
  const { replies, send } = pipelineOf(far)
  const target = cluster.named(must(cluster.placement.shards[0], 'shard').leader)
  send('exists', 'key')
  cluster.nodes.world.runUntil(() => target.node?.tunnels.count === 1, 'the tunnel')
  target.sim.process.pause()
  cluster.nodes.pass(1_000)
  assert.deepEqual(replies, [':0'])
})
