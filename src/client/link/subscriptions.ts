/**
 * Answers without an end, which go on at another node from where they were: watches and live queries. Where the runtime
 * has WebSockets all of them share one, because a browser opens only six connections to a node; else each is a request.
 */
import { KvorumError } from './error.ts'
import { lineStream } from './line-stream.ts'
import type { Link } from './link.ts'
import { onAbort, Scope } from './scope.ts'
import { fitsSocket, SharedSocket } from './shared-socket.ts'
import type { Subscription } from './subscription.ts'

/** So often the node of a subscription is probed: one that is cut off tells no changes, and no error either. */
const GUARD_MS = 2_000

export class Subscriptions {
  readonly #link: Link
  readonly #sockets = new Map<string, SharedSocket>()

  constructor(link: Link) {
    this.#link = link
  }

  /**
   * Messages, until the signal aborts or the client is closed. `next` is asked at each connection what to ask for, when
   * all messages before were taken. Throws what no node will get over; `COMPACTED` when each has said so.
   */
  async *follow<Message>(next: () => Subscription, signal: AbortSignal | undefined): AsyncGenerator<Message> {
    const { nodes, closed } = this.#link
    const scope = new Scope(signal, closed)
    /** Nodes differ in how far back they remember; one that is down has no say. */
    const asked = new Set<string>()
    let tooOld: KvorumError | null = null
    try {
      for (let failures = 0; !scope.signal.aborted; ) {
        const address =
          nodes.failover.all.find((one) => tooOld !== null && !asked.has(one)) ?? nodes.failover.current
        try {
          for await (const message of this.#at(address, next(), scope.signal)) {
            if (scope.signal.aborted) return
            failures = 0
            tooOld = null
            asked.clear()
            yield message as Message
          }
        } catch (error) {
          if (scope.signal.aborted) return
          if (!(error instanceof KvorumError && (error.retryable || error.code === 'COMPACTED'))) throw error
          if (error.code === 'COMPACTED') tooOld = error
          else nodes.failover.leave(address)
          if (tooOld !== null && asked.add(address).size === nodes.failover.all.length) throw tooOld
          this.#link.retries(error, address)
          await nodes.pause(++failures, scope.signal)
        }
      }
    } finally {
      scope.close()
    }
  }

  /** Ends without an error when its reader was too slow: he asks again. */
  async *#at(address: string, subscription: Subscription, signal: AbortSignal): AsyncGenerator<unknown> {
    const scope = new Scope(signal)
    // Also while nobody asks this generator for more.
    onAbort(
      scope.signal,
      this.#link.nodes.guard(address, GUARD_MS, () => scope.abort(new Error('it is not ready'))),
    )
    try {
      const socket = fitsSocket(subscription) ? this.#socketAt(address) : null
      const wasServed = socket !== null && (yield* socket.subscribe(subscription, scope.signal))
      if (!wasServed) yield* lineStream(this.#link, address, subscription.path, scope)
    } finally {
      scope.abort()
      scope.close()
    }
  }

  #socketAt(address: string): SharedSocket | null {
    const { settings } = this.#link
    if (!(settings.webSocket ?? settings.fetch === undefined) || !('WebSocket' in globalThis)) return null
    const known = this.#sockets.get(address)
    if (known !== undefined && !known.isOver) return known
    const socket = new SharedSocket(address, settings)
    this.#sockets.set(address, socket)
    return socket
  }
}
