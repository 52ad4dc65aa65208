/**
 * Decoding of every text file that a user writes. It accepts a byte order mark, UTF-16 and any system's line endings.
 * An uncertain encoding is reported, and never silently decoded as different text.
 */

import { errorCode } from './coded-error.ts'

const MARKS = [
  { encoding: 'utf-8', name: 'UTF-8', bytes: [0xef, 0xbb, 0xbf] },
  { encoding: 'utf-16le', name: 'UTF-16', bytes: [0xff, 0xfe] },
  { encoding: 'utf-16be', name: 'UTF-16', bytes: [0xfe, 0xff] },
] as const
type Mark = (typeof MARKS)[number]
type Encoding = Mark['encoding']
const LINE_FEED = 0x0a

/** Receives a problem with a file that is still usable. */
export type Warn = (problem: string) => void

const refuse: Warn = (problem) => {
  throw new Error(problem)
}

/**
 * Returns the text without its byte order mark. Errors name the likely encoding and a remedy, and never quote the
 * contents. If `onForeign` is given, characters in another encoding are reported to it and decoded as U+FFFD.
 * `firstLine` is the number of the first line when the bytes are only part of a file.
 */
export function decodeText(bytes: Uint8Array, onForeign = refuse, firstLine = 1): string {
  const mark = markOf(bytes)
  if (mark === null && isHalfZeros(bytes)) {
    throw new Error(
      'it looks like UTF-16 without a byte order mark. Save it as UTF-8, or convert it: iconv -f UTF-16LE -t UTF-8',
    )
  }
  const whole = decoded(bytes, mark?.encoding ?? 'utf-8')
  if (whole === null && mark !== null)
    throw new Error(`it starts with a ${mark.name} byte order mark but is not valid ${mark.name}`)
  const text = whole ?? new TextDecoder().decode(bytes)
  if (text.includes('\0')) throw new Error('it contains NUL bytes, so it is not a text file')
  if (whole === null) {
    const line = firstLine + firstInvalidLine(bytes) - 1
    onForeign(
      `line ${line} is not UTF-8: the file looks like Latin-1 or Windows-1252 ("ANSI"). ` +
        'Save it as UTF-8, or convert it: iconv -f WINDOWS-1252 -t UTF-8',
    )
  }
  return text.replace(/^\uFEFF+/, '')
}

/** The secret in a file that contains nothing else. Trailing blank lines are ignored. */
export function secretIn(bytes: Uint8Array, onForeign = refuse): string {
  return withoutEnd(decodeText(bytes, onForeign))
}

/** The secret decoded as Windows-1252, as other applications may send it. Null if the file is UTF-8 or has a BOM. */
export function foreignSecretIn(bytes: Uint8Array): string | null {
  const text = foreignText(bytes)
  return text === null ? null : withoutEnd(text)
}

/** The text decoded as Windows-1252, or null if the file is valid UTF-8 or has a byte order mark. */
export function foreignText(bytes: Uint8Array): string | null {
  if (markOf(bytes) !== null || decoded(bytes, 'utf-8') !== null) return null
  return new TextDecoder('windows-1252').decode(bytes)
}

function withoutEnd(secret: string): string {
  return secret.replace(/[\r\n]\s*$/, '')
}

const UNREADABLE: Readonly<Record<string, string>> = {
  ENOENT: 'the file does not exist',
  EISDIR: 'it is a directory, not a file',
  EACCES: 'permission denied',
}

/** Explains why a file that a user named cannot be read. The caller prints the file name before it. */
export function readFailure(error: unknown): string {
  return UNREADABLE[errorCode(error)] ?? (error instanceof Error ? error.message : String(error))
}

/** The byte order mark that the file begins with, null without one. */
export function markOf(bytes: Uint8Array): Mark | null {
  return MARKS.find((mark) => mark.bytes.every((byte, at) => bytes[at] === byte)) ?? null
}

/** Encodes `text` in the same encoding as the file contents `before`, with a byte order mark if they have one. */
export function encodeLike(before: Uint8Array, text: string): Uint8Array {
  const encoding = markOf(before)?.encoding
  if (encoding === undefined) return new TextEncoder().encode(text)
  const marked = `\uFEFF${text}`
  if (encoding === 'utf-8') return new TextEncoder().encode(marked)
  const view = new DataView(new ArrayBuffer(2 * marked.length))
  for (let at = 0; at < marked.length; at++) {
    view.setUint16(2 * at, marked.charCodeAt(at), encoding === 'utf-16le')
  }
  return new Uint8Array(view.buffer)
}

function decoded(bytes: Uint8Array, encoding: Encoding): string | null {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    return null
  }
}

/** The first line that is not valid UTF-8. Lines can be checked separately: no multibyte sequence contains 0x0a. */
function firstInvalidLine(bytes: Uint8Array): number {
  let start = 0
  for (let line = 1; ; line++) {
    const end = bytes.indexOf(LINE_FEED, start)
    if (end < 0 || decoded(bytes.subarray(start, end), 'utf-8') === null) return line
    start = end + 1
  }
}

/** Detects UTF-16 by its high bytes: zeros at most odd offsets or at most even ones. */
function isHalfZeros(bytes: Uint8Array): boolean {
  const zeros = [0, 0]
  bytes.forEach((byte, at) => {
    if (byte === 0) zeros[at % 2] = (zeros[at % 2] ?? 0) + 1
  })
  const [even = 0, odd = 0] = zeros
  return Math.max(even, odd) > bytes.length / 4 && Math.min(even, odd) < Math.max(even, odd) / 4
}
