/** Terminal escaping for keys, values, names and errors, so that they cannot inject control sequences. */
import { isUtf8 } from 'node:buffer'
import { visibleText } from '../../remote/text-width.ts'

/** The length of the longest UTF-8 sequence. */
const UTF8_BYTES_MAX = 4
/** Control and invisible characters that JSON.stringify() does not escape. */
const INVISIBLE_IN_JSON = /[\x7f-\x9f\p{Cf}\p{Zl}\p{Zp}]/gu
const SHORT: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

/** Escapes control characters except newlines and tabs. */
export function terminalText(text: string): string {
  return text.replace(/[^\n\t]+/g, visibleText)
}

/** Returns equivalent JSON with invisible characters escaped. */
export function terminalJson(json: string): string {
  const escaped = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`
  return json.replace(INVISIBLE_IN_JSON, (character) => character.split('').map(escaped).join(''))
}

/** Decodes valid UTF-8 as text and shows every other byte as \xNN. */
export function terminalBytes(bytes: Buffer): string {
  return terminalText(decoded(bytes, (text) => text))
}

/**
 * Formats bytes losslessly as one field of a line: unchanged if they are plain text, otherwise in double quotes with
 * the escapes that the shell and `txn` accept.
 */
export function field(bytes: Buffer): string {
  const text = bytes.toString()
  if (text !== '' && !text.startsWith('"') && isUtf8(bytes) && visibleText(text) === text) return text
  return `"${decoded(bytes, (part) => part.replace(/["\\]|[^ -~]/gu, quotedCharacter))}"`
}

function quotedCharacter(character: string): string {
  if (character === '"' || character === '\\') return `\\${character}`
  return (
    SHORT[character] ??
    (visibleText(character) === character ? character : hexEscapes(Buffer.from(character)))
  )
}

/** Passes valid UTF-8 through `show` and hex-escapes the rest. */
function decoded(bytes: Buffer, show: (text: string) => string): string {
  if (isUtf8(bytes)) return show(bytes.toString())
  let text = ''
  for (let at = 0; at < bytes.length;) {
    const length = characterLength(bytes, at)
    text +=
      length === 0 ? hexEscapes(bytes.subarray(at, at + 1)) : show(bytes.toString('utf8', at, at + length))
    at += length || 1
  }
  return text
}

/** Returns 0 if no valid character starts at `at`. */
function characterLength(bytes: Buffer, at: number): number {
  for (let length = 1; length <= UTF8_BYTES_MAX; length++) {
    if (isUtf8(bytes.subarray(at, at + length))) return length
  }
  return 0
}

function hexEscapes(bytes: Buffer): string {
  return bytes.toString('hex').replace(/../g, '\\x$&')
}
