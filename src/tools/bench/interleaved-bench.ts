/**
 * Interleaved benchmark (`npm run bench -- --turns OTHER`): compares this build with others. All run at once, and each
 * in turn gets the same load for one second. The speed of a shared machine drifts within half a minute, and
 * interleaving spreads the drift evenly. OTHER is the directory of another built checkout, or `redis` for redis-server
 * with two replicas and WAIT 1 after every write. One load generator drives them all.
 */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { processesOf, type ServerProcesses } from '../../testing/load/costs.ts'
import { openRedisReplicas, WAIT_REQUEST } from '../../testing/load/redis-replicas.ts'
import { openCluster } from '../../testing/processes/cluster.ts'
import { ENTRY } from '../../testing/processes/node-process.ts'
import { machineInfo, summarize } from '../../testing/processes/statistics.ts'
import { findRedisServer } from '../../testing/redis-server.ts'
import { medians } from './interleave.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'
import { type MeasuredStats, measuredLoad } from './measured-load.ts'

const KEYS = 100_000
const OURS = 'this build'

type Work = `${'SET' | 'GET' | 'Mix'}${'' | ' at a follower'}`

interface Shape {
  readonly work: Work
  readonly connections: number
}

const SHAPES: readonly Shape[] = [
  { work: 'SET', connections: 1 },
  { work: 'SET', connections: 256 },
  { work: 'SET', connections: 64 },
  { work: 'SET at a follower', connections: 64 },
  { work: 'SET at a follower', connections: 1 },
  { work: 'GET', connections: 64 },
  { work: 'GET at a follower', connections: 64 },
  { work: 'Mix', connections: 64 },
  { work: 'Mix at a follower', connections: 64 },
  { work: 'Mix at a follower', connections: 4 },
]
/** Warm-up rounds. Code that runs once per entry is compiled only after about 5 000 entries. */
const WARM_UPS = 6

/** The current target of a load. */
interface Target extends ServerProcesses {
  readonly port: number
}

interface Competitor {
  readonly name: string
  /** A command that is sent after every write and adds one reply. */
  readonly suffix: string
  /** Returns null if this competitor cannot run the workload. */
  target(work: Work): Promise<Target | null>
  close(): Promise<void>
}

/** Medians of all rounds. */
export interface InterleavedRow extends Shape, MeasuredStats {
  readonly target: string
  /** This build's result divided by the target's, in the same round. */
  readonly rateRatio: number
  readonly p99Ratio: number
  readonly cpuRatio: number
  /** The rate of each round. */
  readonly rounds: readonly number[]
  readonly load1: number
}

export interface InterleavedOptions {
  readonly others: readonly string[]
  readonly rounds: number
  /** Duration of one run. */
  readonly ms: number
}

export async function interleavedBench(
  { others, rounds, ms }: InterleavedOptions,
  print: Print,
): Promise<InterleavedRow[]> {
  const competitors: Competitor[] = []
  try {
    competitors.push(await kvorum(OURS, ENTRY))
    for (const other of others) competitors.push(await competitor(other))
    // Indexed by shape, competitor and round.
    const samples = SHAPES.map(() => competitors.map((): MeasuredStats[] => []))
    for (let round = 1 - WARM_UPS; round <= rounds; round++) {
      for (const [s, shape] of SHAPES.entries()) {
        for (const [c, one] of competitors.entries()) {
          const found = await measure(one, shape, ms)
          if (found !== null && round > 0) samples[s]?.[c]?.push(found)
        }
      }
      if (round > 0) print(`round ${round} of ${rounds} (load ${machineInfo().load1})`)
    }
    const rows = SHAPES.flatMap((shape, s) =>
      competitors.flatMap(({ name }, c) => rowOf(name, shape, samples[s]?.[c] ?? [], samples[s]?.[0] ?? [])),
    )
    report(rows, print)
    return rows
  } finally {
    await Promise.all(competitors.map((one) => one.close()))
  }
}

/** `name` is the argument from the command line. */
async function competitor(name: string): Promise<Competitor> {
  if (name === 'redis') {
    assert.ok(findRedisServer() !== null, 'redis-server is not installed')
    return redis()
  }
  return kvorum(name, entryOf(name))
}

/** The entry point of the nodes of another built checkout. */
export function entryOf(checkout: string): string {
  // Releases up to cluster version 18 compile their tests into dist/.
  const entry = ['src', 'dist']
    .map((folder) => join(resolve(checkout), folder, 'testing', 'processes', 'node-main.js'))
    .find((path) => existsSync(path))
  const isBuilt = existsSync(join(checkout, 'dist', 'program', 'main.js'))
  assert.ok(entry !== undefined && isBuilt, `${checkout} is not a built checkout`)
  return entry
}

async function kvorum(name: string, entry: string): Promise<Competitor> {
  const cluster = await openCluster({ entry })
  return {
    name,
    suffix: '',
    target: async (work) => {
      const leader = await cluster.leader()
      const nodes = [leader, ...cluster.others(leader)]
      const asked = work.endsWith('follower') ? nodes[1] : leader
      return { ...processesOf(nodes), port: asked?.options.redisPort ?? 0 }
    },
    close: () => cluster.close(),
  }
}

/** Reads are not compared: Redis serves them from one server, which may no longer be the primary. */
async function redis(): Promise<Competitor> {
  const { servers, close } = await openRedisReplicas()
  const target = { pids: servers.map(({ pid }) => pid), httpPorts: [], port: servers[0]?.port ?? 0 }
  return {
    name: 'Redis, WAIT 1',
    suffix: WAIT_REQUEST,
    target: (work) => Promise.resolve(work === 'SET' ? target : null),
    close,
  }
}

async function measure(
  one: Competitor,
  { work, connections }: Shape,
  ms: number,
): Promise<MeasuredStats | null> {
  const target = await one.target(work)
  if (target === null) return null
  const operation = work.startsWith('GET') ? 'get' : work.startsWith('SET') ? 'set' : 'mix'
  const { port } = target
  return measuredLoad(target, { operation, port, connections, ms, keys: KEYS, suffix: one.suffix })
}

function rowOf(
  target: string,
  shape: Shape,
  samples: readonly MeasuredStats[],
  ours: readonly MeasuredStats[],
): InterleavedRow[] {
  if (samples.length === 0) return []
  const ratio = (name: 'perSecond' | 'p99Ms' | 'cpuUs'): number =>
    summarize(samples.map((sample, round) => (ours[round]?.[name] ?? 0) / sample[name])).median
  return [
    {
      target,
      ...shape,
      ...medians(samples),
      rateRatio: ratio('perSecond'),
      p99Ratio: ratio('p99Ms'),
      cpuRatio: ratio('cpuUs'),
      rounds: samples.map(({ perSecond }) => perSecond),
      load1: machineInfo().load1,
    },
  ]
}

function report(rows: readonly InterleavedRow[], print: Print): void {
  const head = [
    '',
    'connections',
    '',
    'rate',
    'p50, p99 ms',
    "CPU us (leader's main thread)",
    'commands per entry',
  ]
  const ratiosOf = (row: InterleavedRow): string => {
    const ratios = [row.rateRatio, row.p99Ratio, row.cpuRatio].map((ratio) => `× ${ratio.toFixed(2)}`)
    if (row.target !== OURS) return ratios.join(', ')
    const atLeader = rows.find(({ work, connections }) => work === 'SET' && connections === row.connections)
    return row.work === 'SET at a follower' && atLeader !== undefined
      ? `${(row.perSecond / atLeader.perSecond).toFixed(2)} of the leader's rate`
      : ''
  }
  const cells = rows.map((row) => [
    row.work,
    String(row.connections),
    row.target,
    `${withCommas(row.perSecond)}/s`,
    `${row.p50Ms}, ${row.p99Ms}`,
    `${row.cpuUs} (${row.mainUs})`,
    row.entryCommands === 0 ? '' : String(row.entryCommands),
    ratiosOf(row),
  ])
  printTable([...head, `${OURS} relative to it: rate, p99, CPU`], cells, print)
}
