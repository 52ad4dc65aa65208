/** One live query subscription on a WebSocket. */
import type { ExecuteOptions } from '../../api/execute.ts'
import type { LiveError, LiveRequest, LiveSubscription } from '../../api/live.ts'
import type { FrontendContext } from '../context.ts'
import { LiveFeed, type LiveOutput } from '../http/live/feed.ts'

/** What a subscription or a watch requires of its WebSocket connection. */
export interface SubscriptionSocket {
  readonly hasRoom: boolean
  send(message: Buffer | string): void
  close(code: number, reason: string): void
  forget(subscription: { readonly id: string }): void
}

export class SocketSubscription implements LiveOutput {
  readonly id: string
  readonly #connection: SubscriptionSocket
  #live: LiveSubscription | null = null
  #isClosed = false

  constructor(connection: SubscriptionSocket, id: string) {
    this.#connection = connection
    this.id = id
  }

  /** Opens the live query once the gate admits it. */
  open({ gate, stats }: FrontendContext, request: LiveRequest, options: ExecuteOptions): void {
    gate.openLive(request, options, new LiveFeed(this, this.id, stats.live), (live) => {
      this.#live = live
      if (this.#isClosed) live.close()
    })
  }

  close(): void {
    this.#isClosed = true
    this.#live?.close()
    this.#connection.forget(this)
  }

  hasRoomAgain(): void {
    this.#live?.onDrain()
  }

  get hasRoom(): boolean {
    return this.#connection.hasRoom
  }

  send(message: Buffer): void {
    this.#connection.send(message)
  }

  /** Nothing to send: clients take their position from the last message. */
  settled(): void {}

  over(code: LiveError, message: Buffer): void {
    this.#connection.send(message)
    this.close()
    if (code === 'SLOW_CLIENT') this.#connection.close(1013, 'Client is too slow: reconnect and resume')
  }
}
