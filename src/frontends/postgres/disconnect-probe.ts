/**
 * DisconnectProbe (R15): watches a connection whose reads can no longer tell that the client is gone. After a FIN the
 * client may still be reading, and a paused socket reports nothing at all. Only a write shows the difference: a client
 * that is gone answers it with a reset, which fails the next write.
 */
import type { Socket } from 'node:net'
import type { Clock, Timer } from '../../lib/clock.ts'

const INTERVAL_MS = 250
/** A shorter statement is left alone, so that the writes of a client that has closed its socket still run. */
const LONG_STATEMENT_MS = 1_000
/** A long pipeline pauses its socket as a matter of course, and its client is rarely gone. */
const LONG_PAUSE_MS = 5_000

export class DisconnectProbe {
  readonly #socket: Socket
  readonly #clock: Clock
  readonly #startedAtMs: () => number
  readonly #check: () => void
  #timer: Timer | null = null

  /** `startedAtMs` is -1 between statements. `check` is called repeatedly during a long one. */
  constructor(socket: Socket, clock: Clock, startedAtMs: () => number, check: () => void) {
    this.#socket = socket
    this.#clock = clock
    this.#startedAtMs = startedAtMs
    this.#check = check
    for (const event of ['end', 'pause', 'close']) socket.on(event, this.#arm)
    if (socket.readableEnded) this.#arm()
  }

  stop(): void {
    for (const event of ['end', 'pause', 'close']) this.#socket.off(event, this.#arm)
    this.#timer?.cancel()
  }

  readonly #arm = (): void => {
    this.#timer ??= this.#clock.setTimer(INTERVAL_MS, () => this.#tick())
  }

  #tick(): void {
    const socket = this.#socket
    this.#timer = null
    if (socket.readable && !socket.isPaused()) return
    this.#arm()
    const startedAtMs = this.#startedAtMs()
    const longMs = socket.readable ? LONG_PAUSE_MS : LONG_STATEMENT_MS
    if (startedAtMs >= 0 && this.#clock.monotonicMs() - startedAtMs >= longMs) this.#check()
  }
}
