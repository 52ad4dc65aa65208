/**
 * Scale simulation (`npm run tool -- sim-scale [--nodes N --shards N]`): bootstraps one large simulated cluster in four
 * failure domains, waits until it is balanced, and counts the frames that its nodes send, idle and under load.
 */
import { parseArgs } from 'node:util'
import { assert, must } from '../lib/assert.ts'
import { keySlot, META_GROUP, shardOfSlot } from '../protocol/shards.ts'
import { command } from '../testing/node-sim/commands.ts'
import type { Machine } from '../testing/node-sim/machine.ts'
import { PlacedCluster } from '../testing/node-sim/placed-cluster.ts'
import { holdersOf } from '../testing/node-sim/placement-checker.ts'
import { misplacedOn } from '../testing/node-sim/shard-helpers.ts'
import { optionsOf } from '../testing/node-sim/small-cluster.ts'
import { intercept } from '../testing/patch.ts'
import { pick } from '../testing/random-choice.ts'
import { FrameWriter } from '../transport/frame.ts'
import { FrameType } from '../transport/types.ts'

const MiB = 1024 * 1024
const MEASURED_SECONDS = 2
const BALANCED_MS = 600_000
/** The writes per second in each loaded group. They are too far apart to share an entry, which is the worst case. */
const WRITE_RATE = 50
const TYPE_NAMES = new Map<number, string>(Object.entries(FrameType).map(([name, type]) => [type, name]))
const PARAMS = {
  ...{ segmentBytes: MiB, memtableBytes: 16 * MiB, memtableLogBytes: 64 * MiB, trailingLogBytes: 64 * MiB },
  ...{ cacheBytes: 16 * MiB, appendBytes: MiB, latencyMs: 0.1, syncMs: 0.5 },
}

interface SentFrame {
  readonly node: string
  readonly kind: string
  readonly bytes: number
}

main()

function main(): void {
  const { values } = parseArgs({
    options: { nodes: { type: 'string', default: '32' }, shards: { type: 'string', default: '64' } },
  })
  const names = Array.from({ length: Number(values.nodes) }, (_, at) => `${'abcd'[at % 4]}${at + 1}`)
  const cluster = new PlacedCluster(Number(values.shards), { names, params: PARAMS })
  converge(cluster)
  const idle = measure(cluster, 'Idle', [])
  measure(
    cluster,
    `${WRITE_RATE} writes/s in each shard`,
    cluster.placement.shards.map(({ id }) => id),
  )
  const loaded = measure(cluster, `${WRITE_RATE} writes/s in the meta group`, [META_GROUP])
  const perEntry = (of: 'frames' | 'bytes'): number =>
    Math.round((loaded[of] - idle[of]) / (loaded.entries - idle.entries))
  console.log(
    `For each entry, the meta leader sends ${perEntry('frames')} more frames with ${perEntry('bytes')} bytes.`,
  )
}

function converge(cluster: PlacedCluster): void {
  const { nodes, machines } = cluster
  const areLeadersHome = (): boolean =>
    cluster.placement.shards.every(({ leader, preferredLeader }) => leader === preferredLeader)
  while (machines.some(misplacedOn) || !areLeadersHome()) {
    assert(nodes.world.nowMs < BALANCED_MS, () => `Not balanced: ${machines.map(misplacedOn).find(Boolean)}`)
    nodes.pass(1_000)
  }
  const { shards } = cluster.placement
  const range = (of: (machine: Machine) => number): string =>
    `${Math.min(...machines.map(of))} to ${Math.max(...machines.map(of))}`
  const moves = nodes.notes.filter((note) => note.includes('replica_deleted')).length
  const replicas = range(({ node }) => must(node, 'node').groups.shards.length)
  const leaders = range(({ name }) => shards.filter(({ leader }) => leader === name).length)
  console.log(`Balanced after ${moves} moves and ${Math.round(nodes.world.nowMs / 1_000)} simulated seconds.`)
  console.log(`A node has ${replicas} replicas and leads ${leaders} shards.`)
}

/** Prints the traffic while `groups` are written to, and returns the totals of the meta leader. */
function measure(cluster: PlacedCluster, title: string, groups: readonly number[]) {
  const { world, leader, machines } = cluster.nodes
  const { core } = must(leader.node?.group.replica, 'replica')
  const { lastIndex } = core
  const sent: SentFrame[] = []
  const undo = intercept(FrameWriter.prototype, 'write', ({ original }, type, group, ...rest) => {
    const bytes = original(type, group, ...rest)
    const kind = `${group === META_GROUP ? '' : 'shard '}${TYPE_NAMES.get(type)}`
    sent.push({ node: world.lastProcess?.name ?? '', kind, bytes })
    return bytes
  })
  for (const group of groups) load(cluster, group)
  world.runFor(MEASURED_SECONDS * 1_000)
  undo()
  const own = sent.filter(({ node }) => node === leader.name)
  console.log(`${title}, per second:`)
  console.log(`  mean node:   ${describe(sent, machines.length * MEASURED_SECONDS)}`)
  console.log(`  meta leader: ${describe(own, MEASURED_SECONDS)}`)
  return { frames: own.length, bytes: bytesOf(own), entries: core.lastIndex - lastIndex }
}

/** Writes values of 100 bytes through random nodes that have the group. */
function load({ nodes: { world }, machines, placement }: PlacedCluster, group: number): void {
  let key = 0
  while (
    group !== META_GROUP &&
    shardOfSlot(keySlot(Buffer.from(`${key}`)), placement.shards.length) !== group
  )
    key++
  const phase = world.random.float()
  for (let i = 0; i < WRITE_RATE * MEASURED_SECONDS; i++) {
    const machine = pick(world.random, holdersOf(machines, group))
    machine.sim.process.schedule(((i + phase) * 1_000) / WRITE_RATE, 'write', () => {
      const node = must(machine.node, 'node')
      const options = { ...optionsOf(machine, node), session: node.openSession(group || undefined) }
      node.execute(command('set', `${key}`, 'x'.repeat(100)), options, ({ reply }) =>
        assert(`${reply}` === '+OK\r\n', () => `A write to group ${group} failed: ${reply}`),
      )
    })
  }
}

function describe(frames: readonly SentFrame[], divisor: number): string {
  const rate = (total: number): number => Math.round(total / divisor)
  const counts = new Map<string, number>()
  for (const { kind } of frames) counts.set(kind, (counts.get(kind) ?? 0) + 1)
  const kinds = [...counts].sort(([, a], [, b]) => b - a).map(([kind, count]) => `${rate(count)} ${kind}`)
  return `${rate(frames.length)} frames, ${rate(bytesOf(frames) / 1_000)} kB (${kinds.join(', ')})`
}

function bytesOf(frames: readonly SentFrame[]): number {
  return frames.reduce((sum, { bytes }) => sum + bytes, 0)
}
