/**
 * Cross-protocol attack detection: recognizes HTTP lines among commands. A browser, or an application that fetches URLs
 * for others, can be tricked into sending a request to any port, so the commands around such a line are untrusted.
 */
const LF = 0x0a
const SPACE = 0x20
const STAR = 0x2a
const COLON = 0x3a
const DOT = 0x2e
const SLASH = 0x2f
const UPPER_H = 0x48
const UPPER_P = 0x50
/** The bit that makes a letter lower case. */
const LOWER = 0x20
const LOWER_H = 0x68
const LOWER_O = 0x6f
const LOWER_P = 0x70
const LOWER_T = 0x74
/** The target may contain characters that HTTP forbids, including a bare carriage return. */
const REQUEST = /^(\S+)[ \t]+(\S.*)[ \t]HTTP\/\d(?:\.\d)?$/s
/** These methods make a request line with any target. Other words need a valid target. */
const METHOD = /^(?:GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS|TRACE|CONNECT|PRI)$/
const TARGET = /^(?:\/\S*|\*|[a-z][a-z0-9+.-]*:\/\/\S*)$/i
/** The first word of a request or a response, or the rest of a request line split by a line feed. */
const WORD = /^(?:post$|HTTP\/)/i
/** The error sent before the connection is closed. */
export const HTTP_AMONG_COMMANDS =
  'an HTTP request line or header was sent as a command; the remaining input was discarded'
/** Longer first words are neither a method nor the name of a header. */
const WORD_BYTES = 64

/** Whether the line, without its terminator, is a request line: `SET /note HTTP/1.1` is, `SET note HTTP/1.1` is not. */
export function isRequestLine(line: Buffer): boolean {
  return endsWithVersion(line, line.length) && isRequest(line.toString('latin1'))
}

function isRequest(line: string): boolean {
  const [, method = '', target = ''] = REQUEST.exec(line) ?? []
  return METHOD.test(method) || TARGET.test(target)
}

/** Cheap check for ' HTTP/1.1' or ' HTTP/2', which avoids making a string of other lines. */
function endsWithVersion(bytes: Buffer, to: number): boolean {
  const slashAt = bytes[to - 2] === DOT ? to - 4 : to - 2
  return bytes[slashAt] === SLASH && bytes[slashAt - 1] === UPPER_P && bytes[slashAt - 4] === UPPER_H
}

/** The command names that redis-server also treats as HTTP, whether inline or in an array. */
export function isHttpWord(word: Buffer): boolean {
  return (word.length === 4 || word.length === 5) && /^(?:post|host:)$/i.test(word.toString('latin1'))
}

/**
 * Whether the line is part of an HTTP message: a request or status line, a fragment of one, or a header. The first word
 * decides, because everything after a command name is data.
 */
export function isHttpLine(line: Buffer): boolean {
  return isHttp(line, 0, line.length)
}

/** The same for bytes [start, stop). It reads few bytes, because there may be very many lines. */
function isHttp(bytes: Buffer, start: number, stop: number): boolean {
  let from = start
  while (from < stop && isSpace(bytes[from] as number)) from++
  let to = stop
  while (to > from && isSpace(bytes[to - 1] as number)) to--
  let end = from
  while (end < to && !isSpace(bytes[end] as number) && bytes[end] !== COLON) end++
  if (end === from || end - from > WORD_BYTES) return false
  if (bytes[end] === COLON && end < to) {
    return isHeader(bytes.toString('latin1', from, end), end + 1 === to, bytes[end + 1])
  }
  if (mayBeWord(bytes, from) && WORD.test(bytes.toString('latin1', from, end))) return true
  return endsWithVersion(bytes, to) && isRequest(bytes.toString('latin1', from, to))
}

/** Avoids making a string for PING, HGET and nearly every other command. */
function mayBeWord(bytes: Buffer, from: number): boolean {
  const first = (bytes[from] as number) | LOWER
  const second = (bytes[from + 1] ?? 0) | LOWER
  return first === LOWER_P ? second === LOWER_O : first === LOWER_H && second === LOWER_T
}

function isHeader(name: string, isLast: boolean, next = SPACE): boolean {
  return /^[a-z][\w-]*$/i.test(name) && (isLast || isSpace(next) || name.toLowerCase() === 'host')
}

/**
 * Scans the complete lines from `from`. With `hasArrays` it stops at the first RESP array, whose strings are data.
 * Returns the offset after the last scanned line, or -1 if a line is HTTP.
 */
export function passLines(bytes: Buffer, from: number, hasArrays: boolean): number {
  let at = from
  while (at < bytes.length && !(hasArrays && bytes[at] === STAR)) {
    const end = bytes.indexOf(LF, at)
    if (end < 0) return at
    if (isHttp(bytes, at, end)) return -1
    at = end + 1
  }
  return at
}

/** ASCII white space, or NUL. */
export function isSpace(byte: number): boolean {
  return byte === SPACE || (byte >= 0x09 && byte <= 0x0d) || byte === 0
}
