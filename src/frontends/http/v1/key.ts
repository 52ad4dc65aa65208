/**
 * /v1/kv/{key…}: routes for a single key. The body is the value, byte for byte, and its media type is stored with it.
 * The entity tag is the revision of the last change.
 */

import type { KvCompare, KvExpiry, KvOperation } from '../../../protocol/kv.ts'
import type { KvCollection, KvItem, KvReply } from '../../../protocol/kv-reply.ts'
import { limits } from '../../../protocol/limits.ts'
import type { HttpCall } from '../call.ts'
import { badRequest, ProblemError } from '../problem.ts'
import { base64Chunks } from '../responses/json-chunks.ts'
import { sendBytes, sendChunks } from '../responses/send-chunks.ts'
import {
  conditionsOf,
  etagOf,
  evaluateRead,
  lastModified,
  type Preconditions,
  readConditionsOf,
  type TagList,
} from './conditions.ts'
import { decodePercent } from './percent.ts'
import { idempotencyOf, kv, leaseOf, readConsistencyOf } from './request.ts'
import { sendEmpty, sendJson, sendNotModified, setNodeHeaders } from './response.ts'
import { itemJson } from './values.ts'

const KEY_PATH = '/v1/kv/'
const BYTES = 'application/octet-stream'
/** A media type must be safe to send as a header. */
const MEDIA_TYPE = /^[\x20-\x7e]{1,255}$/

/** The key in the path: all bytes after /v1/kv/, including slashes. */
export function keyOf(call: HttpCall): Buffer {
  const url = call.request.originalUrl
  const end = url.indexOf('?')
  const text = url.slice(KEY_PATH.length, end < 0 ? undefined : end)
  const key = decodePercent(text, false)
  if (key === null) throw badRequest('the key', text, 'two hexadecimal digits after every %')
  if (key.length > limits.keyBytes) {
    throw new ProblemError('TOO_LARGE', `the key is ${key.length} bytes, limit is ${limits.keyBytes}`)
  }
  return key
}

export async function getKey(call: HttpCall): Promise<void> {
  const key = keyOf(call)
  const format = call.query.choice('format', ['raw', 'json', 'base64'], 'raw')
  const conditions = readConditionsOf(call.request.headers, call.frontend.clock.wallMs())
  const { results, timeMs } = await kv(call, { then: [{ kind: 'get', key, metadataOnly: false }] })
  const item = results[0]?.item ?? null
  if (item === null) throw noSuchKey()
  call.reply.header('etag', etagOf(item.modRevision))
  const outcome = evaluateRead(conditions, item)
  if (outcome === 'failed') throw failedCondition(call, item.modRevision)
  if (outcome === 'not modified') return sendNotModified(call)
  const isConfirmed = readConsistencyOf(call).consistency === 'linearizable'
  call.reply.header('last-modified', lastModified(item, isConfirmed ? timeMs : null))
  if (format === 'json') return sendJson(call, itemJson(key, item, timeMs))
  if (item.collection !== null) throw noBytes(item.collection)
  sendValue(call, item, timeMs, format)
}

/** The error for reading a collection as a plain body, with a hint. */
export function noBytes({ type, members }: KvCollection): ProblemError {
  const way = 'use ?format=json for its metadata, or POST /v1/command to read it'
  const detail = `the key holds a ${type}, not a string: ${way}`
  return new ProblemError('WRONG_TYPE', detail, { holds: type, members })
}

/** A stored value may be a page or a script, which a browser must not run under this node's origin. */
function sendValue(call: HttpCall, item: KvItem, nowMs: number, format: 'raw' | 'base64'): void {
  const value = item.value ?? Buffer.alloc(0)
  const { reply } = call
  reply.header('content-security-policy', "sandbox; default-src 'none'")
  reply.header('accept-ranges', 'none')
  if (item.expiresAt > 0) reply.header('x-kvorum-ttl-ms', Math.max(0, item.expiresAt - nowMs))
  setNodeHeaders(call)
  const { responseBudget } = call.frontend
  if (format === 'raw') sendBytes(responseBudget, reply.header('content-type', mediaTypeOf(item)), value)
  else sendChunks(responseBudget, reply.type('text/plain; charset=utf-8'), base64Chunks(value))
}

/** A media type stored through /v1/txn may be any text. */
function mediaTypeOf({ contentType }: KvItem): string {
  return contentType !== null && MEDIA_TYPE.test(contentType) ? contentType : BYTES
}

export async function putKey(call: HttpCall): Promise<void> {
  const key = keyOf(call)
  const value = call.body
  const contentType = call.header('content-type')
  checkMediaType(contentType)
  const own = expiryOf(call, 'none')
  const lease = call.query.integer('lease', 1, Number.MAX_SAFE_INTEGER, 0)
  const expiry = lease === 0 ? own : leaseOf(call, lease, own)
  const reply = await change(call, { kind: 'put', key, value, contentType, expiry, previous: false })
  const [result] = reply.results
  call.reply.header('etag', etagOf(result?.item?.modRevision ?? reply.revision))
  sendEmpty(call, result?.found === true ? 204 : 201)
}

export async function deleteKey(call: HttpCall): Promise<void> {
  const { results } = await change(call, { kind: 'delete', key: keyOf(call), previous: false })
  if (results[0]?.found !== true) throw noSuchKey()
  sendEmpty(call, 204)
}

/** Writes one key under the request's preconditions. Throws if they fail. */
export async function change(call: HttpCall, operation: KvOperation): Promise<KvReply> {
  const { key, kind } = operation
  const compares = comparesOf(call, key, conditionsOf(call.request.headers))
  // An unconditional write reads nothing, so it needs no read privilege.
  const otherwise = compares.length === 0 ? [] : [{ kind: 'get', key, metadataOnly: true } as const]
  const idempotency = idempotencyOf(call)
  const reply = await kv(call, { compares, then: [operation], otherwise, idempotency })
  if (reply.succeeded) return reply
  const revision = reply.results[0]?.item?.modRevision ?? 0
  // A request that would fail without its preconditions ignores them (RFC 9110, 13.2.1).
  throw revision === 0 && kind !== 'put' ? noSuchKey() : failedCondition(call, revision)
}

export function noSuchKey(): ProblemError {
  return new ProblemError('NOT_FOUND', 'the key does not exist')
}

/** `revision` is the key's current revision, or 0 if it does not exist. */
export function failedCondition(call: HttpCall, revision: number): ProblemError {
  if (revision > 0) call.reply.header('etag', etagOf(revision))
  const now = revision === 0 ? 'the key does not exist' : `the key is at revision ${revision}`
  return new ProblemError('PRECONDITION_FAILED', now, { revision })
}

/** Compares that can never all hold. */
export function neverHolds(key: Buffer): KvCompare[] {
  return [true, false].map((exists) => ({ target: 'exists', key, exists }) as const)
}

/** The conditions of the headers and of ?cas as compares. */
function comparesOf(call: HttpCall, key: Buffer, conditions: Preconditions): KvCompare[] {
  const { ifMatch, ifNoneMatch } = conditions
  const compares: KvCompare[] = []
  if (call.query.has('cas')) {
    const revision = call.query.integer('cas', 0, Number.MAX_SAFE_INTEGER, 0)
    compares.push({ target: 'modRevision', key, operator: '=', values: [revision] })
  }
  if (ifMatch !== null && !ifMatch.any && ifMatch.revisions.length === 0) return neverHolds(key)
  if (ifMatch !== null) compares.push(compareOf(ifMatch, key, true))
  if (ifNoneMatch !== null && (ifNoneMatch.any || ifNoneMatch.revisions.length > 0)) {
    compares.push(compareOf(ifNoneMatch, key, false))
  }
  return compares
}

function compareOf({ any, revisions }: TagList, key: Buffer, isMatch: boolean): KvCompare {
  if (any) return { target: 'exists', key, exists: isMatch }
  return { target: 'modRevision', key, operator: isMatch ? '=' : '!=', values: revisions }
}

/** ?ttl and ?keep_ttl; `fallback` when there is neither. */
export function expiryOf(call: HttpCall, fallback: 'none' | 'keep'): KvExpiry {
  const ms = call.query.duration('ttl')
  const keeps = call.query.flag('keep_ttl')
  if (ms === null) return { kind: keeps ? 'keep' : fallback }
  if (keeps) throw new ProblemError('BAD_REQUEST', '?ttl and ?keep_ttl cannot be combined')
  return { kind: 'ttl', ms }
}

function checkMediaType(text: string | null): void {
  if (text !== null && !MEDIA_TYPE.test(text)) {
    throw badRequest('Content-Type', text, 'at most 255 printable ASCII characters')
  }
}
