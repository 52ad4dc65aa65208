/**
 * Hanging-disk scenario (R4): the leader's disk hangs under load while its process stays healthy. The leader withholds
 * its heartbeats so that another node takes over, and rejoins as a follower when the disk recovers. No increment may be
 * lost or counted twice.
 */
import assert from 'node:assert/strict'
import { type TestCluster, withClusterOnDisks } from '../processes/cluster.ts'
import { CounterLoad } from '../processes/counter-load.ts'
import { FreezableDisk } from '../processes/frozen-disk.ts'
import { type Summary, summarize } from '../processes/statistics.ts'

export interface HangingDiskOptions {
  readonly rounds: number
  readonly clients: number
}

export interface HangingDiskReport extends HangingDiskOptions {
  readonly acknowledged: number
  /** Longest time without a successful write at the other nodes, one per round, in milliseconds. */
  readonly gapMs: Summary
}

const DISK_BYTES = 512 * 1024 * 1024
const FLAGS = { 'segment-bytes': 4 * 1024 * 1024, 'low-space-bytes': 32 * 1024 * 1024 }
const ANSWERS_BEFORE = 5
const ANSWERS_AFTER = 20

/** Returns null if creating and freezing a filesystem is not permitted. */
export function hangingDisk(options: HangingDiskOptions): Promise<HangingDiskReport | null> {
  const mount = (folder: string): Promise<FreezableDisk | null> => FreezableDisk.mount(folder, DISK_BYTES)
  return withClusterOnDisks({ flags: FLAGS }, mount, (cluster, disks) => runRounds(cluster, disks, options))
}

async function runRounds(
  cluster: TestCluster,
  disks: readonly FreezableDisk[],
  options: HangingDiskOptions,
): Promise<HangingDiskReport> {
  const load = await CounterLoad.start(cluster.nodes, options.clients)
  const gaps: number[] = []
  try {
    for (let round = 0; round < options.rounds; round++) gaps.push(await hang(cluster, disks, load))
  } finally {
    // A process on a frozen disk cannot be killed.
    for (const disk of disks) await disk.thaw()
  }
  await load.stop()
  await cluster.settled()
  for (const node of cluster.nodes) await load.verify(node, (counter) => counter.mayAdd)
  return { ...options, acknowledged: load.acknowledged, gapMs: summarize(gaps) }
}

async function hang(
  cluster: TestCluster,
  disks: readonly FreezableDisk[],
  load: CounterLoad,
): Promise<number> {
  const leader = await cluster.leader()
  const disk = disks[cluster.nodes.indexOf(leader)]
  assert(disk !== undefined)
  const rest = cluster.others(leader)
  load.mark()
  await load.answers(cluster.nodes, ANSWERS_BEFORE)
  await disk.freeze()
  await cluster.leader(rest, leader)
  await load.moreAnswers(rest, ANSWERS_AFTER)
  const gap = load.gap(rest)
  for (const { key, errors } of load.of(rest))
    assert.deepEqual(errors, [], `${key} at nodes whose disks are well`)
  await disk.thaw()
  await leader.ready()
  load.mark()
  await load.answers(cluster.nodes, ANSWERS_BEFORE)
  return gap
}
