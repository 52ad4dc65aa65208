/**
 * Slow network link for real processes: a loopback TCP proxy that delays bytes, keeps their order and limits bandwidth.
 * As on a real link, all connections share one queue per direction, so urgent data waits for earlier data, and senders
 * block when the queue is full.
 */
import { connect, createServer, type Server, type Socket } from 'node:net'
import { setPreciseTimeout } from './precise-timeout.ts'

export interface SlowLinkOptions {
  readonly port: number
  readonly targetPort: number
  /** In each direction. */
  readonly delayMs: number
  /** Bytes per millisecond, in each direction. */
  readonly bytesPerMs?: number
  /** Keeps the delay to about 0.1 ms instead of 1 ms, at the cost of some CPU time. */
  readonly isPrecise?: boolean
}

/** How much the link buffers before senders must wait. */
const QUEUE_MS = 100
const HOST = '127.0.0.1'

export class SlowLink {
  readonly #options: SlowLinkOptions
  readonly #server: Server
  readonly #sockets = new Set<Socket>()
  /** When each direction is free again. */
  readonly #freeMs = { there: 0, back: 0 }

  constructor(options: SlowLinkOptions) {
    this.#options = options
    this.#server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => this.#join(client))
  }

  get port(): number {
    return this.#options.port
  }

  open(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#server.once('error', reject)
      this.#server.listen(this.#options.port, HOST, resolve)
    })
  }

  /** Resets every connection. New ones are still accepted. */
  reset(): void {
    for (const socket of this.#sockets) socket.resetAndDestroy()
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve))
    for (const socket of this.#sockets) socket.destroy()
    await closed
  }

  #join(client: Socket): void {
    const { targetPort } = this.#options
    const target = connect({ host: HOST, port: targetPort, allowHalfOpen: true, noDelay: true })
    this.#carry(client, target, 'there')
    this.#carry(target, client, 'back')
  }

  #carry(from: Socket, to: Socket, direction: 'there' | 'back'): void {
    const { delayMs, bytesPerMs = Number.POSITIVE_INFINITY } = this.#options
    this.#sockets.add(from)
    /** The delay until `bytes` that are sent now arrive. Order is preserved. */
    const arrivesInMs = (bytes: number): number => {
      const nowMs = performance.now()
      this.#freeMs[direction] = Math.max(this.#freeMs[direction], nowMs) + bytes / bytesPerMs
      return this.#freeMs[direction] - nowMs + delayMs
    }
    const schedule = this.#options.isPrecise ? setPreciseTimeout : setTimeout
    const waiting: (() => void)[] = []
    /** Timers of a process that lags may fire out of order, so each runs the oldest action. */
    const later = (bytes: number, action: () => void): void => {
      waiting.push(action)
      schedule(() => {
        const oldest = waiting.shift()
        if (!to.destroyed) oldest?.()
      }, arrivesInMs(bytes))
    }
    from.on('data', (bytes) => {
      later(bytes.length, () => to.write(bytes))
      const queuedMs = this.#freeMs[direction] - performance.now()
      if (queuedMs <= QUEUE_MS) return
      from.pause()
      setTimeout(() => from.resume(), queuedMs - QUEUE_MS)
    })
    from.on('end', () => later(0, () => to.end()))
    from.on('error', () => later(0, () => to.resetAndDestroy()))
    from.on('close', () => {
      this.#sockets.delete(from)
      later(0, () => to.destroySoon())
    })
  }
}
