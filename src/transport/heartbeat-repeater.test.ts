/** F19: heartbeats of a blocked node whose sockets, like those of TLS, hold back a second write. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { patchGetter } from '../testing/patch.ts'
import { pair, TransportWorld, texts } from '../testing/transport/transport-world.ts'
import { PeerLink } from './link.ts'
import { timing } from './timing.ts'

/** Node 1 sends heartbeats for two groups in the middle of `workMs` of work, and then stays blocked. */
function blocked(workMs: number, holdsWrites: boolean) {
  const hosts = new TransportWorld(1)
  const [one, two] = pair(hosts)
  const heartbeats = [0, 1].map((group) => ({ to: two.peerId, group, chunks: [Buffer.from(`g${group}`)] }))
  const undo = patchGetter(PeerLink.prototype, 'queuedBytes', (link) =>
    holdsWrites && link.side === 'dialled' ? 1 : 0,
  )
  hosts.host('node1').pause()
  one.transport.sendWhileBlocked(heartbeats)
  hosts.world.runFor(workMs)
  one.transport.sendWhileBlocked(heartbeats)
  undo()
  const heardIn = (ms: number) => {
    two.frames.length = 0
    hosts.world.runFor(ms)
    return [...new Set(texts(two))]
  }
  heardIn(200)
  return { hosts, two, heardIn }
}

test('F19: the peer repeats the heartbeats, and keeps the connections, until the node continues', () => {
  const { hosts, two, heardIn } = blocked(100, true)
  for (let ms = 0; ms < timing.controlSilentMs + 1_000; ms += 100)
    assert.deepEqual(heardIn(100), ['g0', 'g1'])
  hosts.host('node1').resume()
  heardIn(100)
  assert.deepEqual([heardIn(1_000), two.controlLost], [[], []])
})

test('F19: the repetition ends if the node never continues', () => {
  const { two, heardIn } = blocked(100, true)
  heardIn(timing.repeatMs)
  assert.deepEqual(heardIn(timing.controlSilentMs), [])
  assert.notEqual(two.controlLost.length, 0)
})

test('F19: nothing is repeated for short work, or if the heartbeats can leave', () => {
  assert.deepEqual(blocked(10, true).heardIn(1_000), [])
  assert.deepEqual(blocked(100, false).heardIn(1_000), [])
})
