/**
 * MessageReader: splits a client's bytes into PostgreSQL messages, and reads the fields of the current one in place. A
 * field that runs past the end of its message throws SqlFailure, and the next message can still be read.
 */
import { copyRange } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { textOfUtf8 } from '../../sql/types/postgres/bytes-input.ts'

/** The type bytes of the messages that clients send. */
export const ClientMessage = {
  bind: 0x42,
  close: 0x43,
  describe: 0x44,
  execute: 0x45,
  functionCall: 0x46,
  flush: 0x48,
  parse: 0x50,
  query: 0x51,
  sync: 0x53,
  terminate: 0x58,
  copyDone: 0x63,
  copyData: 0x64,
  copyFail: 0x66,
  password: 0x70,
} as const

const NOTHING: Buffer = Buffer.alloc(0)
const LENGTH_SIZE = 4
const LEAST_SIZE = 256
/** A buffer up to this size is kept for reuse. */
const KEPT_SIZE = 2_048
/** PostgreSQL ignores the rest of a statement's or portal's name. */
const NAME_BYTES = 63
/** Up to this length, building a string in a loop is faster than the native call. */
const SHORT_TEXT = 8

export function protocolViolation(message: string): SqlFailure {
  return new SqlFailure('PROTOCOL_VIOLATION', [message])
}

export class MessageReader {
  /** The type of the current message. */
  type = 0
  /** The length of the current message. */
  size = 0
  /** Where the current message starts, counted in all the bytes of the connection. */
  position = 0
  /** Either the chunk that was pushed last, or `#own`. */
  #bytes = NOTHING
  #own = NOTHING
  /** The read position in the current message. */
  #at = 0
  /** The end of the current message, where the next one starts. */
  #stop = 0
  #end = 0
  /** The position of the first byte of `#bytes`. */
  #base = 0
  /** The position from which messages are kept although they have been read. */
  #retainedFrom: number | null = null

  /** The position after the last byte that has arrived. */
  get received(): number {
    return this.#base + this.#end
  }

  get retainedBytes(): number {
    return this.#retainedFrom === null ? 0 : this.#base + this.#stop - this.#retainedFrom
  }

  /** The bytes received after the current message. */
  get pendingBytes(): number {
    return this.#end - this.#stop
  }

  /** A view of those bytes. */
  get pending(): Buffer {
    return this.#bytes.subarray(this.#stop, this.#end)
  }

  /** The type of the next message, or -1 if none of it has arrived. */
  get nextType(): number {
    return this.#stop < this.#end ? (this.#bytes[this.#stop] as number) : -1
  }

  /** The types of the messages after the current one, as far as their headers have arrived. */
  pendingTypes(): Set<number> {
    const types = new Set<number>()
    for (let at = this.#stop; at + LENGTH_SIZE < this.#end; at += 1 + this.#bytes.readUInt32BE(at + 1))
      types.add(this.#bytes[at] as number)
    return types
  }

  /** Borrows the first `length` bytes of `chunk` until keep(). The current message must have been read. */
  push(chunk: Buffer, length: number): void {
    if (this.pendingBytes + this.retainedBytes > 0) {
      if (this.#bytes !== this.#own || this.#end + length > this.#own.length) this.#moveToOwn(length)
      this.#end += chunk.copy(this.#own, this.#end, 0, length)
      return
    }
    this.#base += this.#end
    this.#bytes = chunk
    this.#stop = 0
    this.#end = length
  }

  /** Copies what is unread of a borrowed chunk, and releases memory that is no longer needed. */
  keep(): void {
    const { length } = this.#own
    const isWasteful = length > KEPT_SIZE && length > 4 * (this.pendingBytes + this.retainedBytes)
    if (isWasteful) this.#own = NOTHING
    if (this.#bytes !== this.#own) this.#moveToOwn(0)
  }

  /** Drops all input. */
  discard(): void {
    this.#stop = this.#end
    this.#retainedFrom = null
    this.keep()
  }

  /** Advances to the next message if it is complete. After a failure, the rest of the input has no meaning. */
  next(maxBytes: number = limits.requestBytes): boolean {
    const type = this.nextType
    if (!this.#advance(1, maxBytes)) return false
    this.type = type
    return true
  }

  /** Makes next() return the current message again. No push() or keep() may have come between. */
  unread(): void {
    this.#stop -= 1 + this.size
  }

  /** Keeps the input from the current message's `position` on, for rewind(). Null ends that. */
  retainFrom(position: number | null): void {
    this.#retainedFrom = position
  }

  /** Makes next() return the retained message at `position`. */
  rewind(position: number): void {
    this.#stop = position - this.#base
  }

  /** Like next(), for the first packets of a connection, which have no type. */
  nextPacket(maxBytes: number): boolean {
    return this.#advance(0, maxBytes)
  }

  byte(): number {
    return this.#bytes[this.#take(1)] as number
  }

  uint16(): number {
    const at = this.#take(2)
    return ((this.#bytes[at] as number) << 8) | (this.#bytes[at + 1] as number)
  }

  int32(): number {
    return this.#bytes.readInt32BE(this.#take(4))
  }

  /** A view that is valid until the next push() or keep(). */
  bytes(length: number = this.#stop - this.#at): Buffer {
    const at = this.#take(length)
    return this.#bytes.subarray(at, at + length)
  }

  /** Reads `length` bytes of UTF-8. */
  text(length: number): string {
    const at = this.#take(length)
    const short = this.#shortAscii(at, length)
    if (short !== null) return short
    const text = this.#bytes.toString('utf8', at, at + length)
    const isDoubtful = text.includes('\ufffd') || text.includes('\0')
    return isDoubtful ? textOfUtf8(this.#bytes.subarray(at, at + length)) : text
  }

  /** Reads UTF-8 up to a zero byte. */
  string(): string {
    const text = this.text(this.#stringLength())
    this.#at++
    return text
  }

  /** Reads the name of a statement or portal. */
  name(): string {
    const length = this.#stringLength()
    const at = this.#take(length + 1)
    return this.#shortAscii(at, length) ?? this.#bytes.toString('utf8', at, at + Math.min(length, NAME_BYTES))
  }

  /** A reader of the rest of the current message that stays valid when more input arrives. */
  copyOfRest(): MessageReader {
    const copy = new MessageReader()
    copy.#bytes = Buffer.from(this.bytes())
    copy.#stop = copy.#bytes.length
    return copy
  }

  /** Checks that the whole message has been read. */
  finish(): void {
    if (this.#at !== this.#stop) throw protocolViolation('invalid message format')
  }

  #advance(typeSize: number, maxBytes: number): boolean {
    const at = this.#stop + typeSize
    if (at + LENGTH_SIZE > this.#end) return false
    const size = this.#bytes.readInt32BE(at)
    if (size < LENGTH_SIZE) throw protocolViolation('invalid message length')
    if (size > maxBytes) throw new SqlFailure('MESSAGE_TOO_LARGE', [String(size), String(maxBytes)])
    if (at + size > this.#end) return false
    this.size = size
    this.position = this.#base + this.#stop
    this.#at = at + LENGTH_SIZE
    this.#stop = at + size
    return true
  }

  #take(length: number): number {
    const at = this.#at
    if (length < 0 || at + length > this.#stop) throw protocolViolation('insufficient data left in message')
    this.#at += length
    return at
  }

  /** Null for any other text, or one with a zero byte. */
  #shortAscii(at: number, length: number): string | null {
    if (length > SHORT_TEXT) return null
    let text = ''
    for (let i = at; i < at + length; i++) {
      const code = this.#bytes[i] as number
      if (code === 0 || code >= 0x80) return null
      text += String.fromCharCode(code)
    }
    return text
  }

  #stringLength(): number {
    // Most strings are names of a few bytes, for which a native call costs more than a loop.
    const quickEnd = Math.min(this.#at + 16, this.#stop)
    for (let at = this.#at; at < quickEnd; at++) if (this.#bytes[at] === 0) return at - this.#at
    const end = this.#bytes.indexOf(0, quickEnd)
    if (end < 0 || end >= this.#stop) throw protocolViolation('invalid string in message')
    return end - this.#at
  }

  /** Moves the needed bytes to the start of `#own`, which grows with the input and never by an announced length. */
  #moveToOwn(room: number): void {
    const from = this.#bytes
    const start = this.#stop - this.retainedBytes
    const kept = this.#end - start
    const needed = kept + room
    if (needed > this.#own.length) this.#own = Buffer.allocUnsafeSlow(Math.max(LEAST_SIZE, needed + kept))
    copyRange(this.#own, 0, from, start, this.#end)
    this.#bytes = this.#own
    this.#base += start
    this.#stop -= start
    this.#end = kept
  }
}
