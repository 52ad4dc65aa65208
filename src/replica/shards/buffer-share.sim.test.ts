/** Tests of groups that share the connections between nodes, and the memory for replication. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { command } from '../../testing/node-sim/commands.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import { administer, groupOn } from '../../testing/node-sim/shard-helpers.ts'
import { optionsOf, SmallCluster } from '../../testing/node-sim/small-cluster.ts'

const MiB = 1024 * 1024
const LARGE = {
  segmentBytes: 4 * MiB,
  cacheBytes: 32 * MiB,
  memtableBytes: 32 * MiB,
  memtableLogBytes: 64 * MiB,
  appendBytes: MiB / 4,
}
const SET = command('set', 'k', 'v'.repeat(MiB / 4))

/** Starts clients that each send `writes` large commands through the log of shard 1. */
function load(cluster: SmallCluster, machine: Machine, clients: number, writes: number): void {
  cluster.ask(machine, (node, answer) => {
    const write = (left: number): void => {
      if (left > 0) groupOn(machine, 1).execute(SET, optionsOf(machine, node), () => write(left - 1))
    }
    for (let client = 0; client < clients; client++) write(writes)
    answer(true)
  })
}

test('M4: a shard that saturates a connection does not starve the writes that other groups forward over it', () => {
  const params = { ...LARGE, shards: 1 }
  const cluster = new SmallCluster({ names: ['n1', 'n2'], link: { bytesPerMs: 10_000 }, params })
  const [n1, n2] = cluster.machines as [Machine, Machine]
  administer(cluster, n1, { kind: 'transferLeader', to: 'n1' })
  cluster.pass(500)
  assert.equal(cluster.leaderOf(1), n2)
  load(cluster, n2, 48, Number.POSITIVE_INFINITY)
  cluster.pass(1_000)
  assert.equal(cluster.run(n2, ['set', 'a', 'b']), '+OK\r\n')
})

test('M4: many shards divide the window of entries in flight to a follower', () => {
  const cluster = new SmallCluster({ params: { ...LARGE, shards: 16 } })
  const leader = cluster.leaderOf(1)
  const silent = must(
    cluster.machines.find((machine) => machine !== leader),
    'follower',
  )
  silent.deafGroups.add(1)
  load(cluster, leader, 4, 5)
  cluster.pass(500)
  const { bytesOut } = must(
    leader.node?.measurements().peers.find(({ name }) => name === silent.name),
    'peer',
  )
  const share = limits.inflightBytes / 4
  assert.ok(bytesOut >= share && bytesOut < 2 * share, `${bytesOut} bytes were sent`)
})
