/** /v1/cluster: cluster status and membership changes. Any node accepts a change, and the leader performs it. */

import type { AdminRequest, NodeStatus, PeerStatus } from '../../../api/execute.ts'
import { explainAnswer } from '../../../protocol/membership-answers.ts'
import { asSeenFrom } from '../../replication.ts'
import type { HttpCall } from '../call.ts'
import { jsonBody } from '../json-body.ts'
import { ProblemError } from '../problem.ts'
import { type ApiRoute, json } from './api.ts'
import { JsonFields } from './fields.ts'
import { reference } from './openapi.ts'
import { sendEmpty, sendJson } from './response.ts'

/** The largest body here: two names. */
const BODY_BYTES = 16 * 1024

const nodeName = {
  name: 'name',
  in: 'path',
  description: 'The name of a member.',
  schema: { type: 'string' },
} as const

export const clusterRoutes: readonly ApiRoute[] = [
  {
    method: 'GET',
    path: '/v1/cluster',
    id: 'getCluster',
    tag: 'cluster',
    summary: 'Get the cluster status',
    description: 'Returns the view of the node that receives the request. Works without a leader.',
    parameters: [],
    body: null,
    replies: { 200: json('The cluster and its members.', reference('Cluster')) },
    problems: [],
    bodyBytes: 0,
    privilege: 'kvorum|status',
    handle: async (call) => sendJson(call, clusterJson(statusFor(call))),
  },
  {
    method: 'GET',
    path: '/v1/cluster/nodes',
    id: 'listNodes',
    tag: 'cluster',
    summary: 'List the cluster members',
    description: '',
    parameters: [],
    body: null,
    replies: { 200: json('The members.', { type: 'array', items: reference('Node') }) },
    problems: [],
    bodyBytes: 0,
    privilege: 'kvorum|node',
    handle: async (call) => sendJson(call, nodesJson(statusFor(call))),
  },
  {
    method: 'POST',
    path: '/v1/cluster/nodes',
    id: 'addNode',
    tag: 'cluster',
    summary: 'Add a node',
    description:
      'First start the new node with an empty data directory, so that it waits to be added. The request returns once the node is a voter.',
    parameters: [],
    body: { ...json('The name and peer address of the new node.', reference('NewNode')) },
    replies: { 204: { description: 'The node was added.', media: {} } },
    problems: ['COMMAND_FAILED', 'UNSUPPORTED_TYPE'],
    bodyBytes: BODY_BYTES,
    privilege: 'kvorum|node',
    handle: async (call) => administer(call, { kind: 'addNode', ...nodeOf(call) }),
  },
  {
    method: 'DELETE',
    path: '/v1/cluster/nodes/{name}',
    id: 'removeNode',
    tag: 'cluster',
    summary: 'Remove a node',
    description: '',
    parameters: [nodeName],
    body: null,
    replies: { 204: { description: 'The node was removed.', media: {} } },
    problems: ['COMMAND_FAILED'],
    bodyBytes: 0,
    privilege: 'kvorum|node',
    handle: async (call) => administer(call, { kind: 'removeNode', name: nameOf(call) }),
  },
  {
    method: 'POST',
    path: '/v1/cluster/nodes/{name}/replace',
    id: 'replaceNode',
    tag: 'cluster',
    summary: 'Replace a member with a new or wiped node',
    description: '',
    parameters: [nodeName],
    body: json('The replacement node. It may have the same name as the old one.', reference('Replacement')),
    replies: { 204: { description: 'The member was replaced.', media: {} } },
    problems: ['COMMAND_FAILED', 'UNSUPPORTED_TYPE'],
    bodyBytes: BODY_BYTES,
    privilege: 'kvorum|node',
    handle: async (call) => administer(call, { kind: 'replaceNode', old: nameOf(call), ...nodeOf(call) }),
  },
  {
    method: 'POST',
    path: '/v1/cluster/leader',
    id: 'transferLeader',
    tag: 'cluster',
    summary: 'Transfer leadership',
    description: '',
    parameters: [],
    body: json(
      '`to` is the name of the new leader. The default is the most up-to-date member.',
      reference('Transfer'),
    ),
    replies: { 204: { description: 'Leadership was transferred.', media: {} } },
    problems: ['COMMAND_FAILED', 'UNSUPPORTED_TYPE'],
    bodyBytes: BODY_BYTES,
    privilege: 'kvorum|leader',
    handle: async (call) => {
      const to = new JsonFields('the body', jsonBody(call), ['to']).text('to')
      await administer(call, { kind: 'transferLeader', to })
    },
  },
]

function nodeOf(call: HttpCall): { name: string; peerAddress: string } {
  const fields = new JsonFields('the body', jsonBody(call), ['name', 'peer_address'])
  return { name: required(fields, 'name'), peerAddress: required(fields, 'peer_address') }
}

function required(fields: JsonFields, name: string): string {
  const text = fields.text(name) ?? ''
  if (text === '') throw new ProblemError('BAD_REQUEST', `the body must contain ${name}`)
  return text
}

function nameOf(call: HttpCall): string {
  return (call.request.params as { readonly name: string }).name
}

async function administer(call: HttpCall, request: AdminRequest): Promise<void> {
  const { executor, log } = call.frontend
  if (executor.position().leader === '') throw new ProblemError('NO_LEADER', '')
  log('info', 'Client requested a cluster change', {
    event: 'cluster_change_requested',
    client: call.request.ip,
    ...request,
  })
  const error = await new Promise<string | null>((resolve) => executor.admin(request, resolve))
  if (error !== null) throw new ProblemError('COMMAND_FAILED', explainAnswer(error))
  sendEmpty(call, 204)
}

function statusFor({ request, frontend }: HttpCall): NodeStatus {
  return asSeenFrom(request.raw.socket.localAddress, frontend.executor.status())
}

function clusterJson(status: NodeStatus): Record<string, unknown> {
  return {
    cluster_id: status.clusterId,
    node: status.name,
    leader: status.leader === '' ? null : status.leader,
    term: status.term,
    revision: status.revision,
    quorum: status.quorum,
    nodes: nodesJson(status),
  }
}

/** The last index known to be on the member's disk. Only the leader knows it for other members. */
function matchIndexOf(status: NodeStatus, { member, matchIndex }: PeerStatus): number | null {
  if (member.peerId === status.peerId) return status.lastIndex
  return status.role === 'leader' ? matchIndex : null
}

function nodesJson(status: NodeStatus): Record<string, unknown>[] {
  return status.peers.map((peer) => ({
    name: peer.member.name,
    role: peer.member.name === status.leader ? 'leader' : peer.voter ? 'follower' : 'learner',
    reachable: peer.reachable,
    peer_address: peer.member.peerAddress,
    redis_address: peer.redisAddress,
    http_address: peer.httpAddress,
    match_index: matchIndexOf(status, peer),
  }))
}
