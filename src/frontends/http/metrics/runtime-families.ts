/** Metrics of the Node.js process, under the standard names of Prometheus clients. */

import { memoryParts } from '../../commands/memory-parts.ts'
import { openFilesLimit } from '../../stats/runtime-monitor.ts'
import { counter, gauge, gauges, histograms, type MetricFamily } from './family.ts'

const fileLimit = openFilesLimit()

export const runtimeFamilies: readonly MetricFamily[] = [
  gauges(
    'kvorum_build_info',
    'Versions of Kvorum and Node.js, as labels.',
    ['version', 'node_version'],
    ({ status }) => [[[status.version, process.version], 1]],
  ),
  gauges(
    'kvorum_node_info',
    'Identity of this node and its cluster, as labels.',
    ['node', 'cluster_id'],
    ({ status }) => [[[status.name, status.clusterId], 1]],
  ),
  gauge(
    'kvorum_tls_certificate_expiry_timestamp_seconds',
    "Expiry time of this node's TLS certificate, as a Unix timestamp. Absent without TLS.",
    ({ frontend }) => frontend.certificateEndsMs() / 1000,
  ),
  counter('process_cpu_seconds_total', 'Total user and system CPU time.', () => {
    const { user, system } = process.cpuUsage()
    return (user + system) / 1e6
  }),
  counter('process_cpu_user_seconds_total', 'User CPU time.', () => process.cpuUsage().user / 1e6),
  counter('process_cpu_system_seconds_total', 'System CPU time.', () => process.cpuUsage().system / 1e6),
  gauge('process_resident_memory_bytes', 'Resident memory.', () => process.memoryUsage.rss()),
  gauges(
    'kvorum_memory_bytes',
    'Resident memory, by use (see docs/operations/sizing.md).',
    ['part'],
    ({ frontend, status, measured }) =>
      memoryParts(frontend, status, measured, process.memoryUsage.rss()).map(
        ([part, bytes]) => [[part], bytes] as const,
      ),
  ),
  gauge('process_start_time_seconds', 'Start time of the process, as a Unix timestamp.', ({ frontend }) => {
    return Math.round(frontend.clock.wallMs() / 1000 - process.uptime())
  }),
  gauge(
    'process_open_fds',
    'Open file descriptors. Absent if the operating system does not report them.',
    ({ openFiles }) => {
      return openFiles ?? Number.NaN
    },
  ),
  gauge(
    'process_max_fds',
    'Limit on open file descriptors. Absent if the operating system does not report it.',
    () => fileLimit,
  ),
  gauge('nodejs_heap_size_used_bytes', 'Heap in use.', () => process.memoryUsage().heapUsed),
  gauge('nodejs_heap_size_total_bytes', 'Heap reserved.', () => process.memoryUsage().heapTotal),
  gauge('nodejs_external_memory_bytes', 'Buffers outside the heap.', () => process.memoryUsage().external),
  gauge('nodejs_eventloop_lag_seconds', 'Latest sample of the event-loop delay.', ({ frontend }) => {
    return frontend.runtime.lastDelaySeconds
  }),
  histograms(
    'kvorum_event_loop_delay_seconds',
    'Event-loop delay, sampled every 100 ms.',
    [],
    ({ frontend }) => [[[], frontend.runtime.loopDelay]],
  ),
  histograms(
    'nodejs_gc_duration_seconds',
    'Duration of garbage collections, by kind.',
    ['kind'],
    ({ frontend }) =>
      [...frontend.runtime.collections].map(([kind, histogram]) => [[kind], histogram] as const),
  ),
]
