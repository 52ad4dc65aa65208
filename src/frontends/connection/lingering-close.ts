/**
 * Lingering close: half-closes a connection that has sent all its replies, and destroys it if the client does not close
 * its side in time.
 */
import type { Socket } from 'node:net'
import type { Clock, Timer } from '../../lib/clock.ts'

/** How long the client may keep sending after the half-close. */
const LINGER_MS = 5_000

export class LingeringClose {
  readonly #socket: Socket
  readonly #clock: Clock
  readonly #destroy: () => void
  #hasBegun = false
  #isOver = false
  #linger: Timer | null = null

  /** `destroy` destroys the connection. */
  constructor(socket: Socket, clock: Clock, destroy: () => void) {
    this.#socket = socket
    this.#clock = clock
    this.#destroy = destroy
  }

  /** Call this once everything is written. Further calls do nothing. */
  begin(): void {
    if (this.#hasBegun) return
    this.#hasBegun = true
    this.#socket.resume()
    this.#socket.end(() => {
      if (!this.#isOver) this.#linger = this.#clock.setTimer(LINGER_MS, this.#destroy)
    })
  }

  /** Call this when the socket has closed. */
  onClosed(): void {
    this.#isOver = true
    this.#linger?.cancel()
  }
}
