/**
 * Value encoding. Text is stored as text, bytes as bytes and everything else as JSON, so that Redis clients and curl
 * can read it. The media type stored with a value says how to decode it. A serializer gets only the values that
 * JSON would change, so all others stay readable by every client, and equal in a transaction's conditions.
 */
import { fromBase64, toBase64, utf8 } from '../link/bytes.ts'
import { KvorumError } from '../link/error.ts'
import type { ClientOptions } from '../link/settings.ts'
import { isText, type KeyJson, keyIn } from './key.ts'

/** A key with its value and metadata. */
export interface Entry<T> {
  readonly key: string
  /** The value; undefined for a collection or if not requested. Throws `BAD_VALUE` if it cannot be decoded. */
  readonly value: T
  /** The value's media type, if any. For a collection: `hash`, `set`, `list`, `zset` or `stream`. */
  readonly type: string | null
  /** The number of members, for a collection only. */
  readonly members?: number
  /** The cluster revision at which the key was last changed. */
  readonly revision: number
  /** The cluster revision at which the key was created. */
  readonly createRevision: number
  /** 1 when the key is created, and incremented by every change. */
  readonly version: number
  /** When the key was last changed. */
  readonly updatedAt: Date
  /** The key's own remaining TTL, or null if it has none. */
  readonly ttlMs: number | null
}

export interface ValueJson {
  readonly value?: string
  readonly value_base64?: string
  readonly type: string | null
}

export interface ItemJson extends ValueJson {
  readonly members?: number
  readonly revision: number
  readonly create_revision: number
  readonly version: number
  readonly updated_at: string
  readonly ttl_ms: number | null
}

const TEXT = 'text/plain; charset=utf-8'
const BYTES = 'application/octet-stream'
const JSON_TYPE = 'application/json'
const ANY_JSON = /^application\/([^;]*\+)?json\s*(;|$)/i

/**
 * A serializer's text is stored under this type, after a `!`. A reader that does not know the type takes it for JSON
 * and fails on the `!`, rather than return the serializer's encoding as if it were the value.
 */
const SERIALIZED = 'application/x.serialized+json'

export function valueJson(value: unknown, { serializer }: ClientOptions): ValueJson {
  if (typeof value === 'string' && isText(value)) return { value, type: TEXT }
  const bytes = bytesIn(value)
  if (bytes !== undefined) return { value_base64: toBase64(bytes), type: BYTES }
  if (serializer && value !== undefined && !isPlainJson(value))
    return { value: `!${serializer.stringify(value)}`, type: SERIALIZED }
  return { value: losslessJson(value), type: JSON_TYPE }
}

/** Whether JSON.parse() would give the value back. */
function isPlainJson(value: unknown): boolean {
  try {
    JSON.stringify(value, function (this: Record<string, unknown>, name, made) {
      const isPlain =
        typeof made === 'number'
          ? Number.isFinite(made) && !Object.is(made, -0)
          : made === null ||
            [Object, Array, String, Boolean].some((kind) => kind.prototype === Object.getPrototypeOf(made))
      if (!isPlain || made !== this[name]) throw made
      return made
    })
    return true
  } catch {
    return false
  }
}

/** Returns the bytes of an ArrayBuffer or a view of one. */
export function bytesIn(value: unknown): Uint8Array | undefined {
  if (value instanceof ArrayBuffer) return new Uint8Array(value)
  return ArrayBuffer.isView(value)
    ? new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
    : undefined
}

/** Like JSON.stringify(), but throws where that would silently turn a Map into `{}` or NaN into `null`. */
export function losslessJson(value: unknown): string {
  const text: string | undefined = JSON.stringify(
    value,
    function (this: Record<string, unknown>, name, made) {
      // toJSON() has already turned a Buffer into a plain object, so check the original.
      const given = this[name]
      const part: unknown = bytesIn(given) ?? (given instanceof Date && made === null ? Number.NaN : made)
      const isLost = [Map, Set, Promise, Error, RegExp, Uint8Array].some((kind) => part instanceof kind)
      if (isLost || (typeof part === 'number' && !Number.isFinite(part))) {
        throw new TypeError(`Cannot store ${isLost ? `a ${part?.constructor.name}` : part} in JSON`)
      }
      return part
    },
  )
  if (text === undefined) throw new TypeError(`Cannot store a value of type ${typeof value}`)
  return text
}

export function entryOf<T>(named: KeyJson, item: ItemJson, options: ClientOptions): Entry<T> {
  const key = keyIn(named)
  const entry = {
    key,
    value: undefined as T,
    type: item.type,
    ...(item.members === undefined ? {} : { members: item.members }),
    revision: item.revision,
    createRevision: item.create_revision,
    version: item.version,
    updatedAt: new Date(item.updated_at),
    ttlMs: item.ttl_ms,
  }
  try {
    entry.value = decodeValue(key, item, options) as T
  } catch (error) {
    // One bad value must not end a whole listing or watch.
    const get = (): never => {
      throw error
    }
    Object.defineProperty(entry, 'value', { get })
  }
  return entry
}

/** Decodes the value of `key`, or throws `BAD_VALUE`. */
export function decodeValue(key: string, json: ValueJson, options: ClientOptions): unknown {
  try {
    return valueIn(json, options)
  } catch (cause) {
    const problem = json.type === SERIALIZED ? 'requires the serializer that wrote it' : 'is not valid JSON'
    throw new KvorumError('BAD_VALUE', `The value of ${JSON.stringify(key)} ${problem}`, { cause })
  }
}

function valueIn({ value, value_base64, type }: ValueJson, { serializer }: ClientOptions): unknown {
  if (value === undefined) return value_base64 === undefined ? undefined : fromBase64(value_base64)
  if (type === BYTES) return utf8(value)
  if (type === SERIALIZED && serializer) return serializer.parse(value.slice(1))
  return ANY_JSON.test(type ?? '') ? JSON.parse(value) : value
}
