/**
 * Converts a canonical reply (protocol/reply.ts) to JSON with a `type` and a `result`. Bytes that are not UTF-8 become
 * {"base64": …}, and integers that JSON parsers would round become strings.
 */
import { isUtf8 } from 'node:buffer'
import { AssertionError, assert } from '../../../lib/assert.ts'
import { JsonList, jsonText } from '../responses/json-chunks.ts'

export interface ReplyJson {
  readonly type: string
  /** May hold LongText; a large reply's elements are read when they are sent. */
  readonly result: unknown
}

/** Replies of at least this size are converted lazily. */
const LARGE_REPLY_BYTES = 64 * 1024

const CR = 0x0d
const ARRAY = 0x2a
const MINUS = 0x2d
/** '^2' and its line end. */
const PAIR_HEADER_BYTES = 4

export function replyJson(reply: Buffer): ReplyJson {
  const reader = new Reader(reply)
  if (reply.length >= LARGE_REPLY_BYTES && isArray(reply)) {
    return { type: 'array', result: new JsonList(reader.elements()) }
  }
  const json = reader.next()
  assert(reader.atEnd, () => `A reply has ${reply.length} bytes and more than one part`)
  return json
}

/** Decodes `result` eagerly. */
export function replyParts(reply: Buffer): unknown {
  return new Reader(reply).next().result
}

class Reader {
  readonly #bytes: Buffer
  #at = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  get atEnd(): boolean {
    return this.#at === this.#bytes.length
  }

  /** Yields the elements of a reply that is an array. */
  *elements(): Generator<unknown> {
    for (let left = Number(this.#line()); left > 0; left--) yield this.next().result
    assert(this.atEnd, () => `A reply has ${this.#bytes.length} bytes and more than one part`)
  }

  next(): ReplyJson {
    const kind = String.fromCharCode(this.#bytes[this.#at] as number)
    const line = this.#line()
    switch (kind) {
      case '+':
        return { type: 'status', result: line }
      case '-':
        return { type: 'error', result: { error: line } }
      case ':':
      case '(':
        return { type: 'integer', result: integer(line) }
      case ',':
        return { type: 'double', result: double(line) }
      case '#':
        return { type: 'boolean', result: line === 't' }
      case '_':
        return NULL
      case '$':
      case '=':
        return this.#bulk(Number(line), kind === '=')
      case '*':
      case '~':
      case '>':
        return this.#array(Number(line), kind === '~' ? 'set' : 'array')
      case '%':
        return this.#map(Number(line))
      case '@':
        return this.#map(Number(line), PAIR_HEADER_BYTES)
      case '&':
        return { type: 'array', result: this.#pairs(Number(line)) }
      default:
        throw new AssertionError(`A reply begins with ${kind}`)
    }
  }

  #line(): string {
    const end = this.#bytes.indexOf(CR, this.#at)
    const line = this.#bytes.toString('utf8', this.#at + 1, end)
    this.#at = end + 2
    return line
  }

  #bulk(length: number, isVerbatim: boolean): ReplyJson {
    if (length < 0) return NULL
    const bytes = this.#bytes.subarray(this.#at, this.#at + length)
    this.#at += length + 2
    // A verbatim string begins with its encoding and a colon.
    return { type: 'string', result: textOf(isVerbatim ? bytes.subarray(4) : bytes) }
  }

  #array(length: number, type: string): ReplyJson {
    if (length < 0) return NULL
    return { type, result: Array.from({ length }, () => this.next().result) }
  }

  /** Each pair is preceded by `between` bytes. */
  #pairs(length: number, between = 0): (readonly [unknown, unknown])[] {
    return Array.from({ length }, () => {
      this.#at += between
      return [this.next().result, this.next().result] as const
    })
  }

  /** An object when every name is text, else an array of pairs. */
  #map(length: number, between = 0): ReplyJson {
    const pairs = this.#pairs(length, between)
    const isObject = pairs.every(([name]) => typeof name === 'string')
    return { type: 'map', result: isObject ? Object.fromEntries(pairs) : pairs }
  }
}

function isArray(reply: Buffer): boolean {
  return reply[0] === ARRAY && reply[1] !== MINUS
}

const NULL: ReplyJson = { type: 'null', result: null }

function textOf(bytes: Buffer): unknown {
  return isUtf8(bytes) ? jsonText(bytes, 'utf8') : { base64: jsonText(bytes, 'base64') }
}

function integer(line: string): number | string {
  const value = Number(line)
  return Number.isSafeInteger(value) ? value : line
}

/** JSON has no infinity and no NaN. */
function double(line: string): number | string {
  const value = Number(line)
  return Number.isFinite(value) ? value : line
}
