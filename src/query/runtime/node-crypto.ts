/**
 * NodeCrypto (F22): the random bytes and bcrypt hashes of pgcrypto. A node computes one hash at a time. Accounts take
 * turns, and a statement that ends gives up its position, so only running statements are queued.
 */

import { AccountQueue } from '../../api/account-queue.ts'
import type { Principal } from '../../api/execute.ts'
import type { Random } from '../../lib/random.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { CryptoAccess } from '../../sql/expression/expression.ts'
import type { Pauses, Waiter } from '../../sql/expression/suspension.ts'
import type { Jobs } from '../../storage/jobs.ts'
import type { BcryptSpec } from './bcrypt-job.ts'

interface HashRequest {
  readonly spec: BcryptSpec
  readonly waiter: Pick<Waiter, 'ready'>
  result?: string | Error
}

export class NodeCrypto {
  readonly #random: Random
  readonly #jobs: Jobs
  /** A request stays in it while it is computed. */
  readonly #queue = new AccountQueue<HashRequest>(() => 0)
  #isBusy = false

  constructor(random: Random, jobs: Jobs) {
    this.#random = random
    this.#jobs = jobs
  }

  accessOf(principal: Principal): CryptoAccess {
    return {
      randomBytes: (count) => this.#random.bytes(count),
      bcrypt: (waiter, password, salt) =>
        this.#hash({ spec: { kind: 'bcrypt', password, salt }, waiter }, principal),
    }
  }

  *#hash(request: HashRequest, principal: Principal): Pauses<string> {
    this.#queue.add(request, principal)
    try {
      if (!this.#isBusy) this.#startNext()
      while (request.result === undefined) yield 'waiting'
    } finally {
      this.#queue.delete(request)
    }
    if (typeof request.result === 'string') return request.result
    throw new SqlFailure('BCRYPT_FAILED', [request.result.message])
  }

  #startNext(): void {
    const request = this.#queue.first()?.item
    this.#isBusy = request !== undefined
    if (request === undefined) return
    this.#jobs.run(request.spec, (error, hash) => {
      request.result = error ?? (hash as string)
      const isAwaited = this.#queue.delete(request)
      this.#startNext()
      if (isAwaited) request.waiter.ready()
    })
  }
}
