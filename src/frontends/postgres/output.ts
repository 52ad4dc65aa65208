/** The unsent output of a PostgreSQL connection, charged to the node's reply budget (R20). */

import type { Socket } from 'node:net'
import type { Principal } from '../../api/execute.ts'
import type { Tunnel } from '../../transport/tunnel.ts'
import { peerOf } from '../connection/addresses.ts'
import type { ReplyBacklog } from '../connection/backpressure.ts'
import { runAsMicrotask } from '../connection/microtask.ts'
import { OutputWatch } from '../connection/output-limits.ts'
import type { FrontendContext } from '../context.ts'
import type { UnsentOutput } from '../gate/reply-budget.ts'
import { MessageWriter } from './message-writer.ts'

/** Rows are sent in writes of about this size, which fit a buffer of 32 KiB. */
const WRITE_BYTES = 30_000

export class ConnectionOutput implements ReplyBacklog, UnsentOutput {
  readonly writer = new MessageWriter()
  /** No reply ever waits for an earlier one. */
  readonly length = 0
  readonly principal: Principal
  held = 0
  /** The socket has asked to wait for 'drain'. Until then nothing more should be produced. */
  isFull = false
  /** The socket has closed, but the session is still running what it has received. */
  isDiscarding = false
  readonly #frontend: FrontendContext
  readonly #socket: Socket
  readonly #watch: OutputWatch
  readonly #destroy: () => void
  readonly #source: Tunnel | undefined

  /** `destroy` destroys the connection. A proxy's output also waits in its `source`. */
  constructor(
    frontend: FrontendContext,
    socket: Socket,
    principal: Principal,
    destroy: () => void,
    source?: Tunnel,
  ) {
    this.#source = source
    this.principal = principal
    this.#frontend = frontend
    this.#socket = socket
    this.#watch = new OutputWatch(frontend.clock)
    this.#destroy = destroy
  }

  get bytes(): number {
    return this.#socket.writableLength + this.writer.length
  }

  sendIfLarge(): void {
    if (this.writer.length >= WRITE_BYTES) this.send()
  }

  send(): void {
    if (this.writer.length === 0) return
    this.#frontend.stats.bytesOut += this.writer.length
    if (this.#socket.writable) this.writer.sendTo(this.#socket)
    else this.writer.length = 0
    this.review()
  }

  /** Call this also after 'drain'. */
  review(): void {
    if (this.isDiscarding) return
    const socket = this.#socket
    const { gate, tuning, log } = this.#frontend
    // A failed write destroys the socket, and its 'close' comes only after the current query has paused.
    this.isFull = socket.writableLength >= socket.writableHighWaterMark || !socket.writable
    const waiting = this.isFull ? (this.#source?.bufferedBytes ?? 0) : 0
    gate.replies.update(this, socket.writableLength + waiting, socket)
    if (socket.destroyed || this.#watch.allows(socket.writableLength, tuning.output.normal)) return
    log('warn', 'Client disconnected: output buffer limit exceeded', {
      event: 'output_limit_exceeded',
      client: peerOf(socket),
    })
    this.giveUp()
  }

  giveUp(): void {
    this.#socket.destroy()
    this.abandon()
    runAsMicrotask(this.#destroy)
  }

  discard(): void {
    this.abandon()
    this.isFull = false
    this.isDiscarding = true
  }

  abandon(): void {
    this.isFull = true
    this.#frontend.gate.replies.count(this, 0)
  }
}
