/** The node tells the place of an error in what it was sent; people look for it in the editor. */
import { KvorumError } from '../../../client/link/error.ts'

/** What is to be run, and what stands before it in the editor. */
export interface Chosen {
  readonly before: string
  readonly text: string
}

/** `sql` ends with what was chosen. The offset is that in the editor; null when the error has no place. */
export function placed(error: unknown, sql: string, { before, text }: Chosen): [unknown, number | null] {
  if (!(error instanceof KvorumError) || error.details.line === undefined) return [error, null]
  const { line, column } = error.details as { line: number; column: number }
  const lines = sql.split('\n').slice(0, line)
  const start = [...(lines.pop() ?? '')].slice(0, column - 1).join('')
  const ahead = before + [...lines, start].join('\n').slice(sql.length - text.length)
  const linesAhead = ahead.split('\n')
  const place = { line: linesAhead.length, column: [...(linesAhead.at(-1) ?? '')].length + 1 }
  const facts = { ...error, details: { ...error.details, ...place } }
  return [new KvorumError(error.code, error.message, facts), ahead.length]
}
