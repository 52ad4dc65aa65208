/**
 * The text search parser (F22): divides a document into the tokens that PostgreSQL's default parser finds. A URL and a
 * hyphenated word are each followed by their parts. All other tokens cover the text without overlapping.
 *
 * A method that ends in `End` returns the position after what it matches, or NONE. A failed match may have read far
 * ahead, so the meter is charged for all reading, and not only for the length of the tokens.
 */

import type { Meter } from '../../../../protocol/cost-meter.ts'
import {
  ASCII_LETTER,
  classesAt,
  DIGIT,
  HEX_DIGIT,
  IN_BLANK,
  IN_FILE_NAME,
  IN_TAG,
  IN_URL,
  IN_WORD,
  IN_XML_NAME,
  LETTER,
  MARK,
  SPACE,
  STARTS_FILE_NAME,
  STARTS_XML_NAME,
} from './character-classes.ts'
import type { TextTokenType } from './token-types.ts'

const NONE = -1
const STEP_LENGTH = 1024
/** Units of the cost meter. */
const TOKEN_COST = 60
const READ_COST = 20

/** The types of a token that has only ASCII letters, any letters, or digits too. */
type WordTypes = readonly [TextTokenType, TextTokenType, TextTokenType]
const WORDS: WordTypes = ['asciiword', 'word', 'numword']
const COMPOUNDS: WordTypes = ['asciihword', 'hword', 'numhword']
const PARTS: WordTypes = ['hword_asciipart', 'hword_part', 'hword_numpart']

export class TextParser {
  /** The current token. */
  type: TextTokenType = 'blank'
  start = 0
  end = 0

  readonly #text: string
  readonly #meter: Meter | undefined
  #reads = 0
  #stepStart = 0
  #isInCompound = false
  /** Between the tags of a script or style sheet, everything is blank. */
  #isInScript = false
  /** Where the path of the last URL starts. */
  #urlPath = NONE
  /** Where the labels that #hostEnd() last read end. */
  #labelsEnd = 0
  /** No host name or email address starts before this position. */
  #noHostBefore = 0
  /** No path follows a slash before this position. */
  #noPathBefore = 0
  /** Once a comment has no end, neither has any later one. */
  #hasOpenComment = false

  constructor(text: string, meter: Meter | undefined) {
    this.#text = text
    this.#meter = meter
  }

  get token(): string {
    return this.#text.slice(this.start, this.end)
  }

  /** Whether enough text has been read, since it last returned true, for long work to offer a pause. */
  endsStep(): boolean {
    if (this.end - this.#stepStart < STEP_LENGTH) return false
    this.#stepStart = this.end
    return true
  }

  /** Moves to the next token, and returns false if there is none. */
  next(): boolean {
    if (this.type === 'url') return this.#accept('host', this.#urlPath)
    if (this.#isInCompound && COMPOUNDS.includes(this.type)) return this.#part()
    this.start = this.end
    if (this.start >= this.#text.length) return false
    if (this.start === this.#urlPath) return this.#accept('url_path', this.#skip(this.start, IN_URL))
    this.#isInCompound &&= this.#part()
    return this.#isInCompound || this.#token() || this.#blank()
  }

  #accept(type: TextTokenType, end: number): boolean {
    if (end === NONE) return false
    this.type = type
    this.end = end
    this.#meter?.charge(TOKEN_COST + READ_COST * this.#reads)
    this.#reads = 0
    return true
  }

  #is(at: number, classes: number): boolean {
    this.#reads++
    return (classesAt(this.#text, at) & classes) !== 0
  }

  #skip(from: number, classes: number): number {
    let at = from
    while (this.#is(at, classes)) at++
    return at
  }

  /** Returns the length of the text if `part` does not follow. */
  #find(part: string, from: number): number {
    const found = this.#text.indexOf(part, from)
    const at = found < 0 ? this.#text.length : found
    this.#reads += at - from
    return at
  }

  #token(): boolean {
    const { start } = this
    const first = this.#text[start]
    if (first === '<') return this.#accept('tag', this.#tagEnd(start + 1))
    if (first === ' ' || this.#isInScript) return false
    if (this.#is(start, LETTER)) return this.#word()
    if (this.#is(start, DIGIT)) return this.#unsigned()
    if (first === '-' || first === '+') return this.#signed()
    if (first === '&') return this.#accept('entity', this.#entityEnd(start + 1))
    if (first === '/') return this.#accept('file', this.#pathEnd(start + 1))
    const mayBePath = first === '~' || (first === '.' && !this.#is(start + 1, STARTS_FILE_NAME))
    return mayBePath && this.#accept('file', this.#pathEnd(start))
  }

  #blank(): boolean {
    const from = this.start + 1
    return this.#accept('blank', this.#isInScript ? this.#find('<', from) : this.#skip(from, IN_BLANK))
  }

  #word(): boolean {
    const text = this.#text
    const letters = this.#skip(this.start, ASCII_LETTER)
    const end = this.#skip(letters, IN_WORD)
    const type = end === letters ? 'asciiword' : this.#wordType(WORDS, end)
    if (end === text.length || text[end] === ' ') return this.#accept(type, end)
    if (this.#address()) return true
    if (type === 'asciiword' && text.startsWith('://', end)) return this.#accept('protocol', end + 3)
    if (type !== 'word' && (this.#email(end) || this.#fileName(end))) return true
    return this.#compound(end) || this.#accept(type, end)
  }

  #wordType(types: WordTypes, end: number): TextTokenType {
    let type = types[0]
    for (let at = this.start; at < end; at++) {
      if (this.#is(at, DIGIT)) return types[2]
      if (this.#text.charCodeAt(at) > 127) type = types[1]
    }
    return type
  }

  #compound(firstEnd: number): boolean {
    let end = firstEnd
    while (this.#text[end] === '-' && this.#startsPart(end + 1)) end = this.#skip(end + 1, IN_WORD)
    this.#isInCompound = end > firstEnd
    return this.#isInCompound && this.#accept(this.#wordType(COMPOUNDS, end), end)
  }

  /** A plain number is not a part of a hyphenated word. */
  #startsPart(at: number): boolean {
    const digits = this.#skip(at, DIGIT)
    return this.#is(digits, digits > at ? LETTER | MARK : LETTER)
  }

  /** This also takes a hyphen after the last part, which is therefore never the sign of a number. */
  #part(): boolean {
    const { start } = this
    if (this.#text[start] === '-') return this.#is(start + 1, IN_WORD) && this.#accept('blank', start + 1)
    if (!this.#startsPart(start)) return false
    const end = this.#skip(start, IN_WORD)
    return this.#accept(this.#wordType(PARTS, end), end)
  }

  #unsigned(): boolean {
    const digits = this.#skip(this.start, DIGIT)
    if (this.#accept('sfloat', this.#exponentEnd(digits))) return true
    if (this.#is(digits, IN_WORD)) return this.#word()
    if (this.#address() || (this.#text[digits] === '/' && this.#fileName(digits))) return true
    const fraction = this.#skipFraction(digits)
    let end = fraction
    for (let next = this.#skipFraction(end); next > end; next = this.#skipFraction(end)) end = next
    return end > fraction ? this.#accept('version', end) : this.#number(end > digits ? 'float' : 'uint', end)
  }

  #signed(): boolean {
    const digits = this.#skip(this.start + 1, DIGIT)
    if (digits === this.start + 1) return false
    const end = this.#skipFraction(digits)
    // A version number has no sign.
    return this.#skipFraction(end) === end && this.#number(end > digits ? 'float' : 'int', end)
  }

  #number(type: TextTokenType, end: number): boolean {
    return this.#accept('sfloat', this.#exponentEnd(end)) || this.#accept(type, end)
  }

  #skipFraction(at: number): number {
    return this.#text[at] === '.' && this.#is(at + 1, DIGIT) ? this.#skip(at + 1, DIGIT) : at
  }

  #exponentEnd(at: number): number {
    const text = this.#text
    if (text[at] !== 'e' && text[at] !== 'E') return NONE
    const digits = text[at + 1] === '+' || text[at + 1] === '-' ? at + 2 : at + 1
    return this.#is(digits, DIGIT) ? this.#skip(digits, DIGIT) : NONE
  }

  /** An email address, a URL or a host name. */
  #address(): boolean {
    if (this.start < this.#noHostBefore) return false
    const host = this.#hostEnd(this.start)
    const labels = this.#labelsEnd
    if (this.#email(labels)) return true
    this.#noHostBefore = labels
    if (host === NONE) return false
    if (this.#text[host] !== '/' || !this.#is(host + 1, IN_URL)) return this.#accept('host', host)
    this.#urlPath = host
    return this.#accept('url', this.#skip(host, IN_URL))
  }

  #email(at: number): boolean {
    if (this.#text[at] !== '@') return false
    const digits = this.#skip(at + 1, DIGIT)
    const isNumber = digits > at + 1 && this.#exponentEnd(digits) !== NONE
    return !isNumber && this.#accept('email', this.#hostEnd(at + 1))
  }

  /** Labels are joined by dots, hyphens or underscores. A host's last label is a dot and at least two letters. */
  #hostEnd(from: number): number {
    const text = this.#text
    let host = NONE
    let end = from
    for (let label = from; this.#is(label, ASCII_LETTER | DIGIT); label = end + 1) {
      const letters = this.#skip(label, ASCII_LETTER)
      end = this.#skip(letters, ASCII_LETTER | DIGIT)
      if (label > from && text[label - 1] === '.' && end === letters && end - label > 1) host = end
      if (text[end] !== '.' && text[end] !== '-' && text[end] !== '_') break
    }
    this.#labelsEnd = end
    return host === end && text[end] === ':' && this.#is(end + 1, DIGIT) ? this.#skip(end + 1, DIGIT) : host
  }

  /** A word that a slash or an extension follows. */
  #fileName(at: number): boolean {
    return (
      (this.#text[at] === '/' || this.#startsExtension(at)) && this.#accept('file', this.#pathEnd(at + 1))
    )
  }

  #startsExtension(at: number): boolean {
    return this.#text[at] === '.' && this.#is(at + 1, STARTS_FILE_NAME)
  }

  /** A path ends with a name or with `..`. The segments `.` and `~` can only precede others. */
  #pathEnd(from: number): number {
    const text = this.#text
    if (from < this.#noPathBefore && text[from - 1] === '/') return NONE
    let end = NONE
    for (let at = from; ; at++) {
      const segment = at
      if (text[at] === '.' || text[at] === '~') at++
      if (this.#is(at, STARTS_FILE_NAME)) {
        do at = this.#skip(at + 1, IN_FILE_NAME)
        while (this.#startsExtension(at))
        end = at
      } else if (text.startsWith('..', segment)) {
        at++
        if (at === text.length || text[at] === '/' || this.#is(at, SPACE)) end = at
      }
      if (at > segment && text[at] === '/') continue
      if (end === NONE) this.#noPathBefore = at
      return end
    }
  }

  #entityEnd(from: number): number {
    const text = this.#text
    const isNumber = text[from] === '#'
    if (!isNumber && !this.#is(from, STARTS_XML_NAME)) return NONE
    const isHex = isNumber && (text[from + 1] === 'x' || text[from + 1] === 'X')
    const first = from + Number(isNumber) + Number(isHex)
    const end = this.#skip(first, isHex ? HEX_DIGIT : isNumber ? DIGIT : IN_XML_NAME)
    return end > first && text[end] === ';' ? end + 1 : NONE
  }

  #tagEnd(from: number): number {
    const text = this.#text
    if (text.startsWith('!--', from)) {
      const close = this.#hasOpenComment ? text.length : this.#find('-->', from + 3)
      this.#hasOpenComment = close === text.length
      return this.#hasOpenComment ? NONE : close + 3
    }
    if (['!D', '!d', '?x'].includes(text.slice(from, from + 2))) return this.#attributesEnd(from + 2)
    const isClosing = text[from] === '/'
    const name = isClosing ? from + 1 : from
    if (!this.#is(name, isClosing ? ASCII_LETTER : STARTS_XML_NAME)) return NONE
    const end = this.#skip(name, IN_XML_NAME)
    if (text.startsWith('/>', end)) return end + 2
    if (text[end] !== '>' && !this.#is(end, SPACE)) return NONE
    if (/^(script|style)$/i.test(text.slice(name, end))) this.#isInScript = !isClosing
    return this.#attributesEnd(end)
  }

  #attributesEnd(from: number): number {
    const text = this.#text
    let at = this.#skip(from, IN_TAG)
    while (text[at] === '"' || text[at] === "'") at = this.#skip(this.#skipQuoted(at), IN_TAG)
    return text[at] === '>' ? at + 1 : NONE
  }

  /** As in PostgreSQL, a backslash that directly follows an escaped character escapes nothing. */
  #skipQuoted(quote: number): number {
    const text = this.#text
    let at = quote + 1
    for (let isEscape = false; at < text.length && text[at] !== text[quote]; at += isEscape ? 2 : 1)
      isEscape = !isEscape && text[at] === '\\'
    this.#reads += at - quote
    return at + 1
  }
}
