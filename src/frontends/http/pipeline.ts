/**
 * HTTP pipelining on one connection (RFC 9112, 9.3.2). Unsafe requests run alone and in order; only reads run
 * concurrently. So a read sees every request sent before it, and none sent after. A malformed request gets its error
 * after the responses to earlier ones.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { isSafe } from './request-checks.ts'

/** With this many requests queued, the connection is not read. */
const WAITING_MAX = 16

export type RequestHandler = (request: IncomingMessage, response: ServerResponse) => void

interface QueuedRequest {
  readonly request: IncomingMessage
  readonly response: ServerResponse
}

export class Pipeline {
  readonly #run: RequestHandler
  #waiting: QueuedRequest[] = []
  /** The number of requests started but not yet answered. */
  #running = 0
  #isExclusive = false
  /** The most recent request. */
  #last: QueuedRequest | null = null
  /** Set once the input is unreadable. It sends the error. */
  #refuse: (() => void) | null = null
  /** Set once the socket has been paused. */
  #socket: Socket | null = null

  constructor(run: RequestHandler) {
    this.#run = run
  }

  /** Runs the request now, or after the earlier ones are answered. */
  add(request: IncomingMessage, response: ServerResponse): void {
    if (this.#refuse !== null) return
    const added = { request, response }
    this.#last = added
    if (this.#waiting.length === 0 && this.#mayRun(request)) return this.#begin(added)
    this.#waiting.push(added)
    if (this.#isFull) this.#pause(request.socket)
  }

  /**
   * Stops reading requests from `socket`. `refuse` runs once, after all earlier requests are answered. A partly
   * received request is not executed; `refuse` is its response.
   */
  breakOff(socket: Socket, refuse: () => void): void {
    if (this.#refuse !== null) return
    this.#refuse = () => {
      socket.removeListener('resume', this.#resumed)
      refuse()
    }
    this.#pause(socket)
    this.#dropPartialRequest()
    if (this.#running === 0) this.#refuse()
  }

  #dropPartialRequest(): void {
    const last = this.#last
    if (last === null || last.request.complete || last.response.headersSent) return
    if (this.#waiting.at(-1) === last) {
      this.#waiting.pop()
      return
    }
    last.response.removeListener('finish', this.#answered)
    this.#running--
  }

  get #isFull(): boolean {
    return this.#refuse !== null || this.#waiting.length >= WAITING_MAX
  }

  #pause(socket: Socket): void {
    if (this.#socket === null) socket.on('resume', this.#resumed)
    this.#socket = socket.pause()
  }

  /** Node.js resumes the socket after every request that it reads. */
  readonly #resumed = (): void => {
    if (this.#isFull) this.#socket?.pause()
  }

  #mayRun({ method = '' }: IncomingMessage): boolean {
    return this.#running === 0 || (!this.#isExclusive && isSafe(method))
  }

  #begin({ request, response }: QueuedRequest): void {
    this.#running++
    this.#isExclusive = !isSafe(request.method ?? '')
    response.once('finish', this.#answered)
    this.#run(request, response)
  }

  readonly #answered = (): void => {
    this.#running--
    if (this.#running === 0) this.#isExclusive = false
    if (this.#waiting.length > 0) this.#advance()
    if (this.#running === 0) this.#refuse?.()
  }

  #advance(): void {
    for (;;) {
      const [next] = this.#waiting
      if (next === undefined || !this.#mayRun(next.request)) break
      this.#waiting.shift()
      this.#begin(next)
    }
    if (!this.#isFull) this.#socket?.resume()
  }
}
