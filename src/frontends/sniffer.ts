/**
 * Protocol detection from a connection's first line: HTTP if it is a request line, otherwise RESP or inline text. It
 * decides only when certain, and buffers at most one line.
 */
import { isTls } from '../lib/tls-record.ts'
import { limits } from '../protocol/limits.ts'
import { isUpgradeLine } from '../transport/upgrade.ts'
import { isRequestLine } from './connection/http-line.ts'

/** `peer`: another node that asks to upgrade. `tls`: a TLS handshake. */
export type SniffedProtocol = 'http' | 'resp' | 'peer' | 'tls'

const STAR = 0x2a
const LF = 0x0a
const CR = 0x0d
const HTTP_1 = Buffer.from(' HTTP/1.')

/** Returns the detected protocol, or null if more bytes are needed. */
export function sniff(bytes: Buffer): SniffedProtocol | null {
  if (bytes.length === 0) return null
  if (bytes[0] === STAR) return 'resp'
  if (isTls(bytes) === true) return 'tls'
  const end = bytes.indexOf(LF)
  // An overlong line is left to the inline parser, which has the error for it.
  if (end < 0) return bytes.length > limits.inlineBytes ? 'resp' : null
  const line = bytes.subarray(0, end > 0 && bytes[end - 1] === CR ? end - 1 : end)
  const versionAt = line.length - HTTP_1.length - 1
  if (versionAt <= 0 || !line.subarray(versionAt, -1).equals(HTTP_1) || !isRequestLine(line)) return 'resp'
  return isUpgradeLine(line) ? 'peer' : 'http'
}
