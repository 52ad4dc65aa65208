/** Status probes of a running node through its public frontends: /readyz, /health and KVORUM STATUS. */

import { readFileSync } from 'node:fs'
import type { NodeStatus, PeerStatus } from '../api/execute.ts'
import type { Connection } from '../client/connection.ts'
import { replyText } from '../client/reply.ts'
import type { BackupStatus } from '../protocol/backup-status.ts'
import type { PlacementReport } from '../protocol/placement-status.ts'
import { HOST, type LocalNode } from './cluster-layout.ts'
import { HttpExchange, type TextResponse } from './http-exchange.ts'
import { type TargetOptions, withConnection } from './target.ts'

/** Long enough that a busy node is not taken for down. A node that is down refuses the connection at once. */
const PROBE_TIMEOUT_MS = 3_000

/** A node's status as KVORUM STATUS reports it in JSON. */
export interface StatusReport extends Omit<NodeStatus, 'machine' | 'peers'> {
  readonly peers: readonly PeerReport[]
  /** Absent without shards. */
  readonly placement?: PlacementReport
  /** The previous release omits it. */
  readonly backups?: BackupStatus
}

export interface PeerReport extends Omit<PeerStatus, 'member' | 'lastHeardMs'> {
  readonly member: Pick<PeerStatus['member'], 'name' | 'peerAddress'>
  /** Null if the peer has never been heard from. */
  readonly lastHeardMs: number | null
}

/** Returns '' if the node is ready, otherwise the reason. */
export async function readiness(node: LocalNode): Promise<string> {
  try {
    const { status, text } = await httpGet(node, '/readyz')
    return status === 200 ? '' : failingLines(text)
  } catch (error) {
    return (error as Error).message || 'connection refused'
  }
}

function httpGet({ httpPort, caFile }: LocalNode, path: string): Promise<TextResponse> {
  const url = new URL(`${caFile === undefined ? 'http' : 'https'}://${HOST}:${httpPort}${path}`)
  const tls = caFile === undefined ? {} : { ca: readFileSync(caFile) }
  return new HttpExchange(url, {
    ...tls,
    agent: false,
    timeout: PROBE_TIMEOUT_MS,
    timeoutMessage: 'no answer',
  }).text()
}

/** Extracts the failed readiness checks: '[-]leader failed: no leader' becomes 'leader: no leader'. */
function failingLines(body: string): string {
  const lines = body.split('\n').filter((line) => line.trim() !== '')
  const failing = lines.flatMap((line) => {
    const match = /^\[-\](\S+) failed(.*)$/.exec(line)
    return match === null ? [] : [`${match[1]}${match[2]}`]
  })
  return (failing.length > 0 ? failing : lines).join('; ') || 'not ready'
}

/** A node's role and the leader that it follows. Reading it requires no password. */
export interface RoleReport {
  readonly name: string
  readonly role: string
  readonly term: number
  /** '' if the node knows no leader. */
  readonly leader: string
}

/** Returns null if the node does not respond within three seconds. */
export async function nodeRole(node: LocalNode): Promise<RoleReport | null> {
  try {
    const { status, text } = await httpGet(node, '/health')
    if (status !== 200) return null
    const { node_id: name, is_leader: isLeader, role, term, leader } = JSON.parse(text)
    return { name, role: isLeader ? 'leader' : role, term, leader }
  } catch {
    return null
  }
}

/** Fetches the status over an open connection. */
export async function fetchStatus(connection: Connection): Promise<StatusReport> {
  return JSON.parse(replyText(await connection.command('KVORUM', 'STATUS')) ?? '{}')
}

/** Fetches the status over a new connection. */
export function statusOf(target: TargetOptions): Promise<StatusReport> {
  return withConnection(target, fetchStatus)
}

/** Each node's report (null if it did not respond), and the self-declared leader with the highest term. */
export interface LocalClusterView {
  readonly reports: readonly (RoleReport | null)[]
  /** '' if no responding node claims to be leader. */
  readonly leader: string
}

export async function viewCluster(nodes: readonly LocalNode[]): Promise<LocalClusterView> {
  const reports = await Promise.all(nodes.map(nodeRole))
  let leader: RoleReport | null = null
  for (const report of reports) {
    if (report?.role !== 'leader') continue
    if (leader === null || report.term > leader.term) leader = report
  }
  return { reports, leader: leader?.name ?? '' }
}
