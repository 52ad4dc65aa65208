/**
 * Tests of writes over slow and cut links (R14, R15). Load beyond a link's capacity is served at the link's speed, and
 * a write with an unknown outcome does not take effect much later.
 */
import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import { extendedTest as test } from '../extended.ts'
import { command } from './commands.ts'
import type { Machine } from './machine.ts'
import { optionsOf, SmallCluster } from './small-cluster.ts'

/** 20 Mbit/s. */
const SLOW_BYTES_PER_MS = 2_500

function slowDown(cluster: SmallCluster, latencyMs: number): void {
  const names = cluster.machines.map(({ name }) => name)
  const link = { bytesPerMs: SLOW_BYTES_PER_MS, latencyMs, jitterMs: latencyMs / 10 }
  for (const from of names) for (const to of names) if (from !== to) cluster.network.setLink(from, to, link)
}

/** Each client sets values of `bytes` at `machine` in a loop for `ms`. Returns the counts by outcome. */
function load(cluster: SmallCluster, machine: Machine, clients: number, bytes: number, ms: number) {
  const counts = { done: 0, other: 0 }
  const endMs = cluster.world.nowMs + ms
  const value = 'v'.repeat(bytes)
  let running = clients
  const next = (client: number): void => {
    if (cluster.world.nowMs >= endMs) {
      running--
      return
    }
    const node = must(machine.node, 'node')
    node.execute(command('set', `k${client}`, value), optionsOf(machine, node), ({ error }) => {
      counts[error === null ? 'done' : 'other']++
      machine.sim.process.schedule(1, 'next', () => next(client))
    })
  }
  for (let i = 0; i < clients; i++) machine.sim.process.schedule(0, 'first', () => next(i))
  cluster.until('the load to end', () => running === 0)
  return counts
}

for (const where of ['follower', 'leader'] as const) {
  test(`64 clients of the ${where} with 100 kB each get what a link of 20 Mbit/s can carry`, () => {
    const cluster = new SmallCluster()
    slowDown(cluster, 5)
    const counts = load(cluster, cluster[where], 64, 100_000, 12_000)
    // The link carries 300 values in 12 s; the last ones are in flight for some seconds more.
    assert.ok(counts.done >= 240, JSON.stringify(counts))
    assert.ok(counts.other <= counts.done / 20, JSON.stringify(counts))
  })
}

for (const cutMs of [20_000, 90_000]) {
  test(`a write through a follower that is cut off for ${cutMs / 1000} s does not replace a newer one`, () => {
    const cluster = new SmallCluster()
    const { follower, leader } = cluster
    cluster.run(leader, ['set', 'k', 'first'])
    cluster.network.isolate(follower.name)
    assert.match(cluster.run(follower, ['set', 'k', 'old']), /^-UNKNOWN /)
    assert.match(cluster.run(leader, ['set', 'k', 'new']), /^\+OK/)
    cluster.world.runFor(cutMs)
    cluster.network.heal()
    cluster.world.runFor(10_000)
    assert.equal(cluster.run(leader, ['get', 'k']), '$3\r\nnew\r\n')
  })
}

test('a read that does not show a write of unknown outcome is right for good, also when nothing commits', () => {
  const cluster = new SmallCluster()
  const { leader, machines } = cluster
  cluster.run(leader, ['set', 'k', 'first'])
  const others = machines.filter((machine) => machine !== leader)
  for (const { sim } of others) sim.disk.stallSyncs()
  assert.match(cluster.run(leader, ['set', 'k', 'late']), /^-UNKNOWN /)
  cluster.world.runFor(2_000)
  cluster.world.schedule(1_000, 'release', () => {
    for (const { sim } of others) sim.disk.releaseSyncs()
  })
  const seen = cluster.run(leader, ['get', 'k'])
  cluster.world.runFor(5_000)
  assert.equal(cluster.run(leader, ['get', 'k']), seen)
})
