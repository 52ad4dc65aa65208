/** Metrics of replication: Raft state, the stages of log entries, peers, reads, snapshots and clocks. */
import type { PeerStatus } from '../../../api/execute.ts'
import {
  counted,
  counter,
  counters,
  flag,
  gauge,
  gauges,
  histograms,
  type MetricFamily,
  type MetricSample,
  type Scrape,
} from './family.ts'

const ROLES = ['forming', 'learner', 'follower', 'preCandidate', 'candidate', 'leader'] as const
const PEER = ['peer']

export const raftFamilies: readonly MetricFamily[] = [
  gauge('kvorum_raft_has_leader', '1 if this node knows the current leader.', ({ status }) =>
    flag(status.leader !== ''),
  ),
  gauge('kvorum_raft_is_leader', '1 if this node is the leader.', ({ status }) =>
    flag(status.role === 'leader'),
  ),
  gauge('kvorum_raft_is_learner', '1 if this node is a learner (a non-voting member).', ({ status }) =>
    flag(status.role === 'learner'),
  ),
  gauge('kvorum_raft_has_quorum', '1 if this node can reach a majority of the voters.', ({ status }) =>
    flag(status.quorum),
  ),
  gauges(
    'kvorum_raft_role',
    'Raft role of this node: 1 for the current role, 0 for the others.',
    ['role'],
    roles,
  ),
  gauge('kvorum_ready', '1 if /readyz returns 200.', ({ frontend, status }) =>
    flag(status.ready && !frontend.isDraining),
  ),
  gauge('kvorum_raft_term', 'Current Raft term.', ({ status }) => status.term),
  gauge(
    'kvorum_raft_first_index',
    'Index of the oldest entry in the log.',
    ({ status }) => status.firstIndex,
  ),
  gauge('kvorum_raft_last_index', 'Index of the latest entry in the log.', ({ status }) => status.lastIndex),
  gauge(
    'kvorum_raft_commit_index',
    'Index of the latest entry known to be committed.',
    ({ status }) => status.commitIndex,
  ),
  gauge(
    'kvorum_raft_applied_index',
    'Index of the latest entry applied on this node.',
    ({ status }) => status.appliedIndex,
  ),
  gauge('kvorum_raft_voters', 'Number of voters.', ({ status }) => status.confState.voters.length),
  gauge('kvorum_raft_learners', 'Number of learners.', ({ status }) => status.confState.learners.length),
  counter('kvorum_raft_elections_total', 'Elections started by this node.', counted('elections')),
  counter(
    'kvorum_raft_leader_changes_total',
    'Leader changes seen by this node, including the first leader.',
    counted('leader_changes'),
  ),
  counter(
    'kvorum_raft_entries_proposed_total',
    'Log entries with commands that this node proposed as leader.',
    counted('entries_proposed'),
  ),
  counter(
    'kvorum_raft_commands_proposed_total',
    'Commands that this node proposed as leader.',
    counted('commands_proposed'),
  ),
  counter(
    'kvorum_raft_commands_applied_total',
    'Commands applied on this node.',
    counted('commands_applied'),
  ),
  counter(
    'kvorum_raft_apply_misses_total',
    'Commands that had to wait for a disk read before they could be applied.',
    counted('apply_misses'),
  ),
  counter(
    'kvorum_raft_apply_stalls_total',
    'Times that applying entries stalled while waiting for a memtable flush.',
    counted('apply_stalls'),
  ),
  histograms(
    'kvorum_entry_stage_duration_seconds',
    'Time that log entries spent in each processing stage on this node.',
    ['stage'],
    ({ measured }) =>
      Object.entries(measured.stages).map(([stage, histogram]) => [[stage], histogram] as const),
  ),
  counter(
    'kvorum_writes_resolved_total',
    "Writes from this node's clients that were applied and answered.",
    counted('writes_resolved'),
  ),
  gauge(
    'kvorum_writes_held',
    "Writes from this node's clients that are waiting for a leader.",
    counted('writes_held'),
  ),
  gauge(
    'kvorum_writes_unresolved',
    "Writes from this node's clients that were sent to the leader and have no result yet.",
    counted('writes_unresolved'),
  ),
  counter(
    'kvorum_stream_restarts_total',
    'Times that this node resent all pending writes to the leader.',
    counted('stream_restarts'),
  ),
  counter(
    'kvorum_read_rounds_total',
    'ReadIndex rounds, in which the leader confirms reads.',
    counted('read_rounds'),
  ),
  gauge(
    'kvorum_reads_waiting',
    'Reads waiting for a ReadIndex round or for entries to be applied.',
    counted('reads_waiting'),
  ),
  counter('kvorum_snapshots_sent_total', 'Snapshots sent to other nodes.', counted('snapshots_sent')),
  counter(
    'kvorum_snapshots_received_total',
    'Snapshots received and installed.',
    counted('snapshots_received'),
  ),
  counter(
    'kvorum_snapshot_sent_bytes_total',
    'Snapshot bytes sent to other nodes.',
    counted('snapshot_bytes_sent'),
  ),
  gauge(
    'kvorum_clock_skew_seconds',
    "Offset of this node's wall clock from the clocks of the cluster. Positive if this node is ahead.",
    ({ measured }) => measured.clockSkewMs / 1000,
  ),
  gauge(
    'kvorum_uncounted_outage_seconds',
    'Duration of an outage that ended in the last 30 days and was too long to count toward TTLs. 0 if there was none.',
    ({ measured }) => measured.uncountedOutageMs / 1000,
  ),
  ...peerFamilies(),
]

function roles({ status }: Scrape): MetricSample[] {
  return ROLES.map((role) => [[role], flag(status.role === role)])
}

/** One series per other member. */
function peerFamilies(): MetricFamily[] {
  return [
    gauges(
      'kvorum_peer_reachable',
      '1 if a message was received from the peer within the last second.',
      PEER,
      (scrape) => others(scrape).map((peer) => [[peer.member.name], flag(peer.reachable)]),
    ),
    gauges(
      'kvorum_peer_last_heard_seconds',
      'Time since the last message from the peer. Absent if none was received.',
      PEER,
      (scrape) =>
        others(scrape)
          .filter((peer) => Number.isFinite(peer.lastHeardMs))
          .map((peer) => [[peer.member.name], peer.lastHeardMs / 1000]),
    ),
    gauges(
      'kvorum_peer_match_index',
      'Index of the latest entry known to be on disk on the peer. Reported only by the leader.',
      PEER,
      (scrape) => followed(scrape).map((peer) => [[peer.member.name], peer.matchIndex]),
    ),
    gauges(
      'kvorum_peer_lag_entries',
      'Log entries not yet known to be on disk on the peer. Reported only by the leader.',
      PEER,
      (scrape) =>
        followed(scrape).map((peer) => [
          [peer.member.name],
          Math.max(0, scrape.status.lastIndex - peer.matchIndex),
        ]),
    ),
    ...trafficFamilies(),
  ]
}

function trafficFamilies(): MetricFamily[] {
  return [
    gauges('kvorum_peer_rtt_seconds', 'Smoothed round-trip time to the peer.', PEER, ({ measured }) =>
      measured.peers.map((peer) => [[peer.name], peer.rttMs / 1000]),
    ),
    counters(
      'kvorum_peer_connections_total',
      'Connections established with the peer, inbound and outbound.',
      PEER,
      ({ measured }) => measured.peers.map((peer) => [[peer.name], peer.connections]),
    ),
    counters(
      'kvorum_peer_dropped_frames_total',
      'Frames dropped because the peer was not connected or its send queue was full.',
      PEER,
      ({ measured }) => measured.peers.map((peer) => [[peer.name], peer.framesDropped]),
    ),
    counters('kvorum_peer_received_bytes_total', 'Bytes received from the peer.', PEER, ({ measured }) =>
      measured.peers.map((peer) => [[peer.name], peer.bytesIn]),
    ),
    counters('kvorum_peer_sent_bytes_total', 'Bytes sent to the peer.', PEER, ({ measured }) =>
      measured.peers.map((peer) => [[peer.name], peer.bytesOut]),
    ),
  ]
}

function others({ status }: Scrape): readonly PeerStatus[] {
  return status.peers.filter((peer) => peer.member.peerId !== status.peerId)
}

function followed(scrape: Scrape): readonly PeerStatus[] {
  return scrape.status.role === 'leader' ? others(scrape) : []
}
