/** Metrics of the frontends: connections, commands, errors and HTTP requests. */

import type { FrontendContext } from '../../context.ts'
import {
  counter,
  counters,
  gauge,
  gauges,
  histograms,
  type MetricFamily,
  type MetricSample,
  type Scrape,
} from './family.ts'

export const frontendFamilies: readonly MetricFamily[] = [
  gauge(
    'kvorum_connections',
    'Open client connections, across all ports and protocols.',
    ({ frontend }) => frontend.sockets.size,
  ),
  gauge('kvorum_clients', 'Connected Redis clients.', ({ frontend }) => frontend.clients.resp.size),
  gauge(
    'kvorum_http_connections',
    'Open HTTP connections, on both ports.',
    ({ frontend }) => frontend.stats.httpConnections,
  ),
  gauge(
    'kvorum_text_connections',
    'Open text protocol connections (--inline json or plain).',
    ({ frontend }) => frontend.stats.textConnections,
  ),
  gauge(
    'kvorum_postgres_connections',
    'PostgreSQL clients that are logged in.',
    ({ frontend }) => frontend.stats.postgres.connections,
  ),
  counter(
    'kvorum_postgres_requests_total',
    'Queries, executed portals and pipelined transactions of PostgreSQL clients.',
    ({ frontend }) => frontend.stats.postgres.requests,
  ),
  counters(
    'kvorum_postgres_errors_total',
    'Errors sent to PostgreSQL clients, by SQLSTATE.',
    ['sqlstate'],
    ({ frontend }) => [...frontend.stats.postgres.errors.counts].map(([code, count]) => [[code], count]),
  ),
  counter(
    'kvorum_connections_received_total',
    'Connections accepted on the client ports.',
    ({ frontend }) => frontend.stats.connectionsReceived,
  ),
  counter(
    'kvorum_connections_rejected_total',
    'Connections rejected because of the client limit, because the client is remote and no password is set, or because HTTP was sent as a command.',
    ({ frontend }) => frontend.stats.connectionsRejected,
  ),
  counter(
    'kvorum_received_bytes_total',
    'Bytes received from Redis, text and PostgreSQL clients.',
    ({ frontend }) => frontend.stats.bytesIn,
  ),
  counter(
    'kvorum_sent_bytes_total',
    'Bytes sent to Redis, text and PostgreSQL clients.',
    ({ frontend }) => frontend.stats.bytesOut,
  ),
  counters(
    'kvorum_commands_total',
    'Client commands over all protocols, by outcome: ok, failed (error reply) or rejected (not executed).',
    ['command', 'outcome'],
    commandOutcomes,
  ),
  histograms(
    'kvorum_command_duration_seconds',
    'Command latency by kind, from the event-loop iteration that read the command to the one that produced its reply.',
    ['kind'],
    ({ frontend }) => {
      const { read, write, local } = frontend.commands.durations
      return [[['read'], read] as const, [['write'], write] as const, [['local'], local] as const]
    },
  ),
  gauge(
    'kvorum_commands_in_flight',
    'Client commands in progress.',
    ({ frontend }) => frontend.gate.inFlight.commands,
  ),
  gauges(
    'kvorum_client_held_bytes',
    'Memory used for client requests and replies, by buffer type.',
    ['share'],
    ({ frontend }) => [...frontend.gate.budget.shares].map(([name, { bytes }]) => [[name], bytes]),
  ),
  counters(
    'kvorum_error_replies_total',
    'Error replies to Redis clients by code.',
    ['code'],
    ({ frontend }) => [...frontend.stats.errors.counts].map(([code, count]) => [[code], count]),
  ),
  gauges('kvorum_subscriptions', 'Channels and patterns with subscribers.', ['kind'], ({ frontend }) => {
    const { channel, pattern } = frontend.pushes.pubsub.subscriptions
    return [[['channel'], channel.size] as const, [['pattern'], pattern.size] as const]
  }),
  gauge('kvorum_subscribers', 'Redis clients with subscriptions.', ({ frontend }) => subscribers(frontend)),
  counter(
    'kvorum_sql_temporary_files_total',
    'Temporary files created, one for each query or transaction that spilled to disk.',
    ({ measured }) => measured.spills.files,
  ),
  counter(
    'kvorum_sql_spilled_bytes_total',
    'Bytes that queries and transactions have written to temporary files.',
    ({ measured }) => measured.spills.writtenBytes,
  ),
  gauge(
    'kvorum_sql_temporary_bytes',
    'Size of the temporary files of running queries and open transactions.',
    ({ measured }) => measured.spills.heldBytes,
  ),
  gauge('kvorum_watchers', 'Open watches over HTTP.', ({ measured }) => measured.watches.open),
  gauge(
    'kvorum_watch_history_bytes',
    'Size of the recent changes that are retained for watches.',
    ({ measured }) => measured.watches.historyBytes,
  ),
  gauge(
    'kvorum_watch_oldest_revision',
    'Oldest revision from which a watch can resume. A watch at an older revision must start over.',
    ({ measured }) => measured.watches.oldestRevision,
  ),
  gauge(
    'kvorum_websockets',
    'Open WebSockets for watches and live queries.',
    ({ frontend }) => frontend.stats.live.sockets,
  ),
  gauge(
    'kvorum_live_queries',
    'Open live queries, over WebSockets and HTTP.',
    ({ frontend }) => frontend.executor.live.count,
  ),
  counters(
    'kvorum_live_changes_total',
    'Row changes sent to live queries, by type: insert, update or delete.',
    ['kind'],
    ({ frontend }) => Object.entries(frontend.stats.live.changes).map(([kind, count]) => [[kind], count]),
  ),
  counters(
    'kvorum_live_errors_total',
    'Live queries that were rejected or terminated, and client messages that were rejected, by error code.',
    ['code'],
    ({ frontend }) => [...frontend.stats.live.errors.counts].map(([code, count]) => [[code], count]),
  ),
  counters(
    'kvorum_http_requests_total',
    'HTTP requests answered, by method, route and status.',
    ['method', 'route', 'status'],
    ({ frontend }) => frontend.stats.http.counts(),
  ),
  histograms(
    'kvorum_http_request_duration_seconds',
    'HTTP request latency up to the end of the response, by route.',
    ['route'],
    ({ frontend }) => frontend.stats.http.durations(),
  ),
]

function subscribers({ pushes }: FrontendContext): number {
  return pushes.pubsub.subscriptions.clientCount
}

function commandOutcomes(scrape: Scrape): MetricSample[] {
  return scrape.frontend.commands.called.flatMap(({ spec, stats }) => {
    const { replies, failed, rejected } = stats
    return [
      [[spec.name, 'ok'], replies - failed],
      [[spec.name, 'failed'], failed],
      [[spec.name, 'rejected'], rejected],
    ] as MetricSample[]
  })
}
