/** Tests of tunnels (M26): message boundaries, flow control, and how they end. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import { limits } from '../protocol/limits.ts'
import { pair, TransportWorld } from '../testing/transport/transport-world.ts'
import type { Tunnel } from './tunnel.ts'

function recorded(tunnel: Tunnel) {
  const end = { tunnel, messages: [] as Buffer[], closes: [] as string[] }
  tunnel.onMessage((message) => end.messages.push(message))
  tunnel.onClose((reason) => end.closes.push(reason))
  return end
}

function setUp(clusterId = 'cluster') {
  const hosts = new TransportWorld(70)
  const { world } = hosts
  const [one, two] = pair(hosts, { hello: { clusterId }, clusterSecret: 'secret' })
  const accepted: ReturnType<typeof recorded>[] = []
  two.transport.tunnels.serve((tunnel) => accepted.push(recorded(tunnel)))
  const open = () => recorded(one.transport.tunnels.open(two.peerId))
  const connect = () => {
    const near = open()
    world.runUntil(() => accepted.length > 0, 'the tunnel is accepted')
    return { near, far: must(accepted.pop(), 'tunnel') }
  }
  const closed = (...ends: ReturnType<typeof recorded>[]) => {
    world.runUntil(() => ends.every(({ closes }) => closes.length > 0), 'the tunnel closes')
    return ends.flatMap(({ closes }) => closes)
  }
  return { hosts, world, one, two, accepted, open, connect, closed }
}

test('messages of any size arrive whole and in order, before the end', () => {
  const { one, two, connect, closed } = setUp()
  const { near, far } = connect()
  const sent = [0, 1, 65_536, 65_537, 3_000_000, 5].map((size) => Buffer.alloc(size, `size ${size};`))
  for (const message of sent) near.tunnel.send([message.subarray(0, 3), message.subarray(3)])
  near.tunnel.end()
  assert.deepEqual(closed(near, far), ['ended', 'ended'])
  assert.deepEqual(far.messages, sent)
  assert.equal(one.transport.tunnels.count + two.transport.tunnels.count, 0)
})

test('M26: a paused tunnel holds one window, stops its sender, and delays no other', () => {
  const { world, connect } = setUp()
  const [slow, quick] = [connect(), connect()]
  slow.near.tunnel.pause()
  let sent = 0
  const produce = () => {
    for (; sent < 2_000 && slow.far.tunnel.hasRoom; sent++) slow.far.tunnel.send([Buffer.alloc(1_000)])
  }
  slow.far.tunnel.onDrain(produce)
  produce()
  quick.far.tunnel.send([Buffer.from('quick')])
  world.runFor(10_000)
  assert.deepEqual([slow.near.messages.length, quick.near.messages.length], [0, 1])
  assert.ok(sent < 300 && slow.near.tunnel.bufferedBytes <= limits.tunnelWindowBytes, `${sent}`)
  slow.near.tunnel.resume()
  world.runUntil(() => slow.near.messages.length === 2_000, 'the rest arrives')
})

test('two paused sides that end with full windows both close', () => {
  const { connect, closed } = setUp()
  const { near, far } = connect()
  for (const { tunnel } of [near, far]) {
    tunnel.pause()
    tunnel.send([Buffer.alloc(1_000_000)])
    tunnel.end()
  }
  assert.deepEqual(closed(near, far), ['ended', 'ended'])
})

test('a tunnel breaks when it is destroyed or its peer dies, and a later one is known to have sent nothing', () => {
  const { two, open, connect, closed } = setUp()
  const [first, second] = [connect(), connect()]
  first.near.tunnel.destroy()
  assert.deepEqual(closed(first.near, first.far), ['broken', 'reset'])
  assert.deepEqual(second.near.closes, [])
  two.transport.close(() => {})
  assert.deepEqual(closed(second.near), ['broken'])
  assert.deepEqual(closed(open()), ['unreachable'])
})

test('a node that is in no cluster cannot open a tunnel', () => {
  const { accepted, open, closed } = setUp('')
  assert.deepEqual([closed(open()), accepted], [['unreachable'], []])
})
