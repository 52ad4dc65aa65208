/** Memory accounting for the rows of one SQL response, claimed as they are produced (R20). */
import type { SqlRunResult } from '../../../api/sql.ts'
import { limits } from '../../../protocol/limits.ts'
import { NO_ROOM } from '../call.ts'
import type { ResponseBudget } from '../responses/response-budget.ts'
import type { PendingResponse } from '../responses/response-end.ts'
import { failureOf, type SqlHttpFailure, statementFailure } from './failures.ts'

const TOO_LARGE = `the results exceed ${limits.queriesBytes} bytes (limit queriesBytes): split the request`

export class ResultBudget {
  readonly #budget: ResponseBudget
  readonly #response: PendingResponse
  /** A statement that has already taken effect may exceed the budget by this much. */
  readonly #overdraft: number
  readonly #text: string
  #bytes = 0
  #isFull = false

  constructor(budget: ResponseBudget, response: PendingResponse, text: string) {
    this.#budget = budget
    this.#response = response
    this.#text = text
    this.#overdraft = /\b(returning|begin|start)\b/i.test(text) ? limits.kvReplyBytes : 0
  }

  /** Adds `bytes` to the response. Returns false if it no longer fits, and then nothing of it is kept. */
  grow(bytes: number): boolean {
    this.#bytes += bytes
    // A lone response is admitted at any size, and a request can have thousands of results.
    if (this.#bytes > limits.queriesBytes) this.#isFull = true
    if (!this.#isFull) this.#isFull = !this.#budget.admit(this.#response, this.#bytes, this.#overdraft)
    return !this.#isFull
  }

  /** Returns null if the response is complete. */
  failure({ effect, failed }: SqlRunResult): SqlHttpFailure | null {
    if (!this.#isFull || effect === 'unknown') return null
    const isTooLarge = this.#bytes > limits.queriesBytes
    const [code, detail] = isTooLarge
      ? (['TOO_LARGE', TOO_LARGE] as const)
      : (['OVERLOADED', NO_ROOM] as const)
    if (effect !== 'partial') return failureOf(effect === 'applied' ? 'REPLY_NOT_KEPT' : code, detail)
    return statementFailure({ kind: 'cluster', code, detail }, failed, this.#text, effect)
  }
}
