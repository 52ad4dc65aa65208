/** The Bind message: decodes the parameters of a prepared statement and the formats of its result. */
import type { BoundStatement, PreparedStatement } from '../../api/sql-connection.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { TypedValue } from '../../sql/expression/inputs.ts'
import { readPostgresBinary } from '../../sql/types/postgres/binary-form.ts'
import { readPostgresText } from '../../sql/types/postgres/text-form.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { Value } from '../../sql/types/value.ts'
import { sizeOfValue } from '../../sql/types/value-codec.ts'
import { type MessageReader, protocolViolation } from './message-reader.ts'
import { ALL_TEXT, type FormatCodes, isBinary, RowFormat } from './row-format.ts'

const NULL_LENGTH = -1
/** The memory of a TypedValue. */
const VALUE_BYTES = 64

export interface PortalBinding extends BoundStatement {
  /** Null if the statement returns no rows. */
  readonly format: RowFormat | null
}

/** Reads a message from after its two names, one parameter at a time, so that a large one can be read in slices. */
export class BindReader {
  /** The memory of the values so far, apart from strings and bytes, which take about what they do in the message. */
  valueBytes = 0
  readonly #input: MessageReader
  readonly #statement: PreparedStatement
  readonly #timeZone: string
  readonly #codes: FormatCodes
  readonly #values: TypedValue[] = []

  /** `name` is that of the statement. */
  constructor(input: MessageReader, statement: PreparedStatement, name: string, timeZone: string) {
    this.#input = input
    this.#statement = statement
    this.#timeZone = timeZone
    this.#codes = readFormatCodes(input)
    const count = input.uint16()
    if (this.#codes.length > 1 && this.#codes.length !== count)
      throw protocolViolation(
        `bind message has ${this.#codes.length} parameter formats but ${count} parameters`,
      )
    if (count !== statement.parameters.length) {
      const requires = `prepared statement "${name}" requires ${statement.parameters.length}`
      throw protocolViolation(`bind message supplies ${count} parameters, but ${requires}`)
    }
  }

  /** Returns false if no parameter was left. */
  readParameter(): boolean {
    const type = this.#statement.parameters[this.#values.length]
    if (type === undefined) return false
    const value = this.#readValue(type)
    this.#values.push({ type, value })
    const isBuilt = typeof value === 'object' && !Buffer.isBuffer(value)
    this.valueBytes += VALUE_BYTES + (isBuilt ? sizeOfValue(value) : 0)
    return true
  }

  /** Reads the formats of the result, which follow the parameters. */
  finish(): PortalBinding {
    const statement = this.#statement
    const { columns } = statement
    const codes = readFormatCodes(this.#input)
    this.#input.finish()
    if (columns !== null && codes.length > 1 && codes.length !== columns.length)
      throw protocolViolation(
        `bind message has ${codes.length} result formats but query has ${columns.length} columns`,
      )
    return {
      statement,
      values: this.#values,
      format: columns === null ? null : RowFormat.cached(columns, codes),
    }
  }

  #readValue(type: SqlType): Value {
    const input = this.#input
    const length = input.int32()
    if (length === NULL_LENGTH) return null
    if (isBinary(this.#codes, this.#values.length)) return readPostgresBinary(input.bytes(length), type)
    return readPostgresText(input.text(length), type, this.#timeZone)
  }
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
