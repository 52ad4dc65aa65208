/**
 * Partition scenario: the leader or a follower is isolated from the other nodes, in one or both directions, while
 * clients still reach all of them. The isolated node refuses commands and the majority keeps serving. After the
 * partition heals, the node rejoins as a follower. No increment may be lost or counted twice.
 */
import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import type { TestCluster } from '../processes/cluster.ts'
import { CounterLoad } from '../processes/counter-load.ts'
import {
  type TrafficDirection,
  type VirtualHosts,
  withClusterOnHosts,
} from '../processes/network-namespaces.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { type Summary, summarize } from '../processes/statistics.ts'
import { until } from '../processes/wait.ts'

/** Which node is isolated in a round, and in which direction. */
export interface PartitionCut {
  readonly who: 'leader' | 'follower'
  readonly direction: TrafficDirection
}

export const BOTH_WAYS: readonly PartitionCut[] = [
  { who: 'leader', direction: 'both' },
  { who: 'follower', direction: 'both' },
]
export const ONE_WAY: readonly PartitionCut[] = [
  { who: 'leader', direction: 'out' },
  { who: 'leader', direction: 'in' },
  { who: 'follower', direction: 'out' },
  { who: 'follower', direction: 'in' },
]

export interface PartitionOptions {
  /** One per round, cycling through the list. */
  readonly cuts: readonly PartitionCut[]
  readonly rounds: number
  readonly clients: number
}

export interface PartitionReport extends PartitionOptions {
  readonly acknowledged: number
  /** Longest time without a successful write on the majority side, in milliseconds, by the isolated node's role. */
  readonly leaderGapMs: Summary
  readonly followerGapMs: Summary
}

const ANSWERS_BEFORE = 5
const ANSWERS_AFTER = 20

export function partition(options: PartitionOptions): Promise<PartitionReport> {
  return withClusterOnHosts({}, (cluster, hosts) => runRounds(cluster, hosts, options))
}

async function runRounds(
  cluster: TestCluster,
  hosts: VirtualHosts,
  options: PartitionOptions,
): Promise<PartitionReport> {
  const load = await CounterLoad.start(cluster.nodes, options.clients)
  const gaps: { leader: number[]; follower: number[] } = { leader: [], follower: [] }
  for (let round = 0; round < options.rounds; round++) {
    const leader = await cluster.leader()
    const { who, direction } = must(options.cuts[round % options.cuts.length], 'cut')
    const cut = who === 'leader' ? leader : must(cluster.others(leader)[0], 'follower')
    gaps[who].push(
      await servesWithout(cluster, load, cut, () => hosts.cutOff(cluster.nodes.indexOf(cut), direction)),
    )
    await healed(cluster, hosts, load, cut)
  }
  await load.stop()
  await cluster.settled()
  for (const node of cluster.nodes) await load.verify(node, (counter) => counter.mayAdd)
  return {
    ...options,
    acknowledged: load.acknowledged,
    leaderGapMs: summarize(gaps.leader),
    followerGapMs: summarize(gaps.follower),
  }
}

/** Returns the longest pause that clients of the majority saw. */
async function servesWithout(
  cluster: TestCluster,
  load: CounterLoad,
  cut: NodeProcess,
  cutOff: () => Promise<void>,
): Promise<number> {
  const rest = cluster.others(cut)
  load.mark()
  await load.answers(cluster.nodes, ANSWERS_BEFORE)
  await cutOff()
  await until(`${cut.name} to know that it is cut off`, async () => !(await cut.status()).quorum)
  await cluster.leader(rest, cut)
  await refuses(cut)
  await load.moreAnswers(rest, ANSWERS_AFTER)
  const gap = load.gap(rest)
  for (const { key, errors } of load.of(rest)) assert.deepEqual(errors, [], `${key} on the majority side`)
  return gap
}

async function healed(
  cluster: TestCluster,
  hosts: VirtualHosts,
  load: CounterLoad,
  cut: NodeProcess,
): Promise<void> {
  await hosts.heal(cluster.nodes.indexOf(cut))
  await cut.ready()
  load.mark()
  await load.answers(cluster.nodes, ANSWERS_BEFORE)
}

/** It must refuse reads as well as writes, because its data may be stale. */
async function refuses(node: NodeProcess): Promise<void> {
  const refused = [() => node.command('SET', 'cut', '1'), () => node.command('GET', 'cut')]
  for (const command of refused)
    await assert.rejects(command, /MASTERDOWN/, `${node.name} is cut off and answers`)
}
