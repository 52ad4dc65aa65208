/**
 * /v1/leases: a lease is one TTL shared by many keys. Only its owner and root can use it. Any account that may SET keys
 * may create leases.
 */
import { leaseCommands } from '../../../engine/leases/commands.ts'
import type { CommandSpec } from '../../../protocol/commands.ts'
import { errorCodeOf } from '../../../protocol/kv-reply.ts'
import { limits } from '../../../protocol/limits.ts'
import { isErrorReply } from '../../../protocol/reply.ts'
import { type ApiCall, errorText } from '../call.ts'
import { jsonBody } from '../json-body.ts'
import { badRequest, ProblemError } from '../problem.ts'
import { type ApiRoute, json } from './api.ts'
import { JsonFields } from './fields.ts'
import { reference } from './openapi.ts'
import { consistency, minRevision } from './parameters.ts'
import { parseInteger } from './query.ts'
import { replyParts } from './reply-json.ts'
import { leaseOwnerOf, readConsistencyOf } from './request.ts'
import { sendEmpty, sendJson } from './response.ts'

const BODY_BYTES = 1024
const { grantLease, renewLease, revokeLease, readLease } = leaseCommands

const ofOne = {
  tag: 'leases',
  parameters: [
    { name: 'id', in: 'path', description: 'The lease ID.', schema: { type: 'integer', minimum: 1 } },
  ],
  body: null,
  problems: ['LEASE_GONE', 'NODE_DISK_FULL'],
  bodyBytes: 0,
  isMultiplexed: true,
} as const

export const leaseRoutes: readonly ApiRoute[] = [
  {
    method: 'POST',
    path: '/v1/leases',
    id: 'grantLease',
    tag: 'leases',
    summary: 'Create a lease',
    description: 'When the lease expires or is revoked, all keys attached to it are deleted atomically.',
    parameters: [],
    body: json('The TTL of the lease. Each renewal restarts it.', reference('LeaseRequest'), { ttl: '10s' }),
    replies: { 200: json('The lease.', reference('Lease')) },
    problems: ['UNSUPPORTED_TYPE', 'DISK_FULL', 'NODE_DISK_FULL'],
    bodyBytes: BODY_BYTES,
    isMultiplexed: true,
    handle: grant,
  },
  {
    ...ofOne,
    method: 'GET',
    path: '/v1/leases/{id}',
    id: 'getLease',
    parameters: [...ofOne.parameters, consistency, minRevision],
    problems: ['LEASE_GONE'],
    summary: 'Get a lease and its keys',
    description: '',
    replies: { 200: json('The lease, with its remaining time.', reference('Lease')) },
    handle: getLease,
  },
  {
    ...ofOne,
    method: 'POST',
    path: '/v1/leases/{id}/renew',
    id: 'renewLease',
    summary: 'Renew a lease',
    description: 'Restarts the TTL of the lease. Its keys do not change, and watches receive no event.',
    replies: { 200: json('The lease.', reference('Lease')) },
    handle: async (call: ApiCall) =>
      sendJson(call, { id: idOf(call), ttl_ms: await run(call, renewLease, idOf(call)) }),
  },
  {
    ...ofOne,
    method: 'DELETE',
    path: '/v1/leases/{id}',
    id: 'revokeLease',
    summary: 'Revoke a lease',
    description: 'Deletes all keys attached to the lease in a single revision.',
    replies: { 204: { description: 'The lease was revoked.', media: {} } },
    handle: async (call: ApiCall) => {
      call.reply.header('x-kvorum-revision', await run(call, revokeLease, idOf(call)))
      sendEmpty(call, 204)
    },
  },
]

async function grant(call: ApiCall): Promise<void> {
  const ttlMs = leaseTtlOf(new JsonFields('the body', jsonBody(call), ['ttl']))
  sendJson(call, { id: await run(call, grantLease, ttlMs), ttl_ms: ttlMs })
}

/** Parses the `ttl` of a new lease, in milliseconds. */
export function leaseTtlOf(fields: JsonFields): number {
  const ttlMs = fields.duration('ttl')
  if (ttlMs === null || ttlMs < limits.shortestLeaseMs || ttlMs > limits.longestLeaseMs) {
    throw badRequest(
      'ttl',
      ttlMs === null ? '' : `${ttlMs}ms`,
      `${limits.shortestLeaseMs}ms to ${limits.longestLeaseMs}ms`,
    )
  }
  return ttlMs
}

/** A key is a string, or an object with its base64. */
type LeaseReply = [ttlMs: number, leftMs: number, keys: [database: number, key: string | object][]]

async function getLease(call: ApiCall): Promise<void> {
  const id = idOf(call)
  const [ttl_ms, remaining_ms, pairs] = (await run(call, readLease, id)) as LeaseReply
  const keys = pairs.map(([db, key]) => ({
    db,
    ...(typeof key === 'object' && 'base64' in key ? { key_base64: key.base64 } : { key }),
  }))
  sendJson(call, { id, ttl_ms, remaining_ms, keys })
}

function idOf(call: ApiCall): number {
  const { id } = call.request.params as { id: string }
  return parseInteger('the lease ID', id, 1, Number.MAX_SAFE_INTEGER)
}

async function run(call: ApiCall, spec: CommandSpec, number: number): Promise<unknown> {
  const args = [Buffer.from(String(number)), Buffer.from(leaseOwnerOf(call.principal))]
  const { reply } = await call.execute({ spec, database: 0, args }, readConsistencyOf(call))
  return leaseReplyOf(reply)
}

/** Decodes the reply of a lease command. Throws if it is an error. */
export function leaseReplyOf(reply: Buffer): unknown {
  if (!isErrorReply(reply)) return replyParts(reply)
  const text = errorText(reply)
  throw new ProblemError(errorCodeOf(text) ?? 'INTERNAL', text.slice(text.indexOf(' ') + 1))
}
