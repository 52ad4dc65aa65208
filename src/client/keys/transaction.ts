/** `transaction().if(…).then(…).else(…)`: each step makes a new one, and awaiting one runs it, once. */
import type { Link } from '../link/link.ts'
import type { ReadOptions } from '../link/settings.ts'
import { type Condition, type Operation, type Steps, type TransactionResult, transact } from './operations.ts'

type Settle<Given, Made> = ((given: Given) => Made | PromiseLike<Made>) | null

/** Conditions, and two lists of operations of which one runs, all at one moment. `await` commits it. */
export class Transaction<T> {
  readonly #link: Link
  readonly #steps: Required<Steps>
  readonly #options: ReadOptions
  #result: Promise<TransactionResult<T>> | undefined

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

  /** Runs when they do. */
  then(...operations: readonly Operation[]): Transaction<T>
  /** What `await` calls. */
  then<Done = TransactionResult<T>, Failed = never>(
    done?: Settle<TransactionResult<T>, Done>,
    failed?: Settle<unknown, Failed>,
  ): Promise<Done | Failed>
  then(...given: readonly unknown[]): unknown {
    const isAwaited = given.some((one) => typeof one === 'function')
    return isAwaited ? this.commit().then(...(given as [])) : this.#with('then', given)
  }

  /** Runs when one does not. */
  else(...operations: readonly Operation[]): Transaction<T> {
    return this.#with('otherwise', operations)
  }

  /** The same as awaiting it. */
  commit(): Promise<TransactionResult<T>> {
    this.#result ??= transact<T>(this.#link, this.#steps, this.#options)
    return this.#result
  }

  #with(part: keyof Steps, more: readonly unknown[]): Transaction<T> {
    const steps = { ...this.#steps, [part]: [...this.#steps[part], ...more] }
    return new Transaction(this.#link, this.#options, steps)
  }
}
