/**
 * Operation history: the requests and replies of clients in real-time order, as input for the checkers. Positions come
 * from one counter, so an operation that returned before another was invoked has a smaller position. All clients of a
 * history must therefore be recorded by one process.
 */
import { assert, must } from '../../lib/assert.ts'

/** One operation. Operations known to have had no effect are not part of a history. */
export interface HistoryOperation<Input, Output> {
  readonly client: number | string
  readonly key: string
  readonly input: Input
  /** Null when the outcome is unknown: it may have taken effect, may still, or never will. */
  readonly output: Output | null
  readonly invoked: number
  /** Infinity when the outcome is unknown. */
  readonly returned: number
}

interface Pending<Input> {
  readonly client: number | string
  readonly key: string
  readonly input: Input
  readonly invoked: number
}

export class History<Input, Output> {
  readonly #pending = new Map<number, Pending<Input>>()
  readonly #operations: HistoryOperation<Input, Output>[] = []
  #position = 0

  /** Call right before the request is sent; returns the operation's id. */
  invoke(client: number | string, key: string, input: Input): number {
    const invoked = this.#position++
    this.#pending.set(invoked, { client, key, input, invoked })
    return invoked
  }

  /** Call right after the answer arrived. */
  returned(id: number, output: Output): void {
    assert(output !== null, 'An output is never null: null stands for unknown')
    this.#operations.push({ ...this.#take(id), output, returned: this.#position++ })
  }

  /** The outcome will never be known. */
  unknown(id: number): void {
    this.#operations.push({ ...this.#take(id), output: null, returned: Infinity })
  }

  /** The operation certainly had no effect and returned no data, so it is left out of the history. */
  refused(id: number): void {
    this.#take(id)
  }

  /** Everything recorded, in order of invocation; what has not returned counts as unknown. */
  operations(): HistoryOperation<Input, Output>[] {
    const unfinished = [...this.#pending.values()].map((each) => ({
      ...each,
      output: null,
      returned: Infinity,
    }))
    return [...this.#operations, ...unfinished].sort((a, b) => a.invoked - b.invoked)
  }

  #take(id: number): Pending<Input> {
    const pending = must(this.#pending.get(id), `operation ${id} in flight`)
    this.#pending.delete(id)
    return pending
  }
}

/** Formats an operation as one human-readable line. */
export function formatOperation(operation: HistoryOperation<unknown, unknown>): string {
  const { client, key, input, output, invoked, returned } = operation
  const span = `[${invoked}, ${returned === Infinity ? '…' : returned}]`
  const answer = output === null ? '?' : JSON.stringify(output)
  return `${span} client ${client} ${key} ${JSON.stringify(input)} -> ${answer}`
}
