/**
 * The KV command, on which the native APIs are built: a list of compares, then one of two lists of operations, applied
 * atomically with one revision. This file defines the request that a frontend builds and its encoding as command
 * arguments. The reply is in kv-reply.ts. Arguments:
 *
 *   0   the header: u8 format (1), idempotency (text key, bytes fingerprint; an empty key = none), then three lists,
 *       each u32 count and rows: compares, operations of `then`, operations of `otherwise`
 *         compare    u8 target, u8 operator, u8 count, count x u64 (revisions; `value` has none)
 *         operation  u8 kind, u8 flags, u8 expiry, u64 amount, u8 content type's length, content type;
 *                    with a lease, the amount is its id, and the requesting user follows as text
 *   1…  in the order of the rows: each row's key, followed by the value for a value compare or a put
 */
import { assert, must } from '../lib/assert.ts'
import { ByteReader } from '../lib/byte-reader.ts'
import { ByteWriter } from '../lib/byte-writer.ts'
import { readU64, writeU64 } from '../lib/bytes.ts'
import { limits } from './limits.ts'

/** The numbers that a compare can test. All of them are 0 for a missing or expired key. */
export type KvNumber = 'modRevision' | 'createRevision' | 'version'

/**
 * One condition. `exists` tests whether the key exists. For a number, '=' holds if it is one of `values` and '!=' if it
 * is none of them; '<' and '>' take exactly one value. `value` tests the stored bytes, and a missing key equals
 * nothing.
 */
export type KvCompare =
  | { readonly target: 'exists'; readonly key: Buffer; readonly exists: boolean }
  | {
      readonly target: KvNumber
      readonly key: Buffer
      readonly operator: '=' | '!=' | '<' | '>'
      /** 1 to 255 integers from 0 to 2^53 - 1. */
      readonly values: readonly number[]
    }
  | { readonly target: 'value'; readonly key: Buffer; readonly operator: '=' | '!='; readonly value: Buffer }

/**
 * When a key expires: `keep` = unchanged, `none` = never, `ttl` = ms after the log time of the write, `at` = Unix
 * milliseconds. A time that is not in the future deletes the key (`update`) or leaves it already expired (`put`).
 */
export type KvExpiry =
  | { readonly kind: 'keep' }
  | { readonly kind: 'none' }
  | { readonly kind: 'ttl'; readonly ms: number }
  | { readonly kind: 'at'; readonly ms: number }

/** A key put under a lease has no TTL and is deleted with the lease. `asker` is an account's owner; '' is root. */
export interface KvLease {
  readonly kind: 'lease'
  readonly id: number
  readonly asker: string
}

/** One operation. Later operations in the list see its effects. A key may appear more than once. */
export type KvOperation =
  /** `metadataOnly`: the item comes without its value. */
  | { readonly kind: 'get'; readonly key: Buffer; readonly metadataOnly: boolean }
  /** Creates or replaces a key. A null `contentType` clears it. With `previous`, the reply has the replaced item. */
  | {
      readonly kind: 'put'
      readonly key: Buffer
      readonly value: Buffer
      readonly contentType: string | null
      readonly expiry: KvExpiry | KvLease
      readonly previous: boolean
      /** From cluster version 11, the reply then lacks the new item, which costs as much as the put. */
      readonly omitsItem?: boolean
    }
  /** Changes a key's metadata and keeps its value. It does nothing if the key is missing. */
  | {
      readonly kind: 'update'
      readonly key: Buffer
      /** 'keep', or the new content type; null clears it. */
      readonly contentType: { readonly set: string | null } | 'keep'
      readonly expiry: KvExpiry
    }
  | { readonly kind: 'delete'; readonly key: Buffer; readonly previous: boolean }

/**
 * Makes writes with the same key and fingerprint take effect once: later ones get the first reply, flagged as replayed.
 * The stored replies are replicated and bounded (limits.idempotencyMs, idempotencyKeys, idempotencyBytes).
 */
export interface KvIdempotency {
  /** 1 to limits.idempotencyKeyBytes bytes. */
  readonly key: Buffer
  /** Distinguishes one request from another: a SHA-256 or a slotFingerprint(). At most limits.idempotencyKeyBytes. */
  readonly fingerprint: Buffer
}

/** The fingerprint of a slot is this tag and a u64. Every other fingerprint is empty or has 32 bytes. */
const SLOT_TAG = 0xff
const SLOT_FINGERPRINT_BYTES = 9

/** The fingerprint that makes a key a slot (R13), and identifies a request by its sequence number in that slot. */
export function slotFingerprint(sequence: number): Buffer {
  const fingerprint = Buffer.allocUnsafe(SLOT_FINGERPRINT_BYTES)
  fingerprint[0] = SLOT_TAG
  writeU64(fingerprint, 1, sequence)
  return fingerprint
}

/** The sequence number in the fingerprint at `bytes[start, end)`, or -1 if it is not a slotFingerprint(). */
export function slotSequenceOf(bytes: Buffer, start = 0, end = bytes.length): number {
  return end - start === SLOT_FINGERPRINT_BYTES && bytes[start] === SLOT_TAG ? readU64(bytes, start + 1) : -1
}

/** `then` runs if every compare holds, else `otherwise`. The request is atomic and creates at most one revision. */
export interface KvRequest {
  readonly compares: readonly KvCompare[]
  readonly then: readonly KvOperation[]
  readonly otherwise: readonly KvOperation[]
  readonly idempotency: KvIdempotency | null
}

const FORMAT = 1
const TARGETS = ['exists', 'modRevision', 'createRevision', 'version', 'value'] as const
const OPERATORS = ['=', '!=', '<', '>'] as const
const KINDS = ['get', 'put', 'update', 'delete'] as const
const EXPIRIES = ['keep', 'none', 'ttl', 'at', 'lease'] as const
/** Flags of an operation. */
const METADATA_ONLY = 1
const PREVIOUS = 1
const HAS_CONTENT_TYPE = 2
const SETS_CONTENT_TYPE = 4
const OMITS_ITEM = 8
const NOTHING = Buffer.alloc(0)
const KEEP: KvExpiry = { kind: 'keep' }

/** The longest content type, in bytes. */
const CONTENT_TYPE_BYTES_MAX = 255

/** Validates the counts, sizes and ranges of a client's request (R20). Returns the problem, or null. */
export function checkKv({ compares, then, otherwise, idempotency }: KvRequest): string | null {
  const count = compares.length + then.length + otherwise.length
  if (count > limits.kvOperations)
    return `the request has ${count} comparisons and operations; the limit is ${limits.kvOperations}`
  for (const compare of compares) {
    const problem = checkKey(compare.key) ?? checkCompare(compare)
    if (problem !== null) return problem
  }
  for (const operation of [...then, ...otherwise]) {
    const problem = checkKvOperation(operation)
    if (problem !== null) return problem
  }
  return idempotency === null ? null : checkIdempotency(idempotency)
}

/** The same for one operation. */
export function checkKvOperation(operation: KvOperation): string | null {
  return checkKey(operation.key) ?? checkOperation(operation)
}

function checkKey(key: Buffer): string | null {
  return key.length > limits.keyBytes ? `key is ${key.length} bytes, limit is ${limits.keyBytes}` : null
}

function checkCompare(compare: KvCompare): string | null {
  if (compare.target === 'exists' || compare.target === 'value') return null
  const { operator, values } = compare
  if (values.length === 0 || values.length > 255) return 'a comparison requires 1 to 255 numbers'
  if (!values.every((value) => Number.isSafeInteger(value) && value >= 0)) return 'a revision is out of range'
  const single = operator === '<' || operator === '>'
  return single && values.length !== 1 ? `a comparison with '${operator}' requires exactly one number` : null
}

function checkOperation(operation: KvOperation): string | null {
  if (operation.kind === 'get' || operation.kind === 'delete') return null
  const { expiry, contentType } = operation
  if (expiry.kind === 'ttl' || expiry.kind === 'at') {
    const most = expiry.kind === 'ttl' ? limits.ttlMs : Number.MAX_SAFE_INTEGER
    if (!Number.isSafeInteger(expiry.ms) || expiry.ms < 1 || expiry.ms > most) return 'invalid expire time'
  }
  const text = contentType === 'keep' || contentType === null ? '' : contentTypeOf(contentType)
  return Buffer.byteLength(text) > CONTENT_TYPE_BYTES_MAX
    ? `content type is longer than ${CONTENT_TYPE_BYTES_MAX} bytes`
    : null
}

function contentTypeOf(contentType: string | { readonly set: string | null }): string {
  return (typeof contentType === 'string' ? contentType : contentType.set) ?? ''
}

function checkIdempotency({ key, fingerprint }: KvIdempotency): string | null {
  const most = limits.idempotencyKeyBytes
  if (key.length === 0 || key.length > most) return `an idempotency key must be 1 to ${most} bytes long`
  return fingerprint.length > most ? `a fingerprint may be at most ${most} bytes long` : null
}

/** The arguments of the command for a request that checkKv() passed. */
export function encodeKv({ compares, then, otherwise, idempotency }: KvRequest): Buffer[] {
  const writer = new ByteWriter()
  const args: Buffer[] = [NOTHING]
  writer.u8(FORMAT)
  writer.bytes(idempotency?.key ?? NOTHING)
  writer.bytes(idempotency?.fingerprint ?? NOTHING)
  writer.u32(compares.length)
  for (const compare of compares) {
    encodeCompare(writer, compare)
    args.push(compare.key)
    if (compare.target === 'value') args.push(compare.value)
  }
  for (const operations of [then, otherwise]) {
    writer.u32(operations.length)
    for (const operation of operations) {
      encodeOperation(writer, operation)
      args.push(operation.key)
      if (operation.kind === 'put') args.push(operation.value)
    }
  }
  args[0] = writer.finish()
  return args
}

function encodeCompare(writer: ByteWriter, compare: KvCompare): void {
  writer.u8(TARGETS.indexOf(compare.target))
  if (compare.target === 'exists') {
    writer.u8(compare.exists ? 0 : 1)
    writer.u8(0)
  } else {
    writer.u8(OPERATORS.indexOf(compare.operator))
    const values = compare.target === 'value' ? [] : compare.values
    writer.u8(values.length)
    for (const value of values) writer.u64(value)
  }
}

function encodeOperation(writer: ByteWriter, operation: KvOperation): void {
  const writes = operation.kind === 'put' || operation.kind === 'update'
  const expiry = writes ? operation.expiry : KEEP
  writer.u8(KINDS.indexOf(operation.kind))
  writer.u8(flagsOf(operation))
  writer.u8(EXPIRIES.indexOf(expiry.kind))
  writer.u64('ms' in expiry ? expiry.ms : 'id' in expiry ? expiry.id : 0)
  const contentType = writes && operation.contentType !== 'keep' ? operation.contentType : null
  writer.shortText(contentType === null ? '' : contentTypeOf(contentType))
  if (expiry.kind === 'lease') writer.bytes(Buffer.from(expiry.asker))
}

function flagsOf(operation: KvOperation): number {
  switch (operation.kind) {
    case 'get':
      return operation.metadataOnly ? METADATA_ONLY : 0
    case 'put':
      return (
        (operation.previous ? PREVIOUS : 0) |
        (operation.contentType === null ? 0 : HAS_CONTENT_TYPE) |
        (operation.omitsItem === true ? OMITS_ITEM : 0)
      )
    case 'update': {
      const { contentType } = operation
      if (contentType === 'keep') return 0
      return SETS_CONTENT_TYPE | (contentType.set === null ? 0 : HAS_CONTENT_TYPE)
    }
    case 'delete':
      return operation.previous ? PREVIOUS : 0
  }
}

/** The inverse of encodeKv(). Keys and values are views of `args`. Asserts that the encoding is complete. */
export function decodeKv(args: readonly Buffer[]): KvRequest {
  const reader = new ByteReader(must(args[0], 'KV request'))
  const rest = new Arguments(args)
  assert(reader.u8() === FORMAT, 'KV request has an unknown format')
  const key = reader.bytes()
  const fingerprint = reader.bytes()
  const compares = reader.list(() => decodeCompare(reader, rest))
  const then = reader.list(() => decodeOperation(reader, rest))
  const otherwise = reader.list(() => decodeOperation(reader, rest))
  reader.end()
  rest.end()
  return { compares, then, otherwise, idempotency: key.length === 0 ? null : { key, fingerprint } }
}

function decodeCompare(reader: ByteReader, rest: Arguments): KvCompare {
  const target = must(TARGETS[reader.u8()], 'target of a compare')
  const code = reader.u8()
  const values = Array.from({ length: reader.u8() }, () => reader.u64())
  const key = rest.take()
  if (target === 'exists') return { target, key, exists: code === 0 }
  const operator = must(OPERATORS[code], 'operator of a compare')
  if (target !== 'value') return { target, key, operator, values }
  return { target, key, operator: operator === '=' ? '=' : '!=', value: rest.take() }
}

function decodeOperation(reader: ByteReader, rest: Arguments): KvOperation {
  const kind = must(KINDS[reader.u8()], 'kind of an operation')
  const flags = reader.u8()
  const expiryKind = must(EXPIRIES[reader.u8()], 'kind of an expiry')
  const amount = reader.u64()
  const text = reader.shortText()
  const expiry = decodeExpiry(reader, expiryKind, amount)
  const contentType = (flags & HAS_CONTENT_TYPE) === 0 ? null : text
  const key = rest.take()
  const previous = (flags & PREVIOUS) !== 0
  switch (kind) {
    case 'get':
      return { kind, key, metadataOnly: (flags & METADATA_ONLY) !== 0 }
    case 'put':
      return (flags & OMITS_ITEM) === 0
        ? { kind, key, value: rest.take(), contentType, expiry, previous }
        : { kind, key, value: rest.take(), contentType, expiry, previous, omitsItem: true }
    case 'update': {
      assert(expiry.kind !== 'lease', 'KV request updates a key under a lease')
      const sets = (flags & SETS_CONTENT_TYPE) !== 0
      return { kind, key, contentType: sets ? { set: contentType } : 'keep', expiry }
    }
    case 'delete':
      return { kind, key, previous }
  }
}

function decodeExpiry(
  reader: ByteReader,
  kind: (typeof EXPIRIES)[number],
  amount: number,
): KvExpiry | KvLease {
  if (kind === 'lease') return { kind, id: amount, asker: reader.bytes().toString() }
  return kind === 'ttl' || kind === 'at' ? { kind, ms: amount } : { kind }
}

/** A cursor over the arguments after the header. */
class Arguments {
  readonly #args: readonly Buffer[]
  #next = 1

  constructor(args: readonly Buffer[]) {
    this.#args = args
  }

  take(): Buffer {
    return must(this.#args[this.#next++], 'argument of a KV request')
  }

  end(): void {
    assert(this.#next === this.#args.length, 'KV request has extra arguments')
  }
}
