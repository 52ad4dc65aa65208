/**
 * Scale-out benchmark (`npm run bench -- --scale-out`): six shards on three nodes and on six, in interleaved runs. It
 * compares the busiest node at equal load, the writes of nodes with a limited CPU, and the cost of tunnels.
 */

import { groupOfOwner } from '../../protocol/shards.ts'
import { withCpuLimit } from '../../testing/processes/cpu-limit.ts'
import { cpuUs } from '../../testing/processes/statistics.ts'
import { interleave } from './interleave.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'
import { runPgbench } from './pgbench.ts'
import { type ClientEntrance, ScaleCluster, SHARDS } from './scale-cluster.ts'
import { STATEMENTS } from './shards-bench.ts'

/** For each node, whose code takes this long to be optimized. */
const WARM_UP_REQUESTS = 8_000
/** For each cluster. A light load has smaller batches than a full one, and thus makes other code hot. */
const PACED_WARM_UP_REQUESTS = 12_000
/** Inserts per second, the rows of each, and the runs per round. Two cores must be enough for six nodes at these. */
const EQUAL_LOADS = [
  [300, 1, 4],
  [60, 100, 1],
] as const
const CPU_SHARE = 0.2
const ENTRANCES = ['any node', 'leader'] as const

/** A title, and the figure of each side. */
type Comparison = readonly [title: string, first: number, second: number]

export async function scaleOutBench(rounds: number, share: number, print: Print): Promise<object[]> {
  const targets: ScaleCluster[] = []
  const rows: Comparison[] = []
  const show = (heads: readonly string[], part: readonly Comparison[]): void => {
    rows.push(...part)
    const cells = part.map(([title, a, b]) => [title, withCommas(a), withCommas(b), (b / a).toFixed(2)])
    printTable([...heads, 'Ratio'], cells, print)
  }
  const ms = 5_000 * share
  const warmUp = (target: ScaleCluster, work: keyof typeof STATEMENTS): Promise<unknown> =>
    target.sql(work, 'any node', { requests: share * WARM_UP_REQUESTS * target.pids.length })
  try {
    for (const size of [3, 6]) targets.push(await ScaleCluster.open(size))
    for (const target of targets) {
      await target.prepare()
      await warmUp(target, 'INSERT')
      await target.sql('INSERT', 'any node', {
        perSecond: EQUAL_LOADS[0][0],
        requests: share * PACED_WARM_UP_REQUESTS,
      })
    }
    for (const [perSecond, rowsEach, runs] of EQUAL_LOADS)
      show(
        [`Busiest node at ${perSecond} × ${rowsEach} inserted rows per second`, '3 nodes', '6 nodes'],
        await equalLoad(targets, [perSecond, rowsEach], runs * rounds, ms),
      )
    await warmUp(targets[1] as ScaleCluster, 'SELECT')
    show(
      ['CPU time of all nodes per statement, µs', 'Local', 'Tunneled'],
      await tunnels(targets[1] as ScaleCluster, rounds, ms),
    )
    for (const target of targets) await target.set(2 * ms)
    const limited = await withCpuLimit(
      targets.flatMap(({ pids }) => pids),
      CPU_SHARE,
      () => saturate(targets, rounds, ms),
    )
    if (limited === null) print('This machine cannot limit the CPU time of a process')
    else show([`Writes per second with ${CPU_SHARE} cores per node`, '3 nodes', '6 nodes'], limited)
  } finally {
    await Promise.all(targets.map(({ cluster }) => cluster.close()))
  }
  return rows
}

async function compare<Side>(
  title: string,
  rounds: number,
  sides: readonly Side[],
  measure: (side: Side) => Promise<number>,
): Promise<Comparison> {
  const results = await interleave(rounds, sides, async (side) => ({ value: await measure(side) }))
  const [first = 0, second = 0] = results.map(([, { value }]) => value)
  return [title, first, second]
}

/**
 * The busiest node is the one with the most CPU time in all runs together. In a single run, it is whichever has flushed
 * a memtable or collected garbage.
 */
async function equalLoad(
  targets: readonly ScaleCluster[],
  [perSecond, rowsEach]: readonly [number, number],
  rounds: number,
  ms: number,
): Promise<Comparison[]> {
  const load = { perSecond, requests: (perSecond * ms) / 1_000 }
  const rows: Comparison[] = []
  for (const entrance of ENTRANCES) {
    const totalsUs = new Map<number, number>()
    for (let round = 0; round <= rounds; round++) {
      // The first round is a warm-up.
      if (round === 1) totalsUs.clear()
      for (const target of targets) {
        const before = target.pids.map((pid) => [pid, cpuUs([pid])] as const)
        await target.sql('INSERT', entrance, load, rowsEach)
        for (const [pid, us] of before) totalsUs.set(pid, (totalsUs.get(pid) ?? 0) + cpuUs([pid]) - us)
      }
    }
    const [three = 0, six = 0] = targets.map(
      ({ pids }) => Math.max(...pids.map((pid) => totalsUs.get(pid) ?? 0)) / (rounds * ms),
    )
    rows.push([`CPU ms per second, clients at ${entrance}`, three, six])
  }
  const fullest = async ({ cluster, written }: ScaleCluster): Promise<number> => {
    const all = await Promise.all(cluster.nodes.map((node) => node.status()))
    return (
      Math.max(...all.map(({ groups }) => groups.reduce((sum, { storeBytes }) => sum + storeBytes, 0))) /
      written
    )
  }
  return [...rows, await compare('Bytes stored per row of the cluster', 1, targets, fullest)]
}

async function tunnels(target: ScaleCluster, rounds: number, ms: number): Promise<Comparison[]> {
  const sides: readonly ClientEntrance[] = ['leader', 'other node']
  const rows: Comparison[] = []
  for (const work of ['INSERT', 'SELECT'] as const) {
    const overHttp = async (entrance: ClientEntrance): Promise<number> => {
      const before = cpuUs(target.pids)
      const { operations } = await target.sql(work, entrance, { ms })
      return (cpuUs(target.pids) - before) / operations
    }
    const overPostgres = async (entrance: ClientEntrance): Promise<number> => {
      const port = Number(
        target.nodesFor(groupOfOwner('root', SHARDS) - 1, entrance)[0]?.options.flags['postgres-port'],
      )
      const conflict = work === 'INSERT' ? ' ON CONFLICT (id) DO UPDATE SET text = excluded.text' : ''
      const script = `\\set id random(1, 10000)\n${STATEMENTS[work].replace('$1', ':id')}${conflict};\n`
      const args = ['-M', 'prepared', '-c', '32', '-t', `${Math.ceil(ms / 15)}`]
      const server = { port, user: 'root', database: 'kvorum', cpuUs: () => cpuUs(target.pids) }
      return (await runPgbench(server, args, script)).serverCpuUs
    }
    rows.push(await compare(`${work} over HTTP`, rounds, sides, overHttp))
    rows.push(await compare(`${work} on the PostgreSQL port`, rounds, sides, overPostgres))
  }
  return rows
}

async function saturate(targets: readonly ScaleCluster[], rounds: number, ms: number): Promise<Comparison[]> {
  const rows: Comparison[] = []
  for (const entrance of ENTRANCES) {
    const rate = async (target: ScaleCluster): Promise<number> =>
      (await target.sql('INSERT', entrance, { ms })).perSecond
    rows.push(await compare(`INSERT, clients at ${entrance}`, rounds, targets, rate))
  }
  return [
    ...rows,
    await compare('Redis Cluster SET', rounds, targets, async (one) => (await one.set(ms)).perSecond),
  ]
}
