/** Source positions: maps the token number in the `at` of an error or syntax node to a line and column. */

import { SqlFailure } from '../errors/failure.ts'
import { SqlTokens } from './lexer.ts'

export interface SourcePosition {
  /** From 1. */
  readonly line: number
  /** In characters, from 1. */
  readonly column: number
  /** In UTF-16 units, from 0. */
  readonly offset: number
}

/** `text` must be the text of the whole request. */
export function sourcePositionOf(text: string, at: number): SourcePosition {
  const tokens = new SqlTokens()
  try {
    tokens.read(text)
  } catch (error) {
    if (!(error instanceof SqlFailure)) throw error
  }
  const offset = Math.min(tokens.starts[at] ?? text.length, text.length)
  const lines = text.slice(0, offset).split(/\r\n|\r|\n/)
  return { line: lines.length, column: [...(lines.at(-1) ?? '')].length + 1, offset }
}
