/** `transaction().if(…).then(…).else(…).commit()`: each step makes a new one, and nothing is sent before the last. */
import type { Link } from '../link/link.ts'
import type { ReadOptions } from '../link/settings.ts'
import { type Condition, type Operation, type Steps, type TransactionResult, transact } from './operations.ts'

/** Conditions, and two lists of operations of which one runs, all at one moment. */
export class Transaction<T> {
  readonly #link: Link
  readonly #steps: Required<Steps>
  readonly #options: ReadOptions

  /** @internal */
  constructor(link: Link, options: ReadOptions, steps: Steps = {}) {
    this.#link = link
    this.#options = options
    this.#steps = { conditions: [], then: [], otherwise: [], ...steps }
  }

  /** All of these must hold. */
  if(...conditions: readonly Condition[]): Transaction<T> {
    return this.#with('conditions', conditions)
  }

  /** These run when they do. */
  then(...operations: readonly Operation[]): Transaction<T> {
    // To `await` it looks like a promise, which would never settle.
    if (typeof operations[0] === 'function')
      throw new TypeError('Cannot await a transaction: await its commit()')
    return this.#with('then', operations)
  }

  /** These run when one does not. */
  else(...operations: readonly Operation[]): Transaction<T> {
    return this.#with('otherwise', operations)
  }

  /** Runs it. */
  commit(): Promise<TransactionResult<T>> {
    return transact<T>(this.#link, this.#steps, this.#options)
  }

  #with(part: keyof Steps, more: readonly unknown[]): Transaction<T> {
    const steps = { ...this.#steps, [part]: [...this.#steps[part], ...more] }
    return new Transaction(this.#link, this.#options, steps)
  }
}
