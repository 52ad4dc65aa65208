/** Per-node checks of `kvorum doctor`. The thresholds match deploy/prometheus/alerts.yml. */
import { isLoopbackHost } from '../../lib/host-port.ts'
import { bytesText, counted } from '../progress.ts'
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
const REPORTED_ELSEWHERE = new Set([...LEADER_CHECKS, 'data', 'applied'])

const readiness = perNodeCheck(
  ({ name, peer, status, metrics }) => {
    if ((metrics.value('kvorum_damaged_places') ?? 0) > 0) {
      const replace = ['kvorum node replace', ...[name, name, peer.member.peerAddress].map(shellQuote)].join(
        ' ',
      )
      return fail(
        'files are damaged',
        `Start it with an empty folder, then ${replace}; without others restore a backup`,
        'KvorumDataDamaged',
      )
    }
    const failed = status.checks.filter(
      ({ name, failure }) => failure !== null && !REPORTED_ELSEWHERE.has(name),
    )
    const why = failed.map(({ name, failure }) => `${name}: ${failure}`).join('; ')
    return why === ''
      ? null
      : fail(why, 'Its log says more, and the runbook what each of these means', 'KvorumNotReady')
  },
  () => 'no damage is known, and the logs can be written',
)

const disk = perNodeCheck(
  ({ status, metrics }) => {
    const free = metrics.value('kvorum_disk_free_bytes')
    const remedy = 'Grow the filesystem or delete keys; never remove files of the data folder'
    const message = `it is ${status.space}, with ${bytesText(free ?? 0)} free: writes that grow data are refused`
    if (status.space === 'ok') return free === null ? unchecked('its free space is not known') : null
    return status.space === 'low'
      ? warn(message, remedy, 'KvorumDiskLow')
      : fail(message, remedy, 'KvorumDiskFull')
  },
  (nodes) => `${bytesText(Math.min(...gauges(nodes, 'kvorum_disk_free_bytes')))} free at least`,
)

const fsync = perNodeCheck(
  (node) => {
    const remedy = 'Move what competes for its disk, or the data folder to a faster one'
    const hanging = node.metrics.value('kvorum_log_sync_age_seconds') ?? 0
    if (hanging > SYNC_SECONDS.verySlow)
      return fail(`a sync has been under way for ${hanging.toFixed(1)} s`, remedy, 'KvorumVerySlowLogSync')
    const verySlow = slowness(node, SYNCS, SYNC_SECONDS.verySlow)
    if (verySlow !== null) return fail(`of the syncs of its log ${verySlow}`, remedy, 'KvorumVerySlowLogSync')
    const slow = slowness(node, SYNCS, SYNC_SECONDS.slow)
    return slow === null ? null : warn(`of the syncs of its log ${slow}`, remedy, 'KvorumSlowLogSync')
  },
  (nodes) => worstText(nodes, SYNCS),
)

const eventLoop = perNodeCheck(
  (node) => {
    const slow = slowness(node, DELAYS, DELAY_SECONDS)
    const remedy = 'Give it a processor of its own; kvorum -- SLOWLOG GET names slow commands'
    return slow === null ? null : warn(`of its turns ${slow}`, remedy, 'KvorumEventLoopSlow')
  },
  (nodes) => worstText(nodes, DELAYS),
)

/** Reports if over 1% of observations since startup were slow, or over half of those between the two samples. */
function slowness({ metrics, earlier }: MeasuredNode, name: string, seconds: number): string | null {
  const spans = [
    { buckets: metrics.buckets(name), share: 0.01, least: SLOW_COUNT, when: 'since it started' },
    { buckets: metrics.buckets(name, {}, earlier ?? metrics), share: 0.5, least: 1, when: 'just now' },
  ]
  for (const { buckets, share, least, when } of spans) {
    const [slow, all] = [slowerThan(buckets, seconds), observations(buckets)]
    if (slow >= least && slow > share * all)
      return `${slow} in ${all} took more than ${seconds * 1000} ms ${when}`
  }
  return null
}

function worstText(nodes: readonly MeasuredNode[], name: string): string {
  const worst = (share: number): string =>
    Math.max(...nodes.map(({ metrics }) => quantileMs(metrics.buckets(name), share) ?? 0)).toFixed(1)
  return `p50 ${worst(0.5)} ms, p99 ${worst(0.99)} ms at most`
}

const clocks = perNodeCheck(
  ({ metrics, clockOffsetMs }) => {
    const skew = metrics.value('kvorum_clock_skew_seconds') ?? 0
    const off = (seconds: number): string =>
      `${Math.abs(seconds).toFixed(1)} s ${seconds > 0 ? 'ahead of' : 'behind'}`
    const remedy = 'Repair the time synchronization (timedatectl, chronyc tracking); nothing needs a restart'
    if (Math.abs(skew) > SKEW_SECONDS)
      return warn(`it is ${off(skew)} the cluster`, remedy, 'KvorumClockSkew')
    const outageDays = Math.floor(((metrics.value('kvorum_uncounted_outage_seconds') ?? 0) * 1000) / DAY_MS)
    if (outageDays > 0) {
      return warn(
        `an outage of ${outageDays} days was not counted (or the clocks jumped by as much): time resumed at the last write`,
        'Check the date. If it is right, delete the sessions and keys that should have expired; ' +
          '--confirm-outage-until works only at the first start after an outage',
      )
    }
    if (clockOffsetMs instanceof Error) return unchecked(clockOffsetMs.message)
    if (Math.abs(clockOffsetMs) <= SKEW_SECONDS * 1000) return null
    return warn(
      `it is ${off(clockOffsetMs / 1000)} this machine: one of the two is wrong`,
      remedy,
      'KvorumClockSkew',
    )
  },
  () => `within ${SKEW_SECONDS} s of the cluster and of this machine`,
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
  const text = (share: number): string => `${Math.ceil(share * 100)} % of ${what} in use`
  return perNodeCheck(
    (node) => {
      if (Number.isNaN(shareOf(node))) return unchecked('its system does not tell')
      return shareOf(node) > USAGE_WARNING_SHARE ? warn(text(shareOf(node)), remedy, runbook) : null
    },
    (nodes) => `${text(Math.max(...nodes.map(shareOf)))} at most`,
  )
}

const certificates = perNodeCheck(
  ({ name, metrics }, { nowMs }) => {
    const days = ((metrics.value(EXPIRY) ?? Number.POSITIVE_INFINITY) * 1000 - nowMs) / DAY_MS
    const remedy = `kvorum cert node ${shellQuote(name)} --renew, replace the old file, and kill -HUP the node`
    if (days <= 0) return fail('it has expired', remedy, 'KvorumCertificateExpires')
    return days > CERTIFICATE_DAYS
      ? null
      : warn(`it expires within ${counted(Math.ceil(days), 'day')}`, remedy, 'KvorumCertificateExpires')
  },
  (nodes) => {
    const ends = gauges(nodes, EXPIRY)
    return ends.length === 0
      ? 'none is in use'
      : `valid until ${new Date(Math.min(...ends) * 1000).toISOString().slice(0, 10)}`
  },
)

const password = perNodeCheck(
  ({ access }) => {
    if (access instanceof Error) return unchecked(access.message)
    if (access.hasPassword || access.refusesStrangers || isLoopbackHost(access.bind)) return null
    const message = `it listens at ${access.bind} without one: whoever can connect may do everything`
    return fail(message, 'Start every node with --password and --cluster-secret, and without --insecure')
  },
  (nodes) =>
    nodes.every(({ access }) => !(access instanceof Error) && access.hasPassword)
      ? 'one is set'
      : 'none is set, and only programs on the same machine are served',
)

function gauges(nodes: readonly MeasuredNode[], name: string): number[] {
  return nodes.flatMap(({ metrics }) => metrics.value(name) ?? [])
}

/** The checks by name, in report order. */
export const nodeChecks: Readonly<Record<string, DoctorCheck>> = {
  nodes: readiness,
  'disk space': disk,
  fsync,
  'event loop': eventLoop,
  clocks,
  memory: usage(
    "the machine's memory",
    ['process_resident_memory_bytes', 'redis_total_system_memory_bytes'],
    'Set --memory to three quarters of it, or less',
    'KvorumMemoryHigh',
  ),
  'open files': usage(
    'the limit',
    ['process_open_fds', 'process_max_fds'],
    'Raise it above --max-clients and some thousands: ulimit -n, LimitNOFILE=',
    'KvorumOpenFilesHigh',
  ),
  connections: usage(
    '--max-clients',
    ['redis_connected_clients', 'redis_config_maxclients'],
    'Spread clients over the nodes, use pools, or raise it',
    'KvorumConnectionsHigh',
  ),
  certificates,
  password,
}
