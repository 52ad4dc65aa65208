/**
 * PostgresProxy (M26): a connection whose session runs on another node. It relays bytes without parsing them. The other
 * node sends only whole messages (tunnel-socket.ts), so an error can always be added when the tunnel breaks.
 */
import type { Socket } from 'node:net'
import type { Principal } from '../../api/execute.ts'
import { readU32 } from '../../lib/bytes.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import type { Tunnel } from '../../transport/tunnel.ts'
import type { ConnectedClient } from '../connection/client.ts'
import { LingeringClose } from '../connection/lingering-close.ts'
import { readShared } from '../connection/shared-reads.ts'
import type { FrontendContext } from '../context.ts'
import { ConnectionOutput } from './output.ts'
import { fatalReport, type LoggedIn } from './startup.ts'
import { ANSWERED_BYTES, ProxyMessage } from './tunnel-socket.ts'

export class PostgresProxy implements ConnectedClient {
  readonly id: number
  readonly speaks = 'postgres'
  readonly principal: Principal
  readonly peer: string
  readonly local: string
  readonly connectedAtMs: number
  readonly lastCommand = 'proxy'
  lastActiveMs: number

  readonly #frontend: FrontendContext
  readonly #socket: Socket
  readonly #tunnel: Tunnel
  readonly #output: ConnectionOutput
  readonly #close: LingeringClose
  #sent = 0
  #answered = 0
  #hasInputEnded = false

  constructor(frontend: FrontendContext, { socket, identity, origin }: LoggedIn, tunnel: Tunnel) {
    this.#frontend = frontend
    this.#socket = socket
    this.#tunnel = tunnel
    this.id = frontend.clients.nextId()
    this.principal = identity.principal
    this.peer = origin.peer
    this.local = origin.local
    this.connectedAtMs = frontend.clock.monotonicMs()
    this.lastActiveMs = this.connectedAtMs
    this.#output = new ConnectionOutput(frontend, socket, this.principal, () => this.destroy(), tunnel)
    this.#close = new LingeringClose(socket, frontend.clock, () => this.destroy())
    const releaseAccount = this.principal.account?.hold(() => {})
    frontend.clients.add(this)
    tunnel.onMessage((message) => this.#reply(message))
    tunnel.onDrain(() => socket.resume())
    tunnel.onClose((end) => {
      if (end === 'ended') this.#closeAfterOutput()
      else this.terminate('because its session on another node was lost')
    })
    readShared(socket, (length, buffer) => this.#data(buffer, length))
    socket.on('data', (chunk: Buffer) => this.#data(chunk, chunk.length))
    socket.on('end', () => this.#endInput(ProxyMessage.end))
    socket.on('drain', () => {
      this.#output.review()
      tunnel.resume()
    })
    socket.on('error', (error: NodeJS.ErrnoException) => {
      // EPIPE means that the reset came after a FIN, which the socket may not have reported yet.
      if (error.code === 'EPIPE') this.#endInput(ProxyMessage.end)
    })
    socket.on('close', () => {
      if (this.#hasInputEnded) tunnel.end()
      else tunnel.destroy()
      this.#close.onClosed()
      this.#output.abandon()
      frontend.clients.delete(this)
      releaseAccount?.()
    })
  }

  get pendingCommands(): number {
    return this.#sent === this.#answered ? 0 : 1
  }

  get replyBytes(): number {
    return this.#output.bytes
  }

  open({ input }: LoggedIn): void {
    if (!this.#frontend.clients.admit(this, this.principal))
      return this.#fail(fatalReport(this.#frontend, new SqlFailure('TOO_MANY_CONNECTIONS')))
    this.#socket.resume()
    if (input.pendingBytes > 0) this.#forward(input.pending, input.pendingBytes)
    if (this.#socket.readableEnded) this.#endInput(ProxyMessage.end)
  }

  /** R17: the session answers what was already read, and ends with 57P01. */
  finish(): void {
    this.#endInput(ProxyMessage.shutdown)
  }

  /** P20: whatever has not been answered may be a write. */
  terminate(reason: string): void {
    const report = fatalReport(this.#frontend, new SqlFailure('CONNECTION_TERMINATED', [reason]))
    const message = `${report.message}; a write in progress may or may not be applied`
    this.#fail(this.pendingCommands === 0 ? report : { ...report, code: '08007', message })
  }

  destroy(): void {
    this.#frontend.clients.delete(this)
    this.#tunnel.destroy()
    this.#socket.destroy()
  }

  #data(chunk: Buffer, length: number): void {
    this.#frontend.stats.bytesIn += length
    this.lastActiveMs = this.#frontend.clock.monotonicMs()
    if (!this.#hasInputEnded) this.#forward(chunk, length)
  }

  #forward(chunk: Buffer, length: number): void {
    const message = Buffer.allocUnsafe(1 + length)
    message[0] = ProxyMessage.data
    chunk.copy(message, 1, 0, length)
    this.#sent = (this.#sent + 1) >>> 0
    this.#tunnel.send([message])
    if (!this.#tunnel.hasRoom) this.#socket.pause()
  }

  #reply(message: Buffer): void {
    this.#answered = readU32(message, 0)
    this.#output.writer.raw(message.subarray(ANSWERED_BYTES))
    this.#output.send()
    if (this.#output.isFull) this.#tunnel.pause()
  }

  #endInput(kind: number): void {
    if (!this.#hasInputEnded) this.#tunnel.send([Buffer.of(kind)])
    this.#hasInputEnded = true
  }

  #fail(report: ErrorReport): void {
    this.#tunnel.destroy()
    if (!this.#socket.writable) return
    this.#frontend.stats.postgres.errors.add(report.code)
    this.#output.writer.report(report)
    this.#output.send()
    if (this.#output.isFull) this.destroy()
    else this.#closeAfterOutput()
  }

  #closeAfterOutput(): void {
    this.#hasInputEnded = true
    if (!this.#socket.destroyed) this.#close.begin()
  }
}
