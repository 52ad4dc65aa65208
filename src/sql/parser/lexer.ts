/**
 * SQL lexer: splits text into tokens as PostgreSQL does. Tokens are numbers in reused arrays, so a short statement
 * allocates nothing here.
 */

import { limits } from '../../protocol/limits.ts'
import type { Dialect } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { endOfLongList } from './long-lists.ts'

export const END = 0
/** An unquoted identifier or keyword. */
export const WORD = 1
export const QUOTED_NAME = 2
export const SYMBOL = 3
/** $1. */
export const PARAMETER = 4
export const INTEGER = 5
export const NUMBER = 6
export const TEXT = 7
export const BYTES = 8
/** A number followed directly by letters, as in the legacy INTERVAL 300s. */
export const MEASURE = 9
/** The values of a long IN list, without its parentheses. */
export const LIST = 10

const WHITESPACE = 1
const LETTER = 2
const DIGIT = 3
/** Single-character tokens: ( ) , ; [ ]. */
const SINGLE = 4
const OPERATOR = 5

const classes = new Uint8Array(128)
for (const [group, characters] of [
  [WHITESPACE, ' \t\n\r\f\v'],
  [LETTER, 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_'],
  [DIGIT, '0123456789'],
  [SINGLE, '(),;[]'],
  [OPERATOR, '~!@#^&|`?+-*/%<>='],
] as const) {
  for (const character of characters) classes[character.charCodeAt(0)] = group
}

const QUOTE = 39
const DOUBLE_QUOTE = 34
const DOLLAR = 36
const AMPERSAND = 38
const OPENING = 40
const DOT = 46
const COLON = 58
const SEMICOLON = 59
const MINUS = 45
const SLASH = 47
const STAR = 42
const EQUALS = 61
const BACKSLASH = 92
const NEWLINE = 10
const RETURN = 13

const NUMBER_FORM = new RegExp(
  [
    '0[xX](?:_?[\\da-fA-F])+',
    '0[oO](?:_?[0-7])+',
    '0[bB](?:_?[01])+',
    // 1, 1., 1.5 or .5, with an optional exponent. In 1..2 the number ends before the dots.
    '(?:\\d(?:_?\\d)*(?:\\.(?!\\.)(?:\\d(?:_?\\d)*)?)?|\\.\\d(?:_?\\d)*)(?:[eE][+-]?\\d(?:_?\\d)*)?',
  ]
    .map((form) => `^${form}`)
    .join('|'),
)
const DOLLAR_TAG = /\$(?:[A-Za-z_\x80-\uffff][\w\x80-\uffff]*)?\$/y
/** An operator may end in + or - only if it also contains one of these. */
const NON_SQL_OPERATOR_CHARS = /[~!@#^&|`?%]/
const OPERATOR_MAX = 63
const LONG_TOKEN = 256
const LOOKALIKES = /[\u00a0\u00ab\u00bb\u2000-\u206f\u3000\ufeff]/
const ESCAPE_CLAUSE = /\s*uescape\s*'[!-&(-~]'(?!')/iy

export class SqlTokens {
  text = ''
  dialect: Dialect = 'classic'
  /** The number of tokens, not counting the final END. */
  count = 0
  kinds = new Uint8Array(256)
  starts = new Uint32Array(256)
  ends = new Uint32Array(256)
  /** How many of them are literals: INTEGER to BYTES. */
  literals = 0

  /** Throws SqlFailure. Even then, `starts` is valid up to and including the offending token. */
  read(text: string, dialect: Dialect = 'classic'): void {
    this.text = text
    this.dialect = dialect
    try {
      this.#read(false)
    } catch (error) {
      if (!(error instanceof SqlFailure && error.code === 'TOO_MANY_TOKENS')) throw error
      this.#read(true)
    }
  }

  #read(joinsLists: boolean): void {
    const { text } = this
    this.count = 0
    this.literals = 0
    this.#statements = 0
    this.#escapes = 0
    this.#joinsLists = joinsLists
    let at = this.#skipWhitespace(0)
    while (at < text.length) at = this.#skipWhitespace(this.#token(at))
    this.#begin(text.length)
    this.kinds[this.count] = END
    this.ends[this.count] = text.length
  }

  slice(token: number): string {
    return this.text.slice(this.starts[token], this.ends[token])
  }

  /** Semicolons so far. */
  #statements = 0
  /** Decoding a string takes time for each of its doubled quotes, continuations and backslashes. */
  #escapes = 0
  #joinsLists = false
  /** Whether the current word contains a non-ASCII character. */
  #hasNonAscii = false

  #begin(at: number): void {
    if (this.count === this.starts.length) this.#grow()
    this.starts[this.count] = at
  }

  #grow(): void {
    if (this.count >= limits.sqlTokens) this.#fail('TOO_MANY_TOKENS', `${limits.sqlTokens}`)
    const length = Math.min(limits.sqlTokens, this.count * 4)
    const { kinds, starts, ends } = this
    this.kinds = new Uint8Array(length)
    this.starts = new Uint32Array(length)
    this.ends = new Uint32Array(length)
    this.kinds.set(kinds)
    this.starts.set(starts)
    this.ends.set(ends)
  }

  #fail(
    code:
      | 'TOO_MANY_STATEMENTS'
      | 'TOO_MANY_TOKENS'
      | 'TOO_MANY_ESCAPES'
      | 'UNTERMINATED'
      | 'MALFORMED'
      | 'SYNTAX',
    ...values: string[]
  ): never {
    throw new SqlFailure(code, values, this.count)
  }

  #add(kind: number, end: number): number {
    const length = end - (this.starts[this.count] as number)
    if (length > LONG_TOKEN && !this.#isPlain(kind)) this.#countEscapes(length)
    this.kinds[this.count] = kind
    this.ends[this.count] = end
    this.count++
    if (kind >= INTEGER) this.literals++
    return end
  }

  /** Whether the current token decodes as fast as it is copied, apart from the escapes that were counted. */
  #isPlain(kind: number): boolean {
    return (
      kind === LIST ||
      kind === BYTES ||
      (kind === TEXT && this.text[(this.starts[this.count] as number) + 1] !== '&')
    )
  }

  #token(at: number): number {
    this.#begin(at)
    const { text } = this
    const code = text.charCodeAt(at)
    const group = code < 128 ? classes[code] : LETTER
    switch (group) {
      case LETTER:
        return this.#word(at, code)
      case SINGLE:
        if (code === SEMICOLON && ++this.#statements > limits.sqlStatements) {
          this.#fail('TOO_MANY_STATEMENTS', `${limits.sqlStatements}`)
        }
        return code === OPENING && this.#joinsLists ? this.#opening(at) : this.#add(SYMBOL, at + 1)
      case DIGIT:
        return this.#number(at)
      case OPERATOR:
        return this.#operator(at)
    }
    if (code === QUOTE) return this.#add(TEXT, this.#quoted(at, false))
    if (code === DOUBLE_QUOTE) return this.#add(QUOTED_NAME, this.#name(at))
    if (code === DOT) return this.#isDigit(at + 1) ? this.#number(at) : this.#add(SYMBOL, at + 1)
    if (code === COLON) {
      const next = text.charCodeAt(at + 1)
      return this.#add(SYMBOL, next === COLON || next === EQUALS ? at + 2 : at + 1)
    }
    if (code === DOLLAR) return this.#dollar(at)
    const shown = code < 32 || code === 127 ? `\\x${code.toString(16).padStart(2, '0')}` : text[at]
    return this.#fail('SYNTAX', shown ?? '', 'this character is only allowed inside quotes')
  }

  #opening(at: number): number {
    const before = this.count - 1
    const end =
      this.kinds[before] === WORD && /^in$/i.test(this.slice(before)) ? endOfLongList(this.text, at + 1) : -1
    this.#add(SYMBOL, at + 1)
    if (end < 0) return at + 1
    this.#begin(at + 1)
    for (let i = at; i < end; i++) {
      const code = this.text.charCodeAt(i)
      if (code === BACKSLASH || code === DOUBLE_QUOTE) this.#countEscapes()
    }
    return this.#add(LIST, end)
  }

  #countEscapes(count = 1): void {
    this.#escapes += count
    if (this.#escapes > limits.sqlEscapes) this.#fail('TOO_MANY_ESCAPES', `${limits.sqlEscapes}`)
  }

  #skipWhitespace(from: number): number {
    const { text } = this
    let at = from
    for (;;) {
      const code = text.charCodeAt(at)
      if (code <= 32 && classes[code] === WHITESPACE) at++
      else if (code === MINUS && text.charCodeAt(at + 1) === MINUS) at = this.#lineEnd(at)
      else if (code === SLASH && text.charCodeAt(at + 1) === STAR) at = this.#comment(at)
      else return at
    }
  }

  #lineEnd(from: number): number {
    const { text } = this
    let at = from
    while (at < text.length) {
      const code = text.charCodeAt(at)
      if (code === NEWLINE || code === RETURN) break
      at++
    }
    return at
  }

  /** Block comments nest. */
  #comment(from: number): number {
    const { text } = this
    let depth = 0
    for (let at = from; at < text.length; at++) {
      const code = text.charCodeAt(at)
      if (code === SLASH && text.charCodeAt(at + 1) === STAR) {
        depth++
        at++
      } else if (code === STAR && text.charCodeAt(at + 1) === SLASH) {
        at++
        if (--depth === 0) return at + 1
      }
    }
    this.#begin(from)
    return this.#fail('UNTERMINATED', 'comment')
  }

  #word(from: number, first: number): number {
    if (first >= 128) this.#hasNonAscii = true
    const end = this.#wordEnd(from + 1)
    const next = this.text.charCodeAt(end)
    if (next === QUOTE && end === from + 1) {
      const letter = first | 32
      // E'…', N'…', X'…', B'…'
      if (letter === 101) return this.#add(TEXT, this.#quoted(end, true))
      if (letter === 110) return this.#add(TEXT, this.#quoted(end, false))
      if (letter === 120 || (letter === 98 && this.dialect === 'postgres'))
        return this.#add(BYTES, this.#quoted(end, false))
      if (letter === 98) throw new SqlFailure('NOT_SUPPORTED', ['BIT', "write bytes as X'DEAD'"], this.count)
    }
    // U&'…' and U&"…". In `classic`, that is a column u and an operator.
    if (next === AMPERSAND && end === from + 1 && (first | 32) === 117 && this.dialect === 'postgres') {
      if (this.text.charCodeAt(end + 1) === QUOTE)
        return this.#add(TEXT, this.#afterEscapeClause(this.#quoted(end + 1, false)))
      if (this.text.charCodeAt(end + 1) === DOUBLE_QUOTE)
        return this.#add(QUOTED_NAME, this.#afterEscapeClause(this.#name(end + 1)))
    }
    if (this.#hasNonAscii) this.#checkLookalikes(from, end)
    return this.#add(WORD, end)
  }

  /** UESCAPE '!' is part of the token before it. */
  #afterEscapeClause(end: number): number {
    ESCAPE_CLAUSE.lastIndex = end
    return ESCAPE_CLAUSE.test(this.text) ? ESCAPE_CLAUSE.lastIndex : end
  }

  /** Rejects the typographic quotes and spaces that editors and web pages insert, which would lex as letters. */
  #checkLookalikes(from: number, end: number): void {
    this.#hasNonAscii = false
    const found = LOOKALIKES.exec(this.text.slice(from, end))
    if (found === null) return
    this.#begin(from + found.index)
    const number = found[0].charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')
    this.#fail(
      'SYNTAX',
      found[0],
      `U+${number} only looks like a space or a quote; replace it with the ASCII character`,
    )
  }

  #wordEnd(from: number): number {
    const { text } = this
    let at = from
    for (;;) {
      const code = text.charCodeAt(at)
      // At the end of the text the code is NaN, which fails both comparisons.
      if (code < 128) {
        const group = classes[code]
        if (group !== LETTER && group !== DIGIT && code !== DOLLAR) return at
      } else if (code >= 128) this.#hasNonAscii = true
      else return at
      at++
    }
  }

  #isDigit(at: number): boolean {
    return classes[this.text.charCodeAt(at)] === DIGIT
  }

  #number(from: number): number {
    const { text } = this
    let end = from
    while (this.#isDigit(end)) end++
    const next = text.charCodeAt(end)
    if (end > from && next !== DOT && !(next >= 128) && classes[next] !== LETTER)
      return this.#add(INTEGER, end)
    const found = NUMBER_FORM.exec(text.slice(from, from + limits.sqlEscapes + 1))?.[0] ?? ''
    end = from + found.length
    const stop = this.#wordEnd(end)
    if (stop > end) return this.#add(MEASURE, stop)
    return this.#add(/^\d+$|^0[xob]|^[\d_]+$/i.test(found) ? INTEGER : NUMBER, end)
  }

  /** The end of the string that starts with a quote at `from`, including continuations on later lines. */
  #quoted(from: number, hasEscapes: boolean): number {
    const { text } = this
    let at = from + 1
    for (;;) {
      const end = hasEscapes ? this.#escapedEnd(at) : text.indexOf("'", at)
      if (end < 0) return this.#fail('UNTERMINATED', 'quoted string')
      at = end + 1
      if (text.charCodeAt(at) !== QUOTE) {
        const next = this.#continued(at)
        if (next < 0) return at
        at = next
      }
      this.#countEscapes()
      at++
    }
  }

  #escapedEnd(from: number): number {
    const { text } = this
    for (let at = from; at < text.length; at++) {
      const code = text.charCodeAt(at)
      if (code === QUOTE) return at
      if (code !== BACKSLASH) continue
      this.#countEscapes()
      at++
    }
    return -1
  }

  /** The offset of the next quote if only whitespace with a newline precedes it; otherwise -1. */
  #continued(from: number): number {
    const { text } = this
    let hasLine = false
    for (let at = from; ; at++) {
      const code = text.charCodeAt(at)
      if (code === NEWLINE || code === RETURN) hasLine = true
      else if (code === QUOTE) return hasLine ? at : -1
      else if (!(code <= 32)) return -1
    }
  }

  #name(from: number): number {
    const { text } = this
    let at = from + 1
    for (;;) {
      at = text.indexOf('"', at) + 1
      if (at === 0) return this.#fail('UNTERMINATED', 'quoted identifier')
      if (text.charCodeAt(at) !== DOUBLE_QUOTE) break
      at++
    }
    if (at === from + 2) return this.#fail('MALFORMED', 'zero-length delimited identifier', '', '')
    return at
  }

  /** Lexes a parameter such as $1, or a dollar-quoted string. */
  #dollar(from: number): number {
    const { text } = this
    if (this.#isDigit(from + 1)) {
      const end = this.#wordEnd(from + 1)
      if (!/^\$\d+$/.test(text.slice(from, end)))
        return this.#fail('MALFORMED', 'trailing junk after parameter', text.slice(from, end), '')
      return this.#add(PARAMETER, end)
    }
    DOLLAR_TAG.lastIndex = from
    const tag = DOLLAR_TAG.exec(text)?.[0]
    if (tag === undefined) return this.#fail('SYNTAX', '$', 'write parameters as $1, $2 …')
    const end = text.indexOf(tag, from + tag.length)
    if (end < 0) return this.#fail('UNTERMINATED', 'dollar-quoted string')
    return this.#add(TEXT, end + tag.length)
  }

  #operator(from: number): number {
    const { text } = this
    let end = from + 1
    for (;;) {
      if (end - from > OPERATOR_MAX) this.#fail('MALFORMED', 'operator too long', text.slice(from, end), '')
      const code = text.charCodeAt(end)
      if (!(code < 128) || classes[code] !== OPERATOR) break
      const next = text.charCodeAt(end + 1)
      if ((code === MINUS && next === MINUS) || (code === SLASH && next === STAR)) break
      end++
    }
    if (end > from + 1 && !NON_SQL_OPERATOR_CHARS.test(text.slice(from, end))) {
      while (end > from + 1 && (text[end - 1] === '-' || text[end - 1] === '+')) end--
    }
    return this.#add(SYMBOL, end)
  }
}
