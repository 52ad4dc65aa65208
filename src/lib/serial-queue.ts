/**
 * Serial queue for the commands of one node that read much data. If they were started together, they would all
 * execute in the same event-loop iteration, and every other request would wait for all of them.
 */

/** Starts a command, and calls `finished` once when the next one may start. */
type Start = (finished: () => void) => void

export class SerialQueue {
  readonly #enqueue: (run: () => void) => void
  readonly #queue: Start[] = []
  #isBusy = false

  /** `enqueue` runs a function in an event-loop iteration of its own. */
  constructor(enqueue: (run: () => void) => void) {
    this.#enqueue = enqueue
  }

  /** Calls `start` in a later iteration, after the commands that were added earlier have finished. */
  add(start: Start): void {
    this.#queue.push(start)
    if (!this.#isBusy) this.#next()
  }

  readonly #next = (): void => {
    const start = this.#queue.shift()
    this.#isBusy = start !== undefined
    if (start !== undefined) this.#enqueue(() => start(this.#next))
  }
}
