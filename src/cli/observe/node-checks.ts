/** Per-node checks of `kvorum doctor`. The thresholds match deploy/prometheus/alerts.yml. */

import { bytesText } from '../../lib/bytes-text.ts'
import { counted } from '../../lib/counted.ts'
import { isLoopbackHost } from '../../lib/host-port.ts'
import { shellQuote } from '../shell-quote.ts'
import {
  type DoctorCheck,
  fail,
  LEADER_CHECKS,
  type MeasuredNode,
  perNodeCheck,
  unchecked,
  warn,
} from './findings.ts'
import { largestCheck } from './largest-objects.ts'
import { observations, quantileMs, slowerThan } from './metrics.ts'

const SYNCS = 'kvorum_log_sync_duration_seconds'
const DELAYS = 'kvorum_event_loop_delay_seconds'
const EXPIRY = 'kvorum_tls_certificate_expiry_timestamp_seconds'
const SYNC_SECONDS = { slow: 0.5, verySlow: 1 }
const DELAY_SECONDS = 0.1
/** Fewer slow observations than this are ignored, because every startup has some. */
const SLOW_COUNT = 5
const SKEW_SECONDS = 1
const USAGE_WARNING_SHARE = 0.9
/** Warns earlier than the alert, because the alert is evaluated continuously and `doctor` only occasionally. */
const CERTIFICATE_DAYS = 30
const DAY_MS = 86_400_000
/** Readiness checks that other `doctor` checks report. */
const REPORTED_ELSEWHERE = new Set([...LEADER_CHECKS, 'data', 'applied', 'shards'])

const readiness = perNodeCheck(
  ({ name, peer, status, metrics }) => {
    if ((metrics.value('kvorum_damaged_places') ?? 0) > 0) {
      const replace = ['kvorum node replace', ...[name, name, peer.member.peerAddress].map(shellQuote)].join(
        ' ',
      )
      return fail(
        'data files are damaged',
        `Start the node with an empty data directory, then run ${replace}. If it is the only node, restore a backup`,
        'KvorumDataDamaged',
      )
    }
    const failed = status.checks.filter(
      ({ name, failure }) => failure !== null && !REPORTED_ELSEWHERE.has(name),
    )
    const why = failed.map(({ name, failure }) => `${name}: ${failure}`).join('; ')
    return why === ''
      ? null
      : fail(why, 'Check the log of the node. The runbook explains each readiness check', 'KvorumNotReady')
  },
  () => 'no damage is reported, and the Raft logs are writable',
)

const disk = perNodeCheck(
  ({ status, metrics }) => {
    const free = metrics.value('kvorum_disk_free_bytes')
    const remedy =
      'Enlarge the file system, or delete data: system.sizes lists it by size. Never delete files from the data directory'
    const state = status.space === 'low' ? 'low' : 'exhausted'
    const message = `disk space is ${state} (${bytesText(free ?? 0)} free); writes that add data are rejected`
    if (status.space === 'ok') return free === null ? unchecked('free disk space is unknown') : null
    return status.space === 'low'
      ? warn(message, remedy, 'KvorumDiskLow')
      : fail(message, remedy, 'KvorumDiskFull')
  },
  (nodes) => `at least ${bytesText(Math.min(...gauges(nodes, 'kvorum_disk_free_bytes')))} free`,
)

const fsync = perNodeCheck(
  (node) => {
    const remedy = 'Move other workloads off its disk, or move the data directory to a faster disk'
    const hanging = node.metrics.value('kvorum_log_sync_age_seconds') ?? 0
    if (hanging > SYNC_SECONDS.verySlow)
      return fail(`an fsync has been running for ${hanging.toFixed(1)} s`, remedy, 'KvorumVerySlowLogSync')
    const verySlow = slowness(node, SYNCS, SYNC_SECONDS.verySlow)
    if (verySlow !== null) return fail(`slow log fsyncs: ${verySlow}`, remedy, 'KvorumVerySlowLogSync')
    const slow = slowness(node, SYNCS, SYNC_SECONDS.slow)
    return slow === null ? null : warn(`slow log fsyncs: ${slow}`, remedy, 'KvorumSlowLogSync')
  },
  (nodes) => `${worstText(nodes, SYNCS)} (warns if fsyncs repeatedly exceed ${SYNC_SECONDS.slow * 1000} ms)`,
)

const eventLoop = perNodeCheck(
  (node) => {
    const slow = slowness(node, DELAYS, DELAY_SECONDS)
    const remedy = 'Give the node a dedicated CPU core, and look for slow commands with kvorum -- SLOWLOG GET'
    return slow === null ? null : warn(`slow event-loop iterations: ${slow}`, remedy, 'KvorumEventLoopSlow')
  },
  (nodes) => worstText(nodes, DELAYS),
)

/** Reports if over 1% of observations since startup were slow, or over half of those between the two samples. */
function slowness({ metrics, earlier }: MeasuredNode, name: string, seconds: number): string | null {
  const spans = [
    { buckets: metrics.buckets(name), share: 0.01, least: SLOW_COUNT, when: 'since the node started' },
    {
      buckets: metrics.buckets(name, {}, earlier ?? metrics),
      share: 0.5,
      least: 1,
      when: 'during this check',
    },
  ]
  for (const { buckets, share, least, when } of spans) {
    const [slow, all] = [slowerThan(buckets, seconds), observations(buckets)]
    if (slow >= least && slow > share * all)
      return `${slow} of ${all} took more than ${seconds * 1000} ms ${when}`
  }
  return null
}

function worstText(nodes: readonly MeasuredNode[], name: string): string {
  const worst = (share: number): string =>
    Math.max(...nodes.map(({ metrics }) => quantileMs(metrics.buckets(name), share) ?? 0)).toFixed(1)
  return `p50 ${worst(0.5)} ms, p99 ${worst(0.99)} ms on the slowest node`
}

const clocks = perNodeCheck(
  ({ metrics, clockOffsetMs }) => {
    const skew = metrics.value('kvorum_clock_skew_seconds') ?? 0
    const off = (seconds: number): string =>
      `${Math.abs(seconds).toFixed(1)} s ${seconds > 0 ? 'ahead of' : 'behind'}`
    const remedy = 'Fix time synchronization (timedatectl, chronyc tracking). No restart is needed'
    if (Math.abs(skew) > SKEW_SECONDS)
      return warn(`its clock is ${off(skew)} the cluster`, remedy, 'KvorumClockSkew')
    const outageDays = Math.floor(((metrics.value('kvorum_uncounted_outage_seconds') ?? 0) * 1000) / DAY_MS)
    if (outageDays > 0) {
      return warn(
        `an outage or clock jump of ${outageDays} days was not counted, so cluster time resumed from the last write`,
        'Check the system date. If it is correct, delete the sessions and keys that should have expired. ' +
          '--confirm-outage-until works only at the first start after an outage',
      )
    }
    if (clockOffsetMs instanceof Error) return unchecked(clockOffsetMs.message)
    if (Math.abs(clockOffsetMs) <= SKEW_SECONDS * 1000) return null
    return warn(
      `its clock is ${off(clockOffsetMs / 1000)} this machine, so one of the two clocks is wrong`,
      remedy,
      'KvorumClockSkew',
    )
  },
  () => `clocks are within ${SKEW_SECONDS} s of the cluster and of this machine`,
)

/** Builds a check of a limited resource. */
function usage(
  what: string,
  [used, limit]: readonly [string, string],
  remedy: string,
  runbook: string,
): DoctorCheck {
  const shareOf = ({ metrics }: MeasuredNode): number =>
    (metrics.value(used) ?? Number.NaN) / (metrics.value(limit) ?? Number.NaN)
  const text = (share: number): string => `${Math.ceil(share * 100)}% of ${what} in use`
  return perNodeCheck(
    (node) => {
      if (Number.isNaN(shareOf(node))) return unchecked('the operating system does not report this value')
      return shareOf(node) > USAGE_WARNING_SHARE ? warn(text(shareOf(node)), remedy, runbook) : null
    },
    (nodes) => `at most ${text(Math.max(...nodes.map(shareOf)))}`,
  )
}

const certificates = perNodeCheck(
  ({ name, metrics }, { nowMs }) => {
    const days = ((metrics.value(EXPIRY) ?? Number.POSITIVE_INFINITY) * 1000 - nowMs) / DAY_MS
    const remedy = `Run kvorum cert node ${shellQuote(name)} --renew, replace the old file, and send SIGHUP to the node`
    if (days <= 0) return fail('the certificate has expired', remedy, 'KvorumCertificateExpires')
    return days > CERTIFICATE_DAYS
      ? null
      : warn(
          `the certificate expires within ${counted(Math.ceil(days), 'day')}`,
          remedy,
          'KvorumCertificateExpires',
        )
  },
  (nodes) => {
    const ends = gauges(nodes, EXPIRY)
    return ends.length === 0
      ? 'no certificates are in use'
      : `valid until ${new Date(Math.min(...ends) * 1000).toISOString().slice(0, 10)}`
  },
)

const password = perNodeCheck(
  ({ access }) => {
    if (access instanceof Error) return unchecked(access.message)
    if (access.hasPassword || access.refusesStrangers || isLoopbackHost(access.bind)) return null
    const message = `listens on ${access.bind} without a password, so anyone who can connect has full access`
    return fail(message, 'Start every node with --password and --cluster-secret, and without --insecure')
  },
  (nodes) =>
    nodes.every(({ access }) => !(access instanceof Error) && access.hasPassword)
      ? 'a password is set'
      : 'no password is set, so only clients on the same machine are accepted',
)

function gauges(nodes: readonly MeasuredNode[], name: string): number[] {
  return nodes.flatMap(({ metrics }) => metrics.value(name) ?? [])
}

/** The checks by name, in report order. */
export const nodeChecks: Readonly<Record<string, DoctorCheck>> = {
  nodes: readiness,
  'disk space': disk,
  largest: largestCheck,
  fsync,
  'event loop': eventLoop,
  clocks,
  memory: usage(
    "the machine's memory",
    ['process_resident_memory_bytes', 'redis_total_system_memory_bytes'],
    "Set --memory to at most 75% of the machine's memory",
    'KvorumMemoryHigh',
  ),
  'open files': usage(
    'the open file limit',
    ['process_open_fds', 'process_max_fds'],
    'Raise the limit to a few thousand more than --max-clients (ulimit -n, or LimitNOFILE= in systemd)',
    'KvorumOpenFilesHigh',
  ),
  connections: usage(
    '--max-clients',
    ['redis_connected_clients', 'redis_config_maxclients'],
    'Spread clients across the nodes, use connection pools, or raise --max-clients',
    'KvorumConnectionsHigh',
  ),
  certificates,
  password,
}
