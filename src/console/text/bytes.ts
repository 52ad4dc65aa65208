/**
 * A lossless, editable text encoding of arbitrary bytes. Invalid UTF-8, invisible characters, and terminal or
 * bidirectional controls are written as \xNN. So is a backslash that would look like the start of such an escape.
 */
import { type Key, keyBytes } from '../../client/keys/key.ts'
import { toHex, utf8 } from '../../client/link/bytes.ts'

export const ESCAPES = /((?:\\x[\da-fA-F]{2}){1,1000})/
const INVISIBLE = /[\p{Cc}\p{Bidi_Control}\u200b\u2028\u2029\ufeff]/gu
const LIKE_ESCAPE = /\\(?=x[\da-fA-F]{2})/g
const NOT_PRINTED = /[^ -~]/g
const BYTE_ESCAPES = Array.from({ length: 256 }, (_, byte) => toHex(Uint8Array.of(byte), '\\x'))
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Escapes text for display only. With `hasLines`, line feeds and tabs are kept. */
export function displayText(text: string, hasLines = false): string {
  return text.replace(INVISIBLE, (one) => (hasLines && '\n\t'.includes(one) ? one : toHex(utf8(one), '\\x')))
}

/** Encodes a value so that bytesOf() can decode it. */
export function editableText(value: Key, hasLines = false): string {
  const bytes = keyBytes(value)
  const guarded = (text: string): string => text.replace(LIKE_ESCAPE, '\\x5c')
  try {
    return displayText(guarded(decoder.decode(bytes)), hasLines)
  } catch {
    const latin = Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')
    return guarded(latin).replace(NOT_PRINTED, (one) => BYTE_ESCAPES[one.charCodeAt(0)] as string)
  }
}

/** Never cuts inside a character, which would make the whole value look like binary data. */
export function truncateUtf8(value: Key, maxBytes: number): Uint8Array {
  const bytes = keyBytes(value)
  let end = maxBytes
  while (end > maxBytes - 3 && ((bytes[end] ?? 0) & 0xc0) === 0x80) end--
  return bytes.subarray(0, end)
}

/** Returns a prefix longer than `characters` if the value has one, at a cost independent of its length. */
export function previewText(value: Key, characters: number, hasLines = false): string {
  return editableText(truncateUtf8(value, 4 * (characters + 2)), hasLines)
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
