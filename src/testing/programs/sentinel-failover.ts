/**
 * Sentinel failover test: unmodified clients that know only the Sentinel ports write while the leader is killed,
 * frozen or replaced. Each adds its numbers (client-writer.ts) to a set with its name; a queue library adds a job that
 * does so.
 */
import { replyText } from '../../client/reply.ts'
import { freePorts } from '../free-ports.ts'
import { Violation } from '../node-sim/violation.ts'
import { type ClusterOptions, type TestCluster, withCluster } from '../processes/cluster.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { until } from '../processes/wait.ts'
import { type Application, findApplication, nodeScript, PROGRAMS, ROOT } from './applications.ts'
import { ClientWriter } from './client-writer.ts'

type Writer = ClientWriter<SentinelClient>

export interface SentinelClient extends Application {
  /** The jobs that one fault may lose, because their workers had popped them and got no reply. */
  readonly mayLose?: number
}

export const SENTINEL_CLIENTS: readonly SentinelClient[] = [
  ...['ioredis5', 'ioredis6', 'redis5', 'redis6'].map((name) => ({
    name,
    needs: `${ROOT}node_modules/${name}`,
    ...nodeScript('sentinel-writer.mjs', name),
  })),
  { ...findApplication('rq'), name: 'redis-py', args: [`${PROGRAMS}sentinel_writer.py`] },
  { ...findApplication('sidekiq'), args: [`${PROGRAMS}sentinel_writer.rb`], mayLose: 5 },
  { ...findApplication('bullmq'), ...nodeScript('sentinel-writer.mjs', 'bullmq') },
]

interface LeaderFault {
  begin(leader: NodeProcess): unknown
  /** Called only when every client has recovered. */
  end(leader: NodeProcess): unknown
}

export const LEADER_FAULTS = {
  kill: { begin: (leader) => leader.kill(), end: (leader) => leader.restart() },
  stop: {
    begin: (leader) => leader.signal('SIGTERM'),
    end: (leader) => leader.exited().then(() => leader.restart()),
  },
  transfer: { begin: (leader) => leader.command('KVORUM', 'LEADER', 'TRANSFER'), end: () => {} },
  freeze: { begin: (leader) => leader.signal('SIGSTOP'), end: (leader) => leader.signal('SIGCONT') },
} satisfies Record<string, LeaderFault>

export interface SentinelFailoverOptions {
  readonly clients: readonly SentinelClient[]
  readonly fault: keyof typeof LEADER_FAULTS
  readonly rounds: number
  readonly flags?: ClusterOptions['flags']
  /** Receives a progress message for each round. */
  readonly say?: (text: string) => void
}

export interface SentinelFailoverResult {
  readonly name: string
  /** The longest time between two acknowledgements in each round. */
  readonly pausesMs: readonly number[]
  readonly acknowledged: number
  /** The errors that reached the application. */
  readonly errors: readonly string[]
  /** Acknowledged jobs that never ran; see SentinelClient.mayLose. */
  readonly lost: number
}

/** Throws if a client does not recover, or if an acknowledged write is missing at the end. */
export async function runSentinelFailover(
  options: SentinelFailoverOptions,
): Promise<SentinelFailoverResult[]> {
  const { clients, fault, rounds, flags = {}, say } = options
  const first = await freePorts(3)
  const ports = [first, first + 1, first + 2]
  return withCluster(
    { flags, nodeFlags: ports.map((port) => ({ 'sentinel-port': port })) },
    async (cluster) => {
      const writers = clients.map((client) => new ClientWriter(client, { SENTINELS: ports.join(',') }))
      try {
        for (let round = 1; round <= rounds; round++) {
          await runRound(cluster, writers, LEADER_FAULTS[fault])
          say?.(`Round ${round}: ${writers.map((writer) => writer.lastPause).join(', ')}`)
        }
        for (const writer of writers) writer.stopWriting()
        const leader = await cluster.leader()
        return await Promise.all(writers.map((writer) => verify(writer, leader, rounds)))
      } finally {
        for (const writer of writers) writer.end()
      }
    },
  )
}

async function runRound(cluster: TestCluster, writers: readonly Writer[], fault: LeaderFault): Promise<void> {
  const allWrite = (): Promise<unknown> => Promise.all(writers.map((writer) => writer.progress()))
  await allWrite()
  const leader = await cluster.leader()
  const others = cluster.others(leader)
  for (const writer of writers) writer.beginRound()
  await fault.begin(leader)
  await cluster.leader(others, leader)
  await allWrite()
  for (const writer of writers) writer.endRound()
  await fault.end(leader)
  await cluster.ready()
}

/** Waits, because queued jobs run later. The last one shows that the workers have recovered too. */
async function verify(writer: Writer, node: NodeProcess, rounds: number): Promise<SentinelFailoverResult> {
  const { name, mayLose = 0 } = writer.client
  let missing: string[] = []
  const areStored = async (): Promise<boolean> => {
    const acknowledged = [...writer.acknowledged]
    const members = await node.command('SMEMBERS', name)
    const stored = new Set('items' in members ? members.items.map(replyText) : [])
    missing = acknowledged.filter((number) => !stored.has(number))
    return missing.length <= mayLose * rounds && stored.has(acknowledged.at(-1) ?? '')
  }
  await until(`the writes of ${name}`, areStored).catch((cause: unknown) => {
    throw new Violation(`Acknowledged writes of ${name} are missing: ${missing.join(', ')} (${cause})`)
  })
  const { pausesMs, acknowledged, errors } = writer
  return { name, pausesMs, acknowledged: acknowledged.length, errors, lost: missing.length }
}

/** A Markdown table of the results, followed by the distinct errors. */
export function sentinelReport(results: readonly SentinelFailoverResult[]): string {
  const rows = results.map(({ name, pausesMs, acknowledged, errors, lost }) => {
    const sorted = pausesMs.map(Math.round).sort((a, b) => a - b)
    const cells = [name, sorted[sorted.length >> 1], sorted.at(-1), acknowledged, errors.length, lost]
    return `| ${cells.join(' | ')} |`
  })
  return [
    '| Client | Median pause (ms) | Longest pause (ms) | Acknowledged | Errors | Popped jobs lost |',
    '|---|---|---|---|---|---|',
    ...rows,
    ...results.flatMap(({ name, errors }) => [...new Set(errors)].map((error) => `${name}: ${error}`)),
  ].join('\n')
}
