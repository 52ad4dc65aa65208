/** GET /cluster/status in VikDB's format, and the role names that it shares with /health. */
import type { FastifyInstance } from 'fastify'
import type { NodeStatus } from '../../../api/execute.ts'
import type { FrontendContext } from '../../context.ts'
import { sendJson } from '../http.ts'

export function clusterStatusRoutes(app: FastifyInstance, frontend: FrontendContext): void {
  app.all('/cluster/status', { config: { isOpen: true } }, (_request, reply) =>
    sendJson(reply, 200, `${JSON.stringify(clusterStatus(frontend.executor.status()))}\n`),
  )
}

/** 'single-node' for a cluster of one. A learner counts as a follower, and a node seeking a leader as a candidate. */
export function roleOf(status: NodeStatus): 'single-node' | 'leader' | 'follower' | 'candidate' {
  if (isSingle(status)) return 'single-node'
  if (status.role === 'leader') return 'leader'
  return status.role === 'follower' || status.role === 'learner' ? 'follower' : 'candidate'
}

function isSingle({ role, confState }: NodeStatus): boolean {
  return role !== 'forming' && confState.voters.length === 1 && confState.learners.length === 0
}

function clusterStatus(status: NodeStatus): Record<string, unknown> {
  if (isSingle(status)) return { mode: 'single-node', replication: false }
  return {
    is_leader: status.role === 'leader',
    node_id: status.name,
    replication: true,
    role: roleOf(status),
    term: status.term,
  }
}
