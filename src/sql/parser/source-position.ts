/** Source positions: maps the token number in the `at` of an error or syntax node to a line and column. */

import type { Dialect } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { characterCount } from '../functions/characters.ts'
import { SqlTokens } from './lexer.ts'

const [NEWLINE, RETURN] = [10, 13]

export interface SourcePosition {
  /** From 1. */
  readonly line: number
  /** In characters, from 1. */
  readonly column: number
  /** In UTF-16 units, from 0. */
  readonly offset: number
}

/** `text` must be the text of the whole request. */
export function sourcePositionOf(text: string, at: number, dialect?: Dialect): SourcePosition {
  const tokens = new SqlTokens()
  try {
    tokens.read(text, dialect)
  } catch (error) {
    if (!(error instanceof SqlFailure)) throw error
  }
  const offset = Math.min(tokens.starts[at] ?? text.length, text.length)
  let [line, start] = [1, 0]
  for (let i = 0; i < offset; i++) {
    const code = text.charCodeAt(i)
    if (code !== NEWLINE && code !== RETURN) continue
    if (code === RETURN || text.charCodeAt(i - 1) !== RETURN) line++
    start = i + 1
  }
  return { line, column: characterCount(text.slice(start, offset)) + 1, offset }
}
