/** Live query feed: turns the events of one subscription into messages for any transport. */
import type { LiveBatch, LiveChange, LiveError, LiveRow, LiveShape, LiveSink } from '../../../api/live.ts'
import type { LiveStats } from '../../stats/stats.ts'
import { ackMessage, batchMessage, changeBody, changeHead, errorMessage, nameOf } from './messages.ts'

/** The transport of the messages. */
export interface LiveOutput {
  /** If false, the transport calls the subscription's hasRoomAgain() when there is room. */
  readonly hasRoom: boolean
  /** `seq` is the resume position after this message, or null if it is unchanged. */
  send(message: Buffer, seq: number | null): void
  /** All changes up to `seq` were sent. */
  settled(seq: number): void
  /** Ends the subscription with `message`, which gives the reason. */
  over(code: LiveError, message: Buffer, text: string): void
}

export class LiveFeed implements LiveSink {
  readonly #output: LiveOutput
  readonly #stats: LiveStats
  readonly #name: string
  readonly #changeHead: Buffer
  #shape: LiveShape | null = null

  constructor(output: LiveOutput, id: string, stats: LiveStats) {
    this.#output = output
    this.#stats = stats
    this.#name = nameOf(id)
    this.#changeHead = changeHead(this.#name)
  }

  get hasRoom(): boolean {
    return this.#output.hasRoom
  }

  opened(shape: LiveShape, total: number, checkpoint: number | null): void {
    this.#shape = shape
    this.#output.send(Buffer.from(ackMessage(this.#name, shape, total, checkpoint)), checkpoint)
  }

  batch(rows: readonly LiveRow[], batch: LiveBatch): void {
    const message = batchMessage(this.#name, this.#shape as LiveShape, rows, batch)
    this.#output.send(Buffer.from(message), batch.seq)
  }

  change(change: LiveChange): void {
    this.#stats.changes[change.kind]++
    const { shape } = change
    // Clients decode cells by the schema. An added column is the only difference that a query survives (Q13).
    const isWider = shape.columns.length !== this.#shape?.columns.length
    this.#shape = shape
    const head = isWider ? changeHead(this.#name, shape) : this.#changeHead
    this.#output.send(Buffer.concat([head, changeBody(change)]), change.seq)
  }

  settled(seq: number): void {
    this.#output.settled(seq)
  }

  ended(code: LiveError, text: string): void {
    this.#stats.errors.add(code)
    this.#output.over(code, Buffer.from(errorMessage(this.#name, code, text)), text)
  }
}
