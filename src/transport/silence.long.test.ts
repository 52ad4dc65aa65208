/** Tests of silent connections, paused processes, and peers whose hello lacks the `speaks` feature. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OldPeer } from '../testing/transport/old-peer.ts'
import {
  PEER_PORT,
  pair,
  type TransportNode,
  TransportWorld,
  texts,
} from '../testing/transport/transport-world.ts'
import { timing } from './timing.ts'
import { FrameType, type Lane } from './types.ts'

const MiB = 1024 * 1024

function ask(from: TransportNode, to: TransportNode, text: string, lane: Lane = 'bulk'): boolean {
  return from.transport.send(to.peerId, lane, FrameType.forward, 0, [Buffer.from(text)])
}

for (const direction of ['both', 'there', 'back'] as const) {
  test(`what was sent into a cut never arrives once it lasted (${direction})`, () => {
    const world = new TransportWorld(1)
    const [one, two] = pair(world)
    if (direction !== 'back') world.network.block('node1', 'node2')
    if (direction !== 'there') world.network.block('node2', 'node1')
    assert.ok(ask(one, two, 'old'))
    assert.ok(ask(one, two, 'old', 'control'))
    world.world.runFor(timing.bulkSilentMs + timing.tickMs + 10)
    assert.equal(world.network.connectionCount('node1'), 0)
    const before = texts(two).length
    assert.equal(before, direction === 'back' ? 2 : 0)
    world.world.runFor(90_000)
    world.network.heal()
    world.world.runUntil(() => ask(one, two, 'new'), 'joined again')
    world.world.runFor(5_000)
    assert.deepEqual(texts(two).slice(before), ['new'])
    assert.ok(one.reconnected.includes('bulk') && one.reconnected.includes('control'))
  })
}

test('a connection on which one side only receives stays for as long as it is used, and when it is not', () => {
  const world = new TransportWorld(2)
  const [one, two] = pair(world)
  for (let i = 0; i < 300; i++) {
    assert.ok(ask(one, two, 'x'))
    world.world.runFor(100)
  }
  world.world.runFor(30_000)
  assert.equal(two.frames.length, 300)
  assert.equal(one.transport.traffic()[0]?.connections, 4)
})

test('R15: what a connection delivers after a standstill counts only if the other side still holds it', () => {
  for (const lane of ['bulk', 'control'] as const) {
    const world = new TransportWorld(3)
    const [one, two] = pair(world)
    world.host('node2').pause()
    assert.ok(ask(one, two, 'old', lane))
    world.world.runFor(120_000)
    world.host('node2').resume()
    world.world.runUntil(() => ask(one, two, 'new', lane), 'joined again')
    world.world.runFor(5_000)
    assert.deepEqual(texts(two), ['new'])
  }
})

test('what came to nodes that stood still together is taken, in order', () => {
  const world = new TransportWorld(4)
  const [one, two] = pair(world)
  for (let i = 0; i < 10; i++) assert.ok(ask(one, two, `${i}`))
  for (const name of ['node1', 'node2']) world.host(name).pause()
  world.world.runFor(60_000)
  for (const name of ['node1', 'node2']) world.host(name).resume()
  world.world.runFor(100)
  assert.equal(texts(two).join(''), '0123456789')
  assert.equal(one.transport.traffic()[0]?.connections, 4)
})

test('R7: a node whose hello lacks speaks is not cut off while it takes a slow transfer, nor while it rests', () => {
  const world = new TransportWorld(5)
  const old = world.host('old').start()
  const accepted: OldPeer[] = []
  const listen = { host: '', port: PEER_PORT }
  const accept = (connection: Parameters<Parameters<typeof old.network.listen>[1]>[0]): void => {
    accepted.push(new OldPeer('accepted', 'old', connection, old.clock))
  }
  old.network.listen(listen, accept, () => {})
  const one = world.start('node1')
  one.transport.setPeers([{ name: 'old', address: `old:${PEER_PORT}` }])
  world.world.runUntil(() => one.transport.peers()[0]?.controlUp === true, 'connected')
  world.world.runFor(1_000)
  const peerId = one.transport.peers()[0]?.info.peerId ?? 0
  world.network.setLink('node1', 'old', { bytesPerMs: 500 })
  const chunk = Buffer.alloc(16 * MiB)
  const send = (): boolean => one.transport.send(peerId, 'bulk', FrameType.snapshot, 0, [chunk])
  assert.ok(send() && send() && send())
  world.world.runUntil(() => accepted.some((peer) => peer.frames === 3), 'arrived', { timeoutMs: 200_000 })
  world.world.runFor(60_000)
  assert.equal(accepted.length, 2)
  assert.ok(accepted.every((peer) => !peer.isClosed))
})

test('R7: a node whose hello lacks speaks that dialled stays connected, whether it has something to say or not', () => {
  const world = new TransportWorld(6)
  const one = world.start('node1')
  const old = world.host('old').start()
  const dialled: OldPeer[] = []
  old.network.connect({ host: 'node1', port: PEER_PORT }, 1_000, (error, connection) => {
    assert.equal(error, null)
    dialled.push(new OldPeer('dialled', 'old', connection, old.clock))
  })
  world.world.runFor(60_000)
  assert.deepEqual(
    dialled.map((peer) => peer.isClosed),
    [false],
  )
  assert.equal(one.transport.peers().length, 1)
})
