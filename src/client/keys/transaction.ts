/**
 * Transaction builder: `transaction().if(…).then(…).else(…).commit()`. Each step returns a new builder, and only
 * commit() sends a request.
 */
import type { Link } from '../link/link.ts'
import type { ReadOptions } from '../link/settings.ts'
import { type Condition, type Operation, type Steps, type TransactionResult, transact } from './operations.ts'

/** An atomic transaction: it checks conditions, then runs either the `then` or the `else` operations. */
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

  /** Adds conditions, all of which must hold. */
  if(...conditions: readonly Condition[]): Transaction<T> {
    return this.#with('conditions', conditions)
  }

  /** Adds operations that run if all conditions hold. */
  then(...operations: readonly Operation[]): Transaction<T> {
    // `await` mistakes the builder for a promise, which would never settle.
    if (typeof operations[0] === 'function')
      throw new TypeError('A transaction cannot be awaited directly: await its commit() instead')
    return this.#with('then', operations)
  }

  /** Adds operations that run if any condition fails. */
  else(...operations: readonly Operation[]): Transaction<T> {
    return this.#with('otherwise', operations)
  }

  /** Runs the transaction. */
  commit(): Promise<TransactionResult<T>> {
    return transact<T>(this.#link, this.#steps, this.#options)
  }

  #with(part: keyof Steps, more: readonly unknown[]): Transaction<T> {
    const steps = { ...this.#steps, [part]: [...this.#steps[part], ...more] }
    return new Transaction(this.#link, this.#options, steps)
  }
}
