/**
 * Health checks: liveness, readiness and leadership, as text for probes and JSON for people. They need no password, are
 * open to any address, and reveal no keys or values.
 */
import type { FastifyInstance, FastifyReply } from 'fastify'
import type { NodeStatus } from '../../../api/execute.ts'
import { sendJson } from '../../compat/http.ts'
import { storeHealth } from '../../compat/kv-store/health.ts'
import { roleOf } from '../../compat/vik/status.ts'
import type { FrontendContext } from '../../context.ts'
import type { MultiplexedRoutes } from '../../multiplex/routes.ts'
import { REDIS_VERSION } from '../../version.ts'
import type { HttpCalls } from '../call.ts'
import { refuseByProblem } from '../problem.ts'
import { fail } from '../v1/response.ts'
import { type HealthReport, livenessReport, readinessReport } from './readiness.ts'

/** ?verbose has a value or none; ?exclude may come more than once. */
interface Query {
  readonly verbose?: string | string[]
  readonly exclude?: string | string[]
}

export function healthRoutes(app: FastifyInstance, frontend: FrontendContext): void {
  const config = { isOpen: true }
  app.get<{ Querystring: Query }>('/livez', { config }, (request, reply) =>
    sendReport(reply, livenessReport(), request.query),
  )
  app.get<{ Querystring: Query }>('/readyz', { config }, (request, reply) =>
    sendReport(reply, readinessReport(frontend, listOf(request.query.exclude)), request.query),
  )
  app.get('/readyz/leader', { config }, (_request, reply) => sendLeadership(reply, frontend))
  // Always 200, as in VikDB, because reads continue when writes cannot. Load balancers should use /readyz.
  for (const path of ['/health', '/v1/api/healthcheck']) {
    app.all(path, { config }, ({ protocol }, reply) =>
      sendJson(reply, 200, `${JSON.stringify(health(frontend, protocol))}\n`),
    )
  }
  app.get('/version', { config }, (_request, reply) => reply.send(version(frontend)))
}

/** The probe of a multiplexed connection. Only its status counts. */
export function multiplexedProbe(
  _app: FastifyInstance,
  frontend: FrontendContext,
  _calls: HttpCalls,
  multiplexed: MultiplexedRoutes,
): void {
  multiplexed.add({
    method: 'GET',
    url: '/readyz',
    config: { isOpen: true },
    handle: async ({ reply }) => void reply.code(readinessReport(frontend).isOk ? 200 : 503).send(),
    fail,
    refuse: refuseByProblem,
  })
}

/** The report is for people. A successful check returns just 'ok' unless ?verbose is given. */
function sendReport(reply: FastifyReply, { isOk, text }: HealthReport, { verbose }: Query): FastifyReply {
  return sendText(reply, isOk ? 200 : 503, isOk && verbose === undefined ? 'ok\n' : text)
}

/** Answers 200 only on a ready leader, so that a load balancer can route writes to it. */
function sendLeadership(reply: FastifyReply, frontend: FrontendContext): FastifyReply {
  const { role, leader, leaderHttpAddress } = frontend.executor.status()
  if (role !== 'leader') {
    const known = leader === '' ? 'no leader is known' : `the leader is ${leader} at ${leaderHttpAddress}`
    return sendText(reply, 503, `not the leader: ${known}\n`)
  }
  const report = readinessReport(frontend)
  return sendText(reply, report.isOk ? 200 : 503, report.isOk ? 'leader\n' : report.text)
}

function listOf(value: string | string[] | undefined): string[] {
  return value === undefined ? [] : [value].flat()
}

/** One response with the fields of all the earlier systems. */
function health(frontend: FrontendContext, protocol: string): Record<string, unknown> {
  const status = frontend.executor.status()
  return {
    status: readinessReport(frontend).isOk ? 'healthy' : 'unhealthy',
    memtable_size: status.counters.memtable_bytes ?? 0,
    wal_size: status.counters.log_bytes ?? 0,
    sstable_count: status.counters.tables ?? 0,
    role: roleOf(status),
    node_id: status.name,
    leader: status.leader,
    is_leader: status.role === 'leader',
    term: status.term,
    is_leaving: frontend.isDraining,
    reasons: status.reasons,
    commit_index: status.commitIndex,
    applied_index: status.appliedIndex,
    members: status.peers.map((peer) => memberHealth(status, peer)),
    cluster: storeHealth(status, protocol).cluster,
    api_version: 'v1',
    version: status.version,
    build_date: frontend.config.buildDate,
  }
}

function memberHealth(status: NodeStatus, peer: NodeStatus['peers'][number]): Record<string, unknown> {
  return {
    node_id: peer.member.name,
    voter: peer.voter,
    reachable: peer.reachable || peer.member.peerId === status.peerId,
  }
}

function version(frontend: FrontendContext): Record<string, unknown> {
  return {
    name: 'kvorum',
    version: frontend.executor.status().version,
    redis_version: REDIS_VERSION,
    node: process.version,
  }
}

function sendText(reply: FastifyReply, status: number, text: string): FastifyReply {
  return reply.code(status).type('text/plain; charset=utf-8').send(text)
}
