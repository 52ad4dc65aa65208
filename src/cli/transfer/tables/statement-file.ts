/** The statements of a file of SQL, each read here before it is sent: what is no SQL is told with its line. */
import { limits } from '../../../protocol/limits.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import { unquote } from '../../../sql/text/literals.ts'
import { parse } from '../../../sql/text/parse.ts'
import { placeOf } from '../../../sql/text/place.ts'
import type { ParsedStatement } from '../../../sql/text/syntax.ts'
import { TEXT, Tokens } from '../../../sql/text/tokens.ts'
import { type Piece, StatementReader } from '../../sql/statements.ts'
import { BadInput, type Records } from '../bad-input.ts'
import type { Line } from '../files/text.ts'

/** Texts from this length on go beside a statement that is too long with them. */
const LIFTED_LENGTH = 100
const SMALLER = 'fewer rows in one statement or transaction; look for a quote that is not closed'
const COMMENT_LINES = /^(?:\s*--.*\n)+/

/** A statement, or a transaction with all of its statements. */
export interface Statement {
  readonly place: number
  readonly text: string
  readonly params: readonly string[]
  readonly parsed: readonly ParsedStatement[]
  /** As the last USE has said. */
  readonly namespace: string
}

export async function* statementsIn(lines: Records<Line>): Records<Statement> {
  const reader = new StatementReader()
  let namespace = 'default'
  let open = { place: 1, length: 0 }
  const statementOf = (piece: Piece): Statement | BadInput => {
    const statement = read(piece, namespace)
    const first = statement instanceof BadInput ? undefined : statement.parsed[0]?.statement
    if (first?.kind === 'use namespace') namespace = first.name.text
    return statement
  }
  for await (const batch of lines) {
    const statements: (Statement | BadInput)[] = []
    for (const { place, text } of batch as readonly Line[]) {
      if (reader.isEmpty) open = { place, length: 0 }
      const refusal = open.length > limits.sqlBytes ? tooLong(open.place) : copyRefusal(text, place)
      if (refusal !== null) {
        yield statements
        throw refusal
      }
      const pieces = reader.add(`${text}\n`)
      open =
        pieces.length > 0 ? { place, length: 0 } : { place: open.place, length: open.length + text.length }
      for (const piece of pieces) statements.push(statementOf(piece))
    }
    yield statements
  }
  const rest = reader.rest()
  if (rest !== null) yield [statementOf(rest)]
}

function tooLong(place: number): BadInput {
  return new BadInput(`the statement has more than ${limits.sqlBytes} bytes`, SMALLER, place)
}

/** The lines behind it are no SQL. */
function copyRefusal(line: string, place: number): BadInput | null {
  if (!/^COPY .* FROM stdin;\s*$/i.test(line)) return null
  return new BadInput('COPY is not supported', 'pg_dump --rows-per-insert=500, or CSV', place)
}

function read(piece: Piece, namespace: string): Statement | BadInput {
  const comments = COMMENT_LINES.exec(piece.text)?.[0] ?? ''
  const place = piece.line + comments.split('\n').length - 1
  let text = piece.text.slice(comments.length)
  const params: string[] = []
  try {
    if (Buffer.byteLength(text) > limits.sqlBytes && /^insert\b/i.test(text))
      text = withoutTexts(text, params)
    if (Buffer.byteLength(text) > limits.sqlBytes) return tooLong(place)
    const parsed = parse(text)
    for (const { statement } of parsed) {
      if (statement.kind === 'unsupported')
        return new BadInput(`${statement.what} is not supported`, statement.hint, place)
    }
    return { place, text, params, parsed, namespace }
  } catch (error) {
    if (!(error instanceof SqlFailure)) throw error
    const line = error.at < 0 ? 1 : placeOf(text, error.at).line
    return new BadInput(withLine(error.message, place, line), error.hint, place)
  }
}

/** A statement is told by its first line, where an import can go on; `line` counts from there. */
export function withLine(message: string, place: number, line: number): string {
  return line > 1 ? `line ${place + line - 1}: ${message}` : message
}

/** A row may be larger than the text of a request; its parameters may, too. */
function withoutTexts(sql: string, params: string[]): string {
  const tokens = new Tokens()
  tokens.read(sql)
  let text = ''
  let from = 0
  for (let at = 0; at < tokens.count; at++) {
    const literal = tokens.slice(at)
    if (tokens.kinds[at] !== TEXT || literal.length < LIFTED_LENGTH) continue
    text += `${sql.slice(from, tokens.starts[at])}$${params.push(unquote(literal, at))}`
    from = tokens.ends[at] as number
  }
  return text + sql.slice(from)
}
