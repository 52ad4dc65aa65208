/**
 * HTTP request statistics. Cardinality is bounded: routes are labelled by pattern, never by path, and everything beyond
 * SERIES is counted under one label.
 */
import { Histogram } from '../../lib/histogram.ts'

const SERIES = 512
const OTHER = 'other'
const SEPARATOR = ' '
/** Methods with series of their own; clients may invent more. */
const METHODS = new Set(['GET', 'HEAD', 'PUT', 'POST', 'PATCH', 'DELETE', 'OPTIONS'])

export class RequestStats {
  readonly #counts = new Map<string, number>()
  readonly #durations = new Map<string, Histogram>()

  /** `route` is the matched pattern, if any. `seconds` runs from the request to the end of the response. */
  answered(method: string, route: string | undefined, status: number, seconds: number): void {
    const name = route ?? 'none'
    const key = [METHODS.has(method) ? method : OTHER, name, String(status)].join(SEPARATOR)
    const isKnown = this.#counts.has(key) || this.#counts.size < SERIES
    const counted = isKnown ? key : [OTHER, OTHER, OTHER].join(SEPARATOR)
    this.#counts.set(counted, (this.#counts.get(counted) ?? 0) + 1)
    let histogram = this.#durations.get(name)
    if (histogram === undefined) {
      if (this.#durations.size >= SERIES) return
      histogram = new Histogram()
      this.#durations.set(name, histogram)
    }
    histogram.record(seconds)
  }

  /** Request counts by [method, route, status]. */
  *counts(): Iterable<readonly [string[], number]> {
    for (const [key, count] of this.#counts) yield [key.split(SEPARATOR), count]
  }

  /** Routes and their durations. */
  *durations(): Iterable<readonly [string[], Histogram]> {
    for (const [route, histogram] of this.#durations) yield [[route], histogram]
  }
}
