/** Walks over the tokens of a text for the grammar: what stands next, what must stand there, and what is wrong. */

import { nearestWord, suggestion } from '../../lib/suggest.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { literalOf, unquote } from './literals.ts'
import type {
  ExpressionSyntax,
  Literal,
  Name,
  OrderSyntax,
  QualifiedName,
  QuerySyntax,
} from './query-syntax.ts'
import {
  BYTES,
  END,
  INTEGER,
  MEASURE,
  PARAMETER,
  QUOTED_NAME,
  SIGN,
  TEXT,
  type Tokens,
  WORD,
} from './tokens.ts'
import { isColumnWord, isFunctionWord, isReserved } from './words.ts'

/** How much of a token an error shows. */
const SHOWN_MAX = 60
/** A longer word is no mistyped keyword, and comparing it would take its time. */
const KEYWORD_LENGTH_MAX = 20

/** What may follow a finished part of a statement. */
const CLAUSES = 'from where group having order limit offset join on union values set returning'.split(' ')

const QUERY_WORDS = new Set(['select', 'with', 'values', 'table'])

/** Words and signs as written, and in the form that the grammar compares: found, and not made each time. */
const forms = new Map<string, string>()
const FORMS_MAX = 4_096
/** A part of a text that is longer keeps the whole text in memory. */
const FORM_LENGTH_MAX = 12

function formOf(raw: string): string {
  const known = forms.get(raw)
  if (known !== undefined) return known
  const form = lowerOf(raw)
  if (raw.length > FORM_LENGTH_MAX) return form
  if (forms.size >= FORMS_MAX) forms.clear()
  forms.set(raw, form)
  return form
}

/** Only letters of ASCII become small, as in PostgreSQL: what others become differs between releases of Node. */
function lowerOf(raw: string): string {
  return /^[\x20-\x7e]*$/.test(raw) ? raw.toLowerCase() : raw.replace(/[A-Z]+/g, (part) => part.toLowerCase())
}

/** The clause that `word` probably means; null when it is one, or like none. */
function nearestClause(word: string): string | null {
  const clause = word.length > KEYWORD_LENGTH_MAX ? null : nearestWord(word, CLAUSES)
  return clause === word ? null : clause
}

/** Expressions hold queries, and these hold expressions: each finds the other here. */
export interface Grammar {
  /** Operators that bind less than `level` end it; `isPlain`: those that begin with a word, too. */
  expression(reader: Reader, level?: number, isPlain?: boolean): ExpressionSyntax
  query(reader: Reader): QuerySyntax
  /** What follows a query that stood in parentheses. */
  queryRest(reader: Reader, first: QuerySyntax): QuerySyntax
  order(reader: Reader): OrderSyntax[]
}

export class Reader {
  readonly tokens: Tokens
  readonly grammar: Grammar
  /** Number of the token that stands next. */
  at = 0
  kind = END
  /** It as a word in small letters or as a sign; '' when it is neither. */
  word = ''
  /** Of the statement: its literals by index, the token of each (-1: a word), and its highest parameter. */
  literals: Literal[] = []
  literalTokens: number[] = []
  parameters = 0
  #depth = 0

  constructor(tokens: Tokens, grammar: Grammar) {
    this.tokens = tokens
    this.grammar = grammar
    this.moveTo(0)
  }

  moveTo(token: number): void {
    const { tokens } = this
    this.at = token
    const kind = tokens.kinds[token] ?? END
    this.kind = kind
    this.word = kind === WORD || kind === SIGN ? formOf(tokens.slice(token)) : ''
  }

  advance(): void {
    this.moveTo(this.at + 1)
  }

  /** The word or sign that stands `distance` tokens further on. */
  peek(distance = 1): string {
    const kind = this.kindAt(distance)
    return kind === WORD || kind === SIGN ? formOf(this.tokens.slice(this.at + distance)) : ''
  }

  kindAt(distance = 1): number {
    const token = this.at + distance
    return token < this.tokens.count ? (this.tokens.kinds[token] ?? END) : END
  }

  /** As a call, since a comparison with `word` holds for the compiler even behind what has moved on. */
  is(word: string): boolean {
    return this.word === word
  }

  /** Do the parentheses that stand next hold a query? */
  isQueryNext(): boolean {
    let next = 0
    while (next < limits.sqlNesting && this.peek(next) === '(') next++
    return QUERY_WORDS.has(this.peek(next))
  }

  /** Goes past `word` when it stands next. */
  take(word: string): boolean {
    if (this.word !== word) return false
    this.advance()
    return true
  }

  /** Goes past all of `words`, separated by blanks, or past none. */
  takeAll(words: string): boolean {
    const all = words.split(' ')
    if (!all.every((word, index) => this.peek(index) === word)) return false
    this.moveTo(this.at + all.length)
    return true
  }

  expect(word: string): void {
    if (this.word === word) this.advance()
    else this.fail(this.#expected([word]))
  }

  /** The one of `words` that stands next, which is passed; else a failure that names them. */
  expectOne(words: readonly string[]): string {
    const { word } = this
    if (!words.includes(word)) this.fail(this.#expected(words))
    this.advance()
    return word
  }

  isEnd(): boolean {
    return this.kind === END || this.word === ';'
  }

  /** In small letters unless quoted. */
  text(token: number): string {
    const raw = this.tokens.slice(token)
    return this.tokens.kinds[token] === QUOTED_NAME ? raw.slice(1, -1).replaceAll('""', '"') : formOf(raw)
  }

  /** A name of a table, a column or an alias. */
  name(what = 'a name'): Name {
    if (!this.isName()) this.#failName(what)
    return this.anyName(what)
  }

  /** The same where a definition gives the name: a word of SQL there is meant as one. */
  newName(what: string): Name {
    if (this.kind === WORD && !this.isName()) this.fail(this.#quotedHint())
    return this.name(what)
  }

  isName(): boolean {
    return this.kind === QUOTED_NAME || (this.kind === WORD && isColumnWord(this.word))
  }

  isFunctionName(): boolean {
    return this.kind === QUOTED_NAME || (this.kind === WORD && isFunctionWord(this.word))
  }

  /** Keywords are names, too: behind a point and behind AS. */
  anyName(what = 'a name'): Name {
    if (this.kind !== WORD && this.kind !== QUOTED_NAME) this.#failName(what)
    const { at } = this
    const text = this.text(at)
    this.advance()
    return { text, at }
  }

  /** `default` is the namespace that is there from the start, and written without quotes. */
  namespace(): Name {
    return this.word === 'default' ? this.anyName() : this.name('the name of a namespace')
  }

  /** [namespace.]name; of a.b.c the last two. */
  qualified(what = 'the name of a table'): QualifiedName {
    const { at } = this
    let namespace = ''
    let name = (this.peek() === '.' ? this.namespace() : this.name(what)).text
    while (this.take('.')) {
      namespace = name
      name = this.anyName(what).text
    }
    return { namespace, name, at }
  }

  expression(): ExpressionSyntax {
    return this.grammar.expression(this)
  }

  /** One or more, separated by commas. */
  expressions(): ExpressionSyntax[] {
    const found = [this.expression()]
    while (this.take(',')) found.push(this.expression())
    return found
  }

  /** (name, …) */
  names(what = 'the name of a column'): Name[] {
    this.expect('(')
    const found = [this.name(what)]
    while (this.take(',')) found.push(this.name(what))
    this.expect(')')
    return found
  }

  /** A text in single quotes. */
  quoted(what = 'a text in single quotes'): string {
    if (this.kind !== TEXT) this.fail(`${what} is expected`)
    const { at } = this
    this.advance()
    return unquote(this.tokens.slice(at), at)
  }

  /** A whole number that belongs to the form of the statement, like that of VARCHAR(30). */
  integer(what = 'a whole number'): number {
    const value = this.kind === INTEGER ? Number(this.tokens.slice(this.at).replaceAll('_', '')) : Number.NaN
    if (!Number.isSafeInteger(value)) this.fail(`${what} is expected`)
    this.advance()
    return value
  }

  /** The token that stands next as a value that is given to the statement. */
  input(): ExpressionSyntax {
    const { at } = this
    const literal = literalOf(this.tokens, at)
    this.advance()
    return this.constant(literal, at, at)
  }

  constant(literal: Literal, at: number, token = -1): ExpressionSyntax {
    this.literalTokens.push(token)
    return { kind: 'literal', index: this.literals.push(literal) - 1, at }
  }

  parameter(): ExpressionSyntax {
    const { at } = this
    const number = Number(this.tokens.slice(at).slice(1))
    if (number < 1 || number > limits.sqlParameters)
      this.fail(`parameters are $1 to $${limits.sqlParameters}`)
    this.parameters = Math.max(this.parameters, number)
    this.advance()
    return { kind: 'parameter', number, at }
  }

  /** The text between two tokens, the second one included. */
  between(first: number, last: number): string {
    return this.tokens.text.slice(this.tokens.starts[first], this.tokens.ends[last])
  }

  /** What the statement had that was read; the next one begins with nothing. */
  startStatement(): Pick<Reader, 'literals' | 'literalTokens' | 'parameters'> {
    const { literals, literalTokens, parameters } = this
    this.literals = []
    this.literalTokens = []
    this.parameters = 0
    return { literals, literalTokens, parameters }
  }

  /** Counts one more level of nesting; `leave` takes as many back. */
  enter(): void {
    if (++this.#depth > limits.sqlNesting) throw new SqlFailure('TOO_DEEP', [`${limits.sqlNesting}`], this.at)
  }

  leave(levels = 1): void {
    this.#depth -= levels
  }

  /** The token that stands next has no place there. */
  fail(hint = ''): never {
    if (this.kind === END) throw new SqlFailure('TEXT_ENDS', [hint], this.at)
    const shown = this.tokens.slice(this.at)
    const text = shown.length > SHOWN_MAX ? `${shown.slice(0, SHOWN_MAX)}…` : shown
    throw new SqlFailure('SYNTAX', [text, hint || this.#usualMistake()], this.at)
  }

  unsupported(what: string, hint = '', at = this.at): never {
    throw new SqlFailure('NOT_SUPPORTED', [what, hint], at)
  }

  #expected(words: readonly string[]): string {
    const usual = this.#usualMistake()
    if (usual !== '') return usual
    if (words[0] === ')') return 'a comma or ) is expected'
    const shown = words.map((word) => word.toUpperCase())
    return `${shown.join(' or ')} is expected${/^\w/.test(words[0] ?? '') ? this.suggestion(shown) : ''}`
  }

  /** ' (did you mean …?)' for a mistyped word that stands next, or nothing. */
  suggestion(known: readonly string[]): string {
    const length = (this.tokens.ends[this.at] ?? 0) - (this.tokens.starts[this.at] ?? 0)
    if (this.kind !== WORD || length > KEYWORD_LENGTH_MAX) return ''
    return suggestion(this.tokens.slice(this.at), known)
  }

  #failName(what: string): never {
    const usual = this.#usualMistake()
    if (usual !== '') return this.fail(usual)
    if (this.kind === WORD && !isColumnWord(this.word)) return this.fail(this.#quotedHint())
    if (this.kind === TEXT) return this.fail('names stand in double quotes, texts in single ones')
    return this.fail(`${what} is expected`)
  }

  #quotedHint(): string {
    return `${this.word.toUpperCase()} is a word of SQL; as a name it stands in double quotes: "${this.word}"`
  }

  /** What most often leads to a token that has no place; '' when it is none of that. */
  #usualMistake(): string {
    const { kind, word } = this
    if (kind === MEASURE) return 'a number ends where its digits do; names do not begin with one'
    if (word === '`') return 'names stand in double quotes'
    if (word === '==') return 'one = compares'
    const before = this.at > 0 ? this.kindAt(-1) : END
    const wordBefore = this.at > 0 ? this.peek(-1) : ''
    if (wordBefore === ',' && (word === ')' || CLAUSES.includes(word)))
      return 'there is a comma too many before it'
    const isPlainWord = kind === WORD && !isReserved(word)
    if (isPlainWord) {
      const clause = nearestClause(word)
      if (clause !== null) return `did you mean ${clause.toUpperCase()}?`
    }
    const isValue =
      isPlainWord || kind === QUOTED_NAME || kind === PARAMETER || (kind >= INTEGER && kind <= BYTES)
    if (isValue && (before >= PARAMETER || before === QUOTED_NAME || wordBefore === ')')) {
      return 'is a comma or an operator missing before it?'
    }
    // SELECT * FROM t WERE a = 1 takes WERE for an alias.
    const clause = before === WORD && !isReserved(wordBefore) ? nearestClause(wordBefore) : null
    return clause === null ? '' : `did you mean ${clause.toUpperCase()} before it?`
  }
}
