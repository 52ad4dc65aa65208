/**
 * Test of a node that joins over a slow link: the request is answered once it is a member, even if the leader changes.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { addressOf } from './machine.ts'
import { SmallCluster } from './small-cluster.ts'

const KiB = 1024
const VALUE = 'x'.repeat(16 * KiB)
const KEYS = 60

test('a copy that takes minutes, and loses its leader, ends well', () => {
  const cluster = new SmallCluster({
    params: { memtableBytes: 64 * KiB, trailingLogBytes: 0, cacheBytes: 16 * KiB },
  })
  const { world, network, machines } = cluster
  const asked = cluster.follower
  for (let i = 0; i < KEYS; i++) cluster.run(asked, ['set', `key${i}`, `${i}${VALUE}`])
  const joining = cluster.machine('n4', ['n1', 'n2', 'n3', 'n4'])
  for (const { name } of machines) network.setLink(name, 'n4', { bytesPerMs: 10 })
  joining.start()
  const answers: (string | null)[] = []
  const sinceMs = world.nowMs
  asked.sim.process.schedule(0, 'ask', () =>
    must(asked.node, 'node').admin({ kind: 'addNode', name: 'n4', peerAddress: addressOf('n4') }, (error) =>
      answers.push(error),
    ),
  )
  const until = (what: string, condition: () => boolean): void =>
    world.runUntil(condition, what, { timeoutMs: 400_000 })
  until('half a minute', () => world.nowMs >= sinceMs + 30_000)
  const { leader } = cluster
  leader.kill()
  until('another leader', () => machines.some(({ node }) => node?.status().role === 'leader'))
  leader.start()
  until('the answer', () => answers.length > 0)
  assert.deepEqual(answers, [null])
  assert.ok(world.nowMs - sinceMs > 70_000, `it took ${world.nowMs - sinceMs} ms only`)
  const { confState } = must(cluster.leader.node, 'node').status()
  assert.ok(confState.voters.includes(must(joining.node, 'node').status().peerId))
})
