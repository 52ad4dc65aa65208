/**
 * Values as they are stored, so that Redis clients and curl can read them: text as text, bytes as bytes, all else as
 * JSON. The media type beside a value tells which it was.
 */
import { fromBase64, toBase64, utf8 } from '../link/bytes.ts'
import { KvorumError } from '../link/error.ts'
import { isText, type KeyJson, keyIn } from './key.ts'

/** A key with all that is known of it. */
export interface Entry<T> {
  readonly key: string
  /**
   * Undefined when it was not asked for, and of a collection. Throws `BAD_VALUE` when what was stored as JSON is none.
   */
  readonly value: T
  /** The media type of the value, if it has one; of a collection `hash`, `set`, `list`, `zset` or `stream`. */
  readonly type: string | null
  /** Of a collection only. */
  readonly members?: number
  /** Of the cluster, when the key was last changed. */
  readonly revision: number
  /** Of the cluster, when it came into being. */
  readonly createRevision: number
  /** Changes since then; 1 = created. */
  readonly version: number
  /** When it was last changed. */
  readonly updatedAt: Date
  /** What is left of its own lifetime; null when it has none. */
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

export function valueJson(value: unknown): ValueJson {
  if (typeof value === 'string' && isText(value)) return { value, type: TEXT }
  const bytes = bytesIn(value)
  if (bytes !== undefined) return { value_base64: toBase64(bytes), type: BYTES }
  return { value: wholeJson(value), type: JSON_TYPE }
}

/** Of a buffer, or a view of one. */
export function bytesIn(value: unknown): Uint8Array | undefined {
  if (value instanceof ArrayBuffer) return new Uint8Array(value)
  return ArrayBuffer.isView(value)
    ? new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
    : undefined
}

/** JSON.stringify() would make `{}` of a Map and `null` of NaN, without a word. */
export function wholeJson(value: unknown): string {
  const text: string | undefined = JSON.stringify(
    value,
    function (this: Record<string, unknown>, name, made) {
      // A Buffer has become an object by now.
      const given = this[name]
      const part: unknown = bytesIn(given) ?? (given instanceof Date && made === null ? Number.NaN : made)
      const isLost = [Map, Set, Promise, Error, RegExp, Uint8Array].some((kind) => part instanceof kind)
      if (isLost || (typeof part === 'number' && !Number.isFinite(part))) {
        throw new TypeError(`Cannot store ${isLost ? `a ${part?.constructor.name}` : part} in JSON`)
      }
      return part
    },
  )
  if (text === undefined) throw new TypeError(`Cannot store ${typeof value}`)
  return text
}

export function entryOf<T>(named: KeyJson, item: ItemJson): Entry<T> {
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
    entry.value = valueIn(item) as T
  } catch (cause) {
    // One bad value must not end the listing or the watch of all others.
    const get = (): never => {
      throw new KvorumError('BAD_VALUE', `The value of ${JSON.stringify(key)} is no JSON`, { cause })
    }
    Object.defineProperty(entry, 'value', { get })
  }
  return entry
}

function valueIn({ value, value_base64, type }: ValueJson): unknown {
  if (value === undefined) return value_base64 === undefined ? undefined : fromBase64(value_base64)
  if (type === BYTES) return utf8(value)
  return ANY_JSON.test(type ?? '') ? JSON.parse(value) : value
}
