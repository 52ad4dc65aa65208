/** Error positions: maps a position in the SQL that was sent to a position in the editor. */
import { KvorumError } from '../../../client/link/error.ts'

/** The text to run, and the editor's text before it. */
export interface SelectedSql {
  readonly before: string
  readonly text: string
}

/** `sql` ends with the selected text. Returns the error and its editor offset, or null if it has none. */
export function locateError(
  error: unknown,
  sql: string,
  { before, text }: SelectedSql,
): [unknown, number | null] {
  if (!(error instanceof KvorumError) || error.details.line === undefined) return [error, null]
  const { line, column } = error.details as { line: number; column: number }
  const lines = sql.split('\n').slice(0, line)
  const start = [...(lines.pop() ?? '')].slice(0, column - 1).join('')
  const ahead = before + [...lines, start].join('\n').slice(sql.length - text.length)
  const linesAhead = ahead.split('\n')
  const position = { line: linesAhead.length, column: [...(linesAhead.at(-1) ?? '')].length + 1 }
  const facts = { ...error, details: { ...error.details, ...position } }
  return [new KvorumError(error.code, error.message, facts), ahead.length]
}
