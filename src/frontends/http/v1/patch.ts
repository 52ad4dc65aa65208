/**
 * PATCH /v1/kv/{key…}: applies a JSON merge patch (RFC 7396) to the stored value or, without a body, sets a new TTL.
 * Patches use compare-and-set, so concurrent ones all take effect.
 */

import { isUtf8 } from 'node:buffer'
import { isJsonObject, type Json, JsonNumber, setMember, writeJsonInSteps } from '../../../lib/exact-json.ts'
import type { KvExpiry, KvIdempotency, KvRequest } from '../../../protocol/kv.ts'
import type { KvCollection, KvItem } from '../../../protocol/kv-reply.ts'
import { limits } from '../../../protocol/limits.ts'
import { inSlices } from '../../in-slices.ts'
import type { HttpCall } from '../call.ts'
import { clientJson } from '../json-body.ts'
import { ProblemError } from '../problem.ts'
import { conditionsOf, etagOf, isMatch, isNoneMatchHit, type Preconditions } from './conditions.ts'
import { change, expiryOf, failedCondition, keyOf, neverHolds, noBytes, noSuchKey } from './key.ts'
import { idempotencyOf, kv } from './request.ts'
import { sendEmpty } from './response.ts'

/** How deep a patch may be nested. */
const PATCH_DEPTH = 100
export const PATCH_TYPES = ['application/merge-patch+json', 'application/json'] as const
/** The retry limit for write conflicts. It normally exceeds the number of concurrent writers. */
const ATTEMPTS = 256

export async function patchKey(call: HttpCall): Promise<void> {
  const key = keyOf(call)
  const revision = call.body.length === 0 ? await changeExpiry(call, key) : await mergeInto(call, key)
  call.reply.header('etag', etagOf(revision))
  sendEmpty(call, 204)
}

/** Without a body: ?ttl or ?persist. */
async function changeExpiry(call: HttpCall, key: Buffer): Promise<number> {
  const expiry = newExpiryOf(call)
  if (expiry.kind === 'keep') throw new ProblemError('BAD_REQUEST', 'PATCH requires a body, ?ttl or ?persist')
  const { results } = await change(call, { kind: 'update', key, contentType: 'keep', expiry })
  const item = results[0]?.item ?? null
  if (item === null) throw noSuchKey()
  return item.modRevision
}

function newExpiryOf(call: HttpCall): KvExpiry {
  return call.query.flag('persist') ? { kind: 'none' } : expiryOf(call, 'keep')
}

/**
 * Reads, patches and writes back, and retries on a conflict. A request that would fail may be the retry of one that
 * succeeded. With an idempotency key, it therefore submits a write that never applies, which returns the stored reply
 * or, if there is none, stores the failure.
 */
async function mergeInto(call: HttpCall, key: Buffer): Promise<number> {
  const patch = await patchOf(call)
  const conditions = conditionsOf(call.request.headers)
  const idempotency = idempotencyOf(call)
  for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
    const read = await kv(call, { then: [{ kind: 'get', key, metadataOnly: false }] })
    const item = read.results[0]?.item ?? null
    const revision = item?.modRevision ?? 0
    const value = item !== null && holds(call, conditions, revision) ? await patched(call, item, patch) : null
    const collection = item?.collection ?? null
    if (value === null && idempotency === null) throw refusalAt(call, conditions, revision, collection)
    const write = item === null || value === null ? refusalOf(key) : writeOf(call, key, item, value)
    const reply = await kv(call, { ...write, idempotency: ofAttempt(idempotency, attempt) })
    const [result] = reply.results
    if (reply.succeeded) return result?.item?.modRevision ?? reply.revision
    // The failure write reads the key, and a lost race does not.
    if (result === undefined) continue
    const refusedAt = reply.replayed ? (result.item?.modRevision ?? 0) : revision
    throw refusalAt(call, conditions, refusedAt, collection)
  }
  throw new ProblemError('CONTENDED', '')
}

async function patchOf(call: HttpCall): Promise<Json> {
  const type = (call.header('content-type') ?? '').split(';')[0]?.trim().toLowerCase()
  if (!PATCH_TYPES.some((known) => known === type)) {
    call.reply.header('accept-patch', PATCH_TYPES.join(', '))
    throw new ProblemError('UNSUPPORTED_TYPE', `expected ${PATCH_TYPES.join(' or ')}`)
  }
  const patch = await parseJson(call, call.body)
  if (patch === undefined) throw new ProblemError('BAD_REQUEST', 'the body is not JSON')
  if (isTooDeep(patch))
    throw new ProblemError('BAD_REQUEST', `the patch is nested more than ${PATCH_DEPTH} levels deep`)
  return patch
}

/** Undefined when the bytes are not JSON. */
async function parseJson(call: HttpCall, bytes: Buffer): Promise<Json | undefined> {
  if (!isUtf8(bytes)) return undefined
  try {
    return await clientJson(call.frontend, bytes)
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

/** Whether the request's preconditions hold for a key at `revision`. */
function holds({ query }: HttpCall, { ifMatch, ifNoneMatch }: Preconditions, revision: number): boolean {
  const cas = query.integer('cas', 0, Number.MAX_SAFE_INTEGER, revision)
  return cas === revision && isMatch(ifMatch, revision) && !isNoneMatchHit(ifNoneMatch, revision)
}

/** Why a key at `revision` (0: there is none) was not patched. */
function refusalAt(
  call: HttpCall,
  conditions: Preconditions,
  revision: number,
  collection: KvCollection | null,
): ProblemError {
  if (revision === 0) return noSuchKey()
  if (!holds(call, conditions, revision)) return failedCondition(call, revision)
  if (collection !== null) return noBytes(collection)
  return new ProblemError('WRONG_TYPE', 'the stored value is not JSON, or would become too large')
}

/** The new value, or null when there can be none. */
async function patched(call: HttpCall, item: KvItem, patch: Json): Promise<Buffer | null> {
  const document = await parseJson(call, item.value ?? Buffer.alloc(0))
  if (document === undefined || isTooDeep(document)) return null
  const value = Buffer.from(
    await inSlices(call.frontend.executor.scheduler, writeJsonInSteps(mergePatch(document, patch))),
  )
  return value.length > limits.valueBytes ? null : value
}

function writeOf(call: HttpCall, key: Buffer, item: KvItem, value: Buffer): Partial<KvRequest> {
  const { contentType, modRevision } = item
  return {
    compares: [{ target: 'modRevision', key, operator: '=', values: [modRevision] }],
    then: [{ kind: 'put', key, value, contentType, expiry: newExpiryOf(call), previous: false }],
  }
}

function refusalOf(key: Buffer): Partial<KvRequest> {
  return { compares: neverHolds(key), otherwise: [{ kind: 'get', key, metadataOnly: true }] }
}

/** Each attempt has its own idempotency key, so that a retried request replays the same attempts. */
function ofAttempt(idempotency: KvIdempotency | null, attempt: number): KvIdempotency | null {
  if (idempotency === null) return null
  return { ...idempotency, key: Buffer.concat([idempotency.key, Buffer.from(`\0${attempt}`)]) }
}

/**
 * JSON Merge Patch: objects are merged member by member, null removes, everything else replaces. The caller bounds the
 * depth of both documents by `isTooDeep`.
 */
export function mergePatch(target: Json, patch: Json): Json {
  if (!isJsonObject(patch)) return patch
  const merged = new Map<string, Json>(isJsonObject(target) ? Object.entries(target) : [])
  for (const [name, value] of Object.entries(patch)) {
    if (value === null) merged.delete(name)
    else merged.set(name, mergePatch(merged.get(name) ?? null, value))
  }
  const result: Record<string, Json> = {}
  for (const [name, value] of merged) setMember(result, name, value)
  return result
}

/** Is `value` nested deeper than `levels`? */
export function isTooDeep(value: Json, levels = PATCH_DEPTH): boolean {
  if (value === null || typeof value !== 'object' || value instanceof JsonNumber) return false
  return levels === 0 || Object.values(value).some((inner) => isTooDeep(inner, levels - 1))
}
