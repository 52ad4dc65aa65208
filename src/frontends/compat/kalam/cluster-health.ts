/** GET /v1/api/cluster/health in KalamDB's format. It reports the machine metrics of this node only. */
import type { FastifyInstance } from 'fastify'
import type { NodeStatus, PeerStatus } from '../../../api/execute.ts'
import { groupCountFields, isGroupAvailable } from '../../../api/group-summary.ts'
import { machineFields } from '../../../api/machine-metrics.ts'
import { peerSummary } from '../../../api/peer-status.ts'
import type { FrontendContext } from '../../context.ts'
import { httpAddressOf, sendJson } from '../http.ts'

export function clusterHealthRoutes(app: FastifyInstance, frontend: FrontendContext): void {
  app.get('/v1/api/cluster/health', { config: { isOpen: true } }, ({ protocol }, reply) =>
    sendJson(reply, 200, JSON.stringify(clusterHealth(frontend, protocol))),
  )
}

function clusterHealth(frontend: FrontendContext, protocol: string): Record<string, unknown> {
  const status = frontend.executor.status()
  const isLeader = status.role === 'leader'
  const voters = status.peers.filter(({ voter }) => voter)
  const isWhole =
    voters.every((peer) => peerSummary(status, peer).isActive) && status.groups.every(isGroupAvailable)
  return {
    status: !status.ready ? 'unhealthy' : isWhole ? 'healthy' : 'degraded',
    version: status.version,
    build_date: frontend.config.buildDate,
    is_cluster_mode: status.peers.length > 1,
    cluster_id: status.clusterId,
    node_id: status.name,
    is_leader: isLeader,
    ...groupCountFields(status, status.name),
    current_term: status.term,
    last_applied: status.appliedIndex,
    millis_since_quorum_ack: quorumSilence(status, voters),
    nodes: status.peers.map((peer) => nodeHealth(status, peer, protocol)),
  }
}

/** Milliseconds since a majority was last heard from; null if it never was. */
function quorumSilence(status: NodeStatus, voters: readonly PeerStatus[]): number | null {
  const silences = voters
    .map((peer) => (peerSummary(status, peer).isSelf ? 0 : peer.lastHeardMs))
    .sort((a, b) => a - b)
  const silence = silences[Math.floor(silences.length / 2)] ?? 0
  return Number.isFinite(silence) ? Math.round(silence) : null
}

function nodeHealth(status: NodeStatus, peer: PeerStatus, protocol: string): Record<string, unknown> {
  const { member, httpAddress } = peer
  const { isSelf, isLeader, isActive, role, lag } = peerSummary(status, peer)
  const address = httpAddressOf(httpAddress, member.peerAddress)
  return {
    node_id: member.name,
    role,
    status: isActive ? 'active' : 'offline',
    api_addr: address === null ? null : `${protocol}://${address}`,
    is_self: isSelf,
    is_leader: isLeader,
    replication_lag: lag,
    catchup_progress_pct: null,
    ...machineFields(isSelf ? status.machine : null),
  }
}
