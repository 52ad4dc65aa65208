/** JSON Schemas (2020-12) that several routes share, under components/schemas of the OpenAPI document. */
import { errors } from '../../../protocol/errors.ts'
import { limits } from '../../../protocol/limits.ts'
import type { JsonSchema } from './api.ts'

const text: JsonSchema = { type: 'string' }
const base64: JsonSchema = { type: 'string', contentEncoding: 'base64' }
const revision: JsonSchema = { type: 'integer', minimum: 0, maximum: Number.MAX_SAFE_INTEGER }
const time: JsonSchema = { type: 'string', format: 'date-time' }
const ttl: JsonSchema = {
  description: 'The TTL, as a number of seconds or a string such as 90s, 1500ms, 5m, 2h or 1d.',
  oneOf: [
    { type: 'number', exclusiveMinimum: 0 },
    { type: 'string', pattern: '^\\d{1,15}(ms|s|m|h|d)?$' },
  ],
}

/** Exactly one of `name` and `name_base64`. */
function oneForm(name: string): JsonSchema {
  return { oneOf: [{ required: [name] }, { required: [`${name}_base64`] }] }
}

const key = { key: text, key_base64: base64 }
const value = { value: text, value_base64: base64 }

function object(
  properties: Readonly<Record<string, JsonSchema>>,
  required: readonly string[],
  ...all: JsonSchema[]
): JsonSchema {
  const closed = { type: 'object', properties, required, additionalProperties: false }
  return all.length === 0 ? closed : { ...closed, allOf: all }
}

function operationOf(
  name: string,
  properties: Readonly<Record<string, JsonSchema>>,
  ...all: JsonSchema[]
): JsonSchema {
  return object({ op: { const: name }, ...key, ...properties }, ['op'], oneForm('key'), ...all)
}

function compareOf(
  name: string,
  properties: Readonly<Record<string, JsonSchema>>,
  ...all: JsonSchema[]
): JsonSchema {
  const required = name === 'value' ? [] : [name]
  return object({ ...key, ...properties }, required, oneForm('key'), ...all)
}

export const schemas = {
  Problem: {
    type: 'object',
    description: 'RFC 9457.',
    required: ['type', 'title', 'status', 'code', 'effect', 'retryable'],
    properties: {
      type: { type: 'string', description: "A link to this node's documentation of the error code." },
      title: text,
      status: { type: 'integer' },
      detail: text,
      code: { enum: Object.keys(errors) },
      effect: {
        enum: ['none', 'unknown', 'applied', 'partial'],
        description: 'Whether the request took effect.',
      },
      retryable: {
        type: 'boolean',
        description: 'Whether a retry may succeed and cannot apply the request twice.',
      },
    },
  },
  Item: {
    type: 'object',
    description:
      'The value and metadata of a key. The key name is in this object or in its parent. Data that is not UTF-8 is returned in a field with the suffix _base64.',
    required: [
      'type',
      'revision',
      'create_revision',
      'version',
      'created_at',
      'updated_at',
      'expires_at',
      'ttl_ms',
    ],
    properties: {
      ...key,
      ...value,
      type: {
        type: ['string', 'null'],
        description:
          'The media type that the value was stored with. For a collection, its Redis type as reported by TYPE.',
      },
      members: {
        type: 'integer',
        minimum: 0,
        description:
          'The number of elements in a collection. Collections have no value field. Read them with Redis commands.',
      },
      revision: { ...revision, description: 'The revision of the last change, which is also the ETag.' },
      create_revision: revision,
      version: {
        ...revision,
        description: 'Starts at 1 when the key is created and increases with each change.',
      },
      created_at: time,
      updated_at: time,
      expires_at: { ...time, type: ['string', 'null'] },
      ttl_ms: { type: ['integer', 'null'] },
    },
  },
  Compare: {
    description: 'A condition on a key. A key that does not exist has revision 0 and version 0.',
    oneOf: [
      compareOf('exists', { exists: { type: 'boolean' } }),
      compareOf('revision', { revision, operator: { enum: ['=', '!=', '<', '>'] } }),
      compareOf('create_revision', { create_revision: revision, operator: { enum: ['=', '!=', '<', '>'] } }),
      compareOf('version', { version: revision, operator: { enum: ['=', '!=', '<', '>'] } }),
      compareOf('value', { ...value, operator: { enum: ['=', '!='] } }, oneForm('value')),
    ],
  },
  Operation: {
    oneOf: [
      operationOf('get', { metadata_only: { type: 'boolean' } }),
      operationOf(
        'set',
        {
          ...value,
          type: { type: ['string', 'null'] },
          ttl,
          keep_ttl: { type: 'boolean' },
          lease: revision,
          previous: { type: 'boolean' },
        },
        oneForm('value'),
      ),
      operationOf('delete', { previous: { type: 'boolean' } }),
    ],
  },
  Result: {
    type: 'object',
    description: 'The result of one operation.',
    required: ['op', 'found'],
    properties: {
      op: { enum: ['get', 'set', 'delete'] },
      ...key,
      found: { type: 'boolean', description: 'Whether the key existed when the operation ran.' },
      item: { oneOf: [{ $ref: '#/components/schemas/Item' }, { type: 'null' }] },
      previous: { oneOf: [{ $ref: '#/components/schemas/Item' }, { type: 'null' }] },
    },
  },
  BatchRequest: object(
    {
      ops: {
        type: 'array',
        minItems: 1,
        maxItems: limits.kvOperations,
        items: { $ref: '#/components/schemas/Operation' },
      },
    },
    ['ops'],
  ),
  BatchReply: {
    type: 'object',
    required: ['revision', 'results'],
    properties: { revision, results: { type: 'array', items: { $ref: '#/components/schemas/Result' } } },
  },
  TxnRequest: object(
    {
      compare: { type: 'array', items: { $ref: '#/components/schemas/Compare' } },
      then: { type: 'array', items: { $ref: '#/components/schemas/Operation' } },
      else: { type: 'array', items: { $ref: '#/components/schemas/Operation' } },
    },
    [],
  ),
  TxnReply: {
    type: 'object',
    required: ['succeeded', 'failed_compare', 'revision', 'results'],
    properties: {
      succeeded: {
        type: 'boolean',
        description: 'True if all comparisons were true and `then` ran. False if `else` ran.',
      },
      failed_compare: {
        type: ['integer', 'null'],
        description: 'The index of the first comparison that was false.',
      },
      revision,
      results: { type: 'array', items: { $ref: '#/components/schemas/Result' } },
    },
  },
  Page: {
    type: 'object',
    required: ['items', 'revision', 'next_cursor'],
    properties: {
      items: { type: 'array', items: { $ref: '#/components/schemas/Item' } },
      revision: {
        ...revision,
        description: 'The revision of the snapshot. It is the same for all pages of a listing.',
      },
      next_cursor: { type: ['string', 'null'], description: 'Null on the last page.' },
    },
  },
  LeaseRequest: object({ ttl }, ['ttl']),
  Lease: {
    type: 'object',
    required: ['id', 'ttl_ms'],
    properties: {
      id: revision,
      ttl_ms: { type: 'integer', description: 'The TTL of the lease. Each renewal restarts it.' },
      remaining_ms: { type: 'integer' },
      keys: { type: 'array', items: object({ db: { type: 'integer' }, ...key }, ['db'], oneForm('key')) },
    },
  },
  LockRequest: object({ ...key, ...value, type: text, ttl }, ['ttl'], oneForm('key'), oneForm('value')),
  LockReply: {
    type: 'object',
    required: ['lease', 'ttl_ms', 'alone'],
    properties: {
      lease: {
        ...revision,
        description: 'The lease ID. It is also the create revision of the key, and so the fencing token.',
      },
      ttl_ms: { type: 'integer' },
      alone: {
        type: 'boolean',
        description:
          'True if the queue was empty, so the lock is acquired. Otherwise, list and watch the keys of the queue until this one is the oldest.',
      },
    },
  },
  WatchEvent: {
    type: 'object',
    description:
      'A change, or a status event of the stream (progress or compacted). To resume, pass `id` as ?after.',
    required: ['id', 'event', 'revision'],
    properties: {
      id: {
        type: 'string',
        description: 'The revision, a hyphen, and the position of the change within that revision.',
      },
      event: { enum: ['put', 'delete', 'expire', 'flush', 'swap', 'progress', 'compacted'] },
      revision,
      ...key,
      item: { $ref: '#/components/schemas/Item' },
      database: { type: 'integer' },
      leader: {
        type: ['string', 'null'],
        description: 'In progress events, the leader known to this node, or null if there is none.',
      },
      other_database: { type: 'integer', description: 'In swap events, the other database.' },
    },
  },
  Command: {
    type: 'array',
    minItems: 1,
    items: { oneOf: [text, { type: 'number' }, object({ base64 }, ['base64'])] },
  },
  CommandReply: {
    type: 'object',
    required: ['type', 'result'],
    properties: {
      type: { enum: ['status', 'string', 'integer', 'double', 'boolean', 'null', 'array', 'set', 'map'] },
      result: {
        description:
          'Bytes that are not UTF-8 are returned as {"base64": …}. Large integers are returned as strings.',
      },
    },
  },
  Cluster: {
    type: 'object',
    required: ['cluster_id', 'node', 'leader', 'term', 'revision', 'quorum', 'nodes'],
    properties: {
      cluster_id: text,
      node: { type: 'string', description: 'The node that sent this response.' },
      leader: { type: ['string', 'null'] },
      term: { type: 'integer' },
      revision,
      quorum: {
        type: 'boolean',
        description: 'Whether the responding node can reach a majority of the voters.',
      },
      nodes: { type: 'array', items: { $ref: '#/components/schemas/Node' } },
    },
  },
  Node: {
    type: 'object',
    required: ['name', 'role', 'reachable', 'peer_address', 'redis_address', 'http_address'],
    properties: {
      name: text,
      role: { enum: ['leader', 'follower', 'learner'] },
      reachable: {
        type: 'boolean',
        description: 'Whether the responding node heard from this member within the last second.',
      },
      peer_address: text,
      redis_address: text,
      http_address: text,
      match_index: {
        type: ['integer', 'null'],
        description:
          "The last index known to be in this member's log. Null if the responding node does not know it.",
      },
    },
  },
  NewNode: object({ name: text, peer_address: text }, ['name', 'peer_address']),
  Replacement: object({ name: text, peer_address: text }, ['name', 'peer_address']),
  Transfer: object({ to: text }, []),
} as const satisfies Record<string, JsonSchema>
