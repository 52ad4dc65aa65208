/**
 * Any bytes as text that can be read, edited and turned back into the very same bytes. What is no text, would not be
 * seen or would steer a terminal or the direction of writing is written \xNN; so is a backslash that would be taken
 * for the beginning of that.
 */
import { type Key, keyBytes } from '../../client/keys/key.ts'
import { toHex, utf8 } from '../../client/link/bytes.ts'

export const ESCAPES = /((?:\\x[\da-fA-F]{2}){1,1000})/
const UNSEEN = /[\p{Cc}\p{Bidi_Control}\u200b\u2028\u2029\ufeff]/gu
const LIKE_ESCAPE = /\\(?=x[\da-fA-F]{2})/g
const NOT_ASCII = /[\x80-\xff]/g
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** For what is only read. `hasLines`: line feeds and tabs stay. */
export function shown(text: string, hasLines = false): string {
  return text.replace(UNSEEN, (one) => (hasLines && '\n\t'.includes(one) ? one : toHex(utf8(one), '\\x')))
}

/** For what bytesOf() is to read again. */
export function written(value: Key, hasLines = false): string {
  const bytes = keyBytes(value)
  const guarded = (text: string): string => text.replace(LIKE_ESCAPE, '\\x5c')
  try {
    return shown(guarded(decoder.decode(bytes)), hasLines)
  } catch {
    const latin = Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')
    return shown(guarded(latin).replace(NOT_ASCII, (one) => `\\x${one.charCodeAt(0).toString(16)}`))
  }
}

export function bytesOf(text: string): Uint8Array<ArrayBuffer> {
  const parts = text.split(ESCAPES).map((part, at) => (at % 2 === 0 ? utf8(part) : unescaped(part)))
  const bytes = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0))
  let offset = 0
  for (const part of parts) {
    bytes.set(part, offset)
    offset += part.length
  }
  return bytes
}

function unescaped(escapes: string): Uint8Array {
  return Uint8Array.from(escapes.split('\\x').slice(1), (digits) => Number.parseInt(digits, 16))
}
