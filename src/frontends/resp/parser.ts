/**
 * RESP request parser for arrays of bulk strings and inline lines, in any chunking. It is a pull parser: push() or
 * lend() a chunk, call next() at most until it needs more input, then release(). Arguments are views of the chunk,
 * unless the chunk was lent, a boundary splits them, or a small one would retain a large chunk. An error is fatal: the
 * caller replies with `error` and closes the connection.
 */

import { copyToKeep } from '../../lib/bytes.ts'
import { BUFFER_BYTES } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { HTTP_AMONG_COMMANDS, passLines } from '../connection/http-line.ts'
import { splitInline } from './inline.ts'
import type { NameTable } from './names.ts'

export const ParseResult = { command: 0, more: 1, error: 2 } as const
export type ParseResult = (typeof ParseResult)[keyof typeof ParseResult]

const STAR = 0x2a
const DOLLAR = 0x24
const CR = 0x0d
const LF = 0x0a
const NO_BYTES = Buffer.alloc(0)
/** Never modified: every command gets its own array. */
const NO_ARGS: Buffer[] = []

/** A split argument up to this size is joined with the next chunk. A larger one is collected separately. */
const CARRY_BYTES = 16 * 1024
/** An argument up to this size is copied if a view would retain more than RETAIN_BYTES of other bytes. */
const COPY_BYTES = 1024
const RETAIN_BYTES = 16 * 1024
/** Redis' limits for a client that has not authenticated. */
const UNAUTHENTICATED_ARGUMENTS = 10
const UNAUTHENTICATED_BULK_BYTES = 16_384
/** Special results of #readLength. */
const INCOMPLETE = -2
const INVALID = -3
/** The result of #inline for a blank line, which gets no reply. */
const EMPTY_LINE = -1

export class RespParser<T> {
  readonly #names: NameTable<T>
  #chunk: Buffer = NO_BYTES
  #at = 0
  /** Where the chunk ends. */
  #end = 0
  /** The chunk is borrowed and is overwritten after release(), so no view of it may be kept. */
  #isLent = false
  /** The bytes that a view of the chunk retains. This exceeds the chunk if it comes from Node's pool. */
  #retained = 0
  /** Arguments of the current array still to come; 0 between commands. */
  #missing = 0
  /** Is the next argument the command's name? */
  #isNameNext = false
  /** Length of the bulk string whose header was read; -1 = a header is next. */
  #bulk = -1
  /** A large split bulk string with its CRLF: the parts so far, the bytes missing, and the joined result. */
  #parts: Buffer[] = []
  #partsMissing = 0
  #gathered: Buffer | null = null
  #hasFailed = false
  /** The lines before this offset are known not to be HTTP. */
  #passed = 0

  /** If false, the limits for unauthenticated clients apply. */
  isTrusted = true
  /** The command found by next(): null when the name is not known, then `name` holds it. */
  entry: T | null = null
  name: Buffer = NO_BYTES
  args: Buffer[] = []
  /** Size of all arguments and of the largest one, in bytes. */
  bytes = 0
  largest = 0
  /** The text for the client after ParseResult.error, e.g. 'Protocol error: invalid bulk length'. */
  error = ''
  /** The error is an HTTP line. Neither it nor the unread complete lines just before it are returned. */
  hasHttp = false

  constructor(names: NameTable<T>) {
    this.#names = names
  }

  /** The memory of the command that has begun to arrive. */
  get arrivingBytes(): number {
    if (this.#missing === 0) return 0
    const parts = this.#parts.length
    const gathered = parts > 0 ? this.#bulk - this.#partsMissing : (this.#gathered?.length ?? 0)
    return this.name.length + this.bytes + gathered + BUFFER_BYTES * (this.args.length + parts)
  }

  /** Drops the last command and its chunk, so that an idle connection retains neither. Returns no arguments. */
  release(): readonly Buffer[] {
    if (this.#at >= this.#end) this.#startOwn(NO_BYTES)
    else if (this.#isLent) this.#own()
    if (this.#missing > 0) return NO_ARGS
    this.args = NO_ARGS
    this.name = NO_BYTES
    return NO_ARGS
  }

  push(chunk: Buffer): void {
    this.#push(chunk, chunk.length, false)
  }

  /** Like push(), for the first `length` bytes of a buffer that the caller may reuse after release(). */
  lend(buffer: Buffer, length: number): void {
    this.#push(buffer, length, true)
  }

  #push(chunk: Buffer, length: number, isLent: boolean): void {
    if (this.#partsMissing > 0) this.#gather(chunk, length, isLent)
    else if (this.#at >= this.#end) this.#start(chunk, length, isLent)
    else this.#startOwn(Buffer.concat([this.#chunk.subarray(this.#at, this.#end), chunk.subarray(0, length)]))
  }

  next(): ParseResult {
    if (this.#hasFailed) return ParseResult.error
    for (;;) {
      if (this.#missing === 0) {
        const begun = this.#begin()
        if (begun !== ParseResult.command || this.#missing === 0) return begun
      }
      if (this.#bulk < 0) {
        const header = this.#bulkHeader()
        if (header !== ParseResult.command) return header
      }
      const taken = this.#bulkBody()
      if (taken !== ParseResult.command) return taken
      if (this.#missing === 0) return ParseResult.command
    }
  }

  #start(chunk: Buffer, length: number, isLent: boolean): void {
    this.#chunk = chunk
    this.#at = 0
    this.#end = length
    this.#isLent = isLent
    this.#retained = isLent ? 0 : chunk.buffer.byteLength
    this.#passed = 0
  }

  #startOwn(chunk: Buffer): void {
    this.#start(chunk, chunk.length, false)
  }

  /** Copies the rest of a lent chunk. */
  #own(): void {
    this.#startOwn(copyToKeep(this.#chunk, this.#at, this.#end))
  }

  #reset(): void {
    this.entry = null
    this.name = NO_BYTES
    this.args = []
    this.bytes = 0
    this.largest = 0
  }

  /** Reads the start of a command. The result `command` with #missing = 0 means a complete inline command. */
  #begin(): ParseResult {
    for (;;) {
      if (this.#at >= this.#end) return ParseResult.more
      if (this.#chunk[this.#at] !== STAR) {
        if (this.#isLent) this.#own()
        const inline = this.#inline()
        if (inline !== EMPTY_LINE) return inline
        continue
      }
      const count = this.#readLength()
      if (count === INCOMPLETE) return ParseResult.more
      if (count === INVALID || count > limits.requestArguments) return this.#fail('invalid multibulk length')
      if (count > UNAUTHENTICATED_ARGUMENTS && !this.isTrusted)
        return this.#fail('unauthenticated multibulk length')
      if (count <= 0) continue
      this.#reset()
      this.#missing = count
      this.#isNameNext = true
      return ParseResult.command
    }
  }

  #inline(): ParseResult | typeof EMPTY_LINE {
    const end = this.#chunk.indexOf(LF, this.#at)
    const length = (end < 0 ? this.#chunk.length : end) - this.#at
    if (length > limits.inlineBytes) return this.#fail('too big inline request')
    if (end < 0) return ParseResult.more
    if (this.#at >= this.#passed) this.#passed = passLines(this.#chunk, this.#at, true)
    if (this.#passed < 0) return this.failAsHttp()
    const isCr = end > this.#at && this.#chunk[end - 1] === CR
    const args = splitInline(this.#chunk.subarray(this.#at, isCr ? end - 1 : end))
    if (args === null) return this.#fail('unbalanced quotes in request')
    this.#at = end + 1
    this.#reset()
    const name = args.shift()
    if (name === undefined) return EMPTY_LINE
    this.#setName(name, 0, name.length)
    const isShort = length <= RETAIN_BYTES
    this.args = isShort
      ? args
      : args.map((arg) => (arg.length > COPY_BYTES ? arg : copyToKeep(arg, 0, arg.length)))
    for (const arg of args) this.#count(arg.length)
    return ParseResult.command
  }

  #bulkHeader(): ParseResult {
    if (this.#at >= this.#end) return ParseResult.more
    const first = this.#chunk[this.#at] as number
    if (first !== DOLLAR) return this.#fail(`expected '$', got '${printable(first)}'`)
    const length = this.#readLength()
    if (length === INCOMPLETE) return ParseResult.more
    if (length < 0 || length > limits.valueBytes) return this.#fail('invalid bulk length')
    if (length > UNAUTHENTICATED_BULK_BYTES && !this.isTrusted)
      return this.#fail('unauthenticated bulk length')
    if (this.bytes + length > limits.requestBytes) return this.#fail('request is larger than the limit')
    this.#bulk = length
    return ParseResult.command
  }

  #bulkBody(): ParseResult {
    const length = this.#bulk
    const gathered = this.#gathered
    if (gathered !== null) {
      this.#gathered = null
      return this.#takeBulk(gathered, 0, length)
    }
    const start = this.#at
    if (start + length + 2 > this.#end) return this.#split(length + 2)
    this.#at = start + length + 2
    return this.#takeBulk(this.#chunk, start, start + length)
  }

  /** Takes the bulk string at bytes [start, end) of `chunk`, which also holds the two bytes of its CRLF. */
  #takeBulk(chunk: Buffer, start: number, end: number): ParseResult {
    if (chunk[end] !== CR || chunk[end + 1] !== LF) return this.#fail('a bulk string must end with CRLF')
    this.#bulk = -1
    this.#missing--
    if (this.#isNameNext) {
      this.#isNameNext = false
      this.#setName(chunk, start, end)
    } else {
      this.#count(end - start)
      const length = end - start
      const isView =
        !this.#isLentChunk(chunk) && (length > COPY_BYTES || this.#retained - length <= RETAIN_BYTES)
      this.args.push(isView ? chunk.subarray(start, end) : copyToKeep(chunk, start, end))
    }
    return ParseResult.command
  }

  #setName(chunk: Buffer, start: number, end: number): void {
    this.entry = this.#names.find(chunk, start, end)
    if (this.entry === null) this.name = part(chunk, start, end, this.#isLentChunk(chunk))
  }

  /** False for a bulk string that was joined from earlier chunks. */
  #isLentChunk(chunk: Buffer): boolean {
    return this.#isLent && chunk === this.#chunk
  }

  #count(length: number): void {
    this.bytes += length
    if (length > this.largest) this.largest = length
  }

  /** Handles a bulk string that continues beyond the chunk: waits for more, or starts collecting parts. */
  #split(size: number): ParseResult {
    if (size > CARRY_BYTES && this.#partsMissing === 0) {
      const rest = this.#end - this.#at
      this.#parts.push(part(this.#chunk, this.#at, this.#end, this.#isLent))
      this.#partsMissing = size - rest
      this.#startOwn(NO_BYTES)
    }
    return ParseResult.more
  }

  #gather(chunk: Buffer, length: number, isLent: boolean): void {
    const taken = Math.min(length, this.#partsMissing)
    this.#parts.push(part(chunk, 0, taken, isLent))
    this.#partsMissing -= taken
    if (this.#partsMissing > 0) return
    this.#gathered = Buffer.concat(this.#parts)
    this.#parts = []
    this.#start(chunk, length, isLent)
    this.#at = taken
  }

  /**
   * Consumes the number between the type byte at #at and CRLF. Returns INCOMPLETE if the line end has not arrived, or
   * INVALID if it is not a number in Redis' format.
   */
  #readLength(): number {
    const chunk = this.#chunk
    let at = this.#at + 1
    const isNegative = chunk[at] === 0x2d
    if (isNegative) at++
    const first = at
    let value = 0
    const end = this.#end
    for (; at < end; at++) {
      const digit = (chunk[at] as number) - 0x30
      if (digit < 0 || digit > 9 || at - first > 15) break
      value = value * 10 + digit
    }
    if (at + 1 >= end && (at >= end || chunk[at] === CR)) return INCOMPLETE
    if (chunk[at] !== CR || chunk[at + 1] !== LF || at === first) return INVALID
    if (chunk[first] === 0x30 && (at > first + 1 || isNegative)) return INVALID
    this.#at = at + 2
    return isNegative ? -1 : value
  }

  /** Fails the stream because the caller has detected HTTP. */
  failAsHttp(): ParseResult {
    this.hasHttp = true
    return this.#fail(HTTP_AMONG_COMMANDS)
  }

  #fail(text: string): ParseResult {
    this.#hasFailed = true
    this.error = `Protocol error: ${text}`
    return ParseResult.error
  }
}

/** Bytes [start, end) of a chunk, to be kept. */
function part(chunk: Buffer, start: number, end: number, isLent: boolean): Buffer {
  return isLent ? copyToKeep(chunk, start, end) : chunk.subarray(start, end)
}

function printable(byte: number): string {
  return byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, '0')}`
}
