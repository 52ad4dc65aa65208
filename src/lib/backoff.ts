/** Exponential backoff: a delay that doubles with every retry, up to a maximum. */

export interface Backoff {
  readonly initialMs: number
  readonly maxMs: number
}

/** The delay after `retries` earlier delays: `initialMs` for 0, twice as long for 1, and so on. */
export function backoffMs({ initialMs, maxMs }: Backoff, retries: number): number {
  return Math.min(maxMs, initialMs * 2 ** retries)
}

/**
 * Between half of `delayMs` and all of it, so that callers that failed together do not retry together. `draw` is a
 * uniform random number in [0, 1).
 */
export function withJitter(delayMs: number, draw: number): number {
  return delayMs * (0.5 + draw / 2)
}
