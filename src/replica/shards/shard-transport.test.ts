/** Tests of the frames between replicas of different generations. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { replicaId } from '../../engine/shards/placement.ts'
import { must } from '../../lib/assert.ts'
import { pair, TransportWorld } from '../../testing/transport/transport-world.ts'
import { FrameType } from '../../transport/types.ts'
import { ShardTransport } from './shard-transport.ts'

test("M25: a frame reaches only the generation that it is for, and names its sender's", () => {
  const hosts = new TransportWorld(1)
  const [one, two] = pair(hosts)
  const peerId = replicaId({ node: two.peerId, generation: 3 })
  const sender = new ShardTransport(one.transport, 2, () => [{ ...two.hello, peerId, peerAddress: '' }])
  assert.ok(sender.send(peerId, 'control', FrameType.raft, 1, [Buffer.from('vote')]))
  hosts.world.runFor(100)
  const receivedBy = (generation: number) =>
    new ShardTransport(two.transport, generation, () => []).receive(
      must(two.peersSeen[0], 'peer'),
      must(two.frames[0], 'frame').payload,
    )
  assert.equal(receivedBy(4), null)
  const [from, payload] = must(receivedBy(3), 'frame')
  assert.deepEqual([from.peerId, `${payload}`], [replicaId({ node: one.peerId, generation: 2 }), 'vote'])
})
