/**
 * Lingering close: half-closes a connection that has sent all its replies, and destroys it if the client does not close
 * its side in time.
 */
import type { Socket } from 'node:net'
import type { Clock, Timer } from '../../lib/clock.ts'

/** How long the client may keep sending after the half-close. */
const LINGER_MS = 5_000
/** How long a rejected client may take to close its side. */
export const REFUSED_MS = 1_000

/**
 * Sends a rejected client its error and half-closes. Input is discarded until the client closes or times out: closing
 * with unread input would reset the connection and lose the error.
 */
export function refuseConnection(clock: Clock, socket: Socket, error: string | Buffer): void {
  const timeout = clock.setTimer(REFUSED_MS, () => socket.destroy())
  socket.on('error', () => socket.destroy())
  socket.on('close', () => timeout.cancel())
  socket.end(error)
  socket.resume()
}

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
