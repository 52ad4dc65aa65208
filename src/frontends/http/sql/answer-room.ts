/** Memory accounting for the rows of one SQL response, claimed as they are produced (R20). */
import type { ServerResponse } from 'node:http'
import type { SqlAnswer } from '../../../api/sql.ts'
import { limits } from '../../../protocol/limits.ts'
import type { Answers } from '../answers/answers.ts'
import { NO_ROOM } from '../call.ts'
import { type Failure, failureOf, statementFailure } from './failures.ts'

const TOO_LARGE = `the results exceed ${limits.queriesBytes} bytes (limit queriesBytes): split the request`

export class AnswerRoom {
  readonly #answers: Answers
  readonly #response: ServerResponse
  /** A statement that has already taken effect may exceed the budget by this much. */
  readonly #overdraft: number
  readonly #text: string
  #bytes = 0
  #isFull = false

  constructor(answers: Answers, response: ServerResponse, text: string) {
    this.#answers = answers
    this.#response = response
    this.#text = text
    this.#overdraft = /\b(returning|begin|start)\b/i.test(text) ? limits.kvReplyBytes : 0
  }

  /** Adds `bytes` to the response. Returns false if it no longer fits, and then nothing of it is kept. */
  grow(bytes: number): boolean {
    this.#bytes += bytes
    // A lone response is admitted at any size, and a request can have thousands of results.
    if (this.#bytes > limits.queriesBytes) this.#isFull = true
    if (!this.#isFull) this.#isFull = !this.#answers.admit(this.#response, this.#bytes, this.#overdraft)
    return !this.#isFull
  }

  /** Returns null if the response is complete. */
  failure({ effect, failed }: SqlAnswer): Failure | null {
    if (!this.#isFull || effect === 'unknown') return null
    const isTooLarge = this.#bytes > limits.queriesBytes
    const [code, detail] = isTooLarge
      ? (['TOO_LARGE', TOO_LARGE] as const)
      : (['OVERLOADED', NO_ROOM] as const)
    if (effect !== 'partial') return failureOf(effect === 'applied' ? 'REPLY_NOT_KEPT' : code, detail)
    return statementFailure({ kind: 'cluster', code, detail }, failed, this.#text, effect)
  }
}
