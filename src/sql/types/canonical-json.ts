/**
 * CanonicalJson: converts a JSON text into the canonical text of jsonb, without a string or an object for each value.
 * It lists the tokens of the text's bytes, links the members of each object in their order, and then copies the tokens.
 */

import { textAt, writeUtf8 } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { isJson } from './json.ts'
import { canonicalScalar, checkParsedLength, isInWord, MOST_DIGITS, unquote } from './json-tree.ts'

/** Exponents may make a document this many characters longer, so that the work stays linear in its length. */
const GROWTH = 256 * 1024
/** Up to this many members, an insertion sort is several times faster than sort(). */
const FEW_MEMBERS = 16

// A token is these numbers: the range of its canonical bytes, the token that follows it, and the separator before it.
// A key also has the range of its bytes without quotes and escapes, and the last token of its value.
const START = 0
const END = 1
const NEXT = 2
const SEPARATOR = 3
const NAME_START = 4
const NAME_END = 5
const LAST = 6
const TOKEN_SIZE = 4
const KEY_SIZE = 7

const SPACE = 0x20
const QUOTE = 0x22
const COMMA = 0x2c
const MINUS = 0x2d
const DOT = 0x2e
const ZERO = 0x30
const COLON = 0x3a
const BACKSLASH = 0x5c
const [OPEN_ARRAY, CLOSE_ARRAY, OPEN_OBJECT, CLOSE_OBJECT] = [0x5b, 0x5d, 0x7b, 0x7d]
const KEYWORDS = ['true', 'false', 'null']

/** What may come next. A first item may also be the end of its container. */
const [VALUE, FIRST_VALUE, KEY, FIRST_KEY, AFTER_KEY, AFTER_VALUE] = [0, 1, 2, 3, 4, 5]
const IN_ARRAY = -1

/** Its methods throw SqlFailure. It can convert one text after the other, and keeps its buffers. */
export class CanonicalJson {
  /** The text, a zero byte, and the canonical forms of the scalars that have another. */
  #bytes = Buffer.alloc(0)
  #length = 0
  #size = 0
  #at = 0
  #tokens = new Int32Array(64 * TOKEN_SIZE)
  #count = 0
  #expected = VALUE
  /** For each open container: IN_ARRAY, or the position of its first key in #keys. */
  readonly #open: number[] = []
  readonly #keys: number[] = []
  #room = 0
  #checksScalars = false

  /** Without `checksScalars`, the strings and numbers of the text must be valid. */
  begin(json: string, checksScalars: boolean): void {
    checkParsedLength(json.length)
    this.#size = 0
    this.#length = this.#append(json)
    this.#bytes[this.#size++] = 0
    this.#at = this.#count = 0
    this.#expected = VALUE
    if (this.#open.length > 0) this.#open.length = this.#keys.length = 0
    this.#room = Math.min(GROWTH + json.length, limits.sqlTextLength)
    this.#checksScalars = checksScalars
  }

  /** Reads at most this many tokens and separators. Returns true at the end of the text. */
  read(steps: number): boolean {
    const open = this.#open
    let at = this.#at
    let expected = this.#expected
    for (let left = steps; left > 0; left--) {
      const bytes = this.#bytes
      let byte = bytes[at] as number
      while (byte === SPACE || byte === 0x0a || byte === 0x09 || byte === 0x0d) byte = bytes[++at] as number
      const keysFrom = open.length === 0 ? IN_ARRAY : (open[open.length - 1] as number)
      if (expected === AFTER_KEY) {
        if (byte !== COLON) throw invalid()
        expected = VALUE
        at++
      } else if (expected === AFTER_VALUE && open.length === 0) {
        if (at < this.#length) throw invalid()
        return true
      } else if (expected === AFTER_VALUE && byte === COMMA) {
        expected = keysFrom === IN_ARRAY ? VALUE : KEY
        at++
      } else if (byte === (keysFrom === IN_ARRAY ? CLOSE_ARRAY : CLOSE_OBJECT)) {
        if (expected === VALUE || expected === KEY) throw invalid()
        open.pop()
        if (keysFrom !== IN_ARRAY && expected === AFTER_VALUE) this.#linkMembers(keysFrom)
        this.#add(at, ++at, 0)
        expected = AFTER_VALUE
      } else if (expected === KEY || expected === FIRST_KEY) {
        if (byte !== QUOTE) throw invalid()
        this.#keys.push(this.#count)
        at = this.#addString(at, COMMA, true)
        expected = AFTER_KEY
      } else {
        if (expected === AFTER_VALUE) throw invalid()
        const separator = keysFrom !== IN_ARRAY ? COLON : expected === VALUE && open.length > 0 ? COMMA : 0
        if (byte === OPEN_ARRAY || byte === OPEN_OBJECT) {
          // The builders of `classic` do not limit the depth.
          if (open.push(byte === OPEN_ARRAY ? IN_ARRAY : this.#keys.length) > limits.sqlJsonDepth)
            throw new SqlFailure('JSON_TOO_DEEP', [`${limits.sqlJsonDepth}`])
          this.#add(at, ++at, separator)
          expected = byte === OPEN_ARRAY ? FIRST_VALUE : FIRST_KEY
        } else {
          at = byte === QUOTE ? this.#addString(at, separator, false) : this.#addWord(at, separator)
          expected = AFTER_VALUE
        }
      }
    }
    this.#at = at
    this.#expected = expected
    return false
  }

  /** Must follow the end of the text. */
  text(): string {
    const count = this.#count
    // Only the spaces after separators are not in the buffer yet.
    this.#reserve(this.#size + Math.ceil(count / TOKEN_SIZE))
    const bytes = this.#bytes
    const tokens = this.#tokens
    let to = this.#size
    for (let token = 0; token < count; token = tokens[token + NEXT] as number) {
      const separator = tokens[token + SEPARATOR] as number
      if (separator !== 0) {
        bytes[to++] = separator
        bytes[to++] = SPACE
      }
      const end = tokens[token + END] as number
      for (let at = tokens[token + START] as number; at < end; at++) bytes[to++] = bytes[at] as number
    }
    return textAt(bytes, this.#size, to)
  }

  #add(start: number, end: number, separator: number, size = TOKEN_SIZE): number {
    const token = this.#count
    if (token + size > this.#tokens.length) {
      const old = this.#tokens
      this.#tokens = new Int32Array(token + (token >> 1))
      this.#tokens.set(old)
    }
    const tokens = this.#tokens
    tokens[token + START] = start
    tokens[token + END] = end
    tokens[token + NEXT] = this.#count = token + size
    tokens[token + SEPARATOR] = separator
    return token
  }

  /** Returns the end of the string. */
  #addString(start: number, separator: number, isKey: boolean): number {
    const bytes = this.#bytes
    let isPlain = true
    let end = start + 1
    for (let byte = bytes[end++] as number; byte !== QUOTE; byte = bytes[end++] as number) {
      if (byte >= SPACE && byte !== BACKSLASH) continue
      if (end >= this.#length) throw invalid()
      if (byte === BACKSLASH) end++
      isPlain = false
    }
    const token = this.#add(start, end, separator, isKey ? KEY_SIZE : TOKEN_SIZE)
    if (!isPlain) this.#rewrite(token)
    if (!isKey) return end
    const tokens = this.#tokens
    tokens[token + NAME_START] = isPlain ? start + 1 : this.#size
    tokens[token + NAME_END] = isPlain ? end - 1 : this.#append(unquote(textAt(bytes, start, end)))
    return end
  }

  /** Returns the end of the number or keyword. */
  #addWord(start: number, separator: number): number {
    const bytes = this.#bytes
    const plainEnd = endOfPlainWord(bytes, start)
    let end = plainEnd
    while (isInWord(bytes[end] as number)) end++
    const token = this.#add(start, end, separator)
    if (end > plainEnd || end === start || end - start > MOST_DIGITS) this.#rewrite(token)
    return end
  }

  #rewrite(token: number): void {
    const tokens = this.#tokens
    const written = textAt(this.#bytes, tokens[token + START] as number, tokens[token + END] as number)
    if (this.#checksScalars && !isJson(written)) throw invalid()
    const scalar = canonicalScalar(written)
    this.#room -= scalar.length - written.length
    if (this.#room < 0)
      throw new SqlFailure('NOT_SUPPORTED', ['a jsonb value with so many large exponents', ''])
    tokens[token + START] = this.#size
    tokens[token + END] = this.#append(scalar)
  }

  /** Links the members of the object that ends now. Of equal keys, the last wins. No key follows another. */
  #linkMembers(from: number): void {
    const keys = this.#keys
    const tokens = this.#tokens
    const closing = this.#count
    let last = (keys[from] as number) - TOKEN_SIZE
    for (let at = from; at < keys.length; at++)
      tokens[(keys[at] as number) + LAST] =
        (at + 1 < keys.length ? (keys[at + 1] as number) : closing) - TOKEN_SIZE
    this.#sortKeys(from)
    for (let at = from, separator = 0; at < keys.length; at++) {
      const key = keys[at] as number
      if (at + 1 < keys.length && this.#compare(key, keys[at + 1] as number) === 0) continue
      tokens[last + NEXT] = key
      tokens[key + SEPARATOR] = separator
      separator = COMMA
      last = tokens[key + LAST] as number
    }
    tokens[last + NEXT] = closing
    while (keys.length > from) keys.pop()
  }

  #sortKeys(from: number): void {
    const keys = this.#keys
    if (keys.length - from > FEW_MEMBERS) {
      for (const key of keys.splice(from).sort((a, b) => this.#compare(a, b))) keys.push(key)
      return
    }
    for (let next = from + 1; next < keys.length; next++) {
      const key = keys[next] as number
      let at = next
      for (; at > from && this.#compare(key, keys[at - 1] as number) < 0; at--)
        keys[at] = keys[at - 1] as number
      keys[at] = key
    }
  }

  /** In the order of sortedMembers(). */
  #compare(a: number, b: number): number {
    const bytes = this.#bytes
    const tokens = this.#tokens
    const left = tokens[a + NAME_START] as number
    const right = tokens[b + NAME_START] as number
    const length = (tokens[a + NAME_END] as number) - left
    let order = length - ((tokens[b + NAME_END] as number) - right)
    for (let at = 0; order === 0 && at < length; at++)
      order = (bytes[left + at] as number) - (bytes[right + at] as number)
    return order
  }

  /** Returns the end of its bytes. */
  #append(text: string): number {
    this.#reserve(3 * text.length + 1)
    this.#size += writeUtf8(this.#bytes, this.#size, text)
    return this.#size
  }

  #reserve(added: number): void {
    const old = this.#bytes
    if (this.#size + added <= old.length) return
    this.#bytes = Buffer.allocUnsafeSlow(2 * this.#size + added)
    old.copy(this.#bytes, 0, 0, this.#size)
  }
}

function invalid(): SqlFailure {
  return new SqlFailure('INVALID_JSON')
}

/** The end of the keyword or number at `start`, as far as it is canonical. */
function endOfPlainWord(bytes: Buffer, start: number): number {
  const first = bytes[start] === MINUS ? start + 1 : start
  if (!isDigit(bytes[first] as number)) {
    for (const word of KEYWORDS) {
      let length = 0
      while (length < word.length && bytes[start + length] === word.charCodeAt(length)) length++
      if (length === word.length) return start + length
    }
    return start
  }
  let end = bytes[first] === ZERO ? first + 1 : endOfDigits(bytes, first)
  if (bytes[end] === DOT && isDigit(bytes[end + 1] as number)) end = endOfDigits(bytes, end + 1)
  if (first === start) return end
  // Zero has no sign.
  for (let at = first; at < end; at++) if ((bytes[at] as number) > ZERO) return end
  return start
}

function endOfDigits(bytes: Buffer, start: number): number {
  let end = start
  while (isDigit(bytes[end] as number)) end++
  return end
}

function isDigit(byte: number): boolean {
  return byte >= ZERO && byte <= 0x39
}
