/** What keys, values, names and errors become on a terminal: text stays text, and nothing of it is obeyed. */
import { isUtf8 } from 'node:buffer'
import { visibleText } from '../sql/text-width.ts'

/** The longest sequence of UTF-8. */
const LETTER_BYTES = 4
/** What a terminal obeys or hides, and JSON.stringify() leaves as it is. */
const UNSEEN_IN_JSON = /[\x7f-\x9f\p{Cf}\p{Zl}\p{Zp}]/gu
const SHORT: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

/** Ends of lines and tabs stay what they are. */
export function terminalText(text: string): string {
  return text.replace(/[^\n\t]+/g, visibleText)
}

/** The same JSON, with escapes for all that a terminal would not show. */
export function terminalJson(json: string): string {
  const escaped = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`
  return json.replace(UNSEEN_IN_JSON, (letter) => letter.split('').map(escaped).join(''))
}

/** Text as text, every other byte as \xNN. */
export function terminalBytes(bytes: Buffer): string {
  return terminalText(decoded(bytes, (text) => text))
}

/**
 * Bytes as one field of a line, without loss: as they are where they are plain text, else in double quotes with the
 * escapes that the shell and `txn` read.
 */
export function field(bytes: Buffer): string {
  const text = bytes.toString()
  if (text !== '' && !text.startsWith('"') && isUtf8(bytes) && visibleText(text) === text) return text
  return `"${decoded(bytes, (part) => part.replace(/["\\]|[^ -~]/gu, quotedLetter))}"`
}

function quotedLetter(letter: string): string {
  if (letter === '"' || letter === '\\') return `\\${letter}`
  return SHORT[letter] ?? (visibleText(letter) === letter ? letter : hexEscapes(Buffer.from(letter)))
}

/** What is UTF-8 goes through `show`. */
function decoded(bytes: Buffer, show: (text: string) => string): string {
  if (isUtf8(bytes)) return show(bytes.toString())
  let text = ''
  for (let at = 0; at < bytes.length; ) {
    const length = letterLength(bytes, at)
    text +=
      length === 0 ? hexEscapes(bytes.subarray(at, at + 1)) : show(bytes.toString('utf8', at, at + length))
    at += length || 1
  }
  return text
}

/** 0: no letter begins there. */
function letterLength(bytes: Buffer, at: number): number {
  for (let length = 1; length <= LETTER_BYTES; length++) {
    if (isUtf8(bytes.subarray(at, at + length))) return length
  }
  return 0
}

function hexEscapes(bytes: Buffer): string {
  return bytes.toString('hex').replace(/../g, '\\x$&')
}
