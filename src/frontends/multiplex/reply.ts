/** The reply to one multiplexed call. Only the status and the body are sent: headers are dropped. */
import type { Socket } from 'node:net'
import type { Readable } from 'node:stream'
import type { CallReply, CallRequest } from '../http/exchange.ts'
import type { PendingResponse } from '../http/responses/response-end.ts'
import type { LineOutput } from './output.ts'

export class MultiplexedReply implements CallReply, PendingResponse {
  readonly request: CallRequest
  readonly req: { readonly socket: Socket }
  readonly raw: PendingResponse = this
  status = 200
  sent = false
  readonly #id: string
  readonly #output: LineOutput
  readonly #onEnd: (() => void)[]
  #stream: Readable | null = null
  #isAbandoned = false

  /** `onEnd` is called once the last line is written. */
  constructor(id: string, request: CallRequest, output: LineOutput, onEnd: () => void) {
    this.request = request
    this.req = request.raw
    this.#id = id
    this.#output = output
    this.#onEnd = [onEnd]
  }

  code(status: number): this {
    this.status = status
    return this
  }

  type(): this {
    return this
  }

  header(): this {
    return this
  }

  once(_event: 'close', listener: () => void): void {
    this.#onEnd.push(listener)
  }

  /** Each chunk of a stream must end with a whole character. */
  send(payload: string | Buffer | Readable = ''): void {
    if (this.sent) return
    this.sent = true
    if (typeof payload === 'string' || Buffer.isBuffer(payload)) return this.#end(payload.toString())
    this.#stream = payload
    payload.on('data', (chunk: Buffer) => {
      this.#output.write(`${this.#id} + ${chunk}\n`)
      this.#output.pauseWhileFull(payload)
    })
    // The body is incomplete, and the call may have taken effect.
    payload.on('error', () => {})
    payload.once('close', () => this.code(payload.readableEnded ? this.status : 500).#end(''))
    if (this.#isAbandoned || this.req.socket.destroyed) this.abandon()
  }

  /** Stops producing a large body that nobody will read. */
  abandon(): void {
    this.#isAbandoned = true
    this.#stream?.destroy()
  }

  #end(text: string): void {
    this.#output.write(`${this.#id} ${this.status} ${text}\n`)
    for (const listener of this.#onEnd) listener()
  }
}
