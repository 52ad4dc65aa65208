/**
 * Stall scenario (R15): under load, nodes stall for longer than a request may take, as in a paused virtual machine or
 * on a hung host. It stalls the leader, a follower, and then all nodes at once. Pending requests must be answered when
 * the nodes resume: no client sees an error, no connection breaks, and no increment is lost or counted twice.
 */
import assert from 'node:assert/strict'
import { RULE_TIMES, type TestCluster, withCluster } from '../processes/cluster.ts'
import { CounterLoad } from '../processes/counter-load.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { type Summary, summarize } from '../processes/statistics.ts'
import { pause } from '../processes/wait.ts'

/** The hold limit is 5 s. */
const STOPPED_MS = 6_000
const ANSWERS = 20

export interface StallOptions {
  readonly rounds: number
  /** The number of clients over all nodes, a quarter of each kind. */
  readonly clients: number
}

export interface StallReport {
  readonly acknowledged: number
  /** Longest time without a successful write on the stalled nodes, one per stall, in milliseconds. */
  readonly gapMs: Summary
}

export function stalls({ rounds, clients }: StallOptions): Promise<StallReport> {
  return withCluster({ flags: RULE_TIMES }, async (cluster) => {
    const load = await CounterLoad.start(cluster.nodes, clients)
    await load.answers(cluster.nodes, ANSWERS)
    const breaks = new Map(load.clients.map((counter) => [counter, counter.breaks]))
    const gaps: number[] = []
    for (let round = 0; round < rounds; round++) {
      const leader = await cluster.leader()
      gaps.push(await stallNodes(cluster, load, [leader]))
      const next = await cluster.leader()
      gaps.push(await stallNodes(cluster, load, cluster.others(next).slice(0, 1)))
      gaps.push(await stallNodes(cluster, load, cluster.nodes))
    }
    // Check this before stopping the load, because closing a client counts as a break.
    for (const [counter, before] of breaks) {
      const who = `${counter.key} (${counter.kind} at ${counter.node.name})`
      assert.equal(counter.breaks, before, `${who} lost its connection`)
    }
    await load.stop()
    load.assertNoErrors()
    await load.verify(cluster.node(0), (counter) => counter.mayAdd)
    return { acknowledged: load.acknowledged, gapMs: summarize(gaps) }
  })
}

/** Stops and resumes `nodes`, and returns the longest pause that their clients saw. */
async function stallNodes(
  cluster: TestCluster,
  load: CounterLoad,
  nodes: readonly NodeProcess[],
): Promise<number> {
  load.mark()
  await load.answers(nodes, ANSWERS)
  const before = Math.max(...nodes.map((node) => load.answersAt(node)))
  for (const node of nodes) node.signal('SIGSTOP')
  await pause(STOPPED_MS)
  for (const node of nodes) node.signal('SIGCONT')
  await load.answers(nodes, before + ANSWERS)
  await cluster.ready()
  return load.gap(nodes)
}
