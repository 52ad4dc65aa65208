/**
 * Idempotency marks (R13): make statements on users, storages and jobs run at most once under an idempotency key.
 * An attempt stores marks in the dedupe table: first that it has begun, and then that it is done or has failed without
 * effect. A retry that finds an attempt which has only begun cannot know the outcome, and reports that.
 */

import type { ExecuteOptions, ExecuteResult } from '../../api/execute.ts'
import { clusterError, type StatementError } from '../../api/sql.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import { encodeKv, type KvIdempotency } from '../../protocol/kv.ts'
import { decodeKvReply, isKvFailure } from '../../protocol/kv-reply.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { QueryHost } from '../host.ts'
import { wait } from '../runtime/driver.ts'

const TRIES_MAX = 100
const BEGUN = 'an earlier request with this idempotency key already started the statement'

/** The reply stored under a key, null if there is none, or the error that prevented the lookup. */
export type StoredReply = Buffer | null | StatementError

type Recall = (key: KvIdempotency) => Pauses<StoredReply>
type Mark = 'begun' | 'done' | 'failed'

export class StatementMarks {
  readonly #host: QueryHost
  readonly #options: ExecuteOptions
  readonly #idempotency: KvIdempotency
  readonly #recall: Recall
  #try = 0

  constructor(host: QueryHost, options: ExecuteOptions, idempotency: KvIdempotency, recall: Recall) {
    this.#host = host
    this.#options = { ...options, consistency: 'linearizable' }
    this.#idempotency = idempotency
    this.#recall = recall
  }

  keyOf(mark: Mark): KvIdempotency {
    const { key, fingerprint } = this.#idempotency
    return { key: Buffer.concat([key, Buffer.from(`#${mark[0]}${this.#try}`)]), fingerprint }
  }

  /** Returns null when the statement is to run now, or the reply in the `done` mark of an earlier attempt. */
  *begin(): Pauses<StoredReply> {
    for (; this.#try < TRIES_MAX; this.#try++) {
      const wasBegun = yield* this.put('begun')
      if (typeof wasBegun === 'string') return clusterError(wasBegun)
      if (!wasBegun) return null
      const stored = yield* this.#recall(this.keyOf('done'))
      if (stored !== null) return stored
      const failed = yield* this.#recall(this.keyOf('failed'))
      if (!Buffer.isBuffer(failed)) return failed ?? clusterError('UNKNOWN_OUTCOME', BEGUN)
    }
    return clusterError('IDEMPOTENCY_REUSED', `the statement has failed ${TRIES_MAX} times with this key`)
  }

  /** Returns whether the mark already existed. */
  *put(mark: Mark): Pauses<boolean | ErrorCode> {
    const args = encodeKv({ compares: [], then: [], otherwise: [], idempotency: this.keyOf(mark) })
    const { error, reply } = yield* wait<ExecuteResult>((done) =>
      this.#host.group.execute({ spec: internalCommands.kv, database: 0, args }, this.#options, done),
    )
    const decoded = error === null ? decodeKvReply(reply) : { error, text: '' }
    // A key counts as present even if its reply was not stored.
    return isKvFailure(decoded) ? decoded.error === 'REPLY_NOT_KEPT' || decoded.error : decoded.replayed
  }
}
