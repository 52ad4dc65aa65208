/**
 * The lexer of dumps: cuts lines into statements and tokens, as psql and sqlite3 do. Unlike the lexer of our own SQL it
 * accepts any statement, because it must find the end of those that Kvorum lacks. It scans each line once.
 */
import { BadInput } from '../bad-input.ts'
import { RECORD_LENGTH_MAX, TOO_LONG } from '../files/text.ts'

export type DumpSystem = 'PostgreSQL' | 'SQLite'

export interface DumpToken {
  /** A `name` is quoted. A `string` includes its prefix, such as E or X. */
  readonly kind: 'word' | 'name' | 'string' | 'number' | 'symbol'
  readonly text: string
  /** A word in lower case, or a symbol; otherwise ''. */
  readonly word: string
  /** The offset in the text of the statement. */
  readonly start: number
  readonly line: number
}

export interface LexedStatement {
  readonly line: number
  /** These two exclude the semicolon. A command of psql starts with a backslash, and has no tokens. */
  readonly text: string
  readonly tokens: readonly DumpToken[]
}

const WORD = '[A-Za-z_\\x80-\\uffff][\\w$\\x80-\\uffff]*'
const NUMBER = '0[xX][\\da-fA-F]+|(?:\\d+\\.?\\d*|\\.\\d+)(?:[eE][+-]?\\d+)?'
const QUOTES: Readonly<Record<DumpSystem, string>> = {
  PostgreSQL: `[eE]?'|"|\\$(?:[A-Za-z_\\x80-\\uffff][\\w\\x80-\\uffff]*)?\\$`,
  SQLite: `[xX]?'|["\`[]`,
}

/** A token, or with the kind `comment` a block comment. */
interface Span {
  readonly kind: DumpToken['kind'] | 'comment'
  readonly start: number
  readonly line: number
  end: number
}

export class DumpLexer {
  readonly #pattern: RegExp
  readonly #hasCommands: boolean
  #text = ''
  #spans: Span[] = []
  /** The quote or comment that the last line left open. */
  #open: { readonly span: Span; readonly closer: string; readonly hasEscapes: boolean } | null = null
  #parentheses = 0
  /** Within a function or trigger: the open BEGIN and CASE words, between which semicolons end nothing. */
  #blocks = 0
  #firstWord = ''
  #hasBody = false

  constructor(system: DumpSystem) {
    this.#hasCommands = system === 'PostgreSQL'
    this.#pattern = new RegExp(
      `[ \\t\\r\\f]*(?:(--|$)|(/\\*|${QUOTES[system]})|(${WORD})|(${NUMBER})|(\\|\\||->>?|[<>!=]=|<[<>]|>>|[^]))`,
      'y',
    )
  }

  /** The line of the unfinished statement, or null if there is none. */
  get pendingLine(): number | null {
    return this.#spans[0]?.line ?? this.#open?.span.line ?? null
  }

  /** Whether the last line ended within a quote or comment. */
  get isInQuote(): boolean {
    return this.#open !== null
  }

  /** Returns the statements that the line completes. Throws BadInput. */
  add(text: string, line: number): LexedStatement[] {
    if (this.#text.length > RECORD_LENGTH_MAX)
      throw new BadInput(TOO_LONG, 'check for an unclosed quote', this.pendingLine ?? line)
    const found: LexedStatement[] = []
    let base = this.#text.length
    let textEnd = text.length
    for (let at = this.#close(text, 0, base); at < text.length;) {
      this.#pattern.lastIndex = at
      const [, rest, quote, word, number, symbol] = this.#pattern.exec(text) as RegExpExecArray
      if (rest !== undefined) break
      at = this.#pattern.lastIndex
      const start = base + at - (quote ?? word ?? number ?? symbol ?? '').length
      if (quote !== undefined) {
        this.#begin(quote, start, line)
        at = this.#close(text, at, base)
      } else if (symbol === '\\' && this.#hasCommands) {
        found.push({ line, text: text.slice(at - 1), tokens: [] })
        textEnd = at - 1
        break
      } else if (symbol === ';' && this.#parentheses <= 0 && this.#blocks <= 0) {
        this.#text += text.slice(Math.max(0, -base), at)
        found.push(...this.end())
        base = -at
      } else {
        this.#track(word ?? symbol ?? '')
        this.#spans.push({ kind: word ? 'word' : number ? 'number' : 'symbol', start, end: base + at, line })
      }
    }
    this.#text = this.pendingLine === null ? '' : `${this.#text}${text.slice(Math.max(0, -base), textEnd)}\n`
    return found
  }

  /** Returns the statement so far, unless it is empty, and starts the next. */
  end(): LexedStatement[] {
    const [all, spans] = [this.#text, this.#spans]
    this.#text = this.#firstWord = ''
    this.#spans = []
    this.#parentheses = this.#blocks = 0
    this.#hasBody = false
    const [first] = spans
    if (first === undefined) return []
    const tokens = spans.map(({ kind, start, end, line }) => {
      const text = all.slice(start, end)
      const word = kind === 'word' ? lowerAscii(text) : kind === 'symbol' ? text : ''
      return { kind, text, word, start: start - first.start, line } as DumpToken
    })
    return [{ line: first.line, text: all.slice(first.start, spans.at(-1)?.end), tokens }]
  }

  #begin(quote: string, start: number, line: number): void {
    const kind = quote === '/*' ? 'comment' : /['$]$/.test(quote) ? 'string' : 'name'
    const closer = kind === 'comment' ? '*/' : quote === '[' ? ']' : quote.endsWith("'") ? "'" : quote
    const span: Span = { kind, start, end: start, line }
    if (kind !== 'comment') this.#spans.push(span)
    this.#open = { span, closer, hasEscapes: /^e'/i.test(quote) }
  }

  /** Returns the offset after the open quote or comment, or the end of the line if it continues. */
  #close(text: string, from: number, base: number): number {
    if (this.#open === null) return from
    const { span, closer, hasEscapes } = this.#open
    for (let at = from; at < text.length; at++) {
      if (!hasEscapes) at = text.indexOf(closer, at)
      if (at < 0) break
      if (hasEscapes && text[at] === '\\') at++
      else if (!text.startsWith(closer, at)) continue
      else if (text[at + 1] === closer && closer !== ']') at++
      else {
        span.end = base + at + closer.length
        this.#open = null
        return at + closer.length
      }
    }
    return text.length
  }

  #track(text: string): void {
    if (text === '(' || text === ')') this.#parentheses += text === '(' ? 1 : -1
    else if (this.#spans.length === 0) this.#firstWord = text.toLowerCase()
    else if (this.#firstWord !== 'create' || this.#parentheses > 0) return
    else if (!this.#hasBody)
      this.#hasBody = this.#spans.length <= 3 && /^(?:function|procedure|trigger)$/i.test(text)
    else if (this.#blocks === 0 ? /^begin$/i.test(text) : /^case$/i.test(text)) this.#blocks++
    else if (this.#blocks > 0 && /^end$/i.test(text)) this.#blocks--
  }
}

/** Both systems fold only ASCII letters. */
export function lowerAscii(text: string): string {
  return text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase())
}

export function tokensOf(text: string, system: DumpSystem): readonly DumpToken[] {
  const lexer = new DumpLexer(system)
  const statements = text.split('\n').flatMap((line, at) => lexer.add(line, at + 1))
  return (statements[0] ?? lexer.end()[0])?.tokens ?? []
}

export interface TokenList {
  readonly items: readonly (readonly DumpToken[])[]
  /** The index after the closing parenthesis. */
  readonly end: number
}

/** The comma-separated items between the parenthesis at `open` and its partner. */
export function listAt(tokens: readonly DumpToken[], open: number): TokenList {
  const items: DumpToken[][] = [[]]
  let at = open + 1
  for (let depth = 0; at < tokens.length; at++) {
    const token = tokens[at] as DumpToken
    const { word } = token
    depth += Number(word === '(' || word === '[') - Number(word === ')' || word === ']')
    if (depth < 0) break
    if (word === ',' && depth === 0) items.push([])
    else items.at(-1)?.push(token)
  }
  return { items: items.filter((item) => item.length > 0), end: at + 1 }
}

/** The offset after the last of the tokens. */
export function endOf(tokens: readonly DumpToken[]): number {
  const last = tokens.at(-1)
  return last === undefined ? 0 : last.start + last.text.length
}

export function spanText(text: string, tokens: readonly DumpToken[]): string {
  return text.slice(tokens[0]?.start ?? 0, endOf(tokens))
}

export interface ListItem {
  readonly line: number
  readonly text: string
}

/** A parenthesized list that starts on the line `first`. Items keep their lines where their order allows it. */
export function listText(items: readonly ListItem[], first: number): string {
  let line = first
  const texts = items.map((item) => {
    const text = '\n'.repeat(Math.max(0, item.line - line)) + item.text
    line += text.split('\n').length - 1
    return text
  })
  return `(${texts.join(', ')})`
}

export function firstList(tokens: readonly DumpToken[]): TokenList {
  return listAt(
    tokens,
    tokens.findIndex(({ word }) => word === '('),
  )
}
