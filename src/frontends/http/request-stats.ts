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

interface Series {
  readonly method: string
  readonly route: string | undefined
  readonly status: number
  readonly counter: { count: number }
  readonly histogram: Histogram | undefined
}

export class RequestStats {
  readonly #counts = new Map<string, { count: number }>()
  /** Most requests have the labels of the one before. */
  #last: Series | null = null
  readonly #durations = new Map<string, Histogram>()

  /** `route` is the matched pattern, if any. `seconds` runs from the request to the end of the response. */
  answered(method: string, route: string | undefined, status: number, seconds: number): void {
    if (this.#last?.method !== method || this.#last.route !== route || this.#last.status !== status)
      this.#last = this.#seriesOf(method, route, status)
    this.#last.counter.count++
    this.#last.histogram?.record(seconds)
  }

  #seriesOf(method: string, route: string | undefined, status: number): Series {
    const name = route ?? 'none'
    const key = [METHODS.has(method) ? method : OTHER, name, String(status)].join(SEPARATOR)
    const isKnown = this.#counts.has(key) || this.#counts.size < SERIES
    const counted = isKnown ? key : [OTHER, OTHER, OTHER].join(SEPARATOR)
    const counter = this.#counts.get(counted) ?? { count: 0 }
    this.#counts.set(counted, counter)
    if (!this.#durations.has(name) && this.#durations.size < SERIES)
      this.#durations.set(name, new Histogram())
    return { method, route, status, counter, histogram: this.#durations.get(name) }
  }

  /** Request counts by [method, route, status]. */
  *counts(): Iterable<readonly [string[], number]> {
    for (const [key, { count }] of this.#counts) yield [key.split(SEPARATOR), count]
  }

  /** Routes and their durations. */
  *durations(): Iterable<readonly [string[], Histogram]> {
    for (const [route, histogram] of this.#durations) yield [[route], histogram]
  }
}
