/** Tests of distant nodes: the round trip is measured from the start and on busy links, and slow links still work. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { peersOf, TransportWorld } from '../testing/transport/transport-world.ts'
import { FrameType } from './types.ts'

test('the round trip is known at once, and followed on a connection that is never silent', () => {
  const world = new TransportWorld(50, { link: { latencyMs: 60, jitterMs: 1 } })
  const one = world.start('node1')
  const two = world.start('node2')
  one.transport.setPeers(peersOf(two))
  two.transport.setPeers(peersOf(one))
  const measured = (): number => one.transport.rttMs(two.peerId)
  assert.ok(Number.isNaN(measured()))
  world.world.runUntil(() => one.reaches(two) && two.reaches(one), 'both reach each other')
  world.world.runFor(200)
  assert.ok(measured() > 115 && measured() < 135, `${measured()} ms`)

  for (const [from, to] of [
    ['node1', 'node2'],
    ['node2', 'node1'],
  ] as const)
    world.network.setLink(from, to, { latencyMs: 150 })
  for (let i = 0; i < 1_500; i++) {
    one.transport.send(two.peerId, 'control', FrameType.raft, 0, [Buffer.from('busy')])
    two.transport.send(one.peerId, 'control', FrameType.raft, 0, [Buffer.from('busy')])
    world.world.runFor(20)
  }
  assert.ok(measured() > 250, `${measured()} ms`)
})

test('a dial over a long way is not given up for another', () => {
  const world = new TransportWorld(51, { link: { latencyMs: 150, jitterMs: 0 } })
  const one = world.start('node1')
  const two = world.start('node2')
  const beganMs = world.world.nowMs
  one.transport.setPeers(peersOf(two))
  world.world.schedule(100, 'another hello', () =>
    one.transport.setHello({ ...one.hello, httpAddress: 'x:1' }),
  )
  world.world.schedule(250, 'another hello', () =>
    one.transport.setHello({ ...one.hello, httpAddress: 'x:2' }),
  )
  world.world.runUntil(() => one.reaches(two), 'node 2 is reached')
  // To connect, and the two round trips of the handshake.
  assert.ok(world.world.nowMs - beganMs < 920, `${world.world.nowMs - beganMs} ms`)
})

test('the time in which this process stood still is no round trip', () => {
  const world = new TransportWorld(52, { link: { latencyMs: 60, jitterMs: 0 } })
  const one = world.start('node1')
  const two = world.start('node2')
  one.transport.setPeers(peersOf(two))
  two.transport.setPeers(peersOf(one))
  world.world.runUntil(() => one.reaches(two) && two.reaches(one), 'both reach each other')
  // A ping is sent every 2 s, so some of these pauses begin before its answer arrives.
  let longestMs = 0
  for (let i = 0; i < 20; i++) {
    world.host('node1').pause()
    world.world.runFor(60_000)
    world.host('node1').resume()
    world.world.runFor(2_000 + 50 * i)
    longestMs = Math.max(longestMs, one.transport.rttMs(two.peerId))
  }
  assert.ok(longestMs > 115 && longestMs < 135, `${longestMs} ms`)
})

test('the time in which a peer was paused is not taken for its round trip', () => {
  const world = new TransportWorld(53, { link: { latencyMs: 0.5, jitterMs: 0 } })
  const one = world.start('node1')
  const two = world.start('node2')
  one.transport.setPeers(peersOf(two))
  two.transport.setPeers(peersOf(one))
  world.world.runUntil(() => one.reaches(two) && two.reaches(one), 'both reach each other')
  for (const pauseMs of [600, 1_200, 2_500]) {
    world.world.runFor(1_000)
    world.host('node2').pause()
    world.world.runFor(pauseMs)
    world.host('node2').resume()
    world.world.runFor(20)
    const rttMs = one.transport.rttMs(two.peerId)
    assert.ok(rttMs < 30, `${rttMs} ms after a pause of ${pauseMs} ms`)
  }
})
