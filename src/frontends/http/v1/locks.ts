/** POST /v1/locks: joins the queue of a lock in one write. The lease routes renew and release it. */
import { isWaiterKey, joinLock } from '../../../engine/leases/lock.ts'
import { checkCommand } from '../../../protocol/check-command.ts'
import type { Command } from '../../../protocol/commands.ts'
import { checkKvOperation } from '../../../protocol/kv.ts'
import { limits } from '../../../protocol/limits.ts'
import type { ApiCall } from '../call.ts'
import { hasLongBody, jsonBody, longJsonBody } from '../json-body.ts'
import { badRequest, ProblemError } from '../problem.ts'
import { type ApiRoute, json } from './api.ts'
import { JsonFields } from './fields.ts'
import { leaseReplyOf, leaseTtlOf } from './leases.ts'
import { reference } from './openapi.ts'
import { db, idempotencyKey } from './parameters.ts'
import { databaseOf, executeOnce, idempotencyOf, leaseOwnerOf } from './request.ts'
import { sendJson } from './response.ts'

const FIELDS = ['key', 'key_base64', 'value', 'value_base64', 'type', 'ttl']

export const lockRoute: ApiRoute = {
  method: 'POST',
  path: '/v1/locks',
  id: 'joinLock',
  tag: 'leases',
  summary: 'Join the queue of a lock',
  description:
    'Atomically creates a lease and a key under it. The key is the name of the lock, `#` and 32 random lowercase ' +
    'hexadecimal digits. Of all such keys with that name, the one that was created first holds the lock. ' +
    'Revoke the lease to release the lock or leave the queue.',
  parameters: [db, idempotencyKey],
  body: json('The key of the waiter, its value, and the TTL of its lease.', reference('LockRequest'), {
    key: 'invoices#5f0c2a9e41d7483bb6a1c07d92e3f814',
    value: '',
    ttl: '10s',
  }),
  replies: { 200: json('The lease, and whether the lock is already acquired.', reference('LockReply')) },
  problems: ['UNSUPPORTED_TYPE', 'PRECONDITION_FAILED', 'IDEMPOTENCY_REUSED', 'DISK_FULL', 'NODE_DISK_FULL'],
  bodyBytes: limits.jsonBodyBytes,
  isMultiplexed: true,
  handle: join,
}

async function join(call: ApiCall): Promise<void> {
  const body = hasLongBody(call) ? await longJsonBody(call) : jsonBody(call)
  const fields = new JsonFields('the body', body, FIELDS)
  const [key, value, contentType] = [fields.bytes('key'), fields.bytes('value'), fields.text('type')]
  const ttlMs = leaseTtlOf(fields)
  const problem = checkKvOperation({
    kind: 'put',
    key,
    value,
    contentType,
    expiry: { kind: 'none' },
    previous: false,
  })
  if (problem !== null) throw new ProblemError('BAD_REQUEST', problem)
  if (!isWaiterKey(key))
    throw badRequest('key', key.toString(), 'a name followed by # and 32 lowercase hexadecimal digits')
  const args = [key, value, Buffer.from(String(ttlMs)), Buffer.from(leaseOwnerOf(call.principal))]
  if (contentType !== null) args.push(Buffer.from(contentType))
  const command = { spec: joinLock, database: databaseOf(call), args }
  const [lease, alone] = leaseReplyOf(checkCommand(command) ?? (await execute(call, command))) as [
    number,
    number,
  ]
  call.reply.header('x-kvorum-revision', lease)
  sendJson(call, { lease, ttl_ms: ttlMs, alone: alone === 1 })
}

async function execute(call: ApiCall, command: Command): Promise<Buffer> {
  const idempotency = idempotencyOf(call)
  return (await (idempotency === null ? call.execute(command) : executeOnce(call, idempotency, command)))
    .reply
}
