/**
 * Key encoding. Keys are bytes in the cluster and strings in the client. In a key that is not valid UTF-8, each byte
 * above 127 maps to U+DC80 to U+DCFF, which valid text never contains, so every key round-trips.
 */
import { fromBase64, toBase64, utf8 } from '../link/bytes.ts'

/** A key: text, or any bytes. */
export type Key = string | Uint8Array

/** A range of keys in byte order. The default is all keys. */
export interface KeyRange {
  /** Only keys that start with this prefix. */
  readonly prefix?: Key | undefined
  /** The first key of the range (inclusive), instead of a prefix. */
  readonly start?: Key | undefined
  /** The end of the range (exclusive). */
  readonly end?: Key | undefined
}

const ESCAPE = 0xdc00
const LONE_SURROGATE = /\p{Surrogate}/u

export function isText(text: string): boolean {
  return !LONE_SURROGATE.test(text)
}

export function keyBytes(key: Key): Uint8Array {
  const sent = wireKey(key)
  return typeof sent === 'string' ? utf8(sent) : sent
}

/** Returns the key as a string if it is valid text, otherwise as bytes. */
export function wireKey(key: Key): Key {
  if (key instanceof Uint8Array) return key
  if (typeof key !== 'string')
    throw new TypeError(`Invalid key: expected a string or a Uint8Array, got ${typeof key}`)
  return isText(key) ? key : Uint8Array.from([...key].flatMap(bytesOfCharacter))
}

function bytesOfCharacter(character: string): number[] {
  if (isText(character)) return [...utf8(character)]
  const byte = character.charCodeAt(0) - ESCAPE
  if (byte >= 0x80 && byte <= 0xff) return [byte]
  throw new TypeError('Invalid key: it contains an unpaired UTF-16 surrogate')
}

export interface KeyJson {
  readonly key?: string
  readonly key_base64?: string
}

export function keyJson(key: Key): KeyJson {
  const sent = wireKey(key)
  return typeof sent === 'string' ? { key: sent } : { key_base64: toBase64(sent) }
}

export function keyIn({ key, key_base64 = '' }: KeyJson): string {
  const escaped = (byte: number): string => String.fromCharCode(byte < 0x80 ? byte : ESCAPE + byte)
  return key ?? Array.from(fromBase64(key_base64), escaped).join('')
}

/** Returns the range as query parameters of a listing or a watch. */
export function rangeQuery({ prefix, start, end }: KeyRange): KeyRange {
  const sent = (key: Key | undefined): Key | undefined => (key === undefined ? key : wireKey(key))
  return { prefix: sent(prefix), start: sent(start), end: sent(end) }
}

/** Returns the rest of a range after `key`, or before it in reverse order. */
export function rangeBeyond({ prefix, start, end }: KeyRange, key: Key, isReverse: boolean): KeyRange {
  if (isReverse) return { start: prefix ?? start, end: key }
  return {
    start: Uint8Array.of(...keyBytes(key), 0),
    end: prefix === undefined ? end : prefixEnd(keyBytes(prefix)),
  }
}

/** Returns the first key after all keys that start with `prefix`, if there is one. */
function prefixEnd(prefix: Uint8Array): Uint8Array | undefined {
  const last = prefix.findLastIndex((byte) => byte < 0xff)
  return last < 0 ? undefined : Uint8Array.of(...prefix.subarray(0, last), (prefix[last] as number) + 1)
}
