/** Tests of what the groups of a node share (M4), counted on three simulated nodes. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { must } from '../lib/assert.ts'
import { limits } from '../protocol/limits.ts'
import { command } from '../testing/node-sim/commands.ts'
import type { Machine } from '../testing/node-sim/machine.ts'
import { groupOn } from '../testing/node-sim/shard-helpers.ts'
import { optionsOf, SmallCluster } from '../testing/node-sim/small-cluster.ts'
import { intercept } from '../testing/patch.ts'
import { SimStream } from '../testing/sim/link.ts'
import { Replica } from './replica.ts'

const MiB = 1024 * 1024
/** It goes through the log of any group, and changes nothing. */
const WRITE = command('del', 'key')

interface Client {
  readonly machine: Machine
  readonly group: number
}

function clusterOf(shards: number): SmallCluster {
  const params = { shards, segmentBytes: 8 * MiB, memtableLogBytes: 64 * MiB, latencyMs: 0.1, syncMs: 0.5 }
  const cluster = new SmallCluster({ params })
  cluster.pass(500)
  return cluster
}

/** Counts the socket writes of all nodes from now on. */
function countWrites(t: TestContext): { count: number } {
  const writes = { count: 0 }
  t.after(
    intercept(SimStream.prototype, 'send', ({ original }, bytes) => {
      writes.count++
      original(bytes)
    }),
  )
  return writes
}

/** Each client sends its next command soon after a reply. Returns the latencies. */
function closedLoop(cluster: SmallCluster, clients: readonly Client[], commands: number): number[] {
  const random = cluster.world.random.fork('clients')
  const latenciesMs: number[] = []
  let left = commands
  const next = ({ machine, group }: Client): void => {
    if (left-- <= 0) return
    machine.sim.process.schedule(0.05 + random.float() / 2, 'client', () => {
      const sinceMs = machine.nowMs()
      groupOn(machine, group).execute(WRITE, optionsOf(machine, must(machine.node, 'node')), ({ error }) => {
        assert.equal(error, null)
        latenciesMs.push(machine.nowMs() - sinceMs)
        next({ machine, group })
      })
    })
  }
  for (const client of clients) next(client)
  cluster.until('all replies', () => latenciesMs.length === commands)
  return latenciesMs
}

test('M4: the groups of a node send their batches in the same rounds', (t) => {
  const cluster = clusterOf(4)
  const clients = Array.from({ length: 64 }, (_, at) => ({
    machine: must(cluster.machines[at % 3], 'machine'),
    group: 1 + (at % 4),
  }))
  const writes = countWrites(t)
  closedLoop(cluster, clients, 2_000)
  // Groups that decide alone make about 2,450.
  assert.ok(writes.count < 2_000, `${writes.count} socket writes`)
})

test('M4: idle groups tick together, and their heartbeats share a write', (t) => {
  const cluster = clusterOf(12)
  const writes = countWrites(t)
  const ticksMs = new Set<number>()
  t.after(
    intercept(Replica.prototype, 'tick', ({ original }, ticks, nowMs) => {
      ticksMs.add(cluster.world.nowMs)
      original(ticks, nowMs)
    }),
  )
  cluster.pass(1_000)
  // In each of 20 intervals, each node wakes once, and exchanges heartbeats with two peers. Pings and clocks add a few.
  assert.ok(ticksMs.size <= 3 * 21, `${ticksMs.size} wake-ups`)
  assert.ok(writes.count < 3 * 20 * 4 + 100, `${writes.count} socket writes`)
})

test("M4: a stalled group delays the others by a batch's wait at most, and soon not at all", () => {
  const cluster = clusterOf(4)
  const leader = cluster.leaderOf(1)
  assert.equal(cluster.leaderOf(4), leader)
  const [machine] = cluster.machines.filter((other) => other !== leader) as [Machine]
  const medianMs = (): number =>
    must(closedLoop(cluster, [{ machine, group: 4 }], 9).sort((a, b) => a - b)[4], 'median')
  const usualMs = medianMs()
  machine.deafGroups.add(1)
  cluster.ask(machine, (node, done) => {
    for (let i = 0; i < 100; i++) groupOn(machine, 1).execute(WRITE, optionsOf(machine, node), () => {})
    done(true)
  })
  assert.ok(medianMs() < usualMs + limits.entryDelayMs + 1)
  cluster.pass(220)
  assert.equal(groupOn(machine, 1).replica?.clients.forwarder.unresolvedCount, 100)
  assert.ok(medianMs() < usualMs + 1)
})

test("M4: occasional writes at a shard's leader do not make the node tick at the full rate", (t) => {
  const cluster = clusterOf(4)
  const machine = cluster.leaderOf(1)
  const tick = t.mock.method(must(groupOn(machine, 0).replica, 'meta replica'), 'tick')
  const sinceMs = machine.nowMs()
  while (machine.nowMs() < sinceMs + 1_000) {
    closedLoop(cluster, [{ machine, group: 1 }], 1)
    cluster.pass(15)
  }
  assert.ok(tick.mock.callCount() <= 30, `${tick.mock.callCount()} ticks`)
})
