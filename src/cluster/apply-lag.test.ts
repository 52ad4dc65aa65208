/** Apply lag in time, and its effect on the readiness of a simulated node. */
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
  must(node.host, 'host').replica.applier.stop()
  cluster.run(cluster.leader, ['set', 'k', 'v'])
  cluster.pass(4_000)
  assert.equal(node.status().ready, true)
  cluster.pass(2_000)
  assert.match(node.status().reasons.join(), /^this node lacks \d committed entries and is 6 s behind$/)
})
