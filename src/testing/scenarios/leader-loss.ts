/**
 * Leader failure scenario: once per round the leader is killed, frozen or shut down under load. Clients of the other
 * nodes must notice no more than a pause, and no increment may be lost or counted twice.
 */
import assert from 'node:assert/strict'
import type { ClientLoad } from '../processes/client-load.ts'
import { NO_REFUSALS, type TestCluster, withCluster } from '../processes/cluster.ts'
import { CounterLoad } from '../processes/counter-load.ts'
import { LiveCopy } from '../processes/live-copy.ts'
import { SqlLoad } from '../processes/sql-load.ts'
import { machineInfo, type Summary, summarize } from '../processes/statistics.ts'
import { throttled } from '../processes/throttle.ts'

export interface LeaderLossOptions {
  readonly signal: 'SIGKILL' | 'SIGSTOP' | 'SIGTERM'
  readonly rounds: number
  /** The number of clients over all nodes, a quarter of each kind. */
  readonly clients: number
}

export interface LossReport {
  readonly rounds: number
  readonly clients: number
  readonly acknowledged: number
  /** Longest time without a successful write at the surviving nodes, one per round, in milliseconds. */
  readonly gapMs: Summary
  readonly machine: { readonly cores: number; readonly load1: number }
}

export interface LeaderLossReport extends LossReport {
  readonly signal: string
  /** Increments counted beyond the acknowledged ones, all from clients of failed nodes. */
  readonly resent: number
}

const COPIED = ['accounts', 'counters', 'transfers']
/** Replies from every surviving node that show that the service is available. */
const ANSWERS_BEFORE = 5
const ANSWERS_AFTER = 20
/** In one of this many rounds, the former leader must catch up while the clients run at full speed. */
const FULL_LOAD_EVERY = 4

export function leaderLoss(options: LeaderLossOptions): Promise<LeaderLossReport> {
  return withCluster({ flags: NO_REFUSALS }, async (cluster) => {
    const load = await CounterLoad.start(cluster.nodes, options.clients)
    const report = await loseLeaders(cluster, load, options)
    return { ...report, signal: options.signal, resent: await verify(cluster, load, options.signal) }
  })
}

/**
 * The same with SIGKILL and SQL clients, whose retries never count twice. Meanwhile live queries on every node maintain
 * copies of the tables, which must finally match every node.
 */
export function sqlLeaderLoss(options: Omit<LeaderLossOptions, 'signal'>): Promise<LossReport> {
  return withCluster({ flags: { ...NO_REFUSALS, 'sql-timeout': 100_000 } }, async (cluster) => {
    const load = await SqlLoad.start(cluster.nodes, options.clients)
    const copies = cluster.nodes.flatMap((_node, at) =>
      COPIED.map((table) => new LiveCopy(cluster.nodes, at, `load.${table}`)),
    )
    const report = await loseLeaders(cluster, load, { ...options, signal: 'SIGKILL' })
    await cluster.settled()
    await load.verify(cluster.nodes)
    for (const copy of copies) for (const node of cluster.nodes) await copy.equals(node)
    for (const copy of copies) copy.close()
    assert(
      copies.some(({ resumed }) => resumed > 0),
      'a copy was kept at a killed leader',
    )
    return report
  })
}

/** Runs all rounds, then stops the clients. */
async function loseLeaders(
  cluster: TestCluster,
  load: ClientLoad,
  { rounds, clients, signal }: LeaderLossOptions,
): Promise<LossReport> {
  const gaps: number[] = []
  const { load1 } = machineInfo()
  for (let round = 0; round < rounds; round++) gaps.push(await loseLeader(cluster, load, signal, round))
  await load.stop()
  const { acknowledged } = load
  return { rounds, clients, acknowledged, gapMs: summarize(gaps), machine: { ...machineInfo(), load1 } }
}

/** Runs one round and returns the longest pause that clients of the survivors saw. */
async function loseLeader(
  cluster: TestCluster,
  load: ClientLoad,
  signal: LeaderLossOptions['signal'],
  round: number,
): Promise<number> {
  const leader = await cluster.leader()
  const survivors = cluster.others(leader)
  load.mark()
  await load.answers(survivors, ANSWERS_BEFORE)
  const affected = new Map(load.of(survivors).map((counter) => [counter, counter.breaks]))
  leader.signal(signal)
  if (signal === 'SIGSTOP') await cluster.leader(survivors, leader)
  else await leader.exited()
  await load.moreAnswers(survivors, ANSWERS_AFTER)
  const gap = load.gap(survivors)
  for (const [counter, breaks] of affected) {
    assert.equal(counter.breaks, breaks, `${counter.key} (${counter.kind}) of a survivor lost its connection`)
    assert.deepEqual(counter.errors, [], `${counter.key} (${counter.kind}) of a survivor saw an error`)
  }
  if (signal === 'SIGSTOP') leader.signal('SIGCONT')
  else if (round % FULL_LOAD_EVERY === 0) leader.start()
  else await throttled(() => leader.restart())
  await leader.ready()
  load.mark()
  await load.answers([leader], ANSWERS_BEFORE)
  return gap
}

/** Compares every counter with its acknowledged increments and returns the total excess. */
function verify(cluster: TestCluster, load: CounterLoad, signal: NodeJS.Signals): Promise<number> {
  // Only the clients of a frozen node may get an unknown outcome.
  if (signal !== 'SIGSTOP') load.assertNoErrors()
  // R17: a node that shuts down answers what it has read and does not execute what it has not read.
  return load.verify(cluster.node(0), (counter) => (signal === 'SIGTERM' ? 0 : counter.mayAdd))
}
