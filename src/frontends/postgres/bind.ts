/** The Bind message: decodes the parameters of a prepared statement and the formats of its result. */
import type { BoundStatement, PreparedStatement } from '../../api/sql-connection.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { TypedValue } from '../../sql/expression/inputs.ts'
import { readPostgresBinary } from '../../sql/types/postgres/binary-form.ts'
import { readPostgresText } from '../../sql/types/postgres/text-form.ts'
import { type MessageReader, protocolViolation } from './message-reader.ts'
import { ALL_TEXT, type FormatCodes, isBinary, RowFormat } from './row-format.ts'

const NULL_LENGTH = -1

export interface PortalBinding extends BoundStatement {
  /** Null if the statement returns no rows. */
  readonly format: RowFormat | null
}

/** Reads the rest of the message after its two names. `name` is that of the statement. */
export function readBinding(
  input: MessageReader,
  statement: PreparedStatement,
  name: string,
  timeZone: string,
): PortalBinding {
  const { parameters, columns } = statement
  const codes = readFormatCodes(input)
  const count = input.uint16()
  if (codes.length > 1 && codes.length !== count)
    throw protocolViolation(`bind message has ${codes.length} parameter formats but ${count} parameters`)
  if (count !== parameters.length) {
    const requires = `prepared statement "${name}" requires ${parameters.length}`
    throw protocolViolation(`bind message supplies ${count} parameters, but ${requires}`)
  }
  const values = parameters.map((type, index): TypedValue => {
    const length = input.int32()
    if (length === NULL_LENGTH) return { type, value: null }
    if (isBinary(codes, index)) return { type, value: readPostgresBinary(input.bytes(length), type) }
    return { type, value: readPostgresText(input.text(length), type, timeZone) }
  })
  const results = readFormatCodes(input)
  input.finish()
  if (columns === null) return { statement, values, format: null }
  if (results.length > 1 && results.length !== columns.length)
    throw protocolViolation(
      `bind message has ${results.length} result formats but query has ${columns.length} columns`,
    )
  return { statement, values, format: RowFormat.cached(columns, results) }
}

function readFormatCodes(input: MessageReader): FormatCodes {
  const count = input.uint16()
  if (count === 0) return ALL_TEXT
  const codes: number[] = []
  while (codes.length < count) {
    const code = input.uint16()
    if (code > 1) throw new SqlFailure('UNKNOWN_FORMAT_CODE', [String(code)])
    codes.push(code)
  }
  return count === 1 && codes[0] === 0 ? ALL_TEXT : codes
}
