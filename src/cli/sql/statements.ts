/**
 * SQL that comes in lines, cut into requests: a statement up to its semicolon, or a transaction from BEGIN to its end,
 * which only one request can hold.
 */
import { SqlFailure } from '../../sql/errors/failure.ts'
import { SIGN, Tokens, WORD } from '../../sql/parser/tokens.ts'

const BEGINS = new Set(['begin', 'start'])
const ENDS = new Set(['commit', 'rollback', 'end', 'abort'])

export interface Piece {
  readonly text: string
  /** Of its first line in the input, from 1. */
  readonly line: number
}

export class StatementReader {
  readonly #tokens = new Tokens()
  /** The beginning of a request, which holds no end: it is not read again. */
  #read = ''
  /** What stands behind it. */
  #text = ''
  #isEmpty = true
  #line = 1
  /** The first word of what was read, and that of its last statement; null = nothing stands there. */
  #opening: string | null = null
  #first: string | null = null
  /** The request whose end was found last is more than a semicolon. */
  #isSaid = true

  /** Nothing has begun. */
  get isEmpty(): boolean {
    return this.#isEmpty
  }

  /** Takes a line with its end, which may stand in a text; gives the requests that are complete with it. */
  add(line: string): Piece[] {
    this.#text += line
    this.#isEmpty &&= line.trim() === ''
    const found: Piece[] = []
    // Nothing ends without one; long statements are not read again for each of their lines.
    if (!line.includes(';')) return found
    for (let end = this.#end(); end >= 0; end = this.#end()) {
      const isSaid = this.#isSaid
      const piece = this.#take(end)
      if (isSaid) found.push(piece)
    }
    return found
  }

  /** What is left when the input ends; null when that is nothing, or a comment. */
  rest(): Piece | null {
    const isSaid = this.#end() >= 0 || this.#tokens.count > 0 || this.#opening !== null
    const piece = this.#take(this.#text.length)
    return isSaid ? piece : null
  }

  /** Forgets what has begun; lines are counted from here. */
  clear(): void {
    this.#line = 1
    this.#begin('')
  }

  #begin(text: string): void {
    this.#text = text
    this.#isEmpty = text.trim() === ''
    this.#read = ''
    this.#opening = null
    this.#first = null
  }

  /** Where the first request of the text ends; -1 when it goes on. */
  #end(): number {
    const tokens = this.#tokens
    this.#isSaid = true
    let isWhole = true
    try {
      tokens.read(this.#text)
    } catch (error) {
      if (!(error instanceof SqlFailure)) throw error
      // Text that is no SQL is the server's to refuse, as a whole.
      if (error.code !== 'UNTERMINATED') return this.#text.length
      isWhole = false
    }
    let opening = this.#opening
    let first = this.#first
    for (let at = 0; at < tokens.count; at++) {
      if (tokens.kinds[at] !== SIGN || tokens.slice(at) !== ';') {
        first ??= this.#wordAt(at)
        opening ??= first
      } else if (BEGINS.has(opening ?? '') && !ENDS.has(first ?? '')) first = null
      else {
        this.#isSaid = opening !== null
        return tokens.ends[at] as number
      }
    }
    // Behind a sign nothing that comes belongs to what was read; a text may go on in the next line.
    if (isWhole && tokens.count > 0 && tokens.kinds[tokens.count - 1] === SIGN) {
      this.#read += this.#text
      this.#text = ''
      this.#opening = opening
      this.#first = first
    }
    return -1
  }

  #wordAt(token: number): string {
    const tokens = this.#tokens
    return tokens.kinds[token] === WORD ? tokens.slice(token).toLowerCase() : ''
  }

  #take(end: number): Piece {
    const all = this.#read + this.#text.slice(0, end)
    const blanks = /^\s*/.exec(all)?.[0] ?? ''
    const piece = { text: all.slice(blanks.length).trimEnd(), line: this.#line + linesIn(blanks) }
    this.#line += linesIn(all)
    this.#begin(this.#text.slice(end))
    return piece
  }
}

function linesIn(text: string): number {
  return text.split('\n').length - 1
}
