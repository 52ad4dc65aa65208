/**
 * The COPY subprotocol (P24): passes a client's data to its statement, writes the rows of COPY TO, and carries
 * replication streams in both directions (D7).
 */

import type { CopyProgress, SenderProgress } from '../../api/backends.ts'
import type {
  CopyChannel,
  CopyReceiver,
  CopyStream,
  DescribedColumn,
  StreamReceiver,
} from '../../api/sql-connection.ts'
import { BINARY_SIGNATURE, type CopyFormat, fieldPrinter, forcedColumns } from '../../sql/copy/copy-format.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { checkOutputSize } from '../../sql/types/postgres/array-text.ts'
import { outputText } from '../../sql/types/postgres/text-form.ts'
import type { TextSettings } from '../../sql/types/postgres/text-settings.ts'
import type { Value } from '../../sql/types/value.ts'
import { ClientMessage, type MessageReader, protocolViolation } from './message-reader.ts'
import { type MessageWriter, ServerMessage } from './message-writer.ts'
import { type RowEncoder, RowFormat } from './row-format.ts'

const MESSAGE_HEADER_BYTES = 5
const NEWLINE = 10
const ALL_BINARY = [1]
const BINARY_HEADER = Buffer.concat([BINARY_SIGNATURE, Buffer.alloc(8)])
const BINARY_TRAILER = Buffer.of(0xff, 0xff)

/** The connection, as a copy sees it. */
interface CopyHost {
  readonly out: MessageWriter
  readonly isFull: boolean
  wrote(): void
}

export class CopyProtocol implements CopyChannel {
  readonly #host: CopyHost
  readonly #out: MessageWriter
  readonly #awaitInput: () => void
  #receiver: CopyReceiver | null = null
  #sender: StreamReceiver | null = null
  /** The client has sent all its data, but the statement still runs. */
  #hasEnded = false
  #tableOid = 0
  #bytes = 0
  #sentRows = 0
  /** The format of the next or current result, if that belongs to a COPY TO. */
  #format: CopyFormat | null = null
  /** What must precede the first binary row in its message, which is where clients look for it. */
  #header: Buffer | null = null

  constructor(host: CopyHost, awaitInput: () => void) {
    this.#host = host
    this.#out = host.out
    this.#awaitInput = awaitInput
  }

  get isReceiving(): boolean {
    return (this.#receiver ?? this.#sender) !== null && !this.#hasEnded
  }

  /** A replication stream takes the client's messages. */
  get isStreaming(): boolean {
    return this.#sender !== null && !this.#hasEnded
  }

  get streamProgress(): SenderProgress | undefined {
    return this.#sender?.progress
  }

  get wantsInput(): boolean {
    return this.isReceiving && this.#receiver?.isFull !== true
  }

  get progress(): CopyProgress | undefined {
    const receiver = this.#receiver
    if (receiver === null && this.#format === null) return undefined
    const command = receiver === null ? 'COPY TO' : 'COPY FROM'
    return { command, tableOid: this.#tableOid, bytes: this.#bytes, rows: receiver?.rows ?? this.#sentRows }
  }

  receive(format: CopyFormat, tableOid: number, width: number, receiver: CopyReceiver): void {
    this.reset()
    this.#receiver = receiver
    this.#tableOid = tableOid
    this.#announce(ServerMessage.copyIn, format, width)
    this.#awaitInput()
  }

  resume(): void {
    this.#awaitInput()
  }

  send(format: CopyFormat, tableOid: number): void {
    this.reset()
    this.#format = format
    this.#tableOid = tableOid
  }

  stream(sender: StreamReceiver): CopyStream {
    const host = this.#host
    const out = this.#out
    this.reset()
    this.#sender = sender
    this.#announce(ServerMessage.copyBoth, { kind: 'text' }, 0)
    this.#awaitInput()
    return {
      get isFull() {
        return host.isFull
      },
      write: (...parts) => {
        const at = out.begin(ServerMessage.copyData)
        for (const part of parts) out.raw(part)
        out.end(at)
        host.wrote()
      },
      flush: () => {
        if (out.length > 0) this.#awaitInput()
      },
    }
  }

  /** Ends the client's data. `failure` is null if the client has sent CopyDone. */
  endInput(failure: SqlFailure | null): void {
    this.#hasEnded = true
    ;(this.#receiver ?? this.#sender)?.end(failure)
  }

  /** Handles a message while `wantsInput`. Throws SqlFailure if it has no place here, which ends the connection. */
  handle(input: MessageReader): void {
    const { type } = input
    // A client of the extended protocol sends these before it knows that the statement is a COPY.
    if (type === ClientMessage.flush || type === ClientMessage.sync) return
    if (type === ClientMessage.copyData) return this.#pass(input)
    if (type !== ClientMessage.copyDone && type !== ClientMessage.copyFail)
      throw protocolViolation(`unexpected message type 0x${type.toString(16)} during COPY from stdin`)
    this.endInput(type === ClientMessage.copyFail ? new SqlFailure('COPY_FAILED', [input.string()]) : null)
  }

  /** Many clients send a message for each row, so this takes all that have arrived. */
  #pass(input: MessageReader): void {
    if (this.#sender !== null) return this.#sender.data(input.bytes())
    do {
      const bytes = input.bytes()
      this.#bytes += bytes.length
      this.#receiver?.data(bytes)
    } while (this.wantsInput && input.nextType === ClientMessage.copyData && input.next())
  }

  /** Starts a result. Returns null unless it is that of a COPY. Throws SqlFailure. */
  begin(columns: readonly DescribedColumn[]): RowEncoder | null {
    const format = this.#format
    if (format === null) return null
    const writer = format.kind === 'binary' ? this.#binaryWriter(columns) : new LineWriter(format, columns)
    this.#announce(ServerMessage.copyOut, format, columns.length)
    if (writer instanceof LineWriter && format.header) writer.writeHeader(this.#out)
    return {
      writeRow: (out, row, settings) => {
        const size = writer.writeRow(out, row, settings)
        this.#bytes += size - MESSAGE_HEADER_BYTES
        this.#sentRows++
        return size
      },
    }
  }

  /** Ends a result, and returns its command tag. */
  complete(tag: string): string {
    const out = this.#out
    this.#receiver = null
    if (this.#sender !== null) {
      // As in PostgreSQL, the copy and its command each have a tag.
      out.message(ServerMessage.copyDone)
      out.message(ServerMessage.commandComplete, 'COPY 0')
    }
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
    this.#sender = null
    this.#format = null
    this.#hasEnded = false
    this.#bytes = 0
    this.#sentRows = 0
  }

  #announce(type: number, { kind }: Pick<CopyFormat, 'kind'>, width: number): void {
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
    return { writeRow: (out, row, settings) => format.writeRow(out, row, settings, this.#beginBinary) }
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
    const message = out.begin(ServerMessage.copyData)
    out.text(`${this.#columns.map(({ name }) => this.#print(name, false)).join(this.#format.delimiter)}\n`)
    out.end(message)
  }

  writeRow(out: MessageWriter, row: readonly Value[], settings: TextSettings): number {
    const { delimiter, nullText } = this.#format
    const start = out.length
    try {
      const message = out.begin(ServerMessage.copyData)
      for (let at = 0; at < this.#columns.length; at++) {
        const value = row[at] ?? null
        const { type } = this.#columns[at] as DescribedColumn
        if (at > 0) out.byte(delimiter.charCodeAt(0))
        if (value === null) out.text(nullText)
        else
          out.text(
            this.#print(
              outputText(value, type, settings.timeZone, settings.intervalStyle),
              this.#isQuoted[at] === true,
            ),
          )
        checkOutputSize(out.length - start)
      }
      out.byte(NEWLINE)
      out.end(message)
      return out.length - start
    } catch (error) {
      out.length = start
      throw error
    }
  }
}
