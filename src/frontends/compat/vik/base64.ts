/**
 * Base64 in VikDB's API. Values use the padded standard alphabet, with the strictness and error messages of Go's
 * decoder. Keys use the URL-safe alphabet, or else are plain text.
 */
import { isUtf8 } from 'node:buffer'

/** Fast path for well-formed input. */
const WHOLE = /^[A-Za-z0-9+/]*={0,2}$/
const LINE_END = /[\r\n]/
const ALPHABET = /[A-Za-z0-9+/]/

/** Returns the bytes, or the index of the first invalid character. Line ends are ignored. */
export function decodeStandard(text: string): Buffer | number {
  const illegal = text.length % 4 === 0 && WHOLE.test(text) ? -1 : firstIllegal(text)
  return illegal < 0 ? Buffer.from(text, 'base64') : illegal
}

/** -1 when there is none. */
function firstIllegal(text: string): number {
  let digits = 0
  let padding = 0
  for (let at = 0; at < text.length; at++) {
    const character = text[at] as string
    if (padding > 0 && (digits + padding) % 4 === 0 && !LINE_END.test(character)) return at
    if (ALPHABET.test(character) && padding === 0) digits++
    else if (character === '=' && digits % 4 >= 2) padding++
    else if (!LINE_END.test(character)) return at
  }
  const rest = (digits + padding) % 4
  if (rest === 0) return -1
  return padding > 0 ? text.length : text.length - rest
}

/** The error message of Go's decoder. */
export function illegalAt(position: number): string {
  return `illegal base64 data at input byte ${position}`
}

/** Decodes the key in a path: padded URL-safe base64 if it is exactly that, otherwise the raw bytes. */
export function keyOf(raw: Buffer): Buffer {
  const text = raw.toString('latin1')
  if (!/^[A-Za-z0-9_-]+={0,2}$/.test(text) || text.length % 4 !== 0) return raw
  const decoded = Buffer.from(text, 'base64url')
  const again = decoded.toString('base64').replaceAll('+', '-').replaceAll('/', '_')
  return again === text ? decoded : raw
}

/** Decodes a range bound like keyOf(), but input that does not decode to UTF-8 is taken as plain text. */
export function boundOf(raw: Buffer): Buffer {
  const key = keyOf(raw)
  return key !== raw && isUtf8(key) ? key : raw
}
