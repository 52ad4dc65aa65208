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
    'Open client connections on all ports, of every kind.',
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
    'Open connections that speak lines of text (--inline json or plain).',
    ({ frontend }) => frontend.stats.textConnections,
  ),
  counter(
    'kvorum_connections_received_total',
    'Connections accepted on the Redis and HTTP ports.',
    ({ frontend }) => frontend.stats.connectionsReceived,
  ),
  counter(
    'kvorum_connections_rejected_total',
    'Connections refused: too many, strangers without a password set, or HTTP among commands.',
    ({ frontend }) => frontend.stats.connectionsRejected,
  ),
  counter(
    'kvorum_received_bytes_total',
    'Bytes received from Redis and text clients.',
    ({ frontend }) => frontend.stats.bytesIn,
  ),
  counter(
    'kvorum_sent_bytes_total',
    'Bytes sent to Redis and text clients.',
    ({ frontend }) => frontend.stats.bytesOut,
  ),
  counters(
    'kvorum_commands_total',
    'Commands of clients of every door by outcome: ok, failed (error reply), rejected (not executed).',
    ['command', 'outcome'],
    commandOutcomes,
  ),
  histograms(
    'kvorum_command_duration_seconds',
    'Time from the turn of the event loop that read a command to the one that knew its reply, by kind.',
    ['kind'],
    ({ frontend }) => {
      const { read, write, local } = frontend.commands.durations
      return [[['read'], read] as const, [['write'], write] as const, [['local'], local] as const]
    },
  ),
  gauge(
    'kvorum_commands_in_flight',
    'Commands of clients in execution.',
    ({ frontend }) => frontend.gate.inFlight.commands,
  ),
  gauges(
    'kvorum_client_held_bytes',
    'Bytes that the node holds for clients, by share.',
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
  gauge('kvorum_watchers', 'Open watches over HTTP.', ({ measured }) => measured.watches.open),
  gauge(
    'kvorum_watch_history_bytes',
    'Bytes of recent changes kept for watches.',
    ({ measured }) => measured.watches.historyBytes,
  ),
  gauge(
    'kvorum_watch_oldest_revision',
    'The revision from which on changes are kept: a watch that is behind it must begin anew.',
    ({ measured }) => measured.watches.oldestRevision,
  ),
  gauge('kvorum_websockets', 'Open WebSockets.', ({ frontend }) => frontend.stats.live.sockets),
  gauge(
    'kvorum_live_queries',
    'Open live queries, over WebSockets and HTTP.',
    ({ frontend }) => frontend.executor.live.count,
  ),
  counters(
    'kvorum_live_changes_total',
    'Changes of rows told to live queries, by what became of the row: insert, update, delete.',
    ['kind'],
    ({ frontend }) => Object.entries(frontend.stats.live.changes).map(([kind, count]) => [[kind], count]),
  ),
  counters(
    'kvorum_live_errors_total',
    'Live queries that the node refused or ended, and messages of their clients that it refused, by code.',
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
    'Time from an HTTP request to the end of its response, by route.',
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
