/**
 * Write batching: collects the connections that got replies outside their own read callback, and flushes them together
 * after the current callback.
 */

import type { ReplyBudget } from '../gate/reply-budget.ts'
import type { FrontendStats } from '../stats/stats.ts'
import { runAsMicrotask } from './microtask.ts'

/** A RESP reply queue or a text connection. */
export interface Flushable {
  flush(): void
}

export class FlushList {
  #dirty: Flushable[] = []
  readonly #run = (): void => {
    const dirty = this.#dirty
    this.#dirty = []
    for (const queue of dirty) queue.flush()
  }

  add(queue: Flushable): void {
    if (this.#dirty.length === 0) runAsMicrotask(this.#run)
    this.#dirty.push(queue)
  }
}

/** The node-wide state that all reply queues use. */
export interface ReplyContext {
  readonly flushes: FlushList
  readonly stats: FrontendStats
  readonly gate: { readonly replies: ReplyBudget }
}
