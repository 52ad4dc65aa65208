/**
 * The statement splitter: cuts lines of SQL into requests. A request is a statement up to its semicolon, or a whole
 * transaction. A transaction that one request cannot run is cut into its statements instead.
 */
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { SqlTokens, SYMBOL, WORD } from '../../sql/parser/lexer.ts'

const BEGINS = new Set(['begin', 'start'])
const ENDS = new Set(['commit', 'rollback', 'end', 'abort'])

export interface SqlChunk {
  readonly text: string
  /** The 1-based number of its first line in the input. */
  readonly line: number
  /** It is the BEGIN of a transaction that later requests continue. */
  readonly isOpening?: boolean
}

/** Whether the statement is COMMIT or ROLLBACK, by any of their names. */
export function endsTransaction(statement: string): boolean {
  const tokens = new SqlTokens()
  try {
    tokens.read(statement)
  } catch {
    return false
  }
  const words = Array.from({ length: Math.min(tokens.count, 3) }, (_, at) => tokens.slice(at).toLowerCase())
  return ENDS.has(words[0] ?? '') && !words.includes('to')
}

export class StatementReader {
  readonly #tokens = new SqlTokens()
  /** The start of the current request. It contains no terminator, so it is not scanned again. */
  #scanned = ''
  /** The text after that. */
  #text = ''
  #isEmpty = true
  #line = 1
  /** The first word of the scanned text, and of its last statement. Null if there is none. */
  #opening: string | null = null
  #first: string | null = null
  /** The request found last is more than a lone semicolon. */
  #hasContent = true
  /** The number of complete statements in the scanned text. */
  #statements = 0
  /** The request ends with its BEGIN. */
  #isSplit = false

  /** No request has been started. */
  get isEmpty(): boolean {
    return this.#isEmpty
  }

  /** The input so far is an unfinished transaction, and ends with a complete statement. */
  get isInTransaction(): boolean {
    return this.#statements > 0 && this.#first === null && this.#text.trim() === ''
  }

  /** Returns the statements of the unfinished transaction as requests of their own. */
  split(): SqlChunk[] {
    this.#restartSplit()
    return this.#chunks()
  }

  /** Adds a line with its terminator, which may be inside a string. Returns the requests that it completes. */
  add(line: string): SqlChunk[] {
    this.#text += line
    this.#isEmpty &&= line.trim() === ''
    // Nothing ends without a semicolon. This avoids rescanning a long statement for each line.
    return line.includes(';') ? this.#chunks() : []
  }

  #restartSplit(): void {
    this.#begin(this.#scanned + this.#text)
    this.#isSplit = true
  }

  #chunks(): SqlChunk[] {
    const found: SqlChunk[] = []
    for (let end = this.#end(); end >= 0; end = this.#end()) {
      const hasContent = this.#hasContent
      const chunk = this.#take(end)
      if (hasContent) found.push(chunk)
    }
    return found
  }

  /** The remainder at the end of the input, or null if it is empty or only a comment. */
  rest(): SqlChunk | null {
    const hasContent = this.#end() >= 0 || this.#tokens.count > 0 || this.#opening !== null
    const chunk = this.#take(this.#text.length)
    return hasContent ? chunk : null
  }

  /** Discards the partial request and restarts the line numbering. */
  clear(): void {
    this.#line = 1
    this.#begin('')
  }

  #begin(text: string): void {
    this.#text = text
    this.#isEmpty = text.trim() === ''
    this.#scanned = ''
    this.#opening = null
    this.#first = null
    this.#statements = 0
    this.#isSplit = false
  }

  /** The end offset of the first request in the text, or -1 if it is incomplete. */
  #end(): number {
    const tokens = this.#tokens
    this.#hasContent = true
    let isWhole = true
    try {
      tokens.read(this.#text)
    } catch (error) {
      if (!(error instanceof SqlFailure)) throw error
      // Text that cannot be tokenized is sent whole, for the server to reject.
      if (error.code !== 'UNTERMINATED') return this.#text.length
      isWhole = false
    }
    let opening = this.#opening
    let first = this.#first
    let statements = this.#statements
    for (let at = 0; at < tokens.count; at++) {
      if (first === 'create' && this.#wordAt(at) === 'begin') at = this.#bodyEnd(at)
      if (at === tokens.count) return -1
      if (tokens.kinds[at] !== SYMBOL || tokens.slice(at) !== ';') {
        first ??= this.#wordAt(at)
        opening ??= first
      } else if (BEGINS.has(opening ?? '') && !ENDS.has(first ?? '') && !this.#isSplit) {
        const length = this.#scanned.length + (tokens.ends[at] as number)
        if (first === 'savepoint' || ++statements >= limits.sqlStatements || length > limits.sqlBytes) {
          this.#restartSplit()
          return this.#end()
        }
        first = null
      } else {
        this.#hasContent = opening !== null
        return tokens.ends[at] as number
      }
    }
    // After punctuation, later input cannot extend a scanned token. A string, however, may continue.
    if (isWhole && tokens.count > 0 && tokens.kinds[tokens.count - 1] === SYMBOL) {
      this.#scanned += this.#text
      this.#text = ''
      this.#opening = opening
      this.#first = first
      this.#statements = statements
    }
    return -1
  }

  /** The END of a BEGIN ATOMIC at this token, or the token count if it is missing. Other BEGINs end at once. */
  #bodyEnd(begin: number): number {
    const tokens = this.#tokens
    if (begin + 1 === tokens.count || this.#wordAt(begin + 1) !== 'atomic') return begin
    // Unlike the END of a CASE, it is where a statement would start.
    for (let at = begin + 2; at < tokens.count; at++)
      if (this.#wordAt(at) === 'end' && (at === begin + 2 || tokens.slice(at - 1) === ';')) return at
    return tokens.count
  }

  #wordAt(token: number): string {
    const tokens = this.#tokens
    return tokens.kinds[token] === WORD ? tokens.slice(token).toLowerCase() : ''
  }

  #take(end: number): SqlChunk {
    const all = this.#scanned + this.#text.slice(0, end)
    const blanks = /^\s*/.exec(all)?.[0] ?? ''
    const chunk = {
      text: all.slice(blanks.length).trimEnd(),
      line: this.#line + linesIn(blanks),
      isOpening: this.#isSplit,
    }
    this.#line += linesIn(all)
    this.#begin(this.#text.slice(end))
    return chunk
  }
}

function linesIn(text: string): number {
  return text.split('\n').length - 1
}
