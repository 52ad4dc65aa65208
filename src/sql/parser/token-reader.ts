/** Token reader: the cursor with which the grammar peeks at tokens, consumes them and reports syntax errors. */

import { nearestWord, suggestion } from '../../lib/suggest.ts'
import { limits } from '../../protocol/limits.ts'
import type { Dialect } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { isColumnWord, isFunctionWord, isReserved } from '../names/keywords.ts'
import { truncateName } from '../names/name-match.ts'
import type { QualifiedName } from '../names/object-name.ts'
import {
  BYTES,
  END,
  INTEGER,
  MEASURE,
  PARAMETER,
  QUOTED_NAME,
  type SqlTokens,
  SYMBOL,
  TEXT,
  WORD,
} from './lexer.ts'
import { literalOf, unquote, unquoteName } from './literals.ts'
import type {
  ExpressionSyntax,
  Literal,
  Name,
  OrderSyntax,
  QuerySyntax,
  WithClause,
  WriteSyntax,
} from './query-syntax.ts'

/** How much of a token an error shows. */
const SHOWN_MAX = 60
/** A longer word cannot be a mistyped keyword, and would be slow to compare. */
const KEYWORD_LENGTH_MAX = 20

/** Keywords that can follow a complete clause. */
const CLAUSES = 'from where group having order limit offset join on union values set returning'.split(' ')

const QUERY_WORDS = new Set(['select', 'with', 'values', 'table'])

/** A cache of the lower-case form of words and symbols, to avoid an allocation for each token. */
const foldedWords = new Map<string, string>()
const FORMS_MAX = 4_096
/** A longer substring would keep the whole request text in memory. */
const FORM_LENGTH_MAX = 12

function foldedWord(raw: string): string {
  const known = foldedWords.get(raw)
  if (known !== undefined) return known
  const form = lowerOf(raw)
  // A long list of numbered names would replace the cache again and again.
  if (raw.length > FORM_LENGTH_MAX || /\d\d$/.test(raw)) return form
  if (foldedWords.size >= FORMS_MAX) foldedWords.clear()
  foldedWords.set(raw, form)
  return form
}

/** Folds only ASCII letters, as PostgreSQL does. The mapping of others differs between Node releases. */
function lowerOf(raw: string): string {
  return /^[\x20-\x7e]*$/.test(raw) ? raw.toLowerCase() : raw.replace(/[A-Z]+/g, (part) => part.toLowerCase())
}

/** The clause keyword that `word` is probably a typo of; null if it is that keyword or resembles none. */
function nearestClause(word: string): string | null {
  const clause = word.length > KEYWORD_LENGTH_MAX ? null : nearestWord(word, CLAUSES)
  return clause === word ? null : clause
}

/** Expressions and queries contain each other. This interface breaks the import cycle between their parsers. */
export interface Grammar {
  /** Stops at an operator with a precedence below `level` and, if `isRestricted`, at keyword operators. */
  expression(reader: TokenReader, level?: number, isRestricted?: boolean): ExpressionSyntax
  query(reader: TokenReader): QuerySyntax
  /** Parses what follows a parenthesized query. */
  queryRest(reader: TokenReader, first: QuerySyntax): QuerySyntax
  /** In an aggregate, an integer is a constant and not a position. */
  order(reader: TokenReader, hasPositions?: boolean): OrderSyntax[]
  /** Parses a write within WITH. `tables` is its own WITH. */
  write(reader: TokenReader, tables: WithClause): WriteSyntax
}

export class TokenReader {
  readonly tokens: SqlTokens
  readonly grammar: Grammar
  readonly dialect: Dialect
  /** The number of the current token. */
  at = 0
  kind = END
  /** The current token if it is a word (in lower case) or a symbol; otherwise ''. */
  word = ''
  /** The current statement's literals, the token of each (-1 for a keyword), and its highest parameter number. */
  literals: Literal[] = []
  literalTokens: number[] = []
  parameters = 0
  #depth = 0
  /** The total length of the chains, such as a + b + c, in the current statement. */
  links = 0
  /** The limits on lists do not apply to stored text, which an earlier release may have accepted without them. */
  isStored = false
  /** Whether the current statement is so long that its IN lists must become arrays. */
  joinsLists = false

  constructor(tokens: SqlTokens, grammar: Grammar, dialect: Dialect = 'classic') {
    this.dialect = dialect
    this.tokens = tokens
    this.grammar = grammar
    this.moveTo(0)
  }

  moveTo(token: number): void {
    const { tokens } = this
    this.at = token
    const kind = tokens.kinds[token] ?? END
    this.kind = kind
    this.word = kind === WORD || kind === SYMBOL ? foldedWord(tokens.slice(token)) : ''
  }

  advance(): void {
    this.moveTo(this.at + 1)
  }

  /** The word or symbol `distance` tokens ahead. */
  peek(distance = 1): string {
    const kind = this.kindAt(distance)
    return kind === WORD || kind === SYMBOL ? foldedWord(this.tokens.slice(this.at + distance)) : ''
  }

  kindAt(distance = 1): number {
    const token = this.at + distance
    return token < this.tokens.count ? (this.tokens.kinds[token] ?? END) : END
  }

  /** A method, because TypeScript would keep `word` narrowed even after the reader has advanced. */
  is(word: string): boolean {
    return this.word === word
  }

  /** Whether a query follows, after any opening parentheses. */
  isQueryNext(): boolean {
    let next = 0
    while (next < limits.sqlNesting && this.peek(next) === '(') next++
    return QUERY_WORDS.has(this.peek(next))
  }

  /** Consumes `word` if it is the current token. */
  take(word: string): boolean {
    if (this.word !== word) return false
    this.advance()
    return true
  }

  /** Consumes all of the space-separated `words`, or none of them. */
  takeAll(words: string): boolean {
    if (!words.startsWith(this.word)) return false
    const all = words.split(' ')
    if (!all.every((word, index) => this.peek(index) === word)) return false
    this.moveTo(this.at + all.length)
    return true
  }

  expect(word: string): void {
    if (this.word === word) this.advance()
    else this.fail(this.#expected([word]))
  }

  /** Consumes and returns one of `words`, or throws an error that lists them. */
  expectOne(words: readonly string[]): string {
    const { word } = this
    if (!words.includes(word)) this.fail(this.#expected(words))
    this.advance()
    return word
  }

  isEnd(): boolean {
    return this.kind === END || this.word === ';'
  }

  /** The text of a token, in lower case unless it is quoted. */
  text(token: number): string {
    const raw = this.tokens.slice(token)
    const text = this.tokens.kinds[token] === QUOTED_NAME ? unquoteName(raw, token) : foldedWord(raw)
    if (this.dialect === 'classic') return text
    if (text.includes('\0')) throw new SqlFailure('MALFORMED', ['NUL character in a name', '', ''], token)
    return truncateName(text)
  }

  /** A name of a table, a column or an alias. */
  name(what = 'a name'): Name {
    if (!this.isName()) this.#failName(what)
    return this.anyName(what)
  }

  /** Like name(), for a name being defined: a reserved word there was meant as a name, so suggest quoting it. */
  newName(what: string): Name {
    if (this.kind === WORD && !this.isName()) this.fail(this.#quotedHint())
    return this.name(what)
  }

  isName(): boolean {
    if (this.kind !== WORD) return this.kind === QUOTED_NAME
    // PostgreSQL reserves this word only from version 16 on.
    return isColumnWord(this.word) || (this.word === 'system_user' && this.dialect === 'postgres')
  }

  isFunctionName(): boolean {
    return this.kind === QUOTED_NAME || (this.kind === WORD && isFunctionWord(this.word))
  }

  /** Accepts keywords as names too, as is allowed after a dot and after AS. */
  anyName(what = 'a name'): Name {
    if (this.kind !== WORD && this.kind !== QUOTED_NAME) this.#failName(what)
    const { at } = this
    const text = this.text(at)
    this.advance()
    return { text, at }
  }

  /** The built-in namespace `default` may be written without quotes, although it is a reserved word. */
  namespace(): Name {
    return this.word === 'default' ? this.anyName() : this.name('a namespace name')
  }

  /** Parses [[database.]namespace.]name. Of a longer name, `classic` keeps the last three parts. */
  qualified(what = 'a table name'): QualifiedName {
    const { at } = this
    let database = ''
    let namespace = ''
    let name = (this.peek() === '.' ? this.namespace() : this.name(what)).text
    while (this.take('.')) {
      if (database !== '' && this.dialect === 'postgres') this.fail('a name has at most three parts')
      database = namespace
      namespace = name
      name = this.anyName(what).text
    }
    return { ...(database !== '' && { database }), namespace, name, at }
  }

  expression(): ExpressionSyntax {
    return this.grammar.expression(this)
  }

  /** Parses one or more comma-separated expressions. */
  expressions(): ExpressionSyntax[] {
    const found = [this.expression()]
    while (this.take(',')) found.push(this.expression())
    return found
  }

  /** Returns `list` unless it is longer than a target list can be. The error calls such lists `what`. */
  targets<List extends readonly unknown[]>(list: List, what = 'target lists'): List {
    if (list.length <= limits.sqlTargetEntries || this.isStored) return list
    throw new SqlFailure('TOO_MANY_TARGETS', [what, `${limits.sqlTargetEntries}`])
  }

  /** (name, …) */
  names(what = 'a column name'): Name[] {
    this.expect('(')
    const found = [this.name(what)]
    while (this.take(',')) found.push(this.name(what))
    this.expect(')')
    return this.targets(found, 'lists of names')
  }

  /** Parses a string literal. */
  quoted(what = 'a string in single quotes'): string {
    if (this.kind !== TEXT) this.fail(`${what} is expected`)
    const { at } = this
    this.advance()
    return unquote(this.tokens.slice(at), at, this.dialect)
  }

  /** Parses an integer that is part of the statement's shape, as in VARCHAR(30). */
  integer(what = 'an integer'): number {
    const value = this.kind === INTEGER ? Number(this.tokens.slice(this.at).replaceAll('_', '')) : Number.NaN
    if (!Number.isSafeInteger(value)) this.fail(`${what} is expected`)
    this.advance()
    return value
  }

  /** Consumes the current token as a literal input of the statement. */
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
      this.fail(`parameter numbers must be between $1 and $${limits.sqlParameters}`)
    this.parameters = Math.max(this.parameters, number)
    this.advance()
    return { kind: 'parameter', number, at }
  }

  /** The text between two tokens, the second one included. */
  between(first: number, last: number): string {
    return this.tokens.text.slice(this.tokens.starts[first], this.tokens.ends[last])
  }

  /** Returns the literals and parameter count of the statement just parsed, and resets them for the next. */
  startStatement(): Pick<TokenReader, 'literals' | 'literalTokens' | 'parameters'> {
    const { literals, literalTokens, parameters } = this
    this.literals = []
    this.literalTokens = []
    this.parameters = 0
    return { literals, literalTokens, parameters }
  }

  /** Adds one level of nesting, which leave() takes back. */
  enter(): void {
    if (++this.#depth > limits.sqlNesting) throw new SqlFailure('TOO_DEEP', [`${limits.sqlNesting}`], this.at)
  }

  leave(levels = 1): void {
    this.#depth -= levels
    if (levels > 1) this.links += levels
  }

  /** Throws a syntax error at the current token. */
  fail(hint = ''): never {
    if (this.kind === END) throw new SqlFailure('TEXT_ENDS', [hint], this.at)
    const shown = this.tokens.slice(this.at)
    const text = shown.length > SHOWN_MAX ? `${shown.slice(0, SHOWN_MAX)}…` : shown
    throw new SqlFailure('SYNTAX', [text, hint || this.#commonErrorHint()], this.at)
  }

  unsupported(what: string, hint = '', at = this.at): never {
    throw new SqlFailure('NOT_SUPPORTED', [what, hint], at)
  }

  #expected(words: readonly string[]): string {
    const usual = this.#commonErrorHint()
    if (usual !== '') return usual
    if (words[0] === ')') return 'a comma or ) is expected'
    const shown = words.map((word) => word.toUpperCase())
    return `${shown.join(' or ')} is expected${/^\w/.test(words[0] ?? '') ? this.suggestion(shown) : ''}`
  }

  /** Returns ' (did you mean …?)' if the current word looks mistyped; otherwise ''. */
  suggestion(known: readonly string[]): string {
    const length = (this.tokens.ends[this.at] ?? 0) - (this.tokens.starts[this.at] ?? 0)
    if (this.kind !== WORD || length > KEYWORD_LENGTH_MAX) return ''
    return suggestion(this.tokens.slice(this.at), known)
  }

  #failName(what: string): never {
    const usual = this.#commonErrorHint()
    if (usual !== '') return this.fail(usual)
    if (this.kind === WORD && !isColumnWord(this.word)) return this.fail(this.#quotedHint())
    if (this.kind === TEXT) return this.fail('use double quotes for names; single quotes are for strings')
    return this.fail(`${what} is expected`)
  }

  #quotedHint(): string {
    return `${this.word.toUpperCase()} is a reserved word; to use it as a name, put it in double quotes: "${this.word}"`
  }

  /** A hint for the most common causes of an unexpected token, or '' if none applies. */
  #commonErrorHint(): string {
    const { kind, word } = this
    if (kind === MEASURE)
      return 'a number cannot be followed directly by letters, and a name cannot start with a digit'
    if (word === '`') return 'use double quotes for names, not backticks'
    if (word === '==') return 'use a single = to compare values'
    const before = this.at > 0 ? this.kindAt(-1) : END
    const wordBefore = this.at > 0 ? this.peek(-1) : ''
    if (wordBefore === ',' && (word === ')' || CLAUSES.includes(word)))
      return 'remove the extra comma before it'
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
    // In SELECT * FROM t WERE a = 1, WERE has been parsed as an alias.
    const clause = before === WORD && !isReserved(wordBefore) ? nearestClause(wordBefore) : null
    return clause === null ? '' : `did you mean ${clause.toUpperCase()} before it?`
  }
}
