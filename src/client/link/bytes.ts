/** Encoding of bytes for JSON and URLs, using only APIs that every runtime has. */

const encoder = new TextEncoder()
/** Limits the number of arguments of one String.fromCharCode() call. */
const CHUNK_BYTES = 0x2000

export function utf8(text: string): Uint8Array {
  return encoder.encode(text)
}

export function toBase64(bytes: Uint8Array): string {
  let text = ''
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES)
    text += String.fromCharCode(...bytes.subarray(at, at + CHUNK_BYTES))
  return btoa(text)
}

export function fromBase64(base64: string): Uint8Array {
  const text = atob(base64)
  const bytes = new Uint8Array(text.length)
  for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at)
  return bytes
}

/** Two hex digits for each byte, each pair prefixed with `before`. */
export function toHex(bytes: Uint8Array, before = ''): string {
  return Array.from(bytes, (byte) => before + byte.toString(16).padStart(2, '0')).join('')
}

/** 32 random hex digits. Pages served without TLS have no randomUUID(). */
export function randomId(): string {
  return toHex(crypto.getRandomValues(new Uint8Array(16)))
}

export type QueryValue = string | number | boolean | Uint8Array | undefined

/** Builds a query string such as 'a=1&b=x', omitting undefined values. */
export function queryOf(values: Readonly<Record<string, QueryValue>>): string {
  let query = ''
  for (const name in values) {
    const value = values[name]
    if (value === undefined) continue
    query += `${query && '&'}${name}=${value instanceof Uint8Array ? toHex(value, '%') : encodeURIComponent(value)}`
  }
  return query
}
