/**
 * Dialler: keeps one outgoing connection (one lane to one address) open, and redials with backoff after a failure. Its
 * owner reports what happens to the link.
 */
import { backoffMs, withJitter } from '../lib/backoff.ts'
import type { Clock, Timer } from '../lib/clock.ts'
import type { Random } from '../lib/random.ts'
import type { PeerLink } from './link.ts'
import type { Address, Connection, Network } from './network.ts'
import { timing } from './timing.ts'

export interface DiallerOptions {
  readonly network: Network
  readonly clock: Clock
  readonly random: Random
  readonly address: Address
  /** Starts the handshake on a new connection. */
  readonly begin: (connection: Connection) => PeerLink
}

type Stage = 'dialling' | 'connected' | 'waiting' | 'stopped'

export class Dialler {
  readonly #options: DiallerOptions
  #stage: Stage = 'waiting'
  #timer: Timer | null = null
  #link: PeerLink | null = null
  /** Failures since the last authenticated link. */
  #failures = 0
  /** The number of the newest attempt and when it began; only its failure counts. */
  #attempt = 0
  #dialledMs = 0

  /** Dials immediately. */
  constructor(options: DiallerOptions) {
    this.#options = options
    this.#dial()
  }

  /** The connection's link, which may not be authenticated yet; null while there is none. */
  get link(): PeerLink | null {
    return this.#link
  }

  /**
   * Called when the peer appears to be reachable. Ends the backoff, or dials in parallel with an unanswered attempt.
   * That attempt may be lost or just slow, so the first connection to succeed is used.
   */
  dialNow(): void {
    const isStale = this.#options.clock.monotonicMs() - this.#dialledMs > timing.unansweredMs
    if (this.#stage === 'waiting' || (this.#stage === 'dialling' && isStale)) this.#dial()
  }

  /** Resets the backoff, because the link was authenticated. */
  trusted(): void {
    this.#failures = 0
  }

  /** The link ended. */
  closed(refused: boolean): void {
    this.#link = null
    if (this.#stage !== 'connected') return
    this.#wait(refused)
  }

  /** Stops dialling, and dismisses and destroys the link. */
  stop(): void {
    this.#stage = 'stopped'
    this.#timer?.cancel()
    const link = this.#link
    this.#link = null
    if (link === null) return
    link.isDismissed = true
    link.destroy()
  }

  #dial(): void {
    this.#timer?.cancel()
    this.#stage = 'dialling'
    const { network, clock, address, begin } = this.#options
    this.#dialledMs = clock.monotonicMs()
    const attempt = ++this.#attempt
    network.connect(address, timing.connectMs, (error, connection) => {
      if (error !== null) {
        if (attempt === this.#attempt && this.#stage === 'dialling') this.#wait(false)
        return
      }
      if (this.#stage === 'connected' || this.#stage === 'stopped') return connection.destroy()
      this.#timer?.cancel()
      this.#stage = 'connected'
      this.#link = begin(connection)
    })
  }

  #wait(refused: boolean): void {
    const { clock, random } = this.#options
    const initialMs = refused ? timing.refusedBackoffMinMs : timing.backoffMinMs
    const maxMs = refused ? timing.refusedBackoffMaxMs : timing.backoffMaxMs
    const waitMs = withJitter(backoffMs({ initialMs, maxMs }, this.#failures++), random.float())
    this.#stage = 'waiting'
    this.#timer = clock.setTimer(waitMs, () => this.#dial())
  }
}
