/**
 * The canonical reply format: RESP3 bytes, built once where a command executes and kept in the dedupe table. Four
 * extensions preserve distinctions that only one of RESP2 and RESP3 makes:
 *
 * - `*-1\r\n` is a null array, and `$-1\r\n` is a null string.
 * - `&n\r\n`, followed by 2n strings or numbers, is n pairs: nested arrays in RESP3, and one flat array in RESP2.
 * - `@n\r\n` is a map with `^2\r\n` before each name and its value of any type. In RESP2 it is an array of pairs.
 *
 * The RESP3 frontend turns both nulls into `_\r\n`. The RESP2 frontend converts maps, sets, doubles, booleans and so on
 * as Redis does. The HTTP and text frontends parse the bytes.
 */
import { type ByteString, copyInto, fromByteString, writeByteString } from '../lib/bytes.ts'
import { type ErrorCode, errors } from './errors.ts'

const CRLF = Buffer.from('\r\n')

export const OK_REPLY = Buffer.from('+OK\r\n')
export const QUEUED_REPLY = Buffer.from('+QUEUED\r\n')
export const PONG_REPLY = Buffer.from('+PONG\r\n')
export const NULL_REPLY = Buffer.from('$-1\r\n')
export const NULL_ARRAY_REPLY = Buffer.from('*-1\r\n')
export const EMPTY_ARRAY_REPLY = Buffer.from('*0\r\n')

const SMALL_INTEGERS = Array.from({ length: 1024 }, (_, n) => Buffer.from(`:${n}\r\n`))

export function simpleReply(text: string): Buffer {
  return Buffer.from(`+${text}\r\n`)
}

/** `text` begins with its prefix, e.g. 'ERR syntax error'. Line ends in it become spaces. */
export function errorReply(text: string): Buffer {
  return Buffer.from(`-${text.replace(/[\r\n]/g, ' ')}\r\n`)
}

/** The reply for a row of the error table; `detail` is appended after a colon. */
export function errorCodeReply(code: ErrorCode, detail?: string): Buffer {
  return errorReply(detail === undefined ? errors[code].resp : `${errors[code].resp}: ${detail}`)
}

export function isErrorReply(reply: Buffer): boolean {
  return reply[0] === 0x2d
}

export function integerReply(value: number | bigint): Buffer {
  if (typeof value === 'number' && value >= 0 && value < SMALL_INTEGERS.length) {
    return SMALL_INTEGERS[value] as Buffer
  }
  return fromByteString(`:${value}\r\n`)
}

/** True for the shared buffers that integerReply() gives for 0-1023, and for equal bytes. */
export function isSmallIntegerReply(reply: Buffer): boolean {
  if (reply[0] !== 0x3a || reply.length > 7 || reply[1] === 0x2d) return false
  return reply.length < 7 || Number(reply.toString('latin1', 1, reply.length - 2)) < SMALL_INTEGERS.length
}

export function bulkReply(bytes: Buffer): Buffer {
  const out = blankBulkReply(bytes.length)
  copyInto(out, out.length - bytes.length - 2, bytes)
  return out
}

export function byteStringReply(text: ByteString): Buffer {
  const out = blankBulkReply(text.length)
  writeByteString(out, out.length - text.length - 2, text)
  return out
}

/** A bulk string whose contents the caller must write: the `length` bytes before the final CRLF. */
export function blankBulkReply(length: number): Buffer {
  let digits = 1
  for (let rest = length; rest >= 10; rest = Math.floor(rest / 10)) digits++
  const out = Buffer.allocUnsafe(digits + length + 5)
  out[0] = 0x24
  for (let at = digits, rest = length; at > 0; at--, rest = Math.floor(rest / 10))
    out[at] = 0x30 + (rest % 10)
  out[digits + 1] = 0x0d
  out[digits + 2] = 0x0a
  out[digits + length + 3] = 0x0d
  out[digits + length + 4] = 0x0a
  return out
}

export function textReply(text: string): Buffer {
  return bulkReply(Buffer.from(text))
}

export function arrayReply(items: readonly Buffer[]): Buffer {
  return Buffer.concat([Buffer.from(`*${items.length}\r\n`), ...items])
}

/** Alternating keys and values. */
export function mapReply(items: readonly Buffer[]): Buffer {
  return Buffer.concat([Buffer.from(`%${items.length / 2}\r\n`), ...items])
}

/** Elements in any order, each once. */
export function setReply(items: readonly Buffer[]): Buffer {
  return Buffer.concat([Buffer.from(`~${items.length}\r\n`), ...items])
}

/** A RESP3 verbatim string, with a three-character format ('txt', 'mkd'). */
export function verbatimReply(encoding: string, text: string): Buffer {
  const bytes = Buffer.from(text)
  return Buffer.concat([Buffer.from(`=${bytes.length + 4}\r\n${encoding}:`), bytes, CRLF])
}
