/** The statistics that `kvorum top` shows for each node between two polls. Unknown values are null, never 0. */
import { type MetricsScrape, observations, quantileMs } from './metrics.ts'
import { lagOf, leaderOf, type MemberSnapshot } from './observer.ts'

export interface NodeStats {
  readonly name: string
  readonly address: string
  /** `down` if the node does not respond, `refuses` if it replies with an error. */
  readonly role: string
  readonly problem: string | null
  readonly lag_entries: number | null
  readonly reads_per_second: number | null
  readonly writes_per_second: number | null
  readonly errors_per_second: number | null
  readonly read_p99_ms: number | null
  readonly write_p50_ms: number | null
  readonly write_p99_ms: number | null
  readonly fsync_p99_ms: number | null
  readonly cpu_percent: number | null
  readonly memory_bytes: number | null
  readonly clients: number | null
  readonly data_bytes: number | null
  readonly disk_free_bytes: number | null
}

export interface TopSample {
  readonly time: string
  readonly leader: string | null
  readonly term: number | null
  readonly keys: number | null
  readonly nodes: readonly NodeStats[]
  /** Command rates summed over all nodes, highest first. */
  readonly commands: readonly { readonly name: string; readonly per_second: number }[]
}

/** Two scrapes of the same node process. */
interface ScrapePair {
  readonly before: MetricsScrape
  readonly now: MetricsScrape
  readonly seconds: number
}

const COMMANDS_SHOWN = 10
/** The command that `top` itself polls with, which is not counted. */
const OWN_COMMAND = 'kvorum|status'
const DURATIONS = 'kvorum_command_duration_seconds'

export function sampleOf(before: readonly MemberSnapshot[], now: readonly MemberSnapshot[]): TopSample {
  const leader = leaderOf(now)
  const status = leader?.status ?? now.find((one) => one.status !== null)?.status
  const spans = now.map((snapshot) => spanOf(before, snapshot))
  return {
    time: new Date().toISOString(),
    // The leader may be unreachable from this machine.
    leader:
      leader?.name ?? now.find((one) => one.status?.quorum && one.status.leader)?.status?.leader ?? null,
    term: status?.term ?? null,
    keys: status?.keyspace.reduce((sum, { keys }) => sum + keys, 0) ?? null,
    nodes: now.map((snapshot, at) => ({ ...stateOf(snapshot, leader), ...ratesOf(spans[at] ?? null) })),
    commands: busiest(spans.filter((span) => span !== null)),
  }
}

/** Also returns null if the node has restarted, which resets its counters. */
function spanOf(
  earlier: readonly MemberSnapshot[],
  { name, metrics: now, atMs }: MemberSnapshot,
): ScrapePair | null {
  const then = earlier.find((one) => one.name === name)
  const startOf = (metrics: MetricsScrape): number | null => metrics.value('process_start_time_seconds')
  if (!then?.metrics || now === null || startOf(then.metrics) !== startOf(now)) return null
  return { before: then.metrics, now, seconds: (atMs - then.atMs) / 1000 }
}

function stateOf(snapshot: MemberSnapshot, leader: MemberSnapshot | undefined) {
  const { name, peer, status, metrics, failure, refuses } = snapshot
  const gauge = (metric: string): number | null => metrics?.value(metric) ?? null
  const stored = ['kvorum_log_bytes', 'kvorum_store_table_bytes'].map(gauge)
  return {
    name,
    address: peer.redisAddress,
    role: status?.role ?? (refuses ? 'refuses' : 'down'),
    problem: failure || status?.reasons.join('; ') || null,
    // The leader's figure for a member that is down stays 0 until something is written.
    lag_entries: status === null && !peer.reachable ? null : lagOf(snapshot, leader),
    memory_bytes: gauge('process_resident_memory_bytes'),
    clients: gauge('kvorum_connections'),
    data_bytes: metrics === null ? null : stored.reduce<number>((sum, bytes) => sum + (bytes ?? 0), 0),
    disk_free_bytes: gauge('kvorum_disk_free_bytes'),
  }
}

function ratesOf(span: ScrapePair | null) {
  const buckets = (name: string, labels = {}) => span?.now.buckets(name, labels, span.before) ?? []
  const [reads, writes] = [buckets(DURATIONS, { kind: 'read' }), buckets(DURATIONS, { kind: 'write' })]
  const rate = (count: number): number | null => (span === null ? null : rounded(count / span.seconds))
  const increase = (name: string, labels = {}): number =>
    (span?.now.value(name, labels) ?? 0) - (span?.before.value(name, labels) ?? 0)
  const ended = (outcome: string): number => increase('kvorum_commands_total', { outcome })
  return {
    reads_per_second: rate(observations(reads)),
    writes_per_second: rate(observations(writes)),
    errors_per_second: rate(ended('failed') + ended('rejected')),
    read_p99_ms: rounded(quantileMs(reads, 0.99)),
    write_p50_ms: rounded(quantileMs(writes, 0.5)),
    write_p99_ms: rounded(quantileMs(writes, 0.99)),
    fsync_p99_ms: rounded(quantileMs(buckets('kvorum_log_sync_duration_seconds'), 0.99)),
    cpu_percent: rate(100 * increase('process_cpu_seconds_total')),
  }
}

function busiest(spans: readonly ScrapePair[]): TopSample['commands'] {
  const rates = new Map<string, number>()
  for (const { before, now, seconds } of spans) {
    for (const { labels, value } of now.series('kvorum_commands_total')) {
      const { command = '' } = labels
      const count = value - (before.value('kvorum_commands_total', labels) ?? 0)
      if (count > 0 && command !== OWN_COMMAND)
        rates.set(command, (rates.get(command) ?? 0) + count / seconds)
    }
  }
  return [...rates]
    .sort((a, b) => b[1] - a[1])
    .slice(0, COMMANDS_SHOWN)
    .map(([name, rate]) => ({ name: name.replace('|', ' '), per_second: rounded(rate) ?? 0 }))
}

function rounded(value: number | null): number | null {
  return value === null ? null : Math.round(value * 100) / 100
}
