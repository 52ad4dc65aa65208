/** Tests of apply lag and of its effect on the readiness of a simulated node. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import { SmallCluster } from '../testing/node-sim/small-cluster.ts'
import { ApplyLag } from './apply-lag.ts'

test('R15: requests get the lag as grace only while the applier makes progress', () => {
  const core = { commitIndex: 0 }
  const applier = { index: 0, commandsApplied: 0 }
  const lag = new ApplyLag({ core, applier, stalledMs: 1_000 }, 0)
  let nowMs = 0
  const pass = (ms: number, step = () => {}): number[] => {
    for (const endMs = nowMs + ms; nowMs < endMs; nowMs += 100) {
      step()
      lag.tick(nowMs)
    }
    return [lag.ms(nowMs), lag.graceMs(nowMs)]
  }
  assert.deepEqual(pass(9_000), [0, 0])
  core.commitIndex = 1
  assert.deepEqual(
    pass(3_000, () => applier.commandsApplied++),
    [3_000, 3_000],
  )
  core.commitIndex = 1_000_000
  assert.deepEqual(pass(2_000), [5_000, 0])
  applier.index = 1
  assert.deepEqual(pass(100), [2_100, 2_100])
  applier.index = core.commitIndex
  assert.deepEqual(pass(100), [0, 0])
})

test('a node that lacks a single committed entry for more than 5 s is not ready', () => {
  const cluster = new SmallCluster()
  const node = must(cluster.follower.node, 'node')
  must(node.group.replica, 'replica').applier.stop()
  cluster.run(cluster.leader, ['set', 'k', 'v'])
  cluster.pass(4_000)
  assert.equal(node.status().ready, true)
  cluster.pass(2_000)
  assert.match(
    node.status().reasons.join(),
    /^this node has \d committed entries left to apply and is 6 s behind$/,
  )
})

for (const [way, trailingLogBytes] of Object.entries({ 'the log': 2 ** 26, 'a snapshot': 0 })) {
  test(`a follower that catches up from ${way} over a slow link is not ready until it has`, () => {
    const cluster = new SmallCluster({ params: { trailingLogBytes } })
    const { leader, follower, network } = cluster
    const node = must(follower.node, 'node')
    network.isolate(follower.name)
    for (let i = 0; i < 40; i++) cluster.run(leader, ['set', `k${i}`, 'x'.repeat(20_000)])
    cluster.pass(3_000)
    network.resetConnections(leader.name, follower.name)
    network.heal()
    network.setLink(leader.name, follower.name, { bytesPerMs: 50 })
    cluster.pass(8_000)
    assert.match(node.status().reasons.join(), /has \d+ committed entries left to apply and is \d+ s behind/)
    cluster.until('it is ready', () => node.status().ready)
    assert.equal(node.group.replica?.installer.receiver.received, way === 'the log' ? 0 : 1)
  })
}
