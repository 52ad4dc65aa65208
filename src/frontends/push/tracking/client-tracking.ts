/** The CLIENT TRACKING state of one connection. */
import type { CommandSpec } from '../../../protocol/commands.ts'

/** What is tracked: all reads, those after CLIENT CACHING YES, all but those after CACHING NO, or prefixes. */
export type TrackingMode = 'all' | 'optin' | 'optout' | 'broadcast'

export interface TrackingOptions {
  readonly mode: TrackingMode
  /** The id of the connection that receives the invalidations, or 0 for this one. */
  readonly redirect: number
  /** The client is not notified of its own changes. */
  readonly noLoop: boolean
  /** The key prefixes of 'broadcast' mode, which has at least one. */
  readonly prefixes: readonly Buffer[]
}

export class ClientTracking {
  readonly options: TrackingOptions
  /** CLIENT CACHING was called for the next command, or for the transaction that begins. */
  isCachingGiven = false
  /** The redirect target has disconnected. */
  isRedirectBroken = false
  /** The client was notified of the broken redirect. */
  isBreakReported = false
  #isRead = false

  constructor(options: TrackingOptions) {
    this.options = options
  }

  /** Decides, before each command, whether its reads are tracked. */
  begin(spec: CommandSpec, isQueued: boolean): void {
    const { mode } = this.options
    this.#isRead = mode === 'all' || (mode !== 'broadcast' && (mode === 'optin') === this.isCachingGiven)
    if (!isQueued && spec.name !== 'multi' && !spec.name.startsWith('client|')) this.isCachingGiven = false
  }

  /** Applies a CLIENT CACHING `word` queued in the transaction about to execute. It covers all of its reads. */
  cachingQueued(word: string): void {
    if (this.options.mode === 'optin' && word === 'yes') this.#isRead = true
    if (this.options.mode === 'optout' && word === 'no') this.#isRead = false
  }

  /** Whether the current command's reads are tracked. */
  get isTracked(): boolean {
    return this.#isRead
  }
}
