/** Parameters that several routes of the native API take. */

import { limits } from '../../../protocol/limits.ts'
import { REFUSE_MILLISECONDS } from '../../../protocol/milliseconds.ts'
import { DEFAULT_DATABASE, DIALECTS } from '../../../sql/environment.ts'
import type { ApiParameter, JsonSchema } from './api.ts'
import { IDEMPOTENCY_KEY_BYTES } from './request.ts'

const revision: JsonSchema = { type: 'integer', minimum: 0, maximum: Number.MAX_SAFE_INTEGER }
const text: JsonSchema = { type: 'string' }
const flag: JsonSchema = { type: 'boolean', default: false }

function query(name: string, description: string, schema: JsonSchema): ApiParameter {
  return { name, in: 'query', description, schema }
}

function header(name: string, description: string, schema: JsonSchema = text): ApiParameter {
  return { name, in: 'header', description, schema }
}

export const key: ApiParameter = {
  name: 'key',
  in: 'path',
  description:
    'The key, percent-encoded. It is the rest of the path and may contain any bytes, including slashes.',
  schema: text,
}
export const db = query('db', 'The logical database number, as in the Redis command SELECT.', {
  type: 'integer',
  minimum: 0,
  maximum: 15,
  default: 0,
})
export const dbOrShard = query(
  'db',
  'The logical database number, as in the Redis command SELECT. A name such as `shard1` selects the Redis Cluster keys of that shard.',
  { anyOf: [db.schema, { type: 'string', pattern: '^shard[1-9][0-9]?$' }], default: 0 },
)
export const consistency = query(
  'consistency',
  "Read consistency. linearizable sees every acknowledged write. leader reads the leader's state without confirming leadership. stale reads this node's local state.",
  { enum: ['linearizable', 'leader', 'stale'], default: 'linearizable' },
)
export const minRevision = header(
  'X-Kvorum-Min-Revision',
  'Makes a stale read wait until the node has reached this revision.',
  revision,
)
export const refuseMilliseconds = query(
  REFUSE_MILLISECONDS,
  'Fails if a parameter from 10^11 to below 10^13 would become a timestamp, which counts microseconds.',
  { type: 'boolean', default: false },
)
export const idempotencyKey = header(
  'Idempotency-Key',
  'Requests with the same key take effect only once. A retry receives the original response, with the header Idempotency-Replayed.',
  { type: 'string', minLength: 1, maxLength: IDEMPOTENCY_KEY_BYTES },
)
export const once = query(
  'once',
  'If set to writes, the Idempotency-Key applies only to write commands. Reads ignore it and are not written to the log.',
  { enum: ['all', 'writes'], default: 'all' },
)
export const condition: readonly ApiParameter[] = [
  header(
    'If-Match',
    'Requires the key to have one of the listed ETags ("<revision>"). * requires the key to exist.',
  ),
  header(
    'If-None-Match',
    'Requires the key to have none of the listed ETags ("<revision>"). * requires the key not to exist.',
  ),
]
/** Date preconditions, for reads only. */
export const since: readonly ApiParameter[] = [
  header(
    'If-Modified-Since',
    'Returns 304 if the key has not changed since this time. Ignored if If-None-Match is present.',
  ),
  header(
    'If-Unmodified-Since',
    'Returns 412 if the key has changed since this time. Ignored if If-Match is present.',
  ),
]
export const cas = query(
  'cas',
  'Compare-and-set: requires the key to be at this revision. 0 requires the key not to exist.',
  revision,
)
export const format = query(
  'format',
  'raw returns the bytes of the value. json returns the value with its metadata. base64 returns the value as Base64 text.',
  {
    enum: ['raw', 'json', 'base64'],
    default: 'raw',
  },
)
export const ttl = query('ttl', 'The TTL, such as 90 (seconds), 90s, 1500ms, 5m, 2h or 1d.', {
  type: 'string',
  pattern: '^\\d{1,15}(ms|s|m|h|d)?$',
})
export const keepTtl = query('keep_ttl', 'Keeps the current TTL of the key.', flag)
export const lease = query(
  'lease',
  'Attaches the key to this lease. The key is deleted when the lease ends, unless it is overwritten without the lease.',
  {
    type: 'integer',
    minimum: 1,
  },
)
export const persist = query('persist', 'Removes the TTL of the key.', flag)
export const range: readonly ApiParameter[] = [
  query('key', 'Selects only this key.', text),
  query('prefix', 'Selects the keys that start with this prefix.', text),
  query('start', 'The start of the key range (inclusive).', text),
  query('end', 'The end of the key range (exclusive).', text),
]
export const limit = query(
  'limit',
  'The maximum number of items per page. A page with large values may have fewer.',
  {
    type: 'integer',
    minimum: 1,
    maximum: limits.pageKeys,
    default: 100,
  },
)
export const cursor = query(
  'cursor',
  'The next_cursor of the previous page. It can be combined only with ?limit.',
  text,
)
export const reverse = query('reverse', 'Lists keys in descending order.', flag)
export const keysOnly = query('keys_only', 'Omits the values.', flag)
export const leaseTtl = query('lease_ttl', "Shows the end of a key's lease as its expiry time.", flag)
export const after = query(
  'after',
  'Resumes after this event ID or revision. By default, only new changes are sent.',
  { type: 'string', pattern: '^\\d{1,16}(-\\d{1,10})?$' },
)
export const lastEventId = header(
  'Last-Event-ID',
  'Same as ?after. Browsers send this header when they reconnect.',
)
export const live: readonly ApiParameter[] = [
  query('sql', 'The query: SELECT … FROM table [WHERE …].', text),
  query('namespace_id', 'The namespace of an unqualified table name.', {
    type: 'string',
    default: 'default',
  }),
  query('dialect', 'The SQL dialect.', { enum: DIALECTS, default: 'classic' }),
  query('database', 'The database, in the dialect `postgres`.', {
    type: 'string',
    default: DEFAULT_DATABASE,
  }),
  query('params', 'A JSON array with the values of $1, $2 and so on.', text),
  query('from', 'Sends only the changes after this `_seq`, without the initial rows.', {
    type: 'integer',
    minimum: 0,
  }),
  query('last_rows', 'Limits the initial rows to this many of the newest rows.', {
    type: 'integer',
    minimum: 0,
  }),
  query('restart', 'Ends the query with RESUME_TOO_OLD whenever its policies may allow other rows.', {
    type: 'boolean',
    default: false,
  }),
  refuseMilliseconds,
  query('batch_size', 'The number of rows per message.', {
    type: 'integer',
    minimum: 1,
    maximum: 1_000,
    default: 1_000,
  }),
]
export const streamFormat = query('format', 'The stream format. Overrides the Accept header.', {
  enum: ['sse', 'ndjson'],
})
