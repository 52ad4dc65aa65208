/** MessageWriter: builds the server's PostgreSQL messages in one growing buffer. */
import type { Socket } from 'node:net'
import { copyInto, copyRange, writeUtf8 } from '../../lib/bytes.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { writeDirectly } from '../connection/direct-write.ts'

/** The type bytes of the messages that the server sends. */
export const ServerMessage = {
  parseComplete: 0x31,
  bindComplete: 0x32,
  closeComplete: 0x33,
  notification: 0x41,
  commandComplete: 0x43,
  dataRow: 0x44,
  error: 0x45,
  copyIn: 0x47,
  copyOut: 0x48,
  emptyQuery: 0x49,
  backendKey: 0x4b,
  notice: 0x4e,
  authentication: 0x52,
  parameterStatus: 0x53,
  rowDescription: 0x54,
  copyBoth: 0x57,
  ready: 0x5a,
  copyDone: 0x63,
  copyData: 0x64,
  noData: 0x6e,
  portalSuspended: 0x73,
  parameterDescription: 0x74,
  negotiateVersion: 0x76,
} as const

const NOTHING: Buffer = Buffer.alloc(0)
const FIRST_SIZE = 512
const LARGE_SIZE = 32 * 1024
/** A buffer up to this size is reused. A larger one is released, so that idle connections hold little. */
const KEPT_SIZE = 4_096
/** Up to this length, copying ASCII in a loop is faster than the native call. */
const SHORT_TEXT = 32

export class MessageWriter {
  /** Lowering it discards what was written last. */
  length = 0
  #bytes = NOTHING
  /** After a large write, the next buffer starts large, so that it need not grow again for each part of a result. */
  #leastSize = FIRST_SIZE

  /** Starts a message, and returns the position to pass to end(). */
  begin(type: number): number {
    const at = this.#grow(5)
    this.#bytes[at] = type
    return at + 1
  }

  end(at: number): void {
    this.#setInt32(at, this.length - at)
  }

  byte(value: number): void {
    const at = this.#grow(1)
    this.#bytes[at] = value
  }

  int16(value: number): void {
    const at = this.#grow(2)
    this.#bytes[at] = value >> 8
    this.#bytes[at + 1] = value
  }

  int32(value: number): void {
    this.#setInt32(this.#grow(4), value)
  }

  raw(bytes: Buffer): void {
    const at = this.#grow(bytes.length)
    copyInto(this.#bytes, at, bytes)
  }

  /** Writes UTF-8 with neither a length nor a terminator. */
  text(text: string): void {
    if (text.length <= SHORT_TEXT) {
      const start = this.#grow(text.length)
      let at = 0
      for (; at < text.length && text.charCodeAt(at) < 0x80; at++)
        this.#bytes[start + at] = text.charCodeAt(at)
      if (at === text.length) return
      this.length = start
    }
    const at = this.#grow(text.length > KEPT_SIZE ? Buffer.byteLength(text) : 3 * text.length)
    this.length = at + writeUtf8(this.#bytes, at, text)
  }

  /** Writes text with a terminator. A zero byte in it, which `classic` can store, would end it early. */
  string(text: string): void {
    this.text(text.includes('\0') ? text.replaceAll('\0', '\ufffd') : text)
    this.byte(0)
  }

  /** Writes text after its length in bytes. */
  sizedText(text: string): void {
    const at = this.#grow(4)
    this.text(text)
    this.#setInt32(at, this.length - at - 4)
  }

  /** Like sizedText() for the decimal digits, but the usual values need no string. */
  sizedInteger(value: number | bigint): void {
    if (typeof value !== 'number' || value < 0 || value !== (value | 0)) return this.sizedText(String(value))
    let digits = 1
    for (let power = 10; power <= value; power *= 10) digits++
    this.int32(digits)
    const at = this.#grow(digits)
    for (let rest = value | 0; digits > 0; rest = (rest / 10) | 0)
      this.#bytes[at + --digits] = 0x30 + (rest % 10)
  }

  /** Writes a whole message that consists of these strings. */
  message(type: number, ...strings: readonly string[]): void {
    const at = this.begin(type)
    for (const text of strings) this.string(text)
    this.end(at)
  }

  /** Writes an ErrorResponse or a NoticeResponse. */
  report(report: ErrorReport): void {
    const { severity } = report
    const isError = severity === 'ERROR' || severity === 'FATAL'
    const at = this.begin(isError ? ServerMessage.error : ServerMessage.notice)
    const fields = {
      S: severity,
      V: severity,
      C: report.code,
      M: report.message,
      D: report.detail,
      H: report.hint,
      P: report.position,
      W: report.context,
      s: report.schema,
      t: report.table,
      c: report.column,
      d: report.datatype,
      n: report.constraint,
      R: report.routine,
    }
    for (const [letter, value] of Object.entries(fields)) if (value !== undefined) this.string(letter + value)
    this.byte(0)
    this.end(at)
  }

  /** A view that is valid until the next write. */
  view(from = 0, to: number = this.length): Buffer {
    return this.#bytes.subarray(from, to)
  }

  /** Appends everything to `out`. */
  moveTo(out: MessageWriter): void {
    const at = out.#grow(this.length)
    copyRange(out.#bytes, at, this.#bytes, 0, this.length)
    this.length = 0
    if (this.#bytes.length > KEPT_SIZE) this.#bytes = NOTHING
  }

  /** Hands everything to the socket. */
  sendTo(socket: Socket): void {
    const written = writeDirectly(socket, this.#bytes, this.length)
    if (written < this.length) socket.write(this.view(written))
    this.#leastSize = this.length > LARGE_SIZE / 2 ? LARGE_SIZE : FIRST_SIZE
    this.length = 0
    // Unless the write completed at once, the socket still refers to the buffer.
    if (socket.writableLength > 0 || this.#bytes.length > KEPT_SIZE) this.#bytes = NOTHING
  }

  #setInt32(at: number, value: number): void {
    const bytes = this.#bytes
    bytes[at] = value >> 24
    bytes[at + 1] = value >> 16
    bytes[at + 2] = value >> 8
    bytes[at + 3] = value
  }

  /** Adds `size` bytes, and returns their position. */
  #grow(size: number): number {
    const at = this.length
    this.length += size
    if (this.length <= this.#bytes.length) return at
    const grown = Buffer.allocUnsafeSlow(Math.max(this.#leastSize, 2 * at, this.length + 16))
    this.#bytes.copy(grown, 0, 0, at)
    this.#bytes = grown
    return at
  }
}

/** A lone ErrorResponse message. */
export function errorResponse(report: ErrorReport): Buffer {
  const out = new MessageWriter()
  out.report(report)
  return out.view()
}
