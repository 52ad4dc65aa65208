/**
 * The KV command (protocol/kv.ts): a list of comparisons, then one of two lists of operations. Comparisons are
 * evaluated at apply time, so when many writers race on one condition, exactly one finds it true.
 */

import { assert } from '../../lib/assert.ts'
import { type ByteString, toByteString } from '../../lib/bytes.ts'
import {
  decodeKv,
  type KvCompare,
  type KvExpiry,
  type KvIdempotency,
  type KvLease,
  type KvOperation,
} from '../../protocol/kv.ts'
import { encodeKvReply, type KvItem, type KvResult, markReplayed } from '../../protocol/kv-reply.ts'
import { limits } from '../../protocol/limits.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { CACHE_FULL, isCacheFull } from '../eviction/refusal.ts'
import { LEASES_LEVEL, SLOTS_LEVEL } from '../history/versions.ts'
import { MILLISECOND_MS, positiveExpiry } from '../keyspace/expiry-time.ts'
import { type KeyHeader, type KeyRecord, RecordType } from '../keyspace/records.ts'
import { attachKeys } from '../leases/leased-keys.ts'
import { checkOwnKeys } from '../shards/own-rows.ts'
import { itemOf } from './kv-item.ts'

const TOO_LARGE = errorCodeReply(
  'TOO_LARGE',
  `one request may return or rewrite at most ${limits.kvReplyBytes} bytes of values; split it into smaller requests`,
)
const REUSED = errorCodeReply('IDEMPOTENCY_REUSED')
/** Stored instead of a reply that is too large. It is an error, so it is never marked as replayed. */
const NOT_KEPT = errorCodeReply('REPLY_NOT_KEPT')
const DISK_FULL = errorCodeReply('DISK_FULL')

/** The arguments are those of encodeKv(). */
function execute(context: CommandContext, args: readonly Buffer[]): Buffer {
  const { compares, then, otherwise, idempotency } = decodeKv(args)
  if (context.sharding.isShard)
    checkOwnKeys(
      context,
      [...compares, ...then, ...otherwise].map(({ key }) => key),
    )
  const isRead = context.spec.kind === 'read'
  if (idempotency !== null && !isRead) {
    const repeated = replyToRepeat(context, idempotency)
    if (repeated !== null) return repeated
  }
  // D15: a retry must get its first reply, even if that put has filled the cache.
  if (context.spec.code === kvPut.code && isCacheFull(context)) return CACHE_FULL
  const failedCompare = compares.findIndex((compare) => !holds(context, compare))
  const operations = failedCompare < 0 ? then : otherwise
  if (valueBytes(context, operations) > limits.kvReplyBytes) return TOO_LARGE
  const results = operations.map((operation) => run(context, operation))
  if (context.spec.code === kvLeased.code) attachToLeases(context, operations)
  const reply = encodeKvReply({
    succeeded: failedCompare < 0,
    replayed: false,
    failedCompare,
    revision: context.revision,
    timeMs: context.wallTime.toWall(context.nowMs),
    results,
  })
  if (idempotency !== null && !isRead) {
    context.idempotency.remember(context, idempotency, reply, NOT_KEPT)
  }
  return reply
}

const row = { syntax: 'part:string...', execute }

export const kv = internalCommand(10, 'internal|kv', {
  ...row,
  does: 'write',
  summary: 'Compares, then changes keys.',
})

export const kvPut = internalCommand(11, 'internal|kvput', {
  ...row,
  does: 'grow',
  summary: 'Compares, then changes and puts keys.',
})

export const kvLeased = internalCommand(53, 'internal|kvleased', {
  ...row,
  does: 'grow',
  level: LEASES_LEVEL,
  summary: 'Compares, then changes keys and puts some under leases.',
})

export const kvRead = internalCommand(12, 'internal|kvread', {
  ...row,
  does: 'read',
  summary: 'Compares, then reads keys.',
})

/**
 * Replaces a write that is rejected for lack of disk space (R6), so that a retry still gets its reply. Never logged.
 */
export const kvRefused = internalCommand(15, 'internal|kvrefused', {
  syntax: 'part:string...',
  does: 'read',
  summary: 'Answers a retry of a command that compares and changes keys.',
  execute: (context, args) => {
    const { idempotency } = decodeKv(args)
    return (idempotency === null ? null : replyToRepeat(context, idempotency)) ?? DISK_FULL
  },
})

/** The reply for a retry; null if the idempotency key is new. */
function replyToRepeat(context: CommandContext, idempotency: KvIdempotency): Buffer | null {
  const known = context.idempotency.recall(context, idempotency)
  if (known.kind === 'fresh') return null
  if (known.kind === 'conflict') return REUSED
  return known.reply.equals(NOT_KEPT) ? NOT_KEPT : markReplayed(known.reply)
}

function holds(context: CommandContext, compare: KvCompare): boolean {
  switch (compare.target) {
    case 'exists':
      return (context.header(compare.key) !== null) === compare.exists
    case 'value':
      return isValue(context.read(compare.key), compare.value) === (compare.operator === '=')
    default:
      return holdsNumber(context.header(compare.key)?.[compare.target] ?? 0, compare.operator, compare.values)
  }
}

/** A collection never equals a value. */
function isValue(record: KeyRecord | null, value: Buffer): boolean {
  return record !== null && record.type === RecordType.string && record.value.equals(value)
}

function holdsNumber(number: number, operator: '=' | '!=' | '<' | '>', values: readonly number[]): boolean {
  const first = values[0] ?? 0
  switch (operator) {
    case '=':
      return values.includes(number)
    case '!=':
      return !values.includes(number)
    case '<':
      return number < first
    case '>':
      return number > first
  }
}

/**
 * The bytes of values that the reply will hold or that updates will copy. This is computed before any change, so that
 * an error leaves no trace. A request with few operations cannot exceed the limit.
 */
function valueBytes(context: CommandContext, operations: readonly KvOperation[]): number {
  if (operations.length * limits.valueBytes <= limits.kvReplyBytes) return 0
  const sizes = new Map<string, number>()
  let total = 0
  for (const operation of operations) {
    const id = toByteString(operation.key)
    const size = sizes.get(id) ?? context.header(operation.key)?.valueLength ?? 0
    if (countsValue(operation)) total += size
    if (operation.kind === 'put') sizes.set(id, operation.value.length)
    if (operation.kind === 'delete') sizes.set(id, 0)
  }
  return total
}

function countsValue(operation: KvOperation): boolean {
  if (operation.kind === 'update') return true
  return operation.kind === 'get' ? !operation.metadataOnly : operation.previous
}

function run(context: CommandContext, operation: KvOperation): KvResult {
  const record = countsValue(operation) ? context.read(operation.key) : context.header(operation.key)
  const found = record !== null
  switch (operation.kind) {
    case 'get':
      return { found, item: itemOf(record, !operation.metadataOnly, context.wallTime), previous: null }
    case 'put':
      return {
        found,
        item: put(context, operation, record),
        previous: previousOf(context, record, operation),
      }
    case 'update':
      return {
        found,
        item: record === null ? null : update(context, operation, record as KeyRecord),
        previous: null,
      }
    case 'delete':
      if (context.remove(operation.key)) context.notify('g', 'del', operation.key)
      return { found, item: null, previous: previousOf(context, record, operation) }
  }
}

function previousOf(
  context: CommandContext,
  record: KeyHeader | null,
  { previous }: { readonly previous: boolean },
): KvItem | null {
  return previous ? itemOf(record, true, context.wallTime) : null
}

function put(
  context: CommandContext,
  operation: KvOperation & { readonly kind: 'put' },
  record: KeyHeader | null,
): KvItem | null {
  const { key, value, contentType, expiry } = operation
  const expiresAt = expiresAtOf(context, expiry, record)
  context.put(
    key,
    RecordType.string,
    value,
    expiresAt,
    contentType === null ? null : bytesOfType(contentType),
  )
  context.notify('$', 'set', key)
  if (expiry.kind === 'ttl' || expiry.kind === 'at') context.notify('g', 'expire', key)
  if (operation.omitsItem === true && context.engineLevel >= SLOTS_LEVEL) return null
  return itemOf(context.read(key), false, context.wallTime)
}

/** Most puts have the content type of the one before. */
let lastType = { text: '', bytes: Buffer.alloc(0) }

function bytesOfType(text: string): Buffer {
  if (text !== lastType.text) lastType = { text, bytes: Buffer.from(text) }
  return lastType.bytes
}

function update(
  context: CommandContext,
  { key, contentType, expiry }: KvOperation & { readonly kind: 'update' },
  record: KeyRecord,
): KvItem | null {
  const expiresAt = expiresAtOf(context, expiry, record)
  if (expiresAt !== 0 && expiresAt <= context.nowMs) {
    context.remove(key)
    context.notify('g', 'del', key)
    return null
  }
  context.mayGrow = context.isMetered
  context.put(key, record.type, record.value, expiresAt, contentTypeAfter(contentType, record))
  if (expiry.kind === 'none') context.notify('g', 'persist', key)
  if (expiry.kind === 'ttl' || expiry.kind === 'at') context.notify('g', 'expire', key)
  return itemOf(context.read(key), false, context.wallTime)
}

function contentTypeAfter(
  contentType: (KvOperation & { readonly kind: 'update' })['contentType'],
  record: KeyRecord,
): Buffer | null {
  if (contentType === 'keep' || record.type !== RecordType.string) return record.contentType
  return contentType.set === null ? null : Buffer.from(contentType.set)
}

function expiresAtOf(context: CommandContext, expiry: KvExpiry | KvLease, record: KeyHeader | null): number {
  switch (expiry.kind) {
    case 'keep':
      return record === null ? 0 : record.expiresAt
    case 'none':
    case 'lease':
      return 0
    case 'at':
      return context.wallTime.toLog(expiry.ms)
    case 'ttl': {
      const at = positiveExpiry(expiry.ms, MILLISECOND_MS, context.nowMs)
      assert(at !== null, () => `A time to live of ${expiry.ms} ms was not checked`)
      return at
    }
  }
}

/** Runs after the operations. They all share one revision, so only the last write of each key may count. */
function attachToLeases(context: CommandContext, operations: readonly KvOperation[]): void {
  const last = new Map<ByteString, KvOperation>()
  for (const operation of operations) {
    if (operation.kind !== 'get') last.set(toByteString(operation.key), operation)
  }
  const leases = new Map<number, { readonly lease: KvLease; readonly keys: Buffer[] }>()
  for (const operation of last.values()) {
    if (operation.kind !== 'put' || operation.expiry.kind !== 'lease') continue
    const lease = operation.expiry
    const known = leases.get(lease.id) ?? { lease, keys: [] }
    leases.set(lease.id, known)
    known.keys.push(operation.key)
  }
  context.rows.needEach([...leases.values()], ({ lease, keys }) =>
    attachKeys(context, lease.id, lease.asker, keys),
  )
}
