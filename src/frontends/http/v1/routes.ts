/** The route table of the native API: every route, what it takes and what it answers. */
import { limits } from '../../../protocol/limits.ts'
import { live } from '../live/live.ts'
import { type ApiContent, type ApiParameter, type ApiRoute, type JsonSchema, json } from './api.ts'
import { clusterRoutes } from './cluster.ts'
import { command } from './command.ts'
import { deleteKey, getKey, putKey } from './key.ts'
import { leaseRoutes } from './leases.ts'
import { listKeys } from './list.ts'
import { lockRoute } from './locks.ts'
import { reference } from './openapi.ts'
import * as parameters from './parameters.ts'
import { PATCH_TYPES, patchKey } from './patch.ts'
import { batch, transact } from './txn.ts'
import { watch } from './watch.ts'

const JSON_TYPE = 'application/json'
const ANY_BYTES: JsonSchema = {}

function empty(description: string): ApiContent {
  return { description, media: {} }
}

const { condition, consistency, db, dbOrShard, idempotencyKey, key, minRevision, range, since } = parameters
const reading: readonly ApiParameter[] = [dbOrShard, consistency, minRevision]
const writing: readonly ApiParameter[] = [dbOrShard, idempotencyKey]
/** The errors of an atomic list of operations. */
const atomicProblems: ApiRoute['problems'] = [
  'TOO_LARGE',
  'LEASE_GONE',
  'UNSUPPORTED_TYPE',
  'IDEMPOTENCY_REUSED',
  'CACHE_FULL',
  'DISK_FULL',
  'NODE_DISK_FULL',
  'REPLY_NOT_KEPT',
]

const keyRoutes: readonly ApiRoute[] = [
  {
    method: 'GET',
    path: '/v1/kv/{key}',
    id: 'getKey',
    tag: 'keys',
    summary: 'Get the value of a key',
    description:
      'Returns the exact bytes, with the media type that they were stored with. HEAD returns only the headers.',
    parameters: [key, parameters.format, ...reading, ...condition, ...since],
    body: null,
    replies: {
      200: {
        description: 'The value. The ETag is the revision of its last change.',
        media: { '*/*': ANY_BYTES, [JSON_TYPE]: reference('Item') },
      },
      304: empty('The key matches If-None-Match, or has not changed since If-Modified-Since.'),
    },
    problems: ['NOT_FOUND', 'PRECONDITION_FAILED', 'CORRUPT'],
    bodyBytes: 0,
    handle: getKey,
  },
  {
    method: 'PUT',
    path: '/v1/kv/{key}',
    id: 'putKey',
    tag: 'keys',
    summary: 'Create or replace a key',
    description: 'The body is the value. The key does not expire unless you set ?ttl, ?keep_ttl or ?lease.',
    parameters: [
      key,
      parameters.ttl,
      parameters.keepTtl,
      parameters.lease,
      parameters.cas,
      ...writing,
      ...condition,
    ],
    body: { description: 'The value, of any media type.', media: { '*/*': ANY_BYTES } },
    replies: { 201: empty('Created.'), 204: empty('Replaced.') },
    problems: [
      'PRECONDITION_FAILED',
      'LEASE_GONE',
      'TOO_LARGE',
      'IDEMPOTENCY_REUSED',
      'CACHE_FULL',
      'DISK_FULL',
      'NODE_DISK_FULL',
    ],
    bodyBytes: limits.valueBytes,
    handle: putKey,
  },
  {
    method: 'PATCH',
    path: '/v1/kv/{key}',
    id: 'patchKey',
    tag: 'keys',
    summary: 'Update part of a JSON value, or change the TTL',
    description:
      'The body is a JSON merge patch (RFC 7396). To change only the TTL, send no body and set ?ttl or ?persist.',
    parameters: [
      key,
      parameters.ttl,
      parameters.keepTtl,
      parameters.persist,
      parameters.cas,
      ...writing,
      ...condition,
    ],
    body: {
      description: 'The merge patch (optional).',
      media: Object.fromEntries(PATCH_TYPES.map((type) => [type, ANY_BYTES])),
    },
    replies: { 204: empty('Changed.') },
    problems: [
      'NOT_FOUND',
      'WRONG_TYPE',
      'PRECONDITION_FAILED',
      'UNSUPPORTED_TYPE',
      'TOO_LARGE',
      'CONTENDED',
      'IDEMPOTENCY_REUSED',
      'CACHE_FULL',
      'DISK_FULL',
      'NODE_DISK_FULL',
    ],
    bodyBytes: limits.valueBytes,
    handle: patchKey,
  },
  {
    method: 'DELETE',
    path: '/v1/kv/{key}',
    id: 'deleteKey',
    tag: 'keys',
    summary: 'Delete a key',
    description: '',
    parameters: [key, parameters.cas, ...writing, ...condition],
    body: null,
    replies: { 204: empty('Deleted.') },
    problems: ['NOT_FOUND', 'PRECONDITION_FAILED', 'IDEMPOTENCY_REUSED', 'NODE_DISK_FULL'],
    bodyBytes: 0,
    handle: deleteKey,
  },
  {
    method: 'GET',
    path: '/v1/kv',
    id: 'listKeys',
    tag: 'keys',
    summary: 'List keys by prefix or range, in byte order',
    description:
      'All pages of a listing come from the same snapshot. A cursor is valid only on the node that issued it, and expires 60 seconds after its last use.',
    parameters: [
      ...range.filter((row) => row.name !== 'key'),
      parameters.limit,
      parameters.cursor,
      parameters.reverse,
      parameters.keysOnly,
      parameters.leaseTtl,
      ...reading,
    ],
    body: null,
    replies: {
      200: json('One page. The `Link: rel="next"` header points to the next page.', reference('Page')),
    },
    problems: ['CURSOR_EXPIRED', 'CORRUPT'],
    bodyBytes: 0,
    isMultiplexed: true,
    handle: listKeys,
  },
]

const otherRoutes: readonly ApiRoute[] = [
  {
    method: 'POST',
    path: '/v1/batch',
    id: 'batch',
    tag: 'transactions',
    summary: 'Run several operations atomically',
    description: 'Either all operations take effect, in a single revision, or none does.',
    parameters: [...reading, idempotencyKey],
    body: json('The operations, in execution order.', reference('BatchRequest'), {
      ops: [
        { op: 'set', key: 'user:1', value: 'Ada', ttl: '1h' },
        { op: 'get', key: 'user:2' },
      ],
    }),
    replies: { 200: json('The result of each operation.', reference('BatchReply')) },
    problems: atomicProblems,
    bodyBytes: limits.jsonBodyBytes,
    isMultiplexed: true,
    handle: batch,
  },
  {
    method: 'POST',
    path: '/v1/txn',
    id: 'transact',
    tag: 'transactions',
    summary: 'Run a conditional transaction',
    description:
      'If every comparison in `compare` is true, the operations in `then` run. Otherwise, those in `else` run. The whole transaction is atomic.',
    parameters: [...reading, idempotencyKey],
    body: json(
      'The lists `compare`, `then` and `else`. At least one must be given.',
      reference('TxnRequest'),
      {
        compare: [{ key: 'seat:12', exists: false }],
        then: [{ op: 'set', key: 'seat:12', value: 'Ada' }],
        else: [{ op: 'get', key: 'seat:12' }],
      },
    ),
    replies: { 200: json('Which branch ran, and the results of its operations.', reference('TxnReply')) },
    problems: atomicProblems,
    bodyBytes: limits.jsonBodyBytes,
    isMultiplexed: true,
    handle: transact,
  },
  {
    method: 'GET',
    path: '/v1/watch',
    id: 'watch',
    tag: 'watch',
    summary: 'Watch keys for changes',
    description:
      'Events arrive in order and without gaps. You can resume on any node with the ID of the last event. If the ' +
      'client falls too far behind, the stream ends with a `compacted` event.',
    parameters: [...range, parameters.after, parameters.lastEventId, parameters.streamFormat, db],
    body: null,
    replies: {
      200: {
        description: 'Server-sent events, or one JSON object per line.',
        media: { 'text/event-stream': ANY_BYTES, 'application/x-ndjson': reference('WatchEvent') },
      },
    },
    problems: ['COMPACTED'],
    bodyBytes: 0,
    handle: watch,
  },
  {
    method: 'GET',
    path: '/v1/live',
    id: 'live',
    tag: 'watch',
    summary: 'Run a live query',
    description:
      "Sends KalamDB's messages: `subscription_ack`, the initial rows in batches, then each change with its old and " +
      'new values. You can resume on any node with the ID of the last event. `/v1/ws` sends the same messages ' +
      'over a WebSocket.',
    parameters: [
      ...parameters.live,
      parameters.lastEventId,
      parameters.streamFormat,
      consistency,
      minRevision,
    ],
    body: null,
    replies: {
      200: {
        description: 'Server-sent events, or one JSON object per line.',
        media: { 'text/event-stream': ANY_BYTES, 'application/x-ndjson': { type: 'object' } },
      },
    },
    problems: ['COMPACTED', 'NOT_FOUND', 'FORBIDDEN'],
    bodyBytes: 0,
    handle: live,
  },
  {
    method: 'POST',
    path: '/v1/command',
    id: 'command',
    tag: 'commands',
    summary: 'Run a Redis command',
    description:
      'Commands that need a persistent connection, such as MULTI, SUBSCRIBE and SELECT, are rejected. Commands that ' +
      'the cluster executes accept an Idempotency-Key. Error replies are not stored for retries.',
    parameters: [...reading, idempotencyKey, parameters.once],
    body: json('The command and its arguments, as strings, numbers or {"base64": …}.', reference('Command'), [
      'SET',
      'greeting',
      'hello',
    ]),
    replies: { 200: json('The reply, as JSON.', reference('CommandReply')) },
    problems: [
      'COMMAND_FAILED',
      'WRONG_TYPE',
      'TOO_LARGE',
      'UNSUPPORTED_TYPE',
      'CACHE_FULL',
      'DISK_FULL',
      'NODE_DISK_FULL',
      'IDEMPOTENCY_REUSED',
      'REPLY_NOT_KEPT',
    ],
    bodyBytes: limits.jsonBodyBytes,
    isMultiplexed: true,
    handle: command,
  },
]

/** Every route of the native API. */
export const routes: readonly ApiRoute[] = [
  ...keyRoutes,
  ...otherRoutes,
  ...leaseRoutes,
  lockRoute,
  ...clusterRoutes,
]
