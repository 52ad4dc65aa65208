/** The COPY subprotocol (P24): passes a client's data to its statement, and writes the rows of COPY TO. */

import type { CopyChannel, CopyReceiver, DescribedColumn } from '../../api/sql-connection.ts'
import { limits } from '../../protocol/limits.ts'
import { BINARY_SIGNATURE, type CopyFormat, fieldPrinter, forcedColumns } from '../../sql/copy/copy-format.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { postgresText } from '../../sql/types/postgres/text-form.ts'
import type { Value } from '../../sql/types/value.ts'
import { ClientMessage, type MessageReader, protocolViolation } from './message-reader.ts'
import { type MessageWriter, ServerMessage } from './message-writer.ts'
import { type RowEncoder, RowFormat } from './row-format.ts'

const ALL_BINARY = [1]
const BINARY_HEADER = Buffer.concat([BINARY_SIGNATURE, Buffer.alloc(8)])
const BINARY_TRAILER = Buffer.of(0xff, 0xff)

export class CopyProtocol implements CopyChannel {
  readonly #out: MessageWriter
  readonly #awaitInput: () => void
  #receiver: CopyReceiver | null = null
  /** The format of the next or current result, if that belongs to a COPY TO. */
  #format: CopyFormat | null = null
  /** What must precede the first binary row in its message, which is where clients look for it. */
  #header: Buffer | null = null

  constructor(out: MessageWriter, awaitInput: () => void) {
    this.#out = out
    this.#awaitInput = awaitInput
  }

  get isReceiving(): boolean {
    return this.#receiver !== null
  }

  receive(format: CopyFormat, width: number, receiver: CopyReceiver): void {
    this.#receiver = receiver
    this.#announce(ServerMessage.copyIn, format, width)
    this.#awaitInput()
  }

  send(format: CopyFormat): void {
    this.#format = format
  }

  /** Handles a message while `isReceiving`. Throws SqlFailure if it has no place here, which ends the connection. */
  handle(input: MessageReader): void {
    const receiver = this.#receiver
    const { type } = input
    // A client of the extended protocol sends these before it knows that the statement is a COPY.
    if (type === ClientMessage.flush || type === ClientMessage.sync) return
    if (type === ClientMessage.copyData) return receiver?.data(input.bytes())
    if (type !== ClientMessage.copyDone && type !== ClientMessage.copyFail)
      throw protocolViolation(`unexpected message type 0x${type.toString(16)} during COPY from stdin`)
    this.#receiver = null
    receiver?.end(type === ClientMessage.copyFail ? new SqlFailure('COPY_FAILED', [input.string()]) : null)
  }

  /** Starts a result. Returns null unless it is that of a COPY. Throws SqlFailure. */
  begin(columns: readonly DescribedColumn[]): RowEncoder | null {
    const format = this.#format
    if (format === null) return null
    const writer = format.kind === 'binary' ? this.#binaryWriter(columns) : new LineWriter(format, columns)
    this.#announce(ServerMessage.copyOut, format, columns.length)
    if (writer instanceof LineWriter && format.header) writer.writeHeader(this.#out)
    return writer
  }

  /** Ends a result, and returns its command tag. */
  complete(tag: string): string {
    const out = this.#out
    if (this.#format === null) return tag
    if (this.#format.kind === 'binary') {
      const at = this.#beginBinary()
      out.raw(BINARY_TRAILER)
      out.end(at)
    }
    out.message(ServerMessage.copyDone)
    this.#format = null
    return `COPY ${tag.slice(tag.lastIndexOf(' ') + 1)}`
  }

  /** The run has ended, perhaps with an error in the middle of a COPY. */
  reset(): void {
    this.#receiver = null
    this.#format = null
  }

  #announce(type: number, { kind }: CopyFormat, width: number): void {
    const out = this.#out
    const code = Number(kind === 'binary')
    const at = out.begin(type)
    out.byte(code)
    out.int16(width)
    for (let column = 0; column < width; column++) out.int16(code)
    out.end(at)
  }

  /** A binary row of COPY has the same bytes as a DataRow. */
  #binaryWriter(columns: readonly DescribedColumn[]): RowEncoder {
    const format = new RowFormat(columns, ALL_BINARY)
    this.#header = BINARY_HEADER
    return { writeRow: (out, row, timeZone) => format.writeRow(out, row, timeZone, this.#beginBinary) }
  }

  readonly #beginBinary = (): number => {
    const at = this.#out.begin(ServerMessage.copyData)
    if (this.#header !== null) this.#out.raw(this.#header)
    this.#header = null
    return at
  }
}

/** Writes each row as a line of text or CSV. */
class LineWriter implements RowEncoder {
  readonly #format: CopyFormat
  readonly #columns: readonly DescribedColumn[]
  readonly #print: ReturnType<typeof fieldPrinter>
  readonly #isQuoted: readonly boolean[]

  constructor(format: CopyFormat, columns: readonly DescribedColumn[]) {
    const { forceQuote } = format
    this.#format = format
    this.#columns = columns
    this.#print = fieldPrinter(format, columns.length)
    this.#isQuoted =
      forceQuote === 'all' ? columns.map(() => true) : forcedColumns(forceQuote, columns, 'FORCE_QUOTE')
  }

  writeHeader(out: MessageWriter): void {
    this.#writeLine(out, ({ name }) => this.#print(name, false))
  }

  writeRow(out: MessageWriter, row: readonly Value[], timeZone: string): number {
    return this.#writeLine(out, ({ type }, at) => {
      const value = row[at] ?? null
      if (value === null) return this.#format.nullText
      return this.#print(postgresText(value, type, timeZone), this.#isQuoted[at] === true)
    })
  }

  /** Returns the size of the message. If it throws, nothing was written. */
  #writeLine(out: MessageWriter, fieldOf: (column: DescribedColumn, at: number) => string): number {
    const start = out.length
    try {
      const message = out.begin(ServerMessage.copyData)
      for (const [at, column] of this.#columns.entries()) {
        if (at > 0) out.text(this.#format.delimiter)
        out.text(fieldOf(column, at))
        if (out.length - start > limits.queryBytes)
          throw new SqlFailure('DATA_ROW_TOO_LARGE', [`${limits.queryBytes}`])
      }
      out.text('\n')
      out.end(message)
      return out.length - start
    } catch (error) {
      out.length = start
      throw error
    }
  }
}
