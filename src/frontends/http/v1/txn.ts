/** POST /v1/batch and /v1/txn: atomic lists of operations, the latter with conditions. */

import type { Json } from '../../../lib/exact-json.ts'
import type { KvCompare, KvExpiry, KvNumber, KvOperation, KvRequest } from '../../../protocol/kv.ts'
import type { KvReply, KvResult } from '../../../protocol/kv-reply.ts'
import { limits } from '../../../protocol/limits.ts'
import type { ApiCall } from '../call.ts'
import { hasLongBody, jsonBody, longJsonBody } from '../json-body.ts'
import { ProblemError } from '../problem.ts'
import { JsonList } from '../responses/json-chunks.ts'
import { JsonFields } from './fields.ts'
import { idempotencyOf, kv, type LeaseCaller, leaseOf } from './request.ts'
import { sendJson } from './response.ts'
import { bytesJson, detailsJson } from './values.ts'

const KEY = ['key', 'key_base64'] as const
const VALUE = ['value', 'value_base64'] as const
const KINDS = ['get', 'set', 'delete'] as const
const KNOWN: Readonly<Record<(typeof KINDS)[number], readonly string[]>> = {
  get: ['op', ...KEY, 'metadata_only'],
  set: ['op', ...KEY, ...VALUE, 'type', 'ttl', 'keep_ttl', 'lease', 'previous'],
  delete: ['op', ...KEY, 'previous'],
}

const ANY_OPERATION = [...new Set(Object.values(KNOWN).flat())]

const NUMBERS: Readonly<Record<string, KvNumber>> = {
  revision: 'modRevision',
  create_revision: 'createRevision',
  version: 'version',
}

const TARGETS = ['exists', ...Object.keys(NUMBERS), 'value', 'value_base64'] as const
const COMPARE = [...KEY, ...TARGETS, 'operator']

/** Applies all operations at one revision, or none if one fails. */
export async function batch(call: ApiCall): Promise<void> {
  const then = operationsOf(call, hasLongBody(call) ? await longJsonBody(call) : jsonBody(call))
  const reply = await kv(call, { then, idempotency: idempotencyOf(call) })
  sendJson(call, { revision: reply.revision, results: resultsJson(then, reply) })
}

function operationsOf(call: ApiCall, body: Json): KvOperation[] {
  const fields = new JsonFields('the body', body, ['ops'])
  const then = fields
    .list('ops', limits.kvOperations)
    .map((value, i) => parseOperation(call, `ops[${i}]`, value))
  if (then.length === 0) throw new ProblemError('BAD_REQUEST', 'ops must contain at least one operation')
  return then
}

export async function transact(call: ApiCall): Promise<void> {
  const { compares, then, otherwise } = transactionOf(
    call,
    hasLongBody(call) ? await longJsonBody(call) : jsonBody(call),
  )
  const reply = await kv(call, { compares, then, otherwise, idempotency: idempotencyOf(call) })
  sendJson(call, {
    succeeded: reply.succeeded,
    failed_compare: reply.failedCompare < 0 ? null : reply.failedCompare,
    revision: reply.revision,
    results: resultsJson(reply.succeeded ? then : otherwise, reply),
  })
}

function transactionOf(call: ApiCall, body: Json): Omit<KvRequest, 'idempotency'> {
  const fields = new JsonFields('the body', body, ['compare', 'then', 'else'])
  const parse = <T>(name: string, one: (path: string, value: unknown) => T): T[] =>
    fields.list(name, limits.kvOperations).map((value, i) => one(`${name}[${i}]`, value))
  const compares = parse('compare', parseCompare)
  const operation = (path: string, value: unknown): KvOperation => parseOperation(call, path, value)
  const then = parse('then', operation)
  const otherwise = parse('else', operation)
  if (compares.length + then.length + otherwise.length === 0) {
    throw new ProblemError('BAD_REQUEST', 'the body must contain at least one of compare, then and else')
  }
  return { compares, then, otherwise }
}

/** Parses one element of `ops`, `then` or `else`. `path` locates it in errors. */
export function parseOperation(call: LeaseCaller, path: string, value: unknown): KvOperation {
  const kind = new JsonFields(path, value, ANY_OPERATION).choice('op', KINDS)
  const fields = new JsonFields(path, value, KNOWN[kind])
  const key = fields.bytes('key')
  if (kind === 'get') return { kind, key, metadataOnly: fields.flag('metadata_only') }
  if (kind === 'delete') return { kind, key, previous: fields.flag('previous') }
  const own = expiryOf(path, fields)
  return {
    kind: 'put',
    key,
    value: fields.bytes('value'),
    contentType: fields.text('type'),
    expiry: fields.has('lease') ? leaseOf(call, fields.revision('lease'), own) : own,
    previous: fields.flag('previous'),
  }
}

function expiryOf(path: string, fields: JsonFields): KvExpiry {
  const ms = fields.duration('ttl')
  if (!fields.flag('keep_ttl')) return ms === null ? { kind: 'none' } : { kind: 'ttl', ms }
  if (ms !== null) throw new ProblemError('BAD_REQUEST', `${path} cannot contain both ttl and keep_ttl`)
  return { kind: 'keep' }
}

/** One element of `compare`. */
export function parseCompare(path: string, value: unknown): KvCompare {
  const fields = new JsonFields(path, value, COMPARE)
  const key = fields.bytes('key')
  const targets = TARGETS.filter((name) => fields.has(name))
  const [target] = targets
  if (target === undefined || targets.length > 1) {
    throw new ProblemError('BAD_REQUEST', `${path} must contain exactly one of ${TARGETS.join(', ')}`)
  }
  if (target === 'exists') {
    if (fields.has('operator'))
      throw new ProblemError('BAD_REQUEST', `${path} cannot combine operator with exists`)
    return { target, key, exists: fields.flag('exists') }
  }
  const number = NUMBERS[target]
  if (number === undefined) {
    const operator = fields.has('operator') ? fields.choice('operator', ['=', '!=']) : '='
    return { target: 'value', key, operator, value: fields.bytes('value') }
  }
  const operator = fields.has('operator') ? fields.choice('operator', ['=', '!=', '<', '>']) : '='
  return { target: number, key, operator, values: [fields.revision(target)] }
}

/** The results as JSON. `operations` is the list that was executed. */
function resultsJson(operations: readonly KvOperation[], reply: KvReply): JsonList {
  return new JsonList(resultsOf(operations, reply))
}

function* resultsOf(operations: readonly KvOperation[], reply: KvReply): Generator<unknown> {
  for (const [index, result] of reply.results.entries()) {
    yield resultJson(operations[index] as KvOperation, result, reply.timeMs)
  }
}

function resultJson(operation: KvOperation, result: KvResult, nowMs: number): Record<string, unknown> {
  const { kind, key } = operation
  const json: Record<string, unknown> = {
    op: kind === 'put' ? 'set' : kind,
    ...bytesJson('key', key),
    found: result.found,
  }
  if (kind !== 'delete') json.item = result.item === null ? null : detailsJson(result.item, nowMs)
  if ((kind === 'put' || kind === 'delete') && operation.previous) {
    json.previous = result.previous === null ? null : detailsJson(result.previous, nowMs)
  }
  return json
}
