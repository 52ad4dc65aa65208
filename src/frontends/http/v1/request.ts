/** Request options of the native API, parsed from the query and headers, and execution of the KV command. */

import { createHash } from 'node:crypto'
import type { Consistency, Principal } from '../../../api/execute.ts'
import { ownerOf } from '../../../engine/accounts/account.ts'
import { kvCommand } from '../../../engine/kv/kv-command.ts'
import { onceCommand } from '../../../engine/kv/once-command.ts'
import { type Command, DATABASE_COUNT } from '../../../protocol/commands.ts'
import {
  checkKv,
  type KvExpiry,
  type KvIdempotency,
  type KvLease,
  type KvOperation,
  type KvRequest,
  slotFingerprint,
} from '../../../protocol/kv.ts'
import { decodeKvReply, isKvFailure, type KvReply } from '../../../protocol/kv-reply.ts'
import { limits } from '../../../protocol/limits.ts'
import { decodeOnceReply } from '../../../protocol/once.ts'
import { isErrorReply } from '../../../protocol/reply.ts'
import { shardNamed } from '../../../protocol/shards.ts'
import type { ApiCall, ReadConsistency } from '../call.ts'
import { badRequest, ProblemError } from '../problem.ts'
import { parseInteger } from './query.ts'

const CONSISTENCIES: readonly Consistency[] = ['linearizable', 'leader', 'stale']
/** Leaves room for the attempt number that PATCH appends. */
export const IDEMPOTENCY_KEY_BYTES = limits.idempotencyKeyBytes - 15
/** An Idempotency-Key that names a slot and a sequence number in it (R13). */
const SLOT = /^kvorum-slot:([0-9a-fA-F]{1,64}):(\d{1,16})$/

/** Parses ?db. */
export function databaseOf({
  query,
  shard,
}: Pick<ApiCall, 'query'> & Partial<Pick<ApiCall, 'shard'>>): number {
  return shard === undefined ? query.integer('db', 0, DATABASE_COUNT - 1, 0) : 0
}

/** Parses ?db=shardK. */
export function shardOf({ query, frontend }: ApiCall): number | undefined {
  const shard = shardNamed(query.text('db') ?? '')
  const count = frontend.redisClusterPorts.length
  if (shard === undefined || shard <= count) return shard
  const reason =
    count === 0
      ? 'this node does not serve Redis Cluster; it needs --shards and --redis-cluster-port'
      : `the cluster has only ${count} shards`
  throw new ProblemError('BAD_REQUEST', reason)
}

/** Parses ?consistency and X-Kvorum-Min-Revision. */
export function readConsistencyOf(call: ApiCall): ReadConsistency {
  const consistency = call.query.choice('consistency', CONSISTENCIES, 'linearizable')
  const text = call.header('x-kvorum-min-revision')
  if (text === null) return { consistency }
  const minRevision = parseInteger('X-Kvorum-Min-Revision', text, 0, Number.MAX_SAFE_INTEGER)
  return { consistency, minRevision }
}

/** Parses Idempotency-Key, and binds it to a fingerprint of the request. `form` stands for a multipart body. */
export function idempotencyOf(call: ApiCall, form?: string): KvIdempotency | null {
  const text = call.header('idempotency-key')
  if (text === null) return null
  const slot = slotOf(call.principal, text)
  if (slot !== null) return slot
  const key = Buffer.from(text, 'latin1')
  if (key.length === 0 || key.length > IDEMPOTENCY_KEY_BYTES) {
    throw badRequest('Idempotency-Key', text, `1 to ${IDEMPOTENCY_KEY_BYTES} bytes`)
  }
  const { method, originalUrl, headers } = call.request
  const conditions = [headers['if-match'], headers['if-none-match'], form ?? headers['content-type']]
  const hash = createHash('sha256').update(JSON.stringify([method, originalUrl, ...conditions]))
  return { key: ownKey(call.principal, key), fingerprint: hash.update(call.body).digest() }
}

/** Returns null unless the idempotency key `text` names a slot. */
export function slotOf(principal: Principal, text: string): KvIdempotency | null {
  const slot = SLOT.exec(text)
  const sequence = Number(slot?.[2])
  if (slot === null || !Number.isSafeInteger(sequence)) return null
  return { key: slotKey(principal, slot[1] as string), fingerprint: slotFingerprint(sequence) }
}

/** The lease owner's name in the engine. A dropped account matches no owner, and never root. */
export function leaseOwnerOf({ account }: Principal): string {
  if (account === null) return ''
  return account.now === null ? '\0' : ownerOf(account.now)
}

export type LeaseCaller = Pick<ApiCall, 'principal'> & Partial<Pick<ApiCall, 'shard'>>

/** The lease of a put. `others` is the request's TTL option, which must not be set as well. */
export function leaseOf({ principal, shard }: LeaseCaller, id: number, others: KvExpiry): KvLease {
  // Leases are in the meta group, so a shard would answer that a live one has ended.
  if (shard !== undefined) throw new ProblemError('BAD_REQUEST', 'Redis Cluster keys cannot have a lease')
  if (others.kind !== 'none')
    throw new ProblemError('BAD_REQUEST', 'lease cannot be combined with ttl or keep_ttl')
  return { kind: 'lease', id, asker: leaseOwnerOf(principal) }
}

/** Scopes the key to the account, so that two accounts with the same key cannot get each other's reply. */
function ownKey({ account }: Principal, key: Buffer): Buffer {
  if (account === null) return key
  const owner = account.now === null ? '' : ownerOf(account.now)
  return createHash('sha256').update(`${owner}\0`).update(key).digest()
}

/**
 * Scopes a slot to the account without hashing. No header starts with a zero byte, and the owner's length keeps the
 * keys of two accounts apart, whatever suffix a step or an attempt appends.
 */
function slotKey(principal: Principal, id: string): Buffer {
  const owner = leaseOwnerOf(principal)
  return Buffer.from(`\0${owner.length}:${owner}${id}`)
}

/** Runs a command under an idempotency key. `isWrapped` is false for an error that left nothing to remember. */
export async function executeOnce(
  call: ApiCall,
  idempotency: KvIdempotency,
  command: Command,
  reading?: ReadConsistency,
): Promise<{ readonly reply: Buffer; readonly isWrapped: boolean }> {
  const outer = await call.execute(onceCommand(idempotency, command), reading)
  const { isReplay, reply } = decodeOnceReply(outer.reply)
  if (isReplay) call.reply.header('idempotency-replayed', 'true')
  return { reply, isWrapped: !isErrorReply(outer.reply) }
}

/** Runs a KV command whose omitted parts are empty. Throws on failure. */
export async function kv(call: ApiCall, parts: Partial<KvRequest>): Promise<KvReply> {
  const request = { compares: [], then: [], otherwise: [], idempotency: null, ...parts }
  const problem = checkKv(request)
  if (problem !== null) throw new ProblemError('BAD_REQUEST', problem)
  const command = kvCommand(databaseOf(call), request)
  const { reply } = await call.execute(command, readConsistencyOf(call), valuesOf(request))
  const decoded = decodeKvReply(reply)
  if (isKvFailure(decoded)) throw new ProblemError(decoded.error, decoded.text)
  if (decoded.replayed) call.reply.header('idempotency-replayed', 'true')
  call.reply.header('x-kvorum-revision', decoded.revision)
  return decoded
}

/** The most values that the reply can contain. */
function valuesOf({ then, otherwise }: KvRequest): number {
  const brings = (operation: KvOperation): boolean =>
    operation.kind === 'get' ? !operation.metadataOnly : operation.kind !== 'update' && operation.previous
  return Math.max(then.filter(brings).length, otherwise.filter(brings).length)
}
